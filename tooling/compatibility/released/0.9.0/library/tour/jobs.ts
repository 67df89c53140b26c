/** Uses counters, watch positions, results and limits of jobs, schedules, rate limiters and topics, and asserts the results. */
import assert from 'node:assert/strict';
import { type Collections, cborCodec, type Job, SmaltiError, UnrecoverableError } from 'smalti';
import { collect, next, take } from '../../../0.2.0/library/helpers.ts';

const HOUR_MS = 3_600_000;

export const JOBS = [counters, pages, positions, jobResults, jobFailures, jobLimits, schedules, rateLimits, topics, fairLocks];

async function counters(smalti: Collections, name: string): Promise<void> {
  const visits = smalti.map<number>(name);
  await visits.increment('home');
  assert.equal((await visits.increment('home', 4)).value, 5);
  assert.equal((await visits.update('home', (count = 0) => count * 2)).value, 10);
  assert.deepEqual([(await visits.expire('home', HOUR_MS)).changed, (await visits.expire('none', 1)).changed], [true, false]);
  const total = smalti.cell<number>(`${name}:total`);
  assert.equal((await total.increment(3)).value, 3);
  assert.equal((await total.expire(HOUR_MS)).changed, true);
  const rich = smalti.cell(`${name}:rich`, { codec: cborCodec() });
  await rich.set(new Map([['a', 1]]));
  assert.deepEqual(await rich.get(), new Map([['a', 1]]));
}

/** The collection is larger than the pages that a node sends at once. */
async function pages(smalti: Collections, name: string): Promise<void> {
  const lines = smalti.vec<string>(name);
  const values = Array.from({ length: 1_500 }, (_, i) => `${i}`.padEnd(1_000));
  await lines.extend(values);
  assert.deepEqual(await collect(lines.values()), values);
  await lines.clear();
}

async function positions(smalti: Collections, name: string): Promise<void> {
  const counts = smalti.map<number>(name);
  const { at } = await counts.set('before', 0);
  await counts.extend([
    ['a', 1],
    ['b', 2],
  ]);
  const first = counts.watch({ from: at });
  const { position } = await next(first);
  await first.return?.();
  const resumed = counts.watch({ from: position });
  assert.partialDeepStrictEqual(await next(resumed), { type: 'set', key: 'b', value: 2 });
  await resumed.return?.();
  const whole = counts.watch({ from: 0 });
  assert.equal((await next(whole)).type, 'lagged');
  await whole.return?.();
}

async function jobResults(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string, string>(name, { keepResultMs: HOUR_MS });
  await jobs.configure({ events: true });
  const { id } = await jobs.put('low', { dedupKey: 'only one', timeLimitMs: HOUR_MS });
  assert.partialDeepStrictEqual(await jobs.put('again', { dedupKey: 'only one' }), { changed: false, id });
  const urgent = await jobs.put('high', { priority: 7, key: 'tenant' });
  const later = await jobs.put('later', { delayMs: HOUR_MS });
  assert.ok((await jobs.status(later.id))?.dueAt instanceof Date);
  assert.equal((await jobs.cancel(later.id)).changed, true);
  const isCancelled = (error: unknown) => error instanceof SmaltiError && error.details.reason === 'cancelled';
  await assert.rejects(jobs.result(later.id), isCancelled);

  const job = await take(jobs.take());
  await job.progress({ percent: 50 });
  const running = { state: 'running', value: 'high', attempts: 1, lostLeases: 0, priority: 7, key: 'tenant' };
  assert.partialDeepStrictEqual(await jobs.get(urgent.id), { ...running, progress: { percent: 50 } });
  await job.done({ result: 'HIGH' });
  const stop = new AbortController();
  const working = jobs.work(({ value }) => value.toUpperCase(), { signal: stop.signal });
  assert.deepEqual([await jobs.result(urgent.id), await jobs.result(id)], ['HIGH', 'LOW']);
  stop.abort();
  await working;

  const events = jobs.events({ after: 0 });
  assert.partialDeepStrictEqual(
    [await next(events), await next(events), await next(events)],
    [
      { type: 'cancelled', sequence: 1, id: later.id },
      { type: 'completed', sequence: 2, id: urgent.id, attempt: 1 },
      { type: 'completed', sequence: 3, id, attempt: 1 },
    ],
  );
  await events.return?.();
  assert.deepEqual((await collect(jobs.list('completed'))).map(({ result }) => result).sort(), ['HIGH', 'LOW']);
}

async function jobFailures(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string>(name, { keepResultMs: HOUR_MS });
  const { id } = await jobs.put('fails', { attempts: 5, backoff: { delayMs: 1, maxDelayMs: 2, jitter: 0.5 } });
  const stop = new AbortController();
  const work = ({ attempt }: Job<string>): void => {
    if (attempt === 1) throw new Error('an expected failure of the tour');
    stop.abort();
    throw new UnrecoverableError('no such address', { cause: new RangeError('the cause') });
  };
  await jobs.work(work, { signal: stop.signal });
  const error = { name: 'UnrecoverableError', message: 'no such address', cause: { name: 'RangeError' } };
  assert.partialDeepStrictEqual(await collect(jobs.dead.values()), [{ id, attempts: 2, lostLeases: 0, error }]);
  assert.partialDeepStrictEqual(await jobs.status(id), { state: 'dead', error });
  assert.partialDeepStrictEqual(await jobs.stats(), { name, dead: 1, totals: { completed: 0, failed: 2, dead: 1 } });
  assert.equal((await jobs.retry(id)).changed, true);
  const { waiting, oldestWaitingAt } = await jobs.stats();
  assert.deepEqual([waiting, oldestWaitingAt instanceof Date], [1, true]);
}

async function jobLimits(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string>(name);
  const rateLimit = { limit: 100, windowMs: HOUR_MS };
  await jobs.configure({ keyConcurrency: 2, rateLimit });
  await jobs.pause();
  await jobs.putAll(['a1', 'a2', 'a3', 'b1'], { key: (value) => value.slice(0, 1) });
  const listed = (await collect(smalti.queues())).find((each) => each.name === name);
  assert.partialDeepStrictEqual(listed, { paused: true, waiting: 4, running: 0, keyConcurrency: 2, rateLimit });
  await jobs.resume();
  const taken = [await take(jobs.take()), await take(jobs.take()), await take(jobs.take())];
  assert.deepEqual(taken.map(({ value }) => value).sort(), ['a1', 'a2', 'b1']);
  for (const job of taken) await job.done();
  assert.equal(await jobs.size(), 1);
}

async function schedules(smalti: Collections, name: string): Promise<void> {
  const stop = new AbortController();
  let scheduledAt: Date | undefined;
  await smalti.schedule(name, '* * * * * *', { timeZone: 'Europe/Berlin', signal: stop.signal }, (job) => {
    scheduledAt ??= job.value.scheduledAt;
    stop.abort();
  });
  assert.equal(scheduledAt?.getMilliseconds(), 0);
  const stored = (await collect(smalti.schedules())).find((each) => each.name === name);
  assert.partialDeepStrictEqual(stored, { queue: `schedule:${name}`, timeZone: 'Europe/Berlin' });
  assert.equal(Number(stored?.nextAt) - Number(stored?.lastAt), 1_000);
  assert.equal((await smalti.unschedule(name)).changed, true);
}

async function rateLimits(smalti: Collections, name: string): Promise<void> {
  const logins = smalti.rateLimiter(name, { limit: 3, windowMs: HOUR_MS });
  const { allowed, remaining, window } = await logins.consume('ada', { cost: 2 });
  assert.deepEqual([allowed, remaining], [true, 1]);
  const denied = await logins.consume('ada', { cost: 2 });
  assert.deepEqual([denied.allowed, denied.retryAfterMs > 0], [false, true]);
  assert.equal((await logins.refund('ada', { window })).used, 1);
  await logins.reset('ada');
  assert.equal((await logins.get('ada')).remaining, 3);
}

async function topics(smalti: Collections, name: string): Promise<void> {
  const news = smalti.topic<{ title: string }>(name);
  const subscription = await news.subscribe();
  assert.equal(await news.publish({ title: 'Hello' }), 1);
  assert.deepEqual(await next(subscription), { type: 'message', value: { title: 'Hello' } });
  subscription.close();
}

async function fairLocks(smalti: Collections, name: string): Promise<void> {
  const lock = smalti.lock(name);
  const held = await lock.acquire();
  await assert.rejects(lock.acquire({ timeoutMs: 50 }), { code: 'TIMEOUT' });
  const order: number[] = [];
  const waiting = [1, 2, 3].map((place) => lock.run(() => order.push(place)));
  assert.equal(held.lostSignal.aborted, false);
  await held.release();
  await Promise.all(waiting);
  assert.deepEqual(order, [1, 2, 3]);
}
