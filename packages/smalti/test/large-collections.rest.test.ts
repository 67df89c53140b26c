import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { openSmalti, type Smalti } from '../src/index.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-large-'));
const names = Array.from({ length: 6_000 }, (_, at) => `n${at}`).sort();
let smalti: Smalti;

beforeAll(async () => {
  const [listen = ''] = await freeAddresses(1);
  smalti = await openSmalti({
    data: home,
    listen,
    key: 'the key of large collections',
    logger: silentLogger,
  });
}, 30_000);

afterAll(async () => {
  await smalti.close();
  rmSync(home, { recursive: true });
});

/** Starts to iterate, clears the collection without waiting for the first item, and returns all items. */
async function readWhileClearing<Item>(
  items: AsyncIterableIterator<Item>,
  collection: { clear(): Promise<unknown> },
): Promise<Item[]> {
  const [first] = await Promise.all([items.next(), collection.clear()]);
  const found: Item[] = first.done === true ? [] : [first.value];
  for await (const item of items) found.push(item);
  return found;
}

it('iterates over a map as it was at the call, even if a page ends between a key and its value', async () => {
  const map = smalti.map<string>('map');
  const entries = [...names, 'z'.repeat(70_000)].map((name): [string, string] => [name, name.slice(0, 9)]);
  await map.extend(entries);
  expect(await readWhileClearing(map.entries(), map)).toEqual(entries);
});

it('iterates over a set, a vec and a priority queue as they were at the call', async () => {
  const [set, vec, queue] = [
    smalti.set('set'),
    smalti.vec<string>('vec'),
    smalti.priorityQueue<number>('queue'),
  ];
  await Promise.all([
    set.add(names),
    vec.extend(names),
    queue.extend(names.map((key, at) => ({ key, priority: -at, value: at }))),
  ]);
  expect(await readWhileClearing(set.values(), set)).toEqual(names);
  expect(await readWhileClearing(vec.values(), vec)).toEqual(names);
  const entries = await readWhileClearing(queue.entries({ order: 'down' }), queue);
  expect(entries.map(({ key }) => key)).toEqual(names);
});

it('gives each watcher its own copy of a large content as it was at one moment, and then the later changes', async () => {
  const map = smalti.map<number>('watched');
  await map.extend(names.map((name) => [name, 1]));
  const watchers = [map.watch({ from: 0 }), map.watch({ from: 0 })];
  const [first, second, { at }] = await Promise.all([
    watchers[0]?.next(),
    watchers[1]?.next(),
    map.set('late', 2),
  ]);
  const content = new Map(names.map((name) => [name, 1]));
  expect(first?.value).toMatchObject({ type: 'lagged', state: content });
  expect((await watchers[0]?.next())?.value).toMatchObject({ type: 'set', key: 'late', at });
  // Contents are read in turn, so the second one may have the write.
  const { at: readAt } = second?.value ?? expect.unreachable();
  expect(second?.value).toMatchObject({ state: readAt < at ? content : new Map(content).set('late', 2) });
  if (readAt < at) expect((await watchers[1]?.next())?.value).toMatchObject({ key: 'late', at });
  for (const each of watchers) await each.return?.();
});

it('finds a value, and a difference between sets, beyond the first page', async () => {
  const [all, most, vec] = [smalti.set('all'), smalti.set('most'), smalti.vec<string>('search')];
  await Promise.all([all.add(names), most.add(names.slice(0, -1)), vec.extend(names)]);
  expect([await all.isSubsetOf('most'), await most.isSubsetOf('all')]).toEqual([false, true]);
  expect([await vec.indexOf(names[5_500] ?? ''), await vec.indexOf('none')]).toEqual([5_500, -1]);
});

it('retries a transaction whose collection changes during its iteration', async () => {
  const [vec, total] = [smalti.vec<string>('counted'), smalti.cell<number>('total')];
  await vec.extend(names);
  const counts: number[] = [];
  await smalti.transaction(async (tx) => {
    let count = 0;
    for await (const _ of tx.on(vec)) if (++count === 1 && counts.length === 0) await vec.extend(['late']);
    counts.push(count);
    tx.on(total).set(count);
  });
  expect([counts, await total.get()]).toEqual([[6_000, 6_001], 6_001]);
});

it('lets the event loop run during a long iteration', async () => {
  const vec = smalti.vec<string>('slow');
  await vec.extend(names);
  const realNow = performance.now.bind(performance);
  let skewMs = 0;
  const now = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + skewMs);
  let timerFired = false;
  for await (const name of vec) {
    if (name !== names[0]) continue;
    // The first page has used up its time slice.
    skewMs = 5;
    setTimeout(() => {
      timerFired = true;
    });
  }
  now.mockRestore();
  expect(timerFired).toBe(true);
});
