import type { KvMachine, KvResult } from '@smalti/collections';
import type { KeyspaceClient } from '@smalti/collections/internal';
import { Observers } from '@smalti/collections/internal/backend';
import type { Clock, Logger } from '@smalti/core';
import { typedTopics } from '@smalti/node/internal';
import type { Member } from '@smalti/node/internal/types';

/**
 * How long an iterator, together with the loop that consumes it, may hold the event loop, in milliseconds.
 */
const SLICE_MS = 4;

/** The members of a node that the typed API uses. */
type ClientDeps = Pick<
  Member,
  'group' | 'machine' | 'calls' | 'broker' | 'workerCounts' | 'tracer' | 'ports'
>;

/** Returns the port through which the collections of a member reach its group. */
export function createKeyspaceClient(member: ClientDeps, logger: Logger): KeyspaceClient {
  const { group, machine, calls, broker, workerCounts, tracer } = member;
  const { clock, random } = member.ports;
  let cluster: string | null = null;
  return {
    execute: (command, options) => {
      const execute = () => calls.execute(command, options);
      return tracer === null ? execute() : tracer.ofProgram(command.op, execute);
    },
    query: (query, consistency, options) => {
      const ask = () => calls.query(query, consistency, options);
      return tracer === null ? ask() : tracer.ofProgram(query.op, ask);
    },
    peek: (query) => machine.query(query),
    async *pages(query, consistency, options) {
      const read = () => calls.read(() => machine.read(query), consistency, options);
      const { result } = await (tracer === null ? read() : tracer.ofProgram(query.op, read));
      yield* streamPages(result, clock, calls.ended);
    },
    peekPages: (query) => streamPages(machine.read(query), clock, calls.ended),
    conditionOn: (key, member) => machine.conditionOn(key, member),
    holds: (condition) => machine.holds(condition),
    get changes() {
      return machine.changes;
    },
    observers: new Observers({ machine, clock, random, time: () => group.time }),
    countWorkers: (queue, workers) => workerCounts.add(queue, workers),
    topics: typedTopics(broker, calls),
    clock,
    random,
    logger,
    time: () => group.time,
    leadMs: () => machine.leadMs,
    ended: calls.ended,
    cluster: () => (cluster ??= group.status().cluster),
    applied: () => group.status().applied.index,
    reaches: (at, options) => group.when.reaches('applied', at, options),
  };
}

/**
 * Yields the pages of a result, and lets the event loop run after each time slice. Merely awaiting a promise
 * would not let it run.
 */
async function* streamPages(
  result: ReturnType<KvMachine['read']>,
  clock: Clock,
  ended: AbortSignal,
): AsyncIterable<KvResult> {
  if (result.kind !== 'stream') return yield result;
  try {
    let end = clock.now() + SLICE_MS;
    for (const page of result.pages()) {
      yield page;
      // The timers of a closed member need not fire.
      if (clock.now() < end || ended.aborted) continue;
      await new Promise<void>((resolve) => clock.setTimer(0, resolve));
      end = clock.now() + SLICE_MS;
    }
  } finally {
    result.release();
  }
}
