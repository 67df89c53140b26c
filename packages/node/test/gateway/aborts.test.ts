/* Ends each kind of call at each step of its wait in the gateway, alone and beside other calls. */

import {
  abortAtEachStep,
  type Limits,
  LOCAL_WAITER_POSITIONS,
  type Neighbour,
  type Trial,
} from '@smalti/config/aborts';
import { Leaks } from '@smalti/config/leaks';
import { type Clock, onAbort, SmaltiError } from '@smalti/core';
import { abortedError } from '@smalti/core-internal';
import { type KvCommand, KvMachine, type KvQuery } from '@smalti/keyspace';
import type { CallOptions } from '@smalti/raft';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { Gateway } from '../../src/gateway/gateway.ts';
import { TypedCalls } from '../../src/gateway/typed-calls.ts';
import { gatewayDeps } from './gateway-deps.ts';

const MIB = 1024 * 1024;
const VICTIM_AT_MS = 10;
const COMMIT_MS = 4;
/** The time at which the obstacle goes away. */
const CLEARED_AT_MS = 32;
/** The queue notices a timeout, or that the obstacle has gone, at this interval. */
const POLL_MS = 10;
const MAX_WAITING_BYTES = 8_192;

type Done = (error: SmaltiError | null, value: object | null) => void;

/** A group that applies each call after a delay, and the real gateway and queues in front of it. */
class Harness {
  readonly sim = new Simulation();
  readonly leaks = new Leaks();
  readonly machine = new KvMachine();
  readonly memory = { full: [] as string[], tightest: { voter: 'n1', bytes: 8 * MIB, limit: 16 * MIB } };
  readonly gateway: Gateway;
  readonly calls: TypedCalls;
  /** The keys or names of the calls that have reached the group, in order. */
  readonly sent: string[] = [];
  /** How many calls the group takes at a time. */
  capacity = Number.POSITIVE_INFINITY;
  version = this.machine.version;
  readonly #clock: Clock = this.leaks.timersOf(this.sim.node('n1').clock);
  #inFlight = 0;

  constructor() {
    const group = {
      hasRoom: () => this.#inFlight < this.capacity,
      submit: (command: KvCommand, done: Done, options: CallOptions) => this.#send(command, done, options),
      ask: (query: KvQuery, done: Done, options: CallOptions) => this.#send(query, done, options),
      query: (query: KvQuery, _: unknown, options: CallOptions) =>
        new Promise((resolve, reject) =>
          this.#send(query, (error, value) => (error === null ? resolve(value) : reject(error)), options),
        ),
      urgentHandle: () => group,
      status: () => ({
        machineVersion: { inForce: this.version },
        applied: { index: 0 },
        committed: { index: 0 },
      }),
      when: { reaches: () => new Promise(() => {}) },
    };
    this.gateway = new Gateway(
      gatewayDeps({
        machine: this.machine,
        memory: this.memory,
        group,
      }),
    );
    this.leaks.countReservations(this.gateway);
    this.calls = new TypedCalls(group as never, this.gateway, this.#clock, MAX_WAITING_BYTES);
  }

  /** Returns the limits that the gateway grants. A leak in its counters changes them. */
  grants(): unknown[] {
    return Object.values(COMMANDS).map((command) => {
      const verdict = this.gateway.admit(command('probe'));
      if (verdict.refused === null) this.gateway.release(verdict);
      return verdict;
    });
  }

  /**
   * Returns the error of a write that is too large for the queue and for the memory. Only a queue that counts
   * no waiting byte takes it, and only a window that counts no command in flight refuses it without waiting.
   */
  errorOfOversizedWrite(): Promise<string> {
    this.capacity = 0;
    this.memory.full.push('n1');
    const write = this.calls.execute(COMMANDS['a write']('k'.repeat(MAX_WAITING_BYTES)));
    this.capacity = 1;
    return this.sim.complete(
      write.then(String, ({ code }) => code),
      POLL_MS,
    );
  }

  #send(call: KvCommand | KvQuery, done: Done, { signal, timeoutMs = 10_000 }: CallOptions): void {
    const outcome = call.op === 'get' || call.op === 'exists' ? 'none' : 'unknown';
    if (signal?.aborted) return void this.sim.endOfTurn(() => done(abortedError({ outcome }), null));
    const end = (error: SmaltiError | null): void => {
      timer.cancel();
      unsubscribe();
      this.#inFlight--;
      done(error, error === null ? {} : null);
    };
    const timedOut = timeoutMs < COMMIT_MS ? new SmaltiError('TIMEOUT', 'timed out', { outcome }) : null;
    const timer = this.#clock.setTimer(Math.min(timeoutMs, COMMIT_MS), () => end(timedOut));
    const unsubscribe = onAbort([signal], () => end(abortedError({ outcome })));
    if (this.#inFlight++ >= this.capacity) this.leaks.open('call for which the group had no room');
    this.sent.push(/(?:victim|neighbour \d)/.exec(JSON.stringify(call))?.[0] ?? call.op);
  }
}

const COMMANDS = {
  'a write': (key) => ({ op: 'set', key, value: 'v', when: 'always', expiry: 'never', get: false }),
  'a write whose growth depends on the state': (key) => ({ op: 'copy', key, to: 'copy', when: 'always' }),
  'a write that shortens its answer': (name) => ({
    op: 'takejobs',
    name,
    terms: { attempts: 1, leaseMs: 1_000, maxLostLeases: 0 },
    count: 1,
    suspect: false,
  }),
  'a completion': (name) => ({ op: 'release', name, holder: 'h' }),
  'a renewal': (name) => ({
    op: 'acquire',
    name,
    holder: 'h',
    ttl: 1_000,
    permits: 1,
    note: '',
    when: 'held',
  }),
} satisfies Record<string, (name: string) => KvCommand>;

type Call = (calls: TypedCalls, name: string, limits: Limits) => Promise<unknown>;

const CALLS: Readonly<Record<string, Call>> = {
  ...Object.fromEntries(
    Object.entries(COMMANDS).map(([title, command]): [string, Call] => [
      title,
      (calls, name, limits) => calls.execute(command(name), limits),
    ]),
  ),
  'a write that shares its signal with an earlier one'(calls, name, limits) {
    calls.execute(COMMANDS['a write']('earlier'), { signal: limits.signal }).catch(() => {});
    return calls.execute(COMMANDS['a write'](name), limits);
  },
  'a query': (calls, key, limits) => calls.query({ op: 'get', key }, 'strong', limits),
  'a read of a snapshot': (calls, _, limits) => calls.read(() => null, 'strong', limits),
};

/** Each obstacle makes calls wait, and returns the function that removes it. */
const OBSTACLES: Readonly<Record<string, (harness: Harness) => () => void>> = {
  'an outage'(harness) {
    harness.capacity = 0;
    return () => {
      harness.capacity = 1;
    };
  },
  'a call that needs a newer machine version'(harness) {
    harness.version = 4;
    void harness.calls.execute({ op: 'deletequeue', name: 'q' });
    return () => {
      harness.version = harness.machine.version;
    };
  },
};

const FULL_GRANTS = new Harness().grants();

async function run(
  call: Call,
  obstacle: (harness: Harness) => () => void,
  neighbours: readonly Neighbour[],
  trial: Trial,
): Promise<void> {
  const harness = new Harness();
  const { sim, calls } = harness;
  const sleep = (ms: number) => new Promise<void>((resolve) => sim.schedule(ms, 'sleep', resolve));
  sim.schedule(CLEARED_AT_MS, 'cleared', obstacle(harness));
  const called: string[] = [];
  const victim = sleep(VICTIM_AT_MS).then(() =>
    trial.victim(sim, (limits) => {
      called.push('victim');
      return call(calls, 'victim', limits);
    }),
  );
  const others = neighbours.map(async ({ afterMs }, number) => {
    await sleep(VICTIM_AT_MS + afterMs);
    called.push(`neighbour ${number}`);
    await call(calls, `neighbour ${number}`, trial.neighbour);
  });
  const [end] = await sim.complete(Promise.all([victim, ...others, sleep(CLEARED_AT_MS)]), 100);
  await sim.complete(calls.flush(), 2 * POLL_MS);
  const sent = harness.sent.filter((name) => called.includes(name));
  expect(sent, 'calls are sent once, in call order').toEqual(called.filter((name) => sent.includes(name)));
  if ('outcome' in end && end.outcome !== 'none')
    expect(sent.includes('victim'), `the outcome ${end.outcome}`).toBe(end.outcome === 'unknown');
  expect([harness.leaks.remaining, calls.hasWrites]).toEqual([[], false]);
  expect([harness.grants(), await harness.errorOfOversizedWrite()]).toEqual([FULL_GRANTS, 'OUT_OF_MEMORY']);
}

describe.each(Object.entries(CALLS))('%s that ends at any step', (_, call) => {
  it.each(Object.entries(OBSTACLES))('behind %s leaks nothing, and delays nobody', async (_, obstacle) => {
    for (const [, neighbours] of LOCAL_WAITER_POSITIONS)
      await abortAtEachStep({ timeoutGraceMs: POLL_MS }, (trial) => run(call, obstacle, neighbours, trial));
  });
});
