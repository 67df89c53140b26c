/* Ends each waiting call of the typed API at each of its steps, alone and beside other waiters. */
import {
  type Abortable,
  abortAtEachStep,
  type Limits,
  type Neighbour,
  type Trial,
  WAITER_POSITIONS,
} from '@smalti/config/aborts';
import { Leaks } from '@smalti/config/leaks';
import { THOROUGH } from '@smalti/config/thorough';
import { withSignal } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import type { Collections, Held, Job, QueueSettings } from '../../src/index.ts';
import { backend } from '../backend.ts';
import { LockHarness, type Process } from '../locks/lock-harness.ts';

const VICTIM_AT_MS = 20;
/** The time at which the third process provides what the others wait for. */
const PROVIDED_AT_MS = 40;
const WORK_MS = 6;
/**
 * Every waiter is served by this time. That is before any lease ends, and before a waiter would evict a stale
 * registration.
 */
const SERVED_BY_MS = 250;
const ROUND_TRIP_MS = 4;

/** The group of one run. `provider` is a process that does not wait. */
interface TestGroup {
  readonly harness: LockHarness;
  readonly provider: Collections;
  readonly neighbours: number;
  sleep(ms: number): Promise<void>;
}

/** One run of a scenario. Each waiter calls `wait`, and then the function that it resolves with, if any. */
interface ScenarioRun {
  /** Runs from time 0. */
  provide(): Promise<unknown>;
  wait(smalti: Collections, limits: Limits, isVictim: boolean): Promise<(() => Promise<unknown>) | undefined>;
  /** @param outcome the outcome of the victim's error, or `served`. */
  check?(outcome: string): Promise<void> | void;
}

interface Scenario extends Abortable {
  play(stage: TestGroup): ScenarioRun;
}

/**
 * Returns the work of a lock's holders. It checks the number of holders, their tokens, and that the group
 * agrees.
 */
function createHolder(
  { harness, sleep }: TestGroup,
  permits: number,
): (held: Held, ms?: number) => Promise<undefined> {
  let [holders, lastToken] = [0, 0];
  return async (held, ms = WORK_MS) => {
    expect(++holders, 'the number of holders').toBeLessThanOrEqual(permits);
    if (permits === 1) expect(held.token).toBeGreaterThan(lastToken);
    lastToken = held.token;
    await sleep(ms);
    held.check();
    expect(harness.machine.holds(held.held), 'the group knows the holder').toBe(true);
    holders--;
  };
}

/** @param taken how many permits the provider holds at first. */
function lockScenario(permits: number, taken: number, call: 'acquire' | 'tryAcquire' | 'run'): Scenario {
  return {
    // `run` finishes the work that it has begun.
    graceMs: call === 'run' ? WORK_MS + ROUND_TRIP_MS : 0,
    play(stage) {
      const hold = createHolder(stage, permits);
      const lockOf = (smalti: Collections) => smalti.lock('l', { permits });
      const order: number[] = [];
      let arrivals = 0;
      return {
        provide: () =>
          Promise.all(
            Array.from({ length: taken }, () =>
              lockOf(stage.provider).run((held) => hold(held, PROVIDED_AT_MS)),
            ),
          ),
        async wait(smalti, limits, isVictim) {
          const arrival = ++arrivals;
          const work = (held: Held) => {
            order.push(arrival);
            return hold(held);
          };
          if (isVictim && call === 'run') return await lockOf(smalti).run(work, limits);
          const held = await lockOf(smalti)[isVictim && call === 'tryAcquire' ? call : 'acquire'](limits);
          return held && (() => work(held).then(() => held.release()));
        },
        check() {
          if (permits === 1 && taken === 1) expect(order, 'the order of arrival').toEqual(order.toSorted());
        },
      };
    },
  };
}

/** A loop that is aborted ends normally, so even the error `ABORTED` fails the test. */
function withoutError<T>(loop: Promise<T>): Promise<T> {
  return loop.catch((cause) => Promise.reject(new Error(`the loop has thrown: ${cause}`, { cause })));
}

/** Runs a loop that only its signal ends, until it calls `stop` or the signal of `limits` aborts. */
async function untilStopped(
  { signal }: Limits,
  loop: (signal: AbortSignal, stop: () => void) => Promise<void>,
): Promise<undefined> {
  const stopped = new AbortController();
  await withoutError(withSignal([signal, stopped.signal], (either) => loop(either, () => stopped.abort())));
}

const election: Scenario = {
  hasTimeout: false,
  graceMs: WORK_MS + ROUND_TRIP_MS,
  play(stage) {
    const hold = createHolder(stage, 1);
    let leaders = 0;
    return {
      provide: () => stage.provider.lock('e').run((held) => hold(held, PROVIDED_AT_MS)),
      wait: (smalti, limits, isVictim) =>
        untilStopped(limits, (signal, stop) => {
          if (!isVictim) leaders--;
          const lead = (held: Held) => {
            if (!isVictim) leaders++;
            return hold(held).then(stop);
          };
          return smalti.elect('e', lead, { signal });
        }),
      check: () => expect(leaders, 'every neighbour has led once').toBe(0),
    };
  },
};

/**
 * There is one job for each neighbour, or one if there is none. A victim that completes a job puts another,
 * so a job that the victim has taken in vain must reach a neighbour.
 */
function queueScenario(call: 'take' | 'work', putAtMs: number, settings?: QueueSettings): Scenario {
  return {
    hasTimeout: call === 'take',
    // `take` with a timeout awaits the answer to its request, and `work` finishes the job that it has begun.
    timeoutGraceMs: ROUND_TRIP_MS,
    graceMs: call === 'take' ? 0 : WORK_MS + 2 * ROUND_TRIP_MS,
    play({ provider, neighbours, sleep }) {
      const queue = provider.queue<number>('q');
      const done: number[] = [];
      let jobs = 0;
      const handle = async (job: Job<number>, isVictim: boolean): Promise<void> => {
        expect([job.attempt, job.lostLeases], 'an abort costs no attempt').toEqual([1, 0]);
        done.push(job.value);
        if (isVictim) await queue.put(jobs++);
        await sleep(WORK_MS);
      };
      return {
        async provide() {
          if (settings !== undefined) await queue.configure(settings);
          await sleep(putAtMs);
          await queue.putAll(Array.from({ length: Math.max(1, neighbours) }, () => jobs++));
          await sleep(SERVED_BY_MS / 2);
          // A victim that comes last needs a job too.
          if (done.length === jobs) await queue.put(jobs++);
        },
        async wait(smalti, limits, isVictim) {
          const own = smalti.queue<number>('q');
          if (isVictim && call === 'work')
            return await untilStopped(limits, (signal, stop) =>
              own.work((job) => handle(job, true).then(stop), { signal }),
            );
          const job = await own.take(limits);
          if (job === undefined) expect(limits.timeoutMs).toBeDefined();
          return job && (() => handle(job, isVictim).then(() => job.done()));
        },
        async check() {
          for await (const { value } of queue.list('waiting')) done.push(value as number);
          expect(done.toSorted(), 'each job is done or waits').toEqual(
            Array.from({ length: jobs }, (_, i) => i),
          );
        },
      };
    },
  };
}

const jobResult: Scenario = {
  play({ provider, sleep }) {
    const queue = provider.queue('q');
    const put = queue.put(1, { keepResultMs: 60_000 });
    return {
      async provide() {
        await put;
        const job = await queue.take();
        await sleep(PROVIDED_AT_MS);
        await job?.progress(50);
        await job?.done({ result: 'result' });
      },
      async wait(smalti, limits) {
        expect(await smalti.queue('q').result((await put).id, limits)).toBe('result');
      },
    };
  },
};

/** Every waiter reads the first event of an iterator. An abort ends the loop without an error. */
function iteratorScenario(
  open: (smalti: Collections, signal: AbortSignal) => AsyncIterator<unknown>,
  cause: (provider: Collections) => Promise<unknown>,
  event: object,
): Scenario {
  return {
    hasTimeout: false,
    play: ({ provider, sleep }) => ({
      provide: () => sleep(PROVIDED_AT_MS).then(() => cause(provider)),
      async wait(smalti, { signal }) {
        const events = open(smalti, signal);
        const { done, value } = await withoutError(events.next());
        if (done) expect(signal.aborted).toBe(true);
        else expect(value).toMatchObject(event);
        await events.return?.();
      },
    }),
  };
}

/**
 * Every waiter adds 1 to a counter. The victim's write counts once if it has succeeded, and never if it is
 * reported as not applied.
 */
function counterScenario(
  add: (smalti: Collections, limits: Limits) => Promise<unknown>,
  read: (smalti: Collections) => Promise<number | undefined>,
  disturb?: (provider: Collections) => Promise<unknown>,
): Scenario {
  return {
    play: ({ harness, provider, neighbours, sleep }) => ({
      async provide() {
        await sleep(VICTIM_AT_MS - ROUND_TRIP_MS);
        while (disturb !== undefined && harness.sim.now < PROVIDED_AT_MS) await disturb(provider);
      },
      wait: async (smalti, limits) => void (await add(smalti, limits)),
      async check(outcome) {
        const allowed = outcome === 'served' ? [1] : outcome === 'unknown' ? [0, 1] : [0];
        expect(allowed, `the count after the outcome ${outcome}`).toContain(
          (((await read(provider)) ?? 0) % 1_000) - neighbours,
        );
      },
    }),
  };
}

const counter = (smalti: Collections) => smalti.cell<number>('c');
const limiter = (smalti: Collections) => smalti.rateLimiter('r', { limit: 10, windowMs: 60_000 });

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'acquire of a free lock': lockScenario(1, 0, 'acquire'),
  'acquire of a held lock': lockScenario(1, 1, 'acquire'),
  'run under a held lock': lockScenario(1, 1, 'run'),
  'tryAcquire of a free lock': lockScenario(1, 0, 'tryAcquire'),
  'acquire of a free semaphore': lockScenario(2, 0, 'acquire'),
  'acquire of a full semaphore': lockScenario(2, 2, 'acquire'),
  elect: election,
  'take from a queue with jobs': queueScenario('take', 0),
  'take from an empty queue': queueScenario('take', PROVIDED_AT_MS),
  'take from a queue with a rate limit': queueScenario('take', 0, { rateLimit: { limit: 1, windowMs: 20 } }),
  work: queueScenario('work', PROVIDED_AT_MS),
  'result of a job': jobResult,
  'events of a queue': iteratorScenario(
    (smalti, signal) => smalti.queue('q').events({ signal }),
    async (provider) => {
      await provider.queue('q').put(1);
      await (await provider.queue('q').take())?.done();
    },
    { type: 'completed' },
  ),
  watch: iteratorScenario(
    (smalti, signal) => counter(smalti).watch({ signal }),
    (provider) => counter(provider).set(1),
    { type: 'set', value: 1 },
  ),
  'consume of a rate limiter': counterScenario(
    (smalti, limits) => limiter(smalti).consume('k', limits),
    async (smalti) => (await limiter(smalti).get('k')).used,
  ),
  'a contended update': counterScenario(
    (smalti, limits) => counter(smalti).update((count = 0) => count + 1, limits),
    (smalti) => counter(smalti).get(),
    (provider) => counter(provider).increment(1_000),
  ),
  'a contended transaction': counterScenario(
    (smalti, limits) =>
      smalti.transaction(async (tx) => {
        const cell = tx.on(counter(smalti));
        cell.set(((await cell.get()) ?? 0) + 1);
      }, limits),
    (smalti) => counter(smalti).get(),
    (provider) => counter(provider).increment(1_000),
  ),
};

async function run(scenario: Scenario, neighbours: readonly Neighbour[], trial: Trial): Promise<void> {
  // These tests measure how late a call settles, so its timers must be punctual.
  const harness = new LockHarness(null);
  const { sim, machine } = harness;
  const leaks = new Leaks();
  leaks.countFollowers(machine);
  const processes = ['local', 'remote', 'provider'].map((name) => {
    const { clock } = sim.node(name);
    Object.assign(clock, leaks.timersOf({ ...clock }));
    return harness.process(name);
  });
  const [local, remote, provider] = processes as [Process, Process, Process];
  const sleep = (ms: number) => new Promise<void>((resolve) => sim.schedule(ms, 'sleep', resolve));
  const play = scenario.play({
    harness,
    provider: provider.collections,
    neighbours: neighbours.length,
    sleep,
  });
  const victim = async (): Promise<string> => {
    await sleep(VICTIM_AT_MS);
    const end = await trial.victim(sim, (limits) => play.wait(local.collections, limits, true));
    if ('outcome' in end) return end.outcome;
    await end.value?.();
    return 'served';
  };
  const neighbour = async ({ isLocal, afterMs }: Neighbour): Promise<void> => {
    await sleep(VICTIM_AT_MS + afterMs);
    await (await play.wait((isLocal ? local : remote).collections, trial.neighbour, false))?.();
  };
  const all = Promise.all([victim(), play.provide(), ...neighbours.map(neighbour)]);
  const [outcome] = await sim.complete(all, SERVED_BY_MS);
  await sim.runFor(3 * ROUND_TRIP_MS);
  const { leaseEnds, hasLockWaiters } = machine.agenda(harness.time);
  await sim.complete(Promise.resolve(play.check?.(outcome)));
  expect({
    leases: [...leaseEnds.keys()],
    hasLockWaiters,
    leaks: leaks.remaining,
    warnings: processes.flatMap(({ warnings }) => warnings),
  }).toEqual({
    leases: [],
    hasLockWaiters: false,
    // A client has a timer that watches its connection.
    leaks: backend.isClient ? processes.map(() => 'timer') : [],
    warnings: [],
  });
  // No work or command is left that `close` would wait for.
  await sim.complete(Promise.all(processes.map(({ collections }) => collections.close())), 0);
}

/** The second run of this file, on clients, has time only for the place with the most neighbours. */
const PLACES = Object.entries(WAITER_POSITIONS).slice(backend.isClient && !THOROUGH ? -1 : 0);

describe.each(Object.entries(SCENARIOS))('%s that ends at any step', (_, scenario) => {
  it.each(PLACES)('%s leaks nothing, and delays no other caller', (_, neighbours) =>
    abortAtEachStep(scenario, (trial) => run(scenario, neighbours, trial)),
  );
});
