/** Writes every kind of state that the library stores, and checks it after a later release has opened the data. */
import assert from 'node:assert/strict';
import type { Smalti } from 'smalti';
import { collect, take } from './helpers.ts';

/** This outlasts every test run. */
const CENTURY_MS = 100 * 365 * 86_400_000;
/** This is still running when the data is saved, and ends soon after the data is opened. */
const SHORT_MS = 3_000;

/** The values that the group chose while the state was written. */
export interface Stored {
  readonly prefix: string;
  readonly heldToken: number;
  readonly expiringToken: number;
  readonly deadId: string;
}

/** The process must be killed afterwards, because `close()` would release its locks and jobs. */
export async function store(smalti: Smalti, prefix: string): Promise<Stored> {
  const map = smalti.map(`${prefix}:map`);
  await map.set('ada', { name: 'Ada' });
  await map.set('expires in a century', 1, { ttlMs: CENTURY_MS });
  await map.set('expired', 2, { ttlMs: 1 });
  await smalti.set(`${prefix}:set`).add(['a', 'b']);
  await smalti.vec(`${prefix}:vec`).extend([1, 2]);
  await smalti.vec(`${prefix}:vec`).pushFront(0);
  await smalti.priorityQueue(`${prefix}:priorities`).extend([
    { key: 'high', priority: 2.5, value: 'H' },
    { key: 'low', priority: -1, value: 'L' },
  ]);
  await smalti.transaction((tx) => {
    tx.on(smalti.cell(`${prefix}:cell`)).set([true, null], { ttlMs: CENTURY_MS });
    tx.on(map).set('bob', { name: 'Bob' });
  });
  await smalti.once(`${prefix}:once`).set('first');

  const held = await smalti.lock(`${prefix}:held`, { ttlMs: CENTURY_MS, note: 'the old holder' }).acquire();
  await smalti.lock(`${prefix}:pair`, { ttlMs: CENTURY_MS, permits: 2 }).acquire();

  const jobs = smalti.queue<string>(`${prefix}:jobs`, { leaseMs: CENTURY_MS, attempts: 2 });
  await jobs.put('dead');
  await (await take(jobs.take())).retry(0);
  const dead = await take(jobs.take());
  await dead.retry(0, { reason: 'no such address' });
  await jobs.putAll(['taken', 'retried']);
  await take(jobs.take());
  await (await take(jobs.take())).retry(0);
  await jobs.put('delayed', { delayMs: CENTURY_MS });
  await jobs.putAll(['waiting 1', 'waiting 2']);

  const soon = smalti.queue<string>(`${prefix}:soon`, { leaseMs: SHORT_MS });
  await soon.put('abandoned');
  await take(soon.take());
  await soon.put('due', { delayMs: SHORT_MS });
  await smalti.map(`${prefix}:short-lived`).set('a', 1, { ttlMs: SHORT_MS });
  const expiring = await smalti.lock(`${prefix}:expiring`, { ttlMs: SHORT_MS }).acquire();
  return { prefix, heldToken: held.token, expiringToken: expiring.token, deadId: dead.id };
}

/** Checks the state that `store` wrote, and consumes its jobs. */
export async function check(smalti: Smalti, { prefix, heldToken, expiringToken, deadId }: Stored): Promise<void> {
  assert.deepEqual(Object.fromEntries(await collect(smalti.map(`${prefix}:map`).entries())), {
    ada: { name: 'Ada' },
    bob: { name: 'Bob' },
    'expires in a century': 1,
  });
  assert.deepEqual((await collect(smalti.set(`${prefix}:set`).values())).sort(), ['a', 'b']);
  assert.deepEqual(await collect(smalti.vec(`${prefix}:vec`).values()), [0, 1, 2]);
  assert.deepEqual(await collect(smalti.priorityQueue(`${prefix}:priorities`).entries()), [
    { key: 'low', priority: -1, value: 'L' },
    { key: 'high', priority: 2.5, value: 'H' },
  ]);
  assert.deepEqual(await smalti.cell(`${prefix}:cell`).get(), [true, null]);
  assert.equal((await smalti.once(`${prefix}:once`).set('second')).current, 'first');

  const held = smalti.lock(`${prefix}:held`);
  assert.deepEqual((await held.holders()).map(({ token, note }) => [token, note]), [[heldToken, 'the old holder']]);
  assert.equal(await held.tryAcquire(), undefined);
  const pair = smalti.lock(`${prefix}:pair`, { permits: 2 });
  const second = await pair.acquire();
  assert.equal(await pair.tryAcquire(), undefined);
  await second.release();

  // This is the last of the short deadlines, so the others have passed when the lock is free.
  assert.ok((await smalti.lock(`${prefix}:expiring`).run(({ token }) => token)) > expiringToken);
  assert.equal(await smalti.map(`${prefix}:short-lived`).size(), 0);
  const soon = smalti.queue<string>(`${prefix}:soon`);
  const finish = async (queue: typeof soon): Promise<readonly [string, number]> => {
    const job = await take(queue.take({ timeoutMs: 10_000 }));
    await job.done();
    return [job.value, job.attempt];
  };
  assert.deepEqual([(await finish(soon))[0], (await finish(soon))[0]].sort(), ['abandoned', 'due']);

  const jobs = smalti.queue<string>(`${prefix}:jobs`, { attempts: 2 });
  const dead = await collect(jobs.dead.values());
  assert.deepEqual(dead.map(({ id, value, attempts, reason }) => [id, value, attempts, reason]), [
    [deadId, 'dead', 2, 'no such address'],
  ]);
  assert.equal(await jobs.size(), 5);
  assert.deepEqual([await finish(jobs), await finish(jobs), await finish(jobs)], [
    ['retried', 2],
    ['waiting 1', 1],
    ['waiting 2', 1],
  ]);
  // The taken job and the delayed job would come before the requeued one if they were available.
  await jobs.dead.putBack(deadId);
  assert.deepEqual(await finish(jobs), ['dead', 1]);
  assert.equal(await jobs.size(), 2);
}
