import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { decodeTakenJobs, NO_TERMS, OK, type TakenJob } from '@smalti/keyspace/internal/wire';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { queueObservation } from '../../src/backend/local-view.ts';
import type { Observer } from '../../src/backend/observer.ts';
import { Observers } from '../../src/backend/observers.ts';

/** Returns a node whose observers do nothing by themselves, like processes that are paused. */
function setUp() {
  const [sim, machine] = [new Simulation(), new KvMachine()];
  const { clock, random } = sim.node('n1');
  const time = (): number => 1_000 + Math.floor(sim.now);
  const observers = new Observers({ machine, clock, random, time });
  const woken = new Set<number>();
  const all: Observer[] = [];
  return {
    sim,
    machine,
    all,
    /** The numbers of the observers that were woken by the last command, or since. */
    woken,
    add(query: Parameters<Observers['add']>[0]): Observer {
      const number = all.length;
      const observer = observers.add(query, () => woken.add(number));
      all.push(observer);
      return observer;
    },
    /** Returns the numbers of the observers that see the state. */
    called: () => all.flatMap(({ placeholder }, number) => (placeholder() === null ? [number] : [])),
    async apply(...commands: KvCommand[]): Promise<void> {
      await sim.runFor(1);
      woken.clear();
      for (const command of commands) machine.apply(command, { time: time() });
      await sim.runFor(1);
    },
  };
}

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

describe('the workers of a queue', () => {
  const put = (count: number): KvCommand => ({
    op: 'put',
    name: 'q',
    payloads: range(count).map(String),
    delay: 0,
  });
  const take = (count: number): KvCommand => ({
    op: 'takejobs',
    name: 'q',
    terms: NO_TERMS,
    count,
    suspect: false,
  });
  function withWorkers(count: number, demand = 1) {
    const node = setUp();
    for (const _ of range(count)) node.add(queueObservation('q', 1)).demand?.(demand);
    return node;
  }

  it.each([
    [1, 1, [0]],
    [3, 1, [0, 1, 2]],
    [11, 10, [0, 1]],
  ])('are woken only as far as %i jobs need, if each waits for %i', async (jobs, demand, expected) => {
    const { apply, called, woken } = withWorkers(200, demand);
    await apply(put(jobs));
    expect([called(), woken]).toEqual([expected, new Set(expected)]);
    await apply(take(jobs));
    expect([called(), woken]).toEqual([[], new Set(expected)]);
  });

  it('are passed over in growing numbers, and not called again before their next demand', async () => {
    const { sim, apply, called, all } = withWorkers(30, 100);
    await apply(put(1));
    const counts: number[] = [];
    for (; counts.length < 5; await sim.runFor(200)) counts.push(called().length);
    expect(counts).toEqual([1, 2, 6, 22, 30]);
    await apply(take(1));
    all[7]?.demand?.(1);
    await apply(put(1));
    await sim.runFor(1_000);
    expect(called()).toEqual([7]);
  });

  it('are replaced at once when they leave', async () => {
    const { sim, apply, all } = withWorkers(3);
    await apply(put(1));
    all[0]?.close();
    await sim.runFor(1);
    expect([all[2]?.placeholder(), all[1]?.placeholder()]).toEqual([OK, null]);
  });

  it('are called last while they run a job, and first once it has ended', async () => {
    const { apply, called, all } = withWorkers(3, 10);
    for (const number of [0, 1]) {
      await apply(put(1));
      expect(called()).toEqual([number]);
      await apply(take(1));
      for (const jobs of [0, 9]) all[number]?.demand?.(jobs);
    }
    all[1]?.demand?.(10);
    await apply(put(11));
    expect(called()).toEqual([1, 2]);
  });

  it('are called last after they have lost a race', async () => {
    const { sim, apply, called, all } = withWorkers(2);
    await apply(put(1));
    const [loser = -1] = called();
    await apply(take(1));
    all[loser]?.demand?.(1);
    await apply(put(1));
    await sim.runFor(100);
    expect(called()).toEqual([1 - loser]);
  });

  it.each([
    ['has finished its job', 10],
    ['still runs jobs', 9],
  ])('are called after a fast one that %s, if they are slow', async (_, demand) => {
    const { sim, apply, called, all } = withWorkers(2, 10);
    await apply(put(1));
    const [slow = -1] = called();
    const fast = 1 - slow;
    await sim.runFor(200);
    for (const _ of range(3)) {
      await apply(take(1));
      for (const jobs of [0, demand]) all[fast]?.demand?.(jobs);
      await sim.runFor(100);
      all[slow]?.demand?.(10);
      await apply(put(1));
      expect(called()).toEqual([fast]);
    }
    await apply(put(10));
    expect(called()).toEqual([0, 1]);
  });

  it('see a backlog while they are busy, but not the jobs that idle workers can take', async () => {
    const { apply, called, all } = withWorkers(2);
    all[0]?.demand?.(0);
    await apply(put(1));
    expect(called()).toEqual([1]);
    await apply(put(1));
    expect(called()).toEqual([0, 1]);
  });

  it('see every state if they state no demand', async () => {
    const { apply, add, called, woken } = withWorkers(3);
    add(queueObservation('q', 1));
    await apply(put(1));
    expect([called(), woken]).toEqual([[0, 3], new Set([0, 3])]);
  });
});

it('a change of a job wakes only those that observe this job or its whole queue', async () => {
  const { apply, add, woken, machine } = setUp();
  await apply({ op: 'put', name: 'q', payloads: ['a', 'b'], delay: 0 });
  const take = { op: 'takejobs', name: 'q', terms: NO_TERMS, count: 2, suspect: false } as const;
  const { jobs } = decodeTakenJobs(machine.apply(take, { time: machine.time }));
  for (const ids of [...jobs.map(({ id }) => [id]), []])
    add({ op: 'getjobs', name: 'q', ids, values: false });
  const { id, token } = jobs[1] as TakenJob;
  await apply({ op: 'settle', name: 'q', id, token, how: 'dead', delay: 0, reason: '' });
  expect(woken).toEqual(new Set([1, 2]));
});

describe('the waiters of a lock', () => {
  const ask = (process: string, since: number): KvCommand => ({
    op: 'lock',
    name: 'x',
    holder: process,
    ttl: 60_000,
    permits: 1,
    note: '',
    process,
    since,
    next: null,
  });
  const release: KvCommand = { op: 'release', name: 'x', holder: 'holder' };
  /** The waiters register in the order of their numbers, and observe in the opposite order. */
  async function withWaiters(count: number, sinceOf = (number: number) => number) {
    const node = setUp();
    await node.apply(ask('holder', 0), ...range(count).map((i) => ask(`p${i}`, sinceOf(i))));
    for (const i of range(count).reverse())
      node.add({ op: 'lockturn', name: 'x', permits: 1, process: `p${i}`, since: sinceOf(i) });
    return node;
  }

  it.each([
    ['one after another', (number: number) => number],
    ['in one millisecond', () => 5],
  ])('that have arrived %s are woken one at a time', async (_, sinceOf) => {
    const { apply, called, woken } = await withWaiters(100, sinceOf);
    await apply(ask('late', 900));
    expect(woken.size).toBe(0);
    await apply(release);
    expect([called(), woken]).toEqual([[99], new Set([99])]);
  });

  it('are woken in growing numbers while the first one does not claim its permit', async () => {
    const { sim, apply, called } = await withWaiters(100);
    await apply(release);
    await sim.runFor(50);
    expect(called()).toEqual([97, 98, 99]);
    await sim.runFor(400);
    expect(called()).toHaveLength(9);
    await apply(ask('p0', 0));
    expect(called()).toEqual([]);
  });

  const visitor = { op: 'lockturn', name: 'x', permits: 1, process: 'visitor', since: 0 } as const;

  it('are woken in growing numbers although called observers leave without a request', async () => {
    const { sim, apply, add, called } = await withWaiters(100, (number) => 10 + number);
    await apply(release);
    for (const _ of range(3)) {
      await sim.runFor(300);
      add(visitor).close();
    }
    expect(called()).toHaveLength(33);
  });

  it('are not woken in larger numbers for 400 ms after the request of a backup', async () => {
    const { sim, apply, called, all } = await withWaiters(100);
    await apply(release);
    await sim.runFor(300);
    all[98]?.close();
    await apply(ask('p1', 1));
    await sim.runFor(300);
    expect(called()).toEqual([96, 97, 99]);
    await apply(ask('late', 900));
    await sim.runFor(100);
    expect(called()).toHaveLength(9);
  });

  it('are not woken for a full lock after an observer with more permits has left', async () => {
    const { sim, add, called } = await withWaiters(100);
    add({ ...visitor, permits: 1_000 }).close();
    await sim.runFor(3_000);
    expect(called()).toEqual([]);
  });

  it('are woken if they are first, but have lost their registration', async () => {
    const { apply, called } = await withWaiters(3);
    await apply({ op: 'abandon', name: 'x', holder: '', process: 'p0' }, release);
    expect(called()).toEqual([1, 2]);
  });
});
