import { Collections, type KeyspaceClient, type KvMachine, type KvResult } from '@smalti/collections';
import type { Clock, Random } from '@smalti/core';
import type { KvGroup, KvTracer, Member, OpenTelemetryTracer } from '@smalti/node';
import {
  broadcastEvents,
  brokerOf,
  CommandTracer,
  createResultTrimmer,
  gatewayOf,
  serveSchedules,
  TypedCalls,
  typedTopics,
  workerCountsOf,
} from '@smalti/node/internal';
import { type LoggerLike, toLogger } from '@smalti/platform-node';

/** The platform services that the typed API needs. */
export interface CollectionsPlatform {
  /** Provides the time and the timers. */
  readonly clock: Clock;
  /** Provides the randomness for ids and retry delays. */
  readonly random: Random;
  /** Receives the log: `console`, pino, winston or a `Logger`. */
  readonly logger: LoggerLike;
  /** A `Tracer` of `@opentelemetry/api`: commands and queries get spans. */
  readonly tracer?: OpenTelemetryTracer;
}

/**
 * Returns the typed API for a group that the program has joined itself with `composeNode` or `createNode`.
 * Create `machine` with `new KvMachine()` from `@smalti/keyspace`, and join with the same instance. Most
 * programs use `openSmalti` instead.
 *
 * Call this function on every voter. A leader that has not called it neither fires stored schedules nor
 * deletes the unneeded job results of batches when memory is short.
 */
export function openCollections(
  group: KvGroup,
  machine: KvMachine,
  platform: CollectionsPlatform,
): Collections {
  machine.keepRecentChanges();
  const { tracer } = platform;
  const spans = tracer == null ? null : new CommandTracer(tracer, null, group.status().id);
  const node = { group, machine, ports: platform };
  const calls = new TypedCalls(group, gatewayOf(node), platform.clock);
  const { clock, random, logger } = platform;
  const ports = { clock, random, logger: toLogger(logger) };
  const schedules = serveSchedules(node, ports);
  if (schedules !== null) {
    const trimmer = createResultTrimmer(node, ports);
    trimmer?.poll();
    void broadcastEvents(group.events(), [schedules]).finally(() => {
      schedules.close();
      trimmer?.close();
    });
  }
  return new Collections(createKeyspaceClient({ group, machine, calls, tracer: spans }, platform));
}

/**
 * How long an iterator, together with the loop that consumes it, may hold the event loop, in milliseconds.
 */
const SLICE_MS = 4;

/** The parts of a member that the typed API depends on. */
interface ClientDeps {
  readonly group: KvGroup;
  readonly machine: KvMachine;
  readonly calls: Member['calls'];
  readonly tracer: Pick<KvTracer, 'ofProgram'> | null;
}

export function createKeyspaceClient(
  member: ClientDeps,
  { clock, random, logger }: CollectionsPlatform,
): KeyspaceClient {
  const { group, machine, calls, tracer } = member;
  const gateway = gatewayOf(member);
  let cluster: string | null = null;
  return {
    execute: (command, options) => {
      const execute = () => calls.execute(command, options);
      return tracer === null ? execute() : tracer.ofProgram(command.op, execute);
    },
    downgrades: true,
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
    get systemChanges() {
      return machine.systemChanges;
    },
    countWorkers: (queue, workers) => workerCountsOf(machine).add(queue, workers),
    topics: typedTopics(brokerOf(member), calls),
    clock,
    random,
    logger: toLogger(logger),
    time: () => group.time,
    leadMs: () => machine.leadMs,
    ended: calls.ended,
    cluster: () => (cluster ??= group.status().cluster),
    machineVersion: () => gateway.version,
    isActivating: () => gateway.isActivating,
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
