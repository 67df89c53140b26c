/** Writes every kind of state that 0.6.0 added to the typed API, and checks it after a later release has opened the data. */
import assert from 'node:assert/strict';
import type { Collections } from 'smalti';
import { collect, take } from '../../0.2.0/library/helpers.ts';

const DAY_MS = 86_400_000;
/** This outlasts every test run. */
export const CENTURY_MS = 100 * 365 * DAY_MS;
const START_AT = Date.UTC(2200, 0, 1);

/** The values that the group chose while the state was written. */
export interface Stored {
  readonly prefix: string;
  readonly runs: Readonly<Record<'kept' | 'cancelled', number>>;
}

export async function store(smalti: Collections, prefix: string): Promise<Stored> {
  const pages = smalti.queue<string, string>(`${prefix}:pages`);
  // No job refers to this run afterwards, so only `keepMs` keeps its result for more than an hour.
  const kept = await smalti.batch(`${prefix}:book`).open({ keepMs: CENTURY_MS });
  await pages.putAll(['cover'], { batch: kept });
  await (await take(pages.take())).done({ result: 'cover.pdf' });
  const cancelled = await smalti.batch(`${prefix}:draft`).open({ keepMs: CENTURY_MS });
  await pages.putAll(['preface'], { batch: cancelled });
  // A cancelled run lasts only while it has a job, and this one keeps running.
  await take(smalti.queue(`${prefix}:pages`, { leaseMs: CENTURY_MS }).take());
  await cancelled.cancel();

  // The second interval inherits the start of the first.
  await Promise.all([
    pages.schedules.set('reprint', { everyMs: 14 * DAY_MS, startAt: new Date(START_AT) }, 'all'),
    pages.schedules.set('reprint', { everyMs: 7 * DAY_MS }, 'all'),
  ]);
  return { prefix, runs: { kept: Number(kept.run), cancelled: Number(cancelled.run) } };
}

/** Checks the state that `store` wrote, and changes it. */
export async function check(smalti: Collections, { prefix, runs }: Stored): Promise<void> {
  const pages = smalti.queue<string, string>(`${prefix}:pages`);
  const cancelled = smalti.batch(`${prefix}:draft`, { run: runs.cancelled });
  assert.partialDeepStrictEqual(await cancelled.status(), { cancelled: true });
  await assert.rejects(pages.putAll(['late'], { batch: cancelled }), { code: 'REJECTED' });

  await pages.put('bind', { after: smalti.batch(`${prefix}:book`, { run: runs.kept }) });
  const held = await take(pages.take());
  assert.ok(held.after);
  assert.deepEqual((await collect(held.after.members())).map(({ result }) => result), ['cover.pdf']);
  await held.done();
  assert.equal(Number((await pages.schedules.get('reprint'))?.nextAt), START_AT);
}
