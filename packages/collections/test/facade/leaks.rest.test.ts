import { queryObjects } from 'node:v8';
import { expect, it } from 'vitest';
import { type Process, pause, threeProcesses } from '../locks/lock-harness.ts';

const ROUNDS = 300;

/**
 * A leak keeps closures, promises or weak references alive, so this function counts those objects. The count
 * is exact, unlike the heap size.
 */
function liveObjects(): number {
  return [Function, Promise, WeakRef].reduce((sum, type) => sum + queryObjects(type, { format: 'count' }), 0);
}

type Round = () => Promise<unknown>;

/**
 * Each function starts a long-lived activity, and returns a function that runs one round of work alongside
 * it. `signal` is long-lived too.
 */
const loops: Record<string, (process: Process, signal: AbortSignal) => Promise<Round>> = {
  async 'a worker beside long jobs'(process, signal) {
    const queue = process.collections.queue('q');
    await queue.putAll(['long', 'long']);
    void queue.work((job) => (job.value === 'long' ? new Promise(() => {}) : job.signal), {
      concurrency: 3,
      signal,
    });
    return () => queue.put('short').then(() => pause(process, 10));
  },
  async 'locks and elections'({ collections }, signal) {
    void collections.elect('e', () => {}, { signal });
    return () => collections.lock('x').run(() => {}, { signal });
  },
  async 'waits that give up behind one that does not'({ collections }, signal) {
    const [lock, queue] = [collections.lock('held'), collections.queue('empty')];
    await lock.acquire();
    for (const wait of [lock.acquire(), queue.take()]) wait.catch(() => {});
    return () =>
      Promise.allSettled([lock.acquire({ signal, timeoutMs: 10 }), queue.take({ signal, timeoutMs: 10 })]);
  },
  async 'reads that are dropped after their first value'({ collections }) {
    const [map, queue] = [collections.map('read'), collections.queue('read')];
    await Promise.all([map.set('a', 1), queue.put(1)]);
    return () => Promise.all([map.entries().next(), queue.list('waiting').next()]);
  },
  async 'watches, transactions and updates'({ collections }, signal) {
    const cell = collections.cell<number>('c');
    const lasting = cell.watch({ signal });
    return async () => {
      const quiet = collections.map('quiet').watch({ signal });
      const add = (n = 0): number => n + 1;
      await Promise.all([
        quiet.next(),
        quiet.return?.(),
        lasting.next().then(() => lasting.next()),
        cell.update(add, { signal }),
        collections.transaction(async (tx) => tx.on(cell).set(add(await tx.on(cell).get())), { signal }),
      ]);
    };
  },
};

it('no long-lived loop, signal or watcher grows', async () => {
  const { harness, sim } = threeProcesses();
  const { signal } = new AbortController();
  const rounds = await sim.complete(
    Promise.all(Object.values(loops).map((start, i) => start(harness.process(`p${i}`), signal))),
  );
  const liveAfter = async (count: number): Promise<number> => {
    for (let i = 0; i < count; i++) await sim.complete(Promise.all(rounds.map((round) => round())));
    // The simulation drops a cancelled timer only when the timer is due.
    await sim.runFor(60_000);
    return liveObjects();
  };
  const before = await liveAfter(20);
  // Allow for two weak references per round: the bounded change feed has a weak reference to the event of
  // each change that it retains.
  expect((await liveAfter(ROUNDS)) - before - 2 * ROUNDS).toBeLessThan(ROUNDS / 2);
});
