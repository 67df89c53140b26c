import { SmaltiError, silentLogger } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { Simulation } from '@smalti/simulator';
import type { KeyspaceClient } from '../src/backend/keyspace-client.ts';
import { Observers } from '../src/backend/observers.ts';
import { type Collections, KvMachine } from '../src/index.ts';
import { backend } from './backend.ts';

export const CLUSTER = 'c1'.repeat(16);

/**
 * Returns a one-node group that applies commands immediately, and the keyspace as a Redis client sees it.
 * @param overrides replaces members of the group's client.
 */
export function setUp(
  overrides: Partial<KeyspaceClient> = {},
  activation = NEWEST_ACTIVATION,
): {
  readonly collections: Collections;
  readonly machine: KvMachine;
  readonly log: unknown[];
  /** Makes the process leave the group. */
  readonly leave: () => void;
  readonly warnings: string[];
  /** Moves group time forward, without removing what has expired. */
  readonly pass: (ms: number) => void;
  /** Applies a tick, which removes what has expired. */
  readonly tick: () => void;
} {
  const machine = new KvMachine();
  const log: unknown[] = [];
  const { clock, random, process } = new Simulation().node('n1');
  const warnings: string[] = [];
  let passed = 0;
  const now = () => ({ time: 1_000 + log.length + passed, at: at(), activation });
  const end = new AbortController();
  const waiting = new Set<() => void>();
  const at = () => ({ index: log.length, term: 1 }) as never;
  const client: KeyspaceClient = {
    execute: async (command) => {
      // Encode and decode the command, as the log does.
      const read = machine.commands.decode(machine.commands.encode(command));
      log.push(read);
      const result = machine.apply(read, now());
      for (const look of waiting) look();
      return { result, at: at() };
    },
    query: async (query) => ({ result: machine.query(query), at: at() }),
    peek: (query) => machine.query(query),
    conditionOn: (key, member) => machine.conditionOn(key, member),
    holds: (condition) => machine.holds(condition),
    changes: machine.changes,
    observers: new Observers({ machine, clock: overrides.clock ?? clock, random, time: () => client.time() }),
    clock,
    random,
    ended: end.signal,
    logger: { ...silentLogger, warn: (message) => void warnings.push(message) },
    time: () => machine.time,
    cluster: () => CLUSTER,
    applied: () => log.length,
    reaches: (index, { signal } = {}) =>
      new Promise<void>((resolve, reject) => {
        const look = (): void => {
          if (log.length < index) return;
          waiting.delete(look);
          resolve();
        };
        waiting.add(look);
        look();
        signal?.addEventListener('abort', () => reject(new SmaltiError('ABORTED', 'the call was aborted')));
      }),
    ...overrides,
  };
  const pass = (ms: number): void => {
    passed += ms;
  };
  const tick = (): void => {
    log.push('tick');
    machine.tick(now());
  };
  return {
    collections: new backend.Collections(
      Object.assign(backend.of({ client, machine, process }), { hasTicket: client.hasTicket === true }),
    ),
    machine,
    log,
    leave: () => end.abort(),
    warnings,
    pass,
    tick,
  };
}

/** Returns the first `count` values of the iterable. */
export async function take<T>(from: AsyncIterable<T>, count: number): Promise<T[]> {
  const found: T[] = [];
  for await (const each of from) if (found.push(each) === count) break;
  return found;
}

export function collectAll<T>(from: AsyncIterable<T>): Promise<T[]> {
  return take(from, Number.POSITIVE_INFINITY);
}
