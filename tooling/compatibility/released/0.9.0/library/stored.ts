/** Writes the jobs and schedules whose origins 0.9.0 records, and checks them after a later release has opened the data. */
import assert from 'node:assert/strict';
import { type Collections, issueTicket } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { collect, take } from '../../0.2.0/library/helpers.ts';
import { SECRETS } from '../../0.6.0/library/service.ts';

const LEAP_DAY = '0 8 29 2 *';

function schemaOf<T>(type: string, transform: (value: T) => T) {
  const validate = (value: unknown) => (typeof value === type ? { value: transform(value as T) } : { issues: [{ message: `not a ${type}` }] });
  return { '~standard': { version: 1, vendor: 'example', types: undefined as { input: T; output: T } | undefined, validate } } as const;
}

/** This schema changes its own output, so a value shows how often it has passed. */
const cents = schemaOf<number>('number', (dollars) => dollars * 100);
const trimmed = schemaOf<string>('string', (text) => text.trim());

/** The values that the group chose while the state was written. */
export interface Stored {
  readonly prefix: string;
  /** The ids of three jobs with the same `dedupKey`, by their producers. */
  readonly ids: Readonly<Record<'member' | 'ada' | 'bob', string | null>>;
}

/** Runs `use` with a client that may put jobs into the queues of `prefix`. The node at `http` must have the ticket key of `SECRETS`. */
async function asHolder<T>(subject: string, prefix: string, http: string, use: (client: Collections) => Promise<T>): Promise<T> {
  const ticket = await issueTicket({ key: SECRETS.ticketKey, subject, grants: { put: [`${prefix}:names`, `${prefix}:exports`] } });
  const client = await connectSmalti(http, { ticket });
  return await use(client).finally(() => client.close());
}

const putExport = (smalti: Collections, prefix: string, value: string) => smalti.queue<string>(`${prefix}:exports`).put(value, { dedupKey: 'export' });

/** Puts a name through a schema, one without a schema, and an invalid value, all as a ticket holder. */
export function putNames(prefix: string, http: string): Promise<void> {
  return asHolder('ada', prefix, http, async (client) => {
    await client.queue(`${prefix}:names`, { schema: trimmed }).put(' with a schema ');
    await client.queue<unknown>(`${prefix}:names`).putAll([7, ' without a schema ']);
  });
}

/** Checks what a worker's schema makes of the jobs of `putNames`, and consumes them. */
export async function checkNames(smalti: Collections, prefix: string): Promise<void> {
  const names = smalti.queue(`${prefix}:names`, { schema: trimmed });
  for (const name of ['with a schema', 'without a schema']) {
    const job = await take(names.take());
    assert.equal(job.value, name);
    await job.done();
  }
  assert.deepEqual((await collect(smalti.queue(`${prefix}:names`).list('dead'))).map(({ value }) => value), [7]);
}

export async function store(smalti: Collections, prefix: string, http: string): Promise<Stored> {
  const [raw, checked] = [smalti.queue<number>(`${prefix}:prices`), smalti.queue(`${prefix}:prices`, { schema: cents })];
  await raw.put(1);
  await checked.put(2);
  await raw.schedules.set('raw', LEAP_DAY, 3);
  await checked.schedules.set('checked', LEAP_DAY, 4);
  await putNames(prefix, http);
  const putAs = async (subject: string) => (await asHolder(subject, prefix, http, (client) => putExport(client, prefix, subject))).id;
  return { prefix, ids: { member: (await putExport(smalti, prefix, 'member')).id, ada: await putAs('ada'), bob: await putAs('bob') } };
}

/** Checks the state that `store` wrote, and consumes the jobs that have a schema. */
export async function check(smalti: Collections, { prefix, ids }: Stored, http: string): Promise<void> {
  const prices = smalti.queue(`${prefix}:prices`, { schema: cents });
  for (const id of ['raw', 'checked']) await prices.schedules.runNow(id);
  for (const price of [100, 200, 300, 400]) {
    const job = await take(prices.take());
    assert.equal(job.value, price);
    await job.done();
  }
  await checkNames(smalti, prefix);

  assert.equal(new Set(Object.values(ids)).size, 3);
  assert.partialDeepStrictEqual(await putExport(smalti, prefix, 'again'), { changed: false, id: ids.member });
  for (const subject of ['ada', 'bob'] as const) {
    const again = await asHolder(subject, prefix, http, (client) => putExport(client, prefix, 'again'));
    assert.partialDeepStrictEqual(again, { changed: false, id: ids[subject] });
  }
}
