/*
 * What a client's calls and subscriptions promise when its connection ends. `cuts.rest.test.ts` runs each
 * scenario once for each of its frames.
 */
import type { CallKind, OutgoingRequest, SmaltiClient } from '@smalti/client/internal';
import type { ObservedQuery } from '@smalti/collections/internal/backend';
import type { SmaltiError } from '@smalti/core';
import { expect } from 'vitest';
import type { Collections } from '../../src/index.ts';
import { eventsUntil, SETTLE_MS } from './rig.ts';

/** Every kind of call, request and observation. Each needs a scenario that sends it. */
export type Kind =
  CallKind | Exclude<keyof OutgoingRequest, 'id' | 'keepOpen' | 'body' | `$${string}`> | ObservedQuery['op'];

interface ScenarioContext {
  readonly client: SmaltiClient;
  /** A member, whose calls are not disturbed. */
  readonly other: Collections;
  /** A name that is new in this run. */
  readonly name: string;
  sleep(ms: number): Promise<void>;
  /** Returns the number of connections that the client has had so far. */
  connections(): number;
}

export interface Scenario {
  readonly sends: readonly Kind[];
  /**
   * The default run loses and delivers each frame. It also tries these ways, which the thorough run tries for
   * all scenarios.
   */
  readonly also?: readonly ('late' | 'drained' | 'twice')[];
  /** Runs once, before all runs. */
  prepare?(other: Collections): Promise<unknown>;
  run(stage: ScenarioContext): Promise<void>;
}

/** A map that takes three frames to send. */
const LARGE_MAP = 'run large';
const LARGE_KEYS = upTo(9).map((number) => `key ${number}`);

function fillLargeMap(other: Collections): Promise<unknown> {
  return other.map(LARGE_MAP).extend(LARGE_KEYS.map((key) => [key, 'v'.repeat(64 * 1024)]));
}

/** Returns the numbers from 1 to `count`. */
function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}

/** Starts `count` calls at intervals, without waiting for the earlier ones. */
function callAtIntervals<T>(
  { sleep }: Pick<ScenarioContext, 'sleep'>,
  count: number,
  intervalMs: number,
  call: (number: number) => Promise<T>,
): Promise<T[]> {
  return Promise.all(upTo(count).map((number) => sleep((number - 1) * intervalMs).then(() => call(number))));
}

/** Resolves with the error of a call, or with null if it has succeeded. */
function errorOf(call: Promise<unknown>): Promise<SmaltiError | null> {
  return call.then(
    () => null,
    (error: SmaltiError) => error,
  );
}

/**
 * Checks that the numbers from 1 took effect in order and at most once, and that each call has reported its
 * effect honestly.
 */
function expectOutcomesMatch(errors: readonly (SmaltiError | null)[], applied: readonly unknown[]): void {
  const expected = upTo(errors.length).filter((number) => {
    const error = errors[number - 1];
    return error === null || (error?.outcome === 'unknown' && applied.includes(number));
  });
  expect(applied, `the errors are ${errors.map((error) => error?.outcome)}`).toEqual(expected);
}

export const SCENARIOS = {
  'writes are applied once and in order, and close() waits for them': {
    sends: ['hello', 'openSession', 'resumeSession', 'write', 'goodbye'],
    also: ['late', 'drained'],
    async run({ client, other, name, sleep }) {
      const counter = client.cell<number>(name);
      const results = await callAtIntervals({ sleep }, 4, 5, () => counter.increment());
      expect(results.map(({ value }) => value)).toEqual(upTo(4));
      const last = counter.increment();
      await client.close();
      expect((await last).value).toBe(5);
      await sleep(SETTLE_MS);
      expect(await other.cell(name).get()).toBe(5);
    },
  },

  'a refused write keeps its error, and later writes are applied': {
    sends: ['write'],
    also: ['drained'],
    async run({ client, other, name, sleep }) {
      const errors = await callAtIntervals({ sleep }, 4, 4, (number) =>
        errorOf(client.vec(number === 2 ? 'secret' : name).push(number)),
      );
      expect(errors).toMatchObject([null, { code: 'DENIED', outcome: 'not-applied' }, null, null]);
      await sleep(SETTLE_MS);
      expectOutcomesMatch(errors, await eventsUntil(other.vec(name).values()));
    },
  },

  'a write that its caller gives up has an honest outcome, and is never applied after a later one': {
    sends: ['write'],
    also: ['late'],
    async run({ client, other, name, sleep }) {
      const list = client.vec(name);
      await list.push(1);
      const abortedAfter = (ms: number): AbortSignal => {
        const controller = new AbortController();
        void sleep(ms).then(() => controller.abort());
        return controller.signal;
      };
      const options = [
        () => ({ timeoutMs: 2 }),
        () => ({}),
        () => ({ signal: abortedAfter(3) }),
        () => ({ timeoutMs: 6 }),
        () => ({}),
      ];
      const errors = await callAtIntervals({ sleep }, 5, 2, (number) =>
        errorOf(list.push(number + 1, options[number - 1]?.())),
      );
      expect([errors[1], errors[4]]).toEqual([null, null]);
      await sleep(SETTLE_MS);
      expectOutcomesMatch([null, ...errors], await eventsUntil(other.vec(name).values()));
    },
  },

  'a strong read sees exactly the earlier writes of its client, or is overtaken': {
    sends: ['strong', 'read'],
    also: ['drained', 'twice'],
    async run({ client, other, name, sleep, connections }) {
      const [written, quiet] = [client.cell(name), client.cell(`${name} quiet`)];
      await Promise.all([written.set(0), other.cell(`${name} quiet`).set('quiet')]);
      await callAtIntervals({ sleep }, 3, 3, async (number) => {
        const reads = [written.get(), written.get({ consistency: { maxAgeMs: 0 } })].map(async (read) => {
          const error = await errorOf(read);
          if (error === null || connections() === 1) expect(await read).toBe(number - 1);
          else expect(error).toMatchObject({ code: 'OVERTAKEN', outcome: 'none', retryable: true });
        });
        const calls = [quiet.get(), written.set(number), ...reads];
        // A node that is drained keeps the connection open until it has the verdict on a refused write.
        if (number === 3)
          calls.push(expect(client.cell('secret').set(0)).rejects.toMatchObject({ code: 'DENIED' }));
        const [value] = await Promise.all(calls);
        expect(value, 'a write to other data overtakes no read').toBe('quiet');
      });
    },
  },

  'weak reads never go back in time': {
    sends: ['weak'],
    async run({ client, other, name, sleep }) {
      const writing = callAtIntervals({ sleep }, 3, 3, () => other.cell(name).increment());
      const counter = client.cell<number>(name);
      await sleep(6);
      const seen: number[] = [];
      for (const _ of upTo(4)) seen.push((await counter.get({ consistency: 'weak' })) ?? 0);
      expect(seen).toEqual(seen.toSorted((a, b) => a - b));
      await writing;
      const { value } = await counter.increment();
      expect(await counter.get({ consistency: 'weak' })).toBe(value);
    },
  },

  'a paged read is whole or fails, and one that is left frees its snapshot': {
    sends: ['page', 'nextPages', 'cancel'],
    prepare: fillLargeMap,
    async run({ client, sleep, connections }) {
      const read = async (count: number): Promise<string[]> => {
        const [keys, before] = [[] as string[], connections()];
        try {
          for await (const [key] of client.map(LARGE_MAP).entries()) {
            if (keys.push(key) === count) break;
            if (keys.length === 2) await sleep(6);
          }
          return keys;
        } catch (error) {
          expect(error).toMatchObject({ code: 'LINK_LOST', outcome: 'none', retryable: true });
          expect(connections()).toBeGreaterThan(before);
          return await read(count);
        }
      };
      expect(await read(Number.POSITIVE_INFINITY)).toEqual(LARGE_KEYS);
      expect(await read(1)).toEqual(LARGE_KEYS.slice(0, 1));
      // The first pages arrive after the caller has given up.
      const error = await errorOf(client.map(LARGE_MAP).entries({ timeoutMs: 1 }).next());
      expect(error).toMatchObject({ outcome: 'none', retryable: true });
    },
  },

  'a transaction is applied once, on the values that it has read': {
    sends: ['holds'],
    async run({ client, other, name, sleep }) {
      const counter = client.cell<number>(name);
      const rival = sleep(8).then(() => other.cell(name).increment(100));
      const { applied } = await client.transaction(async (tx) => {
        tx.on(counter).set(((await tx.on(counter).get()) ?? 0) + 1);
      });
      await Promise.all([rival, sleep(SETTLE_MS)]);
      expect([applied, await other.cell(name).get()]).toEqual([true, 101]);
    },
  },

  'a watch yields every change once, from the moment of its call': {
    sends: ['follow'],
    also: ['twice'],
    async run({ client, other, name, sleep }) {
      const watched = eventsUntil(
        client.map(name).watch(),
        (change) => change.type !== 'set' || change.key === 'last',
      );
      const pair = (number: number) => ['a', 'b'].map((key) => [key, number] as const);
      await other.map(name).extend(pair(0));
      await callAtIntervals({ sleep }, 3, 4, (number) => other.map(name).extend(pair(number)));
      await client.map(name).set('last', 4);
      const changes = [...[0, 1, 2, 3].flatMap(pair), ['last', 4]];
      expect(await watched).toMatchObject(changes.map(([key, value]) => ({ type: 'set', key, value })));
    },
  },

  'a watch from 0 yields the whole content, and then every later change once': {
    sends: ['follow', 'credit'],
    prepare: fillLargeMap,
    async run({ client, other, sleep }) {
      const map = other.map<number>(LARGE_MAP);
      await client.reaches((await map.set('count', 0)).at);
      const watch = client.map<number>(LARGE_MAP).watch({ from: 0 });
      const writing = callAtIntervals({ sleep }, 3, 5, (number) => map.set('count', number));
      const { value: whole } = await watch.next();
      expect([...whole.state.keys()].sort()).toEqual(['count', ...LARGE_KEYS]);
      await writing;
      await map.set('count', 4);
      const changes = await eventsUntil(watch, (change) => change.type !== 'set' || change.value === 4);
      expect(changes).toMatchObject(
        upTo(4)
          .slice(whole.state.get('count'))
          .map((value) => ({ type: 'set', value })),
      );
    },
  },

  'a mirror has the completed writes of its client, never goes back, and never shows a part of a write': {
    sends: ['follow'],
    async run({ client, other, name, sleep }) {
      const [map, list] = [client.map<number>(name), client.vec(`${name} list`)];
      const writing = callAtIntervals({ sleep }, 3, 4, (number) =>
        other.map(name).extend(Object.entries({ a: number, b: number })),
      );
      using mirror = await map.mirror();
      using listMirror = await list.mirror();
      const pairs: number[][] = [];
      const unsubscribe = mirror.subscribe(() => pairs.push([map.peek('a') ?? 0, map.peek('b') ?? 0]));
      await map.set('own', 1);
      expect(map.peek('own')).toBe(1);
      await list.push('own');
      expect(listMirror.getSnapshot()).toEqual(['own']);
      await client.reaches(Math.max(...(await writing).map(({ at }) => at)));
      unsubscribe();
      expect(Object.fromEntries(mirror.getSnapshot())).toEqual({ a: 3, b: 3, own: 1 });
      expect(pairs.flat()).toEqual(pairs.flatMap(([a]) => [a, a]).sort());
    },
  },

  'a wait for a position or a value ends when the client has it': {
    sends: ['reach'],
    async run({ client, other, name, sleep }) {
      const { at } = await other.cell(name).set(1);
      await client.reaches(at);
      expect(await client.cell(name).get({ consistency: 'weak' })).toBe(1);
      const writing = sleep(4).then(() => other.once(`${name} once`).set(2));
      expect(await client.once(`${name} once`).wait()).toBe(2);
      await writing;
    },
  },

  'a message is published at most once, after the earlier writes of its client': {
    sends: ['publish'],
    also: ['late'],
    async run({ client, other, name, sleep }) {
      const subscription = await other.topic<number>(name).subscribe();
      const received: number[] = [];
      const receiving = eventsUntil(subscription, (event) => {
        expect(other.cell(name).peek(), 'the earlier write').toBe(1);
        if (event.type === 'message') received.push(event.value);
        return false;
      });
      const writing = client.cell(name).set(1);
      const errors = await callAtIntervals({ sleep }, 4, 7, (number) =>
        errorOf(client.topic(name).publish(number)),
      );
      for (const error of errors)
        if (error !== null) expect(error).toMatchObject({ code: 'LINK_LOST', outcome: 'unknown' });
      await Promise.all([writing, sleep(SETTLE_MS)]);
      subscription.close();
      await receiving;
      // A message that the old node has not forwarded yet can be overtaken.
      const sure = received.filter((number) => errors[number - 1] === null);
      expect(sure).toEqual(sure.toSorted());
      expectOutcomesMatch(errors, received.toSorted());
    },
  },

  'a subscription yields messages once and in order, and lagged wherever it may miss some': {
    sends: ['subscribe'],
    also: ['drained', 'twice'],
    async run({ client, other, name, sleep, connections }) {
      const subscription = await client.topic<number>(name).subscribe();
      const receiving = eventsUntil(subscription, (event) => event.type === 'message' && event.value === 6);
      await callAtIntervals({ sleep }, 5, 4, (number) => other.topic(name).publish(number));
      await sleep(2 * SETTLE_MS);
      const before = connections();
      expect(await other.topic(name).publish(6), 'the client is subscribed, once').toBe(1);
      await sleep(2 * SETTLE_MS);
      if (connections() > before) await other.topic(name).publish(6);
      let [last, mayHaveGap] = [0, false];
      for (const event of await receiving) {
        if (event.type === 'lagged') expect(connections()).toBeGreaterThan(1);
        else if (mayHaveGap) expect(event.value).toBeGreaterThan(last);
        else expect(event.value).toBe(last + 1);
        [last, mayHaveGap] = event.type === 'lagged' ? [last, true] : [event.value, false];
      }
    },
  },

  'a lock is granted after its release, and is renewed': {
    sends: ['lockturn', 'observe', 'renewal'],
    async run({ client, other, name, sleep }) {
      const first = await other.lock(name).acquire();
      const releasing = sleep(30).then(() => first.release());
      await client.lock(name, { ttlMs: 300 }).run(
        async (held) => {
          expect(first.signal.aborted).toBe(true);
          await sleep(300);
          held.check();
          expect(await other.lock(name).holders()).toMatchObject([{ token: held.token }]);
        },
        // A waiter that has missed the release would ask again only after its TTL.
        { timeoutMs: 150 },
      );
      await releasing;
    },
  },

  'a worker runs each job once, and learns of a cancellation': {
    sends: ['jobs', 'cancelledjobs'],
    async run({ client, other, name, sleep }) {
      const stop = new AbortController();
      const ran: unknown[] = [];
      const queue = other.queue(name);
      const putting = sleep(4).then(() => queue.putAll(['plain', 'cancelled']));
      await client.queue(name).work(
        async ({ id, value, attempt, signal }) => {
          ran.push([value, attempt]);
          if (value === 'plain') return;
          await Promise.all([
            new Promise((resolve) => signal.addEventListener('abort', resolve)),
            queue.cancel(id, { running: true }),
          ]);
          stop.abort();
        },
        { signal: stop.signal },
      );
      await putting;
      expect([ran.flat(), await queue.size()]).toEqual([['plain', 1, 'cancelled', 1], 0]);
    },
  },

  'a job is put once, and its producer gets its result and each event once': {
    sends: ['getjobs', 'jobevents'],
    async run({ client, other, name }) {
      const queue = client.queue(name, { keepResultMs: 60_000 });
      const events = eventsUntil(queue.events(), ({ type }) => type !== 'failed');
      const { id } = await queue.put('job');
      const result = queue.result(id);
      await (await other.queue(name).take())?.retry(0);
      await (await other.queue(name).take())?.done({ result: 'result' });
      expect([await result, await other.queue(name).size()]).toEqual(['result', 0]);
      expect(await events).toMatchObject(['failed', 'completed'].map((type) => ({ type, id })));
    },
  },

  'a schedule is stored, and its run is handled once': {
    sends: ['schedule'],
    async run({ client, other, name }) {
      const stop = new AbortController();
      const running = client.schedule(name, '@yearly', { signal: stop.signal }, () => stop.abort());
      await running.stored;
      await other.runSchedule(name);
      await running;
      expect(await other.queue(`schedule:${name}`).size()).toBe(0);
      await other.unschedule(name);
    },
  },

  'a ticket is renewed, and an idle subscription survives its pings': {
    sends: ['ticket', 'renew', 'ping'],
    async run({ client, other, name, sleep }) {
      await Promise.all([client.renew(`${name} second`), client.renew(`${name} third`)]);
      const waiting = client.once(name).wait();
      await sleep(3_300);
      await other.once(name).set(1);
      expect(await waiting).toBe(1);
    },
  },
} as const satisfies Record<string, Scenario>;
