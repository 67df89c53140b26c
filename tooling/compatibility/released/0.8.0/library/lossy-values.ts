/**
 * Stores values that JSON changes or drops, as 0.8.0 allowed, and jobs with a `dedupKey`. A later release must read them as 0.8.0 read
 * them.
 */
import assert from 'node:assert/strict';
import { type Collections, issueTicket } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { collect, take } from '../../0.2.0/library/helpers.ts';
import { SECRETS } from '../../0.6.0/library/service.ts';
import { CENTURY_MS } from '../../0.6.0/library/stored.ts';

class Money {
  readonly #cents = 5;
  get cents() {
    return this.#cents;
  }
}

const WRITTEN = {
  date: new Date(5),
  map: new Map([['a', 1]]),
  set: new Set([1]),
  promise: Promise.resolve(1),
  bytes: Uint8Array.of(0, 255),
  buffer: Buffer.of(1),
  numbers: [Number.NaN, Number.POSITIVE_INFINITY],
  error: new Error('lost'),
  money: new Money(),
};

const READ = {
  date: '1970-01-01T00:00:00.005Z',
  map: {},
  set: {},
  promise: {},
  bytes: { 0: 0, 1: 255 },
  buffer: { type: 'Buffer', data: [1] },
  numbers: [null, null],
  error: {},
  money: {},
};

/** The values that the group chose while the state was written. */
export interface StoredValues {
  readonly prefix: string;
  readonly ids: Readonly<Record<'completed' | 'stepped' | 'ofMember' | 'ofTicket', string | null>>;
}

/** Only 0.8.0 can run this function. The node at `http` must have the ticket key of `SECRETS`. */
export async function storeValues(smalti: Collections, prefix: string, http: string): Promise<StoredValues> {
  await smalti.map<unknown>(`${prefix}:map`).extend(Object.entries(WRITTEN));
  await smalti.cell<unknown>(`${prefix}:cell`).set(WRITTEN);
  await smalti.vec<unknown>(`${prefix}:vec`).push(WRITTEN);
  await smalti.priorityQueue<unknown>(`${prefix}:priorities`).set('a', 1, WRITTEN);

  const jobs = smalti.queue<unknown, unknown>(`${prefix}:jobs`, { keepResultMs: CENTURY_MS });
  await jobs.schedules.set('leap day', '0 8 29 2 *', WRITTEN);
  const completed = await jobs.put('completed');
  await (await take(jobs.take())).done({ result: WRITTEN });
  const stepped = await jobs.put(WRITTEN);
  const job = await take(jobs.take());
  await job.step('lossy', (): unknown => WRITTEN);
  await job.retry(0);

  const name = `${prefix}:exports`;
  const ofMember = await smalti.queue(name).put('of the member', { dedupKey: 'report' });
  const ticket = await issueTicket({ key: SECRETS.ticketKey, subject: 'ada', grants: { put: [name] } });
  const client = await connectSmalti(http, { ticket });
  const ofTicket = await client.queue(name).put('of ada', { dedupKey: 'export' });
  await client.close();
  return { prefix, ids: { completed: completed.id, stepped: stepped.id, ofMember: ofMember.id, ofTicket: ofTicket.id } };
}

/** Checks the state that `storeValues` wrote, and consumes its jobs. */
export async function checkValues(smalti: Collections, { prefix, ids }: StoredValues): Promise<void> {
  assert.deepEqual(Object.fromEntries(await collect(smalti.map(`${prefix}:map`).entries())), READ);
  assert.deepEqual(await smalti.cell(`${prefix}:cell`).get(), READ);
  assert.deepEqual(await smalti.vec(`${prefix}:vec`).get(0), READ);
  assert.deepEqual((await smalti.priorityQueue(`${prefix}:priorities`).min())?.value, READ);

  const jobs = smalti.queue<unknown, unknown>(`${prefix}:jobs`);
  assert.deepEqual((await jobs.schedules.get('leap day'))?.value, READ);
  assert.deepEqual(await jobs.result(ids.completed), READ);
  const job = await take(jobs.take());
  assert.deepEqual([job.id, job.value, await job.step('lossy', (): unknown => assert.fail('the step was recorded'))], [ids.stepped, READ, READ]);
  await job.done();

  // Release 0.8.0 did not record who put a job, so both keys belong to callers without a ticket.
  const exports = smalti.queue<string>(`${prefix}:exports`);
  const keys = [
    ['report', ids.ofMember, 'of the member'],
    ['export', ids.ofTicket, 'of ada'],
  ] as const;
  for (const [dedupKey, id, value] of keys) {
    assert.partialDeepStrictEqual(await exports.put('again', { dedupKey }), { changed: false, id });
    const waiting = await take(exports.take());
    assert.deepEqual([waiting.id, waiting.value], [id, value]);
    await waiting.done();
    assert.equal(await exports.get({ dedupKey }), undefined);
  }
}
