import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Collections, Transaction, Updater } from '../../src/index.ts';
import { threeProcesses } from '../locks/lock-harness.ts';
import { setUp } from '../support.ts';

/** One value, as a cell or as an entry of a map. */
function valueIn(collections: Collections, kind: 'cell' | 'map') {
  const [cell, map] = [collections.cell<number>('v'), collections.map<number>('v')];
  const isCell = kind === 'cell';
  type Ttl = { ttlMs?: number };
  return {
    set: (value: number, ttl?: Ttl) => (isCell ? cell.set(value, ttl) : map.set('k', value, ttl)),
    get: () => (isCell ? cell.get() : map.get('k')),
    see: () => (isCell ? cell.see() : map.see('k')),
    expire: (ms: number | null) => (isCell ? cell.expire(ms) : map.expire('k', ms)),
    increment: (ttl?: Ttl) => (isCell ? cell.increment(1, ttl) : map.increment('k', 1, ttl)),
    update: (updater: Updater<number, number>, ttl?: Ttl) =>
      isCell ? cell.update(updater, ttl) : map.update('k', updater, ttl),
    exchange: (ttl?: Ttl) => (isCell ? cell.compareExchange(1, 2, ttl) : map.compareExchange('k', 1, 2, ttl)),
    within: (tx: Transaction) => ({
      get: () => (isCell ? tx.on(cell).get() : tx.on(map).get('k')),
      set: (value: number, ttl?: Ttl) =>
        isCell ? tx.on(cell).set(value, ttl) : tx.on(map).set('k', value, ttl),
      expire: (ms: number | null) => (isCell ? tx.on(cell).expire(ms) : tx.on(map).expire('k', ms)),
    }),
  };
}

describe.each(['cell', 'map'] as const)('the TTL in a %s', (kind) => {
  type Value = ReturnType<typeof valueIn>;

  // The value is written with a TTL of 1 s, and changed after 0.5 s.
  it.each<[string, (value: Value, collections: Collections) => Promise<unknown>, number]>([
    ['is kept by compareExchange', (value) => value.exchange(), 1_000],
    ['is kept by update', (value) => value.update(() => 2), 1_000],
    ['is kept by increment, even with ttlMs', (value) => value.increment({ ttlMs: 5_000 }), 1_000],
    ['is replaced by compareExchange with ttlMs', (value) => value.exchange({ ttlMs: 1_500 }), 2_000],
    ['is replaced by update with ttlMs', (value) => value.update(() => 2, { ttlMs: 1_500 }), 2_000],
    ['is replaced by expire', (value) => value.expire(1_500), 2_000],
    ['is ended by expire(0)', (value) => value.expire(0), 500],
    ['is removed by expire(null)', (value) => value.expire(null), Number.POSITIVE_INFINITY],
    ['is removed by set', (value) => value.set(2), Number.POSITIVE_INFINITY],
    [
      'is set by a transaction',
      (value, all) => all.transaction((tx) => value.within(tx).set(2, { ttlMs: 1_500 })),
      2_000,
    ],
    [
      'is changed by a transaction',
      (value, all) => all.transaction((tx) => value.within(tx).expire(1_500)),
      2_000,
    ],
    [
      'is restored when a transaction is rolled back',
      (value, all) =>
        all
          .transaction((tx) => {
            value.within(tx).expire(null);
            tx.on(all.vec('empty')).set(3, 1);
          })
          .catch(() => {}),
      1_000,
    ],
  ])('%s', async (_, change, goneAt) => {
    const { collections, pass, tick } = setUp();
    const value = valueIn(collections, kind);
    await value.set(1, { ttlMs: 1_000 });
    pass(500);
    await change(value, collections);
    let time = 500;
    for (; time < 9_000 && (await value.get()) !== undefined; time += 250) {
      pass(250);
      tick();
    }
    expect(time).toBe(Math.min(goneAt, 9_000));
  });

  it('restarts when increment creates the counter again, and expire creates nothing', async () => {
    const { collections, pass } = setUp();
    const value = valueIn(collections, kind);
    expect(await value.expire(100)).toMatchObject({ changed: false });
    const counts: number[] = [];
    for (let i = 0; i < 6; i++, pass(400)) counts.push((await value.increment({ ttlMs: 1_000 })).value);
    expect(counts).toEqual([1, 2, 3, 1, 2, 3]);
  });

  it('makes a transaction and an update retry if it ends between the read and the write', async () => {
    const { collections, pass } = setUp();
    const value = valueIn(collections, kind);
    const seen: unknown[] = [];
    const next = (old: number | undefined): number => {
      seen.push(old);
      pass(2_000);
      return (old ?? 0) + 10;
    };
    await value.set(1, { ttlMs: 1_000 });
    await collections.transaction(async (tx) => value.within(tx).set(next(await value.within(tx).get())));
    await value.set(1, { ttlMs: 1_000 });
    await value.update(next);
    expect([seen, await value.get()]).toEqual([[1, undefined, 1, undefined], 10]);
  });

  it('fails a condition once it has ended, even while the value is not removed yet', async () => {
    const { collections, pass } = setUp();
    const value = valueIn(collections, kind);
    // Each log entry removes only a few expired values. These 100 values expire earlier, so they are removed
    // before the value under test.
    for (let i = 0; i < 100; i++) await collections.cell(`early ${i}`).set(1, { ttlMs: 500 });
    await value.set(1, { ttlMs: 1_000 });
    const conditions = [(await value.see()).unchanged, await collections[kind]('v').unchanged()];
    pass(2_000);
    for (const condition of conditions)
      expect(
        await collections.transaction((tx) => tx.on(collections.cell('out')).set(1), { if: [condition] }),
      ).toMatchObject({ applied: false });
  });
});

it('a condition on a whole map fails when one of its entries expires', async () => {
  const { collections, pass } = setUp();
  const map = collections.map('m');
  await map.set('lasting', 1);
  await map.set('brief', 1, { ttlMs: 100 });
  const condition = await map.unchanged();
  pass(200);
  expect(await collections.transaction((tx) => tx.on(map).set('x', 1), { if: [condition] })).toMatchObject({
    applied: false,
  });
});

it("an expired lock fails its holder's transactions, although no other process has taken it", async () => {
  const { sim, a, b } = threeProcesses();
  const held = await sim.complete(a.collections.lock('x', { ttlMs: 1_000 }).acquire());
  const write = () =>
    sim.complete(
      b.collections.transaction((tx) => tx.on(b.collections.cell('c')).set(1), { if: [held.held] }),
    );
  await sim.runFor(5_000);
  expect(await write()).toMatchObject({ applied: true });
  a.node.pause();
  await sim.runFor(1_100);
  expect([await write(), await b.collections.lock('x').holders()]).toMatchObject([{ applied: false }, []]);
});

it('a watcher keeps an exact copy of a map, however expiry meets the writes', async () => {
  const step = fc.oneof(
    fc.record({
      write: fc.integer({ min: 1, max: 40 }),
      ttlMs: fc.option(fc.constantFrom(50, 500), { nil: undefined }),
    }),
    fc.record({ pass: fc.constantFrom(100, 1_000) }),
    fc.constantFrom('clear', 'other key', 'tick', 'expire key' as const),
  );
  const property = fc.property(fc.array(step, { maxLength: 12 }), async (steps) => {
    const { collections, machine, pass, tick, log } = setUp();
    const map = collections.map<number>('m');
    const changes = map.watch();
    let copy = new Map<string, number>();
    const copying = (async () => {
      for await (const change of changes) {
        if (change.type === 'set') copy.set(change.key, change.value);
        else if (change.type === 'delete') copy.delete(change.key);
        else copy = new Map(change.type === 'lagged' ? change.state : []);
        if (copy.has('end')) return;
      }
    })();
    for (let i = 0; i < 30; i++) await collections.cell(`early ${i}`).set(1, { ttlMs: 40 });
    for (const [n, each] of steps.entries()) {
      if (each === 'clear') await map.clear();
      else if (each === 'other key') await collections.cell('c').set(n);
      else if (each === 'tick') tick();
      else if (each === 'expire key')
        machine.apply(
          { op: 'expire', key: 'm', in: 60, when: 'always' },
          { time: machine.time, at: { index: log.push(each) } },
        );
      else if ('pass' in each) pass(each.pass);
      else
        await map.extend(
          Array.from({ length: each.write }, (_, i) => [`${n % 3} ${i}`, n]),
          each.ttlMs === undefined ? {} : { ttlMs: each.ttlMs },
        );
    }
    tick();
    await map.set('end', 0);
    await copying;
    const actual = new Map<string, number>();
    for await (const [key, value] of map) actual.set(key, value);
    expect(copy).toEqual(actual);
  });
  await fc.assert(property, { numRuns: 300 });
});
