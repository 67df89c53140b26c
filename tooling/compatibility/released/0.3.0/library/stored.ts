/** Writes every kind of state that 0.3.0 added to the typed API, and checks it after a later release has opened the data. */
import assert from 'node:assert/strict';
import { type Collections, cborCodec } from 'smalti';
import { collect, next, take } from '../../0.2.0/library/helpers.ts';

/** This outlasts every test run. */
const CENTURY_MS = 100 * 365 * 86_400_000;
const RATE = { limit: 5, windowMs: CENTURY_MS };
/** The second of these schedules has run, and has missed occurrences when the data is opened. */
const [YEARLY, EVERY_SECOND] = ['0 3 1 1 *', '* * * * * *'];

/** The values that the group chose while the state was written. */
export interface Stored {
  readonly prefix: string;
  readonly ids: Readonly<Record<'completed' | 'cancelled' | 'dead' | 'running' | 'unique', string | null>>;
  readonly lastOccurrence: number;
  readonly token: number;
}

/** The process must be killed afterwards, because `close()` would wait for its lock and its job. */
export async function store(smalti: Collections, prefix: string): Promise<Stored> {
  const counts = smalti.map<number>(`${prefix}:counts`);
  await counts.increment('visits', 3);
  await counts.expire('visits', CENTURY_MS);
  await smalti.cell(`${prefix}:rich`, { codec: cborCodec() }).set(new Map([['a', 1]]));
  await smalti.rateLimiter(`${prefix}:logins`, RATE).consume('ada', { cost: 2 });

  const jobs = smalti.queue<string, string>(`${prefix}:orders`, { leaseMs: CENTURY_MS, keepResultMs: CENTURY_MS });
  await jobs.configure({ events: true, keyConcurrency: 2, rateLimit: { limit: 100, windowMs: 1_000 } });
  const completed = await jobs.put('completed');
  await (await take(jobs.take())).done({ result: 'the result' });
  const cancelled = await jobs.put('cancelled');
  await jobs.cancel(cancelled.id);
  const dead = await jobs.put('dead', { attempts: 1 });
  await (await take(jobs.take())).retry(0, { error: new TypeError('no such address', { cause: new Error('the cause') }) });
  const running = await jobs.put('a1', { key: 'a', timeLimitMs: 3_600_000, backoff: { delayMs: 10, jitter: 0.5 } });
  await (await take(jobs.take())).progress({ percent: 50 });
  await jobs.putAll(['a2', 'a3'], { key: 'a' });
  const unique = await jobs.put('unique', { dedupKey: 'until finished' });
  await jobs.put('urgent', { priority: 9, dedupKey: 'for a century', dedupUntil: { afterMs: CENTURY_MS } });
  await jobs.pause();

  const stop = new AbortController();
  const { signal } = stop;
  const yearly = smalti.schedule(`${prefix}:yearly`, YEARLY, { timeZone: 'Asia/Tokyo', missed: 'skip', signal }, () => {});
  await smalti.schedule(`${prefix}:often`, EVERY_SECOND, { graceMs: 1_000, signal }, () => stop.abort());
  await yearly;
  const often = (await collect(smalti.schedules())).find(({ name }) => name === `${prefix}:often`);

  const { token } = await smalti.lock(`${prefix}:fair`, { ttlMs: CENTURY_MS, note: 'the holder' }).acquire();
  const ids = { completed: completed.id, cancelled: cancelled.id, dead: dead.id, running: running.id, unique: unique.id };
  return { prefix, ids, lastOccurrence: Number(often?.lastAt), token };
}

/** Checks the state that `store` wrote, and consumes its jobs. */
export async function check(smalti: Collections, { prefix, ids, lastOccurrence, token }: Stored): Promise<void> {
  assert.equal((await smalti.map<number>(`${prefix}:counts`).increment('visits')).value, 4);
  assert.deepEqual(await smalti.cell(`${prefix}:rich`, { codec: cborCodec() }).get(), new Map([['a', 1]]));
  assert.equal((await smalti.rateLimiter(`${prefix}:logins`, RATE).consume('ada')).remaining, 2);
  assert.deepEqual(await smalti.lock(`${prefix}:fair`).holders(), [{ token, note: 'the holder' }]);
  await checkJobs(smalti, `${prefix}:orders`, ids);

  const stored = await collect(smalti.schedules());
  const [yearly, often] = ['yearly', 'often'].map((each) => stored.find(({ name }) => name === `${prefix}:${each}`));
  assert.partialDeepStrictEqual(yearly, { expression: YEARLY, timeZone: 'Asia/Tokyo', missed: 'skip', lastAt: null });
  assert.match(yearly?.nextAt?.toISOString() ?? '', /-12-31T18:00:00/);
  assert.equal(Number(often?.lastAt), lastOccurrence);
  // The same declaration continues the schedule, so the next job stands for the first missed occurrence.
  const stop = new AbortController();
  const runs: number[] = [];
  await smalti.schedule(`${prefix}:often`, EVERY_SECOND, { graceMs: 1_000, signal: stop.signal }, ({ value }) => {
    if (Number(value.scheduledAt) <= lastOccurrence) return;
    runs.push(Number(value.scheduledAt));
    stop.abort();
  });
  assert.equal(runs[0], lastOccurrence + 1_000);
}

async function checkJobs(smalti: Collections, name: string, ids: Stored['ids']): Promise<void> {
  const jobs = smalti.queue<string, string>(name);
  const { oldestWaitingAt: _, ...stats } = await jobs.stats();
  assert.partialDeepStrictEqual(stats, {
    ...{ waiting: 4, delayed: 0, running: 1, dead: 1, totals: { completed: 1, failed: 1, dead: 1 } },
    ...{ paused: true, keyConcurrency: 2, rateLimit: { limit: 100, windowMs: 1_000 } },
  });
  assert.equal(await jobs.result(ids.completed), 'the result');
  assert.equal((await jobs.status(ids.cancelled))?.state, 'cancelled');
  const error = { name: 'TypeError', message: 'no such address', cause: { message: 'the cause' } };
  assert.partialDeepStrictEqual(await jobs.get(ids.dead), { state: 'dead', value: 'dead', error });
  assert.partialDeepStrictEqual(await jobs.get(ids.running), { state: 'running', key: 'a', progress: { percent: 50 } });
  const events = jobs.events({ after: 0 });
  assert.partialDeepStrictEqual(
    [await next(events), await next(events), await next(events)],
    (['completed', 'cancelled', 'dead'] as const).map((type) => ({ type, id: ids[type] })),
  );
  await events.return?.();
  assert.partialDeepStrictEqual(await jobs.put('again', { dedupKey: 'until finished' }), { changed: false, id: ids.unique });

  await jobs.resume();
  const taken = [await take(jobs.take()), await take(jobs.take()), await take(jobs.take())];
  assert.deepEqual(taken.map(({ value }) => value), ['urgent', 'a2', 'unique']);
  // The key `a` has two slots, and the old release's worker still holds one of them.
  assert.equal(await jobs.take({ timeoutMs: 100 }), undefined);
  for (const job of taken) await job.done();
  const last = await take(jobs.take());
  assert.equal(last.value, 'a3');
  await last.done();
  assert.equal((await jobs.put('again', { dedupKey: 'for a century' })).changed, false);
}
