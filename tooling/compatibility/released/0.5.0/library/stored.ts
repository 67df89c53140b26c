/** Writes every kind of state that 0.5.0 added to the typed API, and checks it after a later release has opened the data. */
import assert from 'node:assert/strict';
import type { Collections } from 'smalti';
import { collect, take } from '../../0.2.0/library/helpers.ts';

/** This outlasts every test run. */
const CENTURY_MS = 100 * 365 * 86_400_000;
const START_AT = Date.UTC(2200, 0, 1);
const INTERVAL = { everyMs: 14 * 86_400_000, startAt: new Date(START_AT) };

/** The values that the group chose while the state was written. */
export interface Stored {
  readonly prefix: string;
  readonly ids: Readonly<Record<'stepped' | 'held' | 'tolerant', string | null>>;
  /** The deadline of the held job. */
  readonly startBy: number;
}

export async function store(smalti: Collections, prefix: string): Promise<Stored> {
  const [images, albums] = [smalti.queue<string, string>(`${prefix}:images`), smalti.queue<string>(`${prefix}:albums`)];
  await images.putAll(['a.png', 'b.png'], { batch: `${prefix}:album` });
  const held = await albums.put('held', { after: `${prefix}:album`, startWithinMs: CENTURY_MS });
  await (await take(images.take())).done({ result: 'small-a.png' });
  const stepped = await take(images.take());
  await stepped.step('resize', () => 'small-b.png');
  await stepped.retry(CENTURY_MS);

  const scans = smalti.queue<string>(`${prefix}:scans`);
  await scans.putAll(['cancelled'], { batch: `${prefix}:cancelled` });
  await smalti.batch(`${prefix}:cancelled`).cancel();
  // This batch stays unfinished, also after `check`.
  await scans.putAll(['waiting'], { batch: `${prefix}:open` });
  const tolerant = await albums.put('tolerant', { after: `${prefix}:open`, onBatchFailure: 'run', startBy: START_AT });

  const { schedules } = smalti.queue<string>(`${prefix}:invoices`);
  for (const id of ['running', 'paused']) await schedules.set(id, INTERVAL, id, { attempts: 9 });
  await schedules.pause('paused');
  const startBy = Number((await albums.status(held.id))?.startBy);
  return { prefix, ids: { stepped: stepped.id, held: held.id, tolerant: tolerant.id }, startBy };
}

/** Checks the state that `store` wrote, and changes it. */
export async function check(smalti: Collections, { prefix, ids, startBy }: Stored): Promise<void> {
  const [images, albums] = [smalti.queue<string, string>(`${prefix}:images`), smalti.queue<string>(`${prefix}:albums`)];
  assert.partialDeepStrictEqual(await smalti.batch(`${prefix}:album`).status(), { total: 2, unfinished: 1, completed: 1, held: 1 });
  assert.partialDeepStrictEqual(await smalti.batch(`${prefix}:open`).status(), { total: 1, unfinished: 1, held: 1 });
  assert.equal(await smalti.queue(`${prefix}:scans`).size(), 1);
  // The dates were converted to group time, which was some seconds ahead.
  assert.ok(Math.abs(Number((await albums.status(ids.held))?.startBy) - startBy) < 60_000);
  assert.ok(Math.abs(Number((await albums.status(ids.tolerant))?.startBy) - START_AT) < 60_000);
  assert.equal(await albums.take({ timeoutMs: 100 }), undefined);

  await images.retry(ids.stepped);
  const stepped = await take(images.take());
  await stepped.done({ result: await stepped.step('resize', (): string => assert.fail('the step was recorded')) });
  const album = await take(albums.take());
  assert.ok(album.id === ids.held && album.after);
  assert.deepEqual((await collect(album.after.members())).map(({ result }) => result), ['small-a.png', 'small-b.png']);
  await album.done();

  const { schedules } = smalti.queue<string>(`${prefix}:invoices`);
  assert.partialDeepStrictEqual(await schedules.get('paused'), { paused: true });
  await schedules.resume('paused');
  for (const id of ['running', 'paused'])
    assert.partialDeepStrictEqual(await schedules.get(id), { value: id, expression: '@every 14d from 2200-01-01T00:00:00.000Z', options: { attempts: 9 } });
  assert.equal(Number((await schedules.get('running'))?.nextAt), START_AT);
}
