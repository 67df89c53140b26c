/** Uses every collection, transactions, watches, locks and queues, and asserts the results. */
import assert from 'node:assert/strict';
import { bytesCodec, type Collections, type Job, SmaltiError, textCodec } from 'smalti';
import { collect, take } from '../../../0.2.0/library/helpers.ts';

interface User {
  readonly name: string;
  readonly invited?: boolean;
}

const HOUR_MS = 3_600_000;

export const COLLECTIONS = [maps, cells, sets, vecs, priorityQueues, watches, transactions, locks, queues, errors];

async function maps(smalti: Collections, name: string): Promise<void> {
  const users = smalti.map<User>(name);
  // A client can `peek` only at a mirrored map.
  const mirror = await users.mirror();
  const { at, changed } = await users.set('ada', { name: 'Ada' });
  assert.equal(changed, true);
  await smalti.reaches(at);
  assert.deepEqual(users.peek('ada'), { name: 'Ada' });
  mirror.close();
  assert.equal((await users.set('ada', { name: 'Other' }, { if: 'absent' })).changed, false);
  await users.extend([['bob', { name: 'Bob' }]], { ttlMs: HOUR_MS });
  assert.deepEqual([await users.size(), await users.has('bob'), await users.get('eve')], [2, true, undefined]);
  const refused = await users.compareExchange('ada', { name: 'Eve' }, undefined);
  assert.deepEqual([refused.exchanged, refused.current], [false, { name: 'Ada' }]);
  assert.equal((await users.compareExchange('bob', { name: 'Bob' }, { name: 'Rob' })).exchanged, true);
  await users.delete('ada');
  assert.deepEqual(await collect(users.entries()), [['bob', { name: 'Rob' }]]);
  await users.clear();
  assert.equal(await users.size(), 0);
}

async function cells(smalti: Collections, name: string): Promise<void> {
  const greeting = smalti.cell(name, { codec: textCodec });
  await greeting.set('hello', { ttlMs: HOUR_MS });
  assert.equal((await greeting.compareExchange('hello', 'goodbye')).exchanged, true);
  assert.deepEqual([...((await smalti.cell(name, { codec: bytesCodec }).get()) ?? [])], [...Buffer.from('goodbye')]);
  await greeting.clear();
  assert.equal(await greeting.get(), undefined);

  const first = smalti.once<number>(`${name}:once`);
  const waiting = first.wait();
  assert.equal((await first.set(1)).exchanged, true);
  assert.equal((await first.set(2)).exchanged, false);
  assert.equal(await waiting, 1);
}

async function sets(smalti: Collections, name: string): Promise<void> {
  const tags = smalti.set(name);
  await tags.add(['a', 'b', 'c']);
  await tags.delete('b');
  await smalti.set(`${name}:all`).add(['a', 'c', 'd']);
  assert.deepEqual((await collect(tags.values())).sort(), ['a', 'c']);
  assert.deepEqual([await tags.has('a'), await tags.isSubsetOf(`${name}:all`)], [true, true]);
}

async function vecs(smalti: Collections, name: string): Promise<void> {
  const numbers = smalti.vec<number>(name);
  await numbers.extend([1, 2, 3]);
  await numbers.push(4);
  await numbers.pushFront(0);
  await numbers.insert(2, [9]);
  await numbers.swap(0, 1);
  await numbers.set(3, 7);
  assert.deepEqual(await collect(numbers.values()), [1, 0, 9, 7, 3, 4]);
  const taken = [await numbers.pop(), await numbers.popFront(), await numbers.remove(1)];
  assert.deepEqual(taken.map(({ value }) => value), [4, 1, 9]);
  await numbers.truncate(2);
  assert.deepEqual([await numbers.indexOf(7), await numbers.get(0), await numbers.size()], [1, 0, 2]);
}

async function priorityQueues(smalti: Collections, name: string): Promise<void> {
  const best = smalti.priorityQueue<string>(name, { capacity: 3 });
  for (const [i, key] of ['a', 'b', 'c', 'd'].entries()) await best.set(key, i, key.toUpperCase());
  await best.updatePriority('b', 10);
  await best.updateValue('c', 'changed');
  assert.deepEqual(await best.min(), { key: 'c', priority: 2, value: 'changed' });
  assert.deepEqual((await best.popMax()).value, { key: 'b', priority: 10, value: 'B' });
  await best.deleteRange(0, 2);
  assert.deepEqual(await collect(best.entries()), [{ key: 'd', priority: 3, value: 'D' }]);
}

async function watches(smalti: Collections, name: string): Promise<void> {
  const counts = smalti.map<number>(name);
  const { at } = await counts.set('before', 0);
  await counts.set('a', 1);
  await counts.delete('a');
  const seen: string[] = [];
  for await (const change of counts.watch({ from: at })) {
    assert.ok(change.type === 'set' || change.type === 'delete', change.type);
    seen.push(`${change.type} ${change.key}`);
    if (change.type === 'delete') break;
  }
  assert.deepEqual(seen, ['set a', 'delete a']);
}

async function transactions(smalti: Collections, name: string): Promise<void> {
  const users = smalti.map<User>(name);
  const mails = smalti.queue<string>(`${name}:mails`);
  await users.set('ada', { name: 'Ada' });
  const stale = await users.see('ada');
  const invited = await smalti.transaction(async (tx) => {
    const ada = await tx.on(users).get('ada');
    tx.on(users).set('ada', { name: ada?.name ?? '', invited: true });
    tx.on(mails).put('Welcome!');
  });
  assert.equal(invited.applied, true);
  const late = await smalti.transaction((tx) => tx.on(users).delete('ada'), { if: [stale.unchanged] });
  assert.equal(late.applied, false);
  assert.deepEqual(await users.get('ada'), { name: 'Ada', invited: true });

  const job = await take(mails.take());
  const sent = await smalti.transaction((tx) => {
    tx.on(users).delete('ada');
    tx.done(job);
  });
  assert.deepEqual([sent.applied, await mails.size(), await users.size()], [true, 0, 0]);
}

async function locks(smalti: Collections, name: string): Promise<void> {
  const lock = smalti.lock(name, { note: 'the tour' });
  const held = await lock.acquire();
  held.check();
  assert.deepEqual((await lock.holders()).map(({ token, note }) => [token, note]), [[held.token, 'the tour']]);
  assert.equal(await lock.tryAcquire(), undefined);
  const fenced = smalti.cell<number>(`${name}:fenced`);
  const write = () => smalti.transaction((tx) => tx.on(fenced).set(held.token), { if: [held.held] });
  assert.equal((await write()).applied, true);
  const next = lock.run(({ token }) => token);
  await held.release();
  assert.ok((await next) > held.token);
  assert.equal((await write()).applied, false);

  const pair = smalti.lock(`${name}:pair`, { permits: 2 });
  const both = [await pair.acquire(), await pair.acquire()];
  assert.equal(await pair.tryAcquire(), undefined);
  for (const each of both) await each.release();

  const resign = new AbortController();
  const lead = ({ signal }: { signal: AbortSignal }): void => {
    assert.equal(signal.aborted, false);
    resign.abort();
  };
  await smalti.elect(`${name}:election`, lead, { signal: resign.signal });
  assert.equal(resign.signal.aborted, true);
}

async function queues(smalti: Collections, name: string): Promise<void> {
  const jobs = smalti.queue<string>(name, { attempts: 2 });
  await jobs.put('later', { delayMs: HOUR_MS });
  await jobs.putAll(['fails', 'works']);
  const first = await take(jobs.take());
  assert.deepEqual([first.value, first.attempt], ['fails', 1]);
  await first.extend();
  const second = await take(jobs.take());
  await second.done();
  await first.retry(0);
  const again = await take(jobs.take());
  assert.deepEqual([again.id, again.attempt], [first.id, 2]);
  await again.retry(0, { reason: 'no such address' });
  const dead = await collect(jobs.dead.values());
  assert.deepEqual(dead.map(({ value, attempts, reason }) => [value, attempts, reason]), [['fails', 2, 'no such address']]);

  await jobs.dead.putBack(first.id);
  const stop = new AbortController();
  const attempts: number[] = [];
  const work = (job: Job<string>): void => {
    attempts.push(job.attempt);
    if (attempts.length === 1) throw new Error('an expected failure of the tour');
    stop.abort();
  };
  await jobs.work(work, { signal: stop.signal, concurrency: 2, retryMs: () => 0 });
  assert.deepEqual([attempts, await jobs.size(), await jobs.dead.size()], [[1, 2], 1, 0]);
}

async function errors(smalti: Collections, name: string): Promise<void> {
  const hasCode = (code: string) => (error: unknown) => error instanceof SmaltiError && error.code === code;
  await smalti.cell(name, { codec: textCodec }).set('not JSON');
  await assert.rejects(smalti.cell(name).get(), hasCode('ENCODING'));
  await assert.rejects(smalti.map(name).set('a', 1), hasCode('REJECTED'));
  await assert.rejects(smalti.map(`${name}:map`).set('a', undefined), hasCode('ENCODING'));
  await assert.rejects(async () => smalti.lock(name, { ttlMs: 1 }).acquire(), hasCode('BAD_OPTION'));
}
