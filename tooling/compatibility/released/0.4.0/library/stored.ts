/** Writes every kind of state that 0.4.0 added to the typed API, and checks it after a later release has opened the data. */
import assert from 'node:assert/strict';
import type { Collections, JobTelemetry } from 'smalti';
import { collect, next, take } from '../../0.2.0/library/helpers.ts';

/** This outlasts every test run. */
const CENTURY_MS = 100 * 365 * 86_400_000;
const LIMITS = {
  queueConcurrency: 3,
  keyRateLimit: { limit: 1, windowMs: CENTURY_MS },
  keepDead: { maxAgeMs: CENTURY_MS, maxJobs: 1 },
};
const RUN_AT = Date.UTC(2200, 0, 1);
const LEAP_DAY = '0 8 29 2 *';
const TRACE = { traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01` };
/** The part of OpenTelemetry's API that a producer uses. */
const telemetry: JobTelemetry = {
  ROOT_CONTEXT: {},
  context: { active: Object },
  propagation: { inject: (_, carrier) => Object.assign(carrier, TRACE), extract: Object },
  trace: { getTracer: () => ({ startActiveSpan: () => assert.fail('no worker is traced') }) },
};

/** The values that the group chose while the state was written. */
export interface Stored {
  readonly prefix: string;
  readonly ids: Readonly<Record<'failed' | 'cancelling' | 'behind' | 'throttled' | 'dated', string | null>>;
  /** The job that the leader has put for the stored schedule, and its occurrence. */
  readonly fired: { readonly jobId: string; readonly at: number };
  /** The job that was run by hand for the declared schedule. */
  readonly runId: string | null;
  /** The watch positions of the two changes of one write. */
  readonly positions: readonly [string, string];
}

/** The process must be killed afterwards, because `close()` would wait for its jobs. */
export async function store(smalti: Collections, prefix: string): Promise<Stored> {
  const watched = smalti.map<number>(`${prefix}:watched`);
  const changes = watched.watch({ from: (await watched.set('before', 0)).at });
  await watched.extend(Object.entries({ a: 1, b: 2 }));
  const positions = [(await next(changes)).position, (await next(changes)).position] as const;
  await changes.return?.();
  assert.match(positions[0], /^\d+:\d+@[0-9a-f]{32}$/);

  const [drained, destroyed] = [smalti.queue(`${prefix}:drained`), smalti.queue(`${prefix}:destroyed`)];
  for (const queue of [drained, destroyed]) await queue.put('gone');
  await drained.drain();
  await destroyed.destroy();

  const digests = smalti.queue<string>(`${prefix}:digests`);
  await digests.schedules.set('deleted', LEAP_DAY, 'never');
  await digests.schedules.delete('deleted');
  await digests.schedules.set('ada', '* * * * * *', 'first', { overlap: 'skip' });
  const job = await take(digests.take());
  await digests.schedules.set('ada', LEAP_DAY, 'for Ada', { timeZone: 'Asia/Tokyo', missed: 'skip', overlap: 'latest', priority: 5 });
  await job.done();
  const fired = { jobId: job.id, at: Number(job.schedule?.scheduledAt) };

  const stop = new AbortController();
  const cleaning = smalti.schedule(`${prefix}:cleanup`, LEAP_DAY, { overlap: 'skip', signal: stop.signal }, () => stop.abort());
  await cleaning.stored;
  const { id: runId } = await smalti.runSchedule(`${prefix}:cleanup`);
  await cleaning;
  return { prefix, ids: await storeJobs(smalti, `${prefix}:exports`), fired, runId, positions };
}

async function storeJobs(smalti: Collections, name: string): Promise<Stored['ids']> {
  const jobs = smalti.queue<string>(name, { leaseMs: CENTURY_MS });
  await jobs.configure(LIMITS);
  for (const value of ['dropped', 'dead']) {
    await jobs.put(value, { attempts: 1 });
    await (await take(jobs.take())).retry(0, { reason: 'no such address' });
  }
  const failed = await smalti.queue(name, { telemetry }).put('failed');
  await (await take(jobs.take())).retry(CENTURY_MS, { reason: 'busy' });
  await jobs.put('first of its key', { key: 'tenant' });
  await (await take(jobs.take())).done();
  const throttled = await jobs.put('throttled', { key: 'tenant' });
  const cancelling = await jobs.put('cancelling');
  await jobs.cancel((await take(jobs.take())).id, { running: true });
  const debounce = (value: string) => jobs.put(value, { dedupKey: 'page', debounceMs: 0 });
  await debounce('started');
  await take(jobs.take());
  await debounce('replaced');
  const behind = await debounce('behind');
  const dated = await jobs.put('dated', { runAt: RUN_AT });
  await jobs.pause({ forMs: CENTURY_MS });
  return { failed: failed.id, cancelling: cancelling.id, behind: behind.id, throttled: throttled.id, dated: dated.id };
}

/** Checks the state that `store` wrote, and changes it. */
export async function check(smalti: Collections, { prefix, ids, fired, runId }: Stored): Promise<void> {
  for (const name of ['drained', 'destroyed']) assert.equal(await smalti.queue(`${prefix}:${name}`).size(), 0);
  await checkJobs(smalti, `${prefix}:exports`, ids);

  const digests = smalti.queue<string>(`${prefix}:digests`);
  const [ada, ...others] = await collect(digests.schedules.list());
  assert.deepEqual(others, []);
  assert.partialDeepStrictEqual(ada, {
    ...{ id: 'ada', value: 'for Ada', expression: LEAP_DAY, timeZone: 'Asia/Tokyo', missed: 'skip', overlap: 'latest' },
    runs: [{ outcome: 'completed', jobId: fired.jobId, scheduledAt: new Date(fired.at) }],
  });
  assert.match(ada?.nextAt?.toISOString() ?? '', /-02-28T23:00:00/);
  const { id } = await digests.schedules.runNow('ada');
  assert.partialDeepStrictEqual(await digests.get(id), { value: 'for Ada', key: 'ada', priority: 5 });

  const cleanup = (await collect(smalti.schedules())).find(({ name }) => name === `${prefix}:cleanup`);
  assert.partialDeepStrictEqual(cleanup, { overlap: 'skip', runs: [{ outcome: 'completed', jobId: runId }] });
}

async function checkJobs(smalti: Collections, name: string, ids: Stored['ids']): Promise<void> {
  const jobs = smalti.queue<string>(name);
  const stats = await jobs.stats();
  assert.partialDeepStrictEqual(stats, { ...LIMITS, paused: true, running: 2, dead: 1 });
  assert.ok(Number(stats.pausedUntil) > Date.UTC(2100, 0, 1));
  assert.deepEqual((await collect(jobs.dead.values())).map(({ value }) => value), ['dead']);
  assert.partialDeepStrictEqual(await jobs.status(ids.cancelling), { state: 'running', cancelling: true });
  assert.partialDeepStrictEqual(await jobs.get({ dedupKey: 'page' }), { id: ids.behind, value: 'behind' });
  // The date was converted to group time, which was some seconds ahead.
  assert.ok(Math.abs(Number((await jobs.status(ids.dated))?.dueAt) - RUN_AT) < 60_000);

  await jobs.resume();
  // One job waits for the rate of its key, and one for the started job with its `dedupKey`.
  assert.equal(await jobs.take({ timeoutMs: 100 }), undefined);
  assert.equal((await jobs.status(ids.throttled))?.state, 'delayed');
  await jobs.retry(ids.failed);
  const job = await take(jobs.take());
  assert.partialDeepStrictEqual([job.id, job.errors, job.traceContext], [ids.failed, [{ attempt: 1, reason: 'busy' }], TRACE]);
  // The old release's workers still hold two of the queue's three slots.
  await jobs.put('fourth');
  assert.equal(await jobs.take({ timeoutMs: 100 }), undefined);
  await job.done();
}

/** Resumes a watch from the first stored position. Returns whether it got the next change, or the whole content. */
export async function resume(smalti: Collections, { prefix, positions }: Stored): Promise<'exact' | 'lagged'> {
  const changes = smalti.map<number>(`${prefix}:watched`).watch({ from: positions[0] });
  const change = await next(changes);
  await changes.return?.();
  if (change.type === 'lagged') assert.deepEqual(Object.fromEntries(change.state), { before: 0, a: 1, b: 2 });
  else assert.partialDeepStrictEqual(change, { type: 'set', key: 'b', value: 2, position: positions[1] });
  return change.type === 'lagged' ? 'lagged' : 'exact';
}
