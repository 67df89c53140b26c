/** Uses debouncing, cancellation, stored schedules, mirrors and costs, and asserts the results. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Collections } from 'smalti';
import { collect, take } from '../../../0.2.0/library/helpers.ts';

const HOUR_MS = 3_600_000;

export const QUEUE_FEATURES = [debouncing, attempts, cancelling, storedSchedules, snapshots, costs];

async function debouncing(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string>(name);
  const { jobIds } = await smalti.transaction((tx) => tx.on(jobs).put('first', { dedupKey: 'page', debounceMs: HOUR_MS }));
  await jobs.put('last', { dedupKey: 'page', debounceMs: HOUR_MS });
  assert.partialDeepStrictEqual(await jobs.get({ dedupKey: 'page' }), { id: jobIds?.[0], state: 'delayed', value: 'last' });
  assert.deepEqual((await jobs.putAll(['other', 'page'], { dedupKey: (value) => value })).duplicates, [1]);
  assert.equal((await jobs.cancel({ dedupKey: 'page' })).changed, true);
  assert.equal((await jobs.drain()).removed, 1);
}

async function attempts(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string>(name);
  await jobs.put('job', { attempts: 3, runAt: new Date(0) });
  await (await take(jobs.take())).retry(0, { reason: 'busy' });
  const job = await take(jobs.take());
  assert.partialDeepStrictEqual([job.maxAttempts, job.errors], [3, [{ attempt: 1, reason: 'busy' }]]);
  assert.ok(job.createdAt instanceof Date);
  await job.giveBack(HOUR_MS);
  assert.partialDeepStrictEqual(await jobs.status(job.id), { state: 'delayed', attempts: 1 });
  await jobs.destroy();
  assert.equal(await jobs.size(), 0);
}

async function cancelling(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string>(name, { keepResultMs: HOUR_MS });
  const { id } = await jobs.put('job');
  const stop = new AbortController();
  await jobs.work(
    async ({ signal }) => {
      await Promise.all([once(signal, 'abort'), jobs.cancel(id, { running: true })]);
      stop.abort();
      signal.throwIfAborted();
    },
    { signal: stop.signal, queueConcurrency: 1, onTimeLimit: 'abandon' },
  );
  assert.equal((await jobs.status(id))?.state, 'cancelled');
}

async function storedSchedules(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string>(name);
  await jobs.schedules.setAll(['ada', 'bob'].map((id) => ({ id, expression: '0 8 29 2 *', value: `for ${id}` })));
  const { id } = await jobs.schedules.runNow('bob');
  const job = await take(jobs.take());
  assert.deepEqual([job.id, job.value, job.schedule?.id], [id, 'for bob', 'bob']);
  await job.done();
  assert.equal((await jobs.schedules.delete('ada')).changed, true);
  const listed = await collect(jobs.schedules.list());
  assert.deepEqual(listed.map(({ id, runs }) => [id, runs.map(({ outcome }) => outcome)]), [['bob', ['completed']]]);
}

async function snapshots(smalti: Collections, name: string): Promise<void> {
  const prices = smalti.map<number>(name);
  const mirror = await prices.mirror();
  const before = mirror.getSnapshot();
  const changed = new Promise<void>((resolve) => mirror.subscribe(resolve));
  await Promise.all([prices.set('tea', 3), changed]);
  assert.deepEqual([before.get('tea'), mirror.getSnapshot().get('tea')], [undefined, 3]);
  mirror.close();
}

async function costs(smalti: Collections, name: string): Promise<void> {
  const tokens = smalti.rateLimiter(name, { limit: 3, windowMs: HOUR_MS });
  assert.equal((await tokens.consume(17, { cost: 4 })).allowed, false);
  assert.partialDeepStrictEqual(await tokens.consume(17, { cost: 0 }), { allowed: true, remaining: 3 });
}
