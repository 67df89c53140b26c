import {
  type CallOptions,
  Collections,
  type KeyspaceClient,
  type KvCommand,
  type KvMachine,
  needsVersion,
} from '@smalti/collections';
import type { Clock, Logger, Random } from '@smalti/core';
import { adaptTracer, type KvGroup, type KvTracer, type OpenTelemetryTracer } from '@smalti/node';

/** What collections need of the machine that they run on. */
export interface CollectionsPlatform {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** A `Tracer` of `@opentelemetry/api`: commands and queries get spans. */
  readonly tracer?: OpenTelemetryTracer;
}

/** How long a command waits for a new group to know all that its members do, in milliseconds: that comes by itself. */
const VERSION_MS = 10_000;

/**
 * The collections of a group that a program has joined by itself, with `createNode` and a `KvMachine`, which has to be the one that it
 * has joined with. Others have `openSmalti`.
 */
export function openCollections(
  group: KvGroup,
  machine: KvMachine,
  platform: CollectionsPlatform,
): Collections {
  const { tracer } = platform;
  const spans = tracer === undefined ? null : adaptTracer(tracer, group.status().id);
  return new Collections(clientOf(group, machine, platform, spans));
}

export function clientOf(
  group: KvGroup,
  machine: KvMachine,
  { clock, random, logger }: CollectionsPlatform,
  tracer: Pick<KvTracer, 'ofProgram'> | null = null,
): KeyspaceClient {
  let known = 0;
  const end = new AbortController();
  // That place is never reached.
  group.when.reaches('applied', Number.MAX_SAFE_INTEGER).catch(() => end.abort());
  const isKnown = (command: KvCommand): boolean => {
    const needed = needsVersion(command);
    if (needed > known) known = group.status().machineVersion.inForce;
    return needed <= known;
  };
  /** A new group begins with the first version, and all members say within moments what they know. */
  const whenKnown = async (
    command: KvCommand,
    { signal, timeoutMs: mostMs = VERSION_MS }: CallOptions,
  ): Promise<void> => {
    const end = clock.now() + Math.min(VERSION_MS, mostMs);
    while (!isKnown(command)) {
      const timeoutMs = end - clock.now();
      // The command itself then tells what is missing.
      if (timeoutMs <= 0) return;
      const options = signal === undefined ? { timeoutMs } : { timeoutMs, signal };
      await group.when.advanced('applied', options).catch(() => {});
      signal?.throwIfAborted();
    }
  };
  return {
    async execute(command, options = {}) {
      if (!isKnown(command)) await whenKnown(command, options);
      const execute = () => group.execute(command, options);
      return await (tracer === null ? execute() : tracer.ofProgram(command.op, execute));
    },
    query: (query, consistency, options) => {
      const ask = () => group.query(query, consistency, options);
      return tracer === null ? ask() : tracer.ofProgram(query.op, ask);
    },
    peek: (query) => machine.query(query),
    conditionOn: (key, member) => machine.conditionOn(key, member),
    holds: (condition) => machine.holds(condition),
    get changes() {
      return machine.changes;
    },
    get systemChanges() {
      return machine.systemChanges;
    },
    clock,
    random,
    logger,
    time: () => group.time,
    ended: end.signal,
    applied: () => group.status().applied.index,
    reaches: (at, options) => group.when.reaches('applied', at, options),
  };
}
