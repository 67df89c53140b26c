/* Interrupts the start and the close of a member at each event of a simulation. */
import { getEventListeners } from 'node:events';
import { delayZeroTimers } from '@smalti/config/late-timers';
import { Leaks } from '@smalti/config/leaks';
import { THOROUGH } from '@smalti/config/thorough';
import { type AnyStateMachine, SmaltiError, silentLogger, toPeerId } from '@smalti/core';
import type { MemberOptions } from '@smalti/node/internal';
import { openMember } from '@smalti/node/internal';
import { SimRandom, Simulation } from '@smalti/simulator';
import { MemorySnapshotStore, type MemoryStore, memoryStore } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { defineMachine, defineService, type MachineMember, mapOf, type Smalti } from '../../src/index.ts';
import { createApi, type MemberApi } from '../../src/open-smalti.ts';
import { names } from '../hand-written-machine.ts';

/** The duration of a machine's `close`, of an action, and of the work under a lock. */
const WORK_MS = 25;

/** A kind of member. Each holds a set of names. */
interface Kind {
  options(host: Host): Partial<MemberOptions>;
  add(api: never, name: string): Promise<unknown>;
  count(api: never): Promise<unknown>;
  /** Starts {@link Host.work} in a way that makes `close` wait for it. */
  startWork?(api: never, host: Host): Promise<unknown>;
}

type Calls<Name extends string> = Record<Name, (input?: string) => Promise<unknown>>;
type DefinedApi = { readonly commands: Calls<'add' | 'start'>; readonly queries: Calls<'count'> };
type NamesApi = MachineMember<string, null, number>;

const DEFINED_CALLS = {
  add: (api: DefinedApi, name: string) => api.commands.add(name),
  count: (api: DefinedApi) => api.queries.count(),
};

const KINDS: Record<string, Kind> = {
  'the keyspace': {
    options: () => ({}),
    add: (api: Smalti, name) => api.set('names').add(name),
    count: (api: Smalti) => api.set('names').size(),
    startWork: (api: Smalti, host) => api.lock('lock').run(() => host.work()),
  },
  'a hand-written machine': {
    options: (host) => ({
      machine: () => {
        const closed = host.leaks.open('machine');
        return names(() => ({ close: () => host.sleep().then(closed) }));
      },
    }),
    add: (api: NamesApi, name) => api.execute(name),
    count: (api: NamesApi) => api.query(null),
  },
  'a paged machine': {
    ...DEFINED_CALLS,
    options: () => ({
      paging: true,
      machine: defineMachine({
        name: 'example.com/names',
        state: { all: mapOf<boolean>() },
        commands: { add: ({ all }, name: string) => void all.set(name, true) },
        queries: { count: ({ all }) => all.size },
      }),
    }),
  },
  'a service': {
    ...DEFINED_CALLS,
    options: (host) => ({
      machine: defineService({
        name: 'example.com/names',
        state: { all: mapOf<boolean>() },
        commands: {
          add: ({ all }, name: string) => void all.set(name, true),
          start: (_, __, { schedule }) => schedule('key', 0, 'work'),
        },
        queries: { count: ({ all }) => all.size },
        actions: { work: { run: () => host.work() } },
      }),
    }),
    startWork: (api: DefinedApi) => api.commands.start(),
  },
};

/**
 * Resolves with `ok`, or with the code of the error. For a node that has stopped, that is the code of the
 * cause.
 */
const resultOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    (error) => (error.code === 'STOPPED' ? error.cause : error).code ?? String(error),
  );

/** A simulated host of a sole member. Its stores keep their data from one start to the next. */
class Host {
  readonly sim = new Simulation({ microtaskTurns: 128 });
  readonly leaks = new Leaks();
  stores: { readonly log: MemoryStore; readonly checkpoints: MemorySnapshotStore } | undefined;
  isWorking = false;
  readonly #kind: Kind;
  /** The stores whose close has not ended, each with its injected failure. */
  readonly #openStores = new Map<string, SmaltiError | null>();

  constructor(kind: Kind) {
    this.#kind = kind;
    delayZeroTimers(this.sim, new SimRandom('timers'));
  }

  sleep(): Promise<void> {
    return new Promise((resolve) => this.sim.schedule(WORK_MS, 'work', resolve));
  }

  async work(): Promise<void> {
    this.isWorking = true;
    await this.sleep();
    this.isWorking = false;
  }

  async open(signal?: AbortSignal): Promise<MemberApi & Pick<Smalti, 'group' | 'failed'>> {
    const { ports } = this.sim.node('n1');
    const options = {
      ...this.#kind.options(this),
      id: 'n1',
      logger: silentLogger,
      ...(signal && { signal }),
    };
    const member = await openMember<AnyStateMachine>(options, {
      ports: { ...ports, clock: this.leaks.timersOf(ports.clock) },
      memoryStores: () => {
        const { log, checkpoints } = this.stores ?? {};
        this.stores = {
          log: memoryStore({ ...ports, node: toPeerId('n1'), ...(log && { data: log.data }) }),
          checkpoints: new MemorySnapshotStore({
            ...ports,
            durable: true,
            ...(checkpoints && { data: checkpoints.data }),
          }),
        };
        for (const [name, store] of Object.entries(this.stores)) {
          const close = store.close.bind(store);
          this.#openStores.set(name, null);
          // A group that has ended learns of a failure only from the store's close.
          store.close = (done) =>
            close((error) => {
              const failure = this.#openStores.get(name);
              this.#openStores.delete(name);
              done(failure ?? error);
            });
          this.leaks.until(name, store, 'close');
        }
        return this.stores;
      },
    });
    return createApi(member, options, silentLogger) as Smalti;
  }

  /** Makes a store fail. Returns false if it is not open. */
  failStore(name: 'log' | 'checkpoints'): boolean {
    if (!this.#openStores.has(name)) return false;
    this.#openStores.set(name, new SmaltiError('STORAGE_FAILED', 'injected fault'));
    this.stores?.[name].fail();
    return true;
  }

  add(api: MemberApi, name: string): Promise<unknown> {
    return this.#kind.add(api as never, name);
  }

  /** Runs `count` events, and returns false if `call` has settled by then. */
  async runSteps(count: number, call: Promise<unknown>): Promise<boolean> {
    let isPending = true;
    void resultOf(call).then(() => {
      isPending = false;
    });
    const end = this.sim.events + count;
    expect(await this.sim.runUntil(() => !isPending || this.sim.events >= end, 60_000)).toBe(true);
    return isPending;
  }

  /**
   * Checks that the stores and the machine are closed, and that no timer outlasts the work that was
   * abandoned.
   */
  async expectNothingLeft(where: string): Promise<void> {
    const { sim, leaks } = this;
    expect(
      leaks.remaining.filter((name) => name !== 'timer'),
      where,
    ).toEqual([]);
    await sim.runFor(2 * WORK_MS);
    expect(leaks.remaining, where).toEqual([]);
  }

  /** Resolves with the code of the error that stops the member now, or with `none`. */
  failureOf({ failed }: Pick<Smalti, 'failed'>): Promise<string> {
    return this.sim.complete(
      Promise.race([failed.then(({ code }) => code), this.sleep().then(() => 'none')]),
    );
  }

  countNames(opening: Promise<MemberApi>): Promise<unknown> {
    return this.sim.complete(opening.then((api) => this.#kind.count(api as never)));
  }
}

describe.each(Object.entries(KINDS))('a member with %s', (name, kind) => {
  // All kinds share the code for a failed store, so the default run tests that with the kind that has most to
  // close.
  const failures = THOROUGH || name === 'a hand-written machine' ? (['log', 'checkpoints'] as const) : [];
  const starts = THOROUGH || name.endsWith('machine') ? ['first start', 'restart'] : ['first start'];
  const duringWork = kind.startWork === undefined ? [] : (['timeout', 'log'] as const);

  /** Leaves one name in a checkpoint, and one in the log after it. */
  async function storeTwoNames(host: Host): Promise<void> {
    const api = await host.open();
    await host.add(api, 'a');
    await api.group.checkpoints.take();
    await host.add(api, 'b');
    await api.close();
  }

  describe.each(starts)('at each step of its %s', (start) => {
    it.each(['signal', ...failures] as const)(
      'is stopped by its %s, and leaves nothing open',
      async (cause) => {
        const used = start === 'restart' ? new Host(kind) : null;
        await used?.sim.complete(storeTwoNames(used));
        for (let steps = 0; ; steps++) {
          const [host, abort, where] = [
            used ?? new Host(kind),
            new AbortController(),
            `after ${steps} steps`,
          ];
          const opening = host.open(abort.signal);
          if (!(await host.runSteps(steps, opening))) {
            // The signal has no effect on a member that has started.
            abort.abort();
            return expect(await host.countNames(opening)).toBe(used === null ? 0 : 2);
          }
          if (cause === 'signal') abort.abort();
          else host.failStore(cause);
          const result = await host.sim.complete(resultOf(opening), 2 * WORK_MS);
          if (result === 'ok' && cause !== 'signal') {
            // A store reports its failure in a later event, by which time the start may have ended.
            const api = await opening;
            expect(await host.failureOf(api), where).toBe('STORAGE_FAILED');
            await host.sim.complete(resultOf(api.close()));
          } else expect(result, where).toBe(cause === 'signal' ? 'ABORTED' : 'STORAGE_FAILED');
          expect(getEventListeners(abort.signal, 'abort'), where).toEqual([]);
          await host.expectNothingLeft(where);
          if (THOROUGH && used === null) expect(await host.countNames(host.open()), where).toBe(0);
        }
      },
    );
  });

  it.each([...new Set(['close', ...duringWork, ...failures] as const)])(
    'ends its close, and leaves nothing open, if any step is interrupted by a write and a second event (%s)',
    async (event) => {
      for (let steps = 0; ; steps++) {
        const [host, where] = [new Host(kind), `after ${steps} steps`];
        const { sim } = host;
        const api = await sim.complete(host.open());
        const work = kind.startWork?.(api as never, host).catch(() => {});
        if (work !== undefined) expect(await sim.runUntil(() => host.isWorking, 5_000)).toBe(true);
        const writes = [host.add(api, 'a')];
        const others = Promise.allSettled([work, api.group.checkpoints.take(), ...writes]);
        const closes = [api.close()];
        if (!(await host.runSteps(steps, Promise.all(closes)))) return expect(steps).toBeGreaterThan(1);
        writes.push(host.add(api, 'b'));
        const fails = event === 'log' || event === 'checkpoints';
        const mustFail = fails && host.failStore(event);
        if (!fails) closes.push(api.close(event === 'timeout' ? { timeoutMs: 0 } : {}));
        const outcomes = Promise.all(
          writes.map((write) =>
            write.then(
              () => 'applied',
              (error) => error.outcome,
            ),
          ),
        );

        // Whichever close ends first, its caller may open the stores again.
        const result = await sim.complete(resultOf(Promise.race(closes)), 2_000);
        if (!fails && event !== 'timeout') expect(host.isWorking, where).toBe(false);
        await host.expectNothingLeft(where);
        // Either the close or `failed` reports the failure of a store.
        if (mustFail)
          expect(result === 'ok' ? await host.failureOf(api) : result, where).toBe('STORAGE_FAILED');
        else expect(result, where).toBe('ok');
        const [ended] = await sim.complete(Promise.all([outcomes, others, Promise.allSettled(closes)]), 0);
        if (!fails) expect(ended[0], where).toBe('applied');
        if (!THOROUGH && kind.startWork !== undefined) continue;
        const count = await host.countNames(host.open());
        expect(count, where).toBeGreaterThanOrEqual(ended.filter((each) => each === 'applied').length);
        expect(count, where).toBeLessThanOrEqual(ended.filter((each) => each !== 'not-applied').length);
      }
    },
  );
});
