import { getEventListeners } from 'node:events';
import { type SmaltiError, textCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { KvMachine, type MapChange } from '../../src/index.ts';
import { CLUSTER, setUp, take } from '../support.ts';

const keyOf = (change: MapChange<unknown>): string => ('key' in change ? change.key : change.type);
const entries = (...keys: string[]) => keys.map((key) => [key, 1] as const);

describe('a watch that resumes', () => {
  async function written() {
    const { collections, ...rest } = setUp();
    const map = collections.map<number>('m');
    const changes = map.watch();
    await map.extend(entries('a', 'b'));
    await collections.transaction((tx) => {
      tx.on(map).set('c', 1);
      tx.on(collections.cell('other')).set(1);
      tx.on(map).delete('a');
    });
    await map.set('d', 1);
    await map.set('end', 1);
    return { ...rest, map, all: await take(changes, 6) };
  }

  it('from a position gets exactly the rest', async () => {
    const { map, all } = await written();
    expect(all.map(({ position }) => position)).toEqual(
      ['1:0', '1:1', '2:0', '2:2', '3:0', '4:0'].map((each) => `${each}@${CLUSTER}`),
    );
    for (let seen = 1; seen < all.length; seen++)
      expect(await take(map.watch({ from: all[seen - 1]?.position ?? '' }), all.length - seen)).toEqual(
        all.slice(seen),
      );
  });

  it('from a log index repeats a write of several changes, and no other', async () => {
    const { map } = await written();
    const first = async (from: number | string) => (await take(map.watch({ from }), 1)).map(keyOf)[0];
    expect([await first(1), await first(2), await first(3), await first('3')]).toEqual([
      'a',
      'c',
      'end',
      'end',
    ]);
    expect(() => map.watch({ from: 'latest' })).toThrow('map m: from is the string latest');
  });

  it('gets the whole content if a part of the write is not kept', async () => {
    const map = setUp().collections.map<number>('m');
    const { at } = await map.extend(Array.from({ length: 66_000 }, (_, i) => [`k${i}`, i]));
    for (const from of [at, `${at}:5`])
      expect(await take(map.watch({ from }), 1)).toMatchObject([
        { type: 'lagged', position: `${at}:end@${CLUSTER}` },
      ]);
    expect(await take(map.watch({ from: `${at}:65998` }), 1)).toMatchObject([{ key: 'k65999' }]);
  });

  it('works on a node that has had no watcher yet, as far back as its short feed reaches', () => {
    const machine = new KvMachine();
    machine.keepRecentChanges();
    for (let index = 1; index <= 5_000; index++)
      machine.apply({ op: 'incrby', key: 'n', delta: 1 }, { time: 1, at: { index } });
    const next = (index: number) =>
      machine.changes.next('n', machine.changes.placeToResume('n', index) ?? -1);
    expect([next(1_000), next(500)]).toMatchObject([{ index: 1_001 }, 'lost']);
  });

  it.each([1, 3])(
    'gets the whole content after a write of %i steps that is too large for the short feed',
    (count) => {
      const machine = new KvMachine();
      machine.keepRecentChanges();
      const items = Array.from({ length: 6_000 / count }, (_, i): [string, string] => [`k${i}`, '1']);
      const steps = Array(count).fill({ op: 'hset', key: 'm', when: 'always', expiry: 'never', items });
      machine.apply({ op: 'transaction', whole: true, conditions: [], steps }, { time: 1, at: { index: 1 } });
      machine.apply({ op: 'hdel', key: 'm', fields: ['k0'] }, { time: 1, at: { index: 2 } });
      const { changes } = machine;
      expect([changes.placeAfter(1, 5_990), changes.placeToResume('m', 1)]).toEqual([null, null]);
      expect(changes.next('m', changes.placeAfter(1) ?? -1)).toMatchObject({
        index: 2,
        ordinal: 0,
        member: 'k0',
      });
    },
  );

  it('does not resume inside a write that was too large for the short feed, once later writes evict its rest', () => {
    const machine = new KvMachine();
    machine.keepRecentChanges();
    const hset = (field: string) =>
      ({ op: 'hset', key: 'm', when: 'always', expiry: 'never', items: [[field, '1']] }) as const;
    const steps = Array.from({ length: 8_000 }, (_, i) => hset(`k${i}`));
    machine.apply({ op: 'transaction', whole: true, conditions: [], steps }, { time: 1, at: { index: 1 } });
    for (let index = 2; index < 300; index++) machine.apply(hset('last'), { time: 1, at: { index } });
    expect(machine.changes.placeAfter(1, 3_000)).toBe(null);
  });

  it('gets the whole content if a snapshot was installed before the feed started', () => {
    const machine = new KvMachine();
    machine.installSnapshot(machine.createSnapshot());
    expect(machine.changes.placeAfter(9)).toBe(null);
  });
});

describe('a position from another history', () => {
  const [OLD, NEW] = ['0a'.repeat(16), '0b'.repeat(16)];

  /** Returns a map of a cluster with three entries, and the position of the first. */
  async function mapIn(cluster: string) {
    const { collections } = setUp({ cluster: () => cluster });
    const map = collections.map<number>('m');
    const changes = map.watch();
    for (const key of 'abc') await map.set(key, 1);
    const [first] = await take(changes, 1);
    return { map, position: first?.position ?? '' };
  }

  it('yields the whole content, although this log has the same index', async () => {
    const [old, restored] = [await mapIn(OLD), await mapIn(NEW)];
    expect(old.position).toBe(`1:0@${OLD}`);
    expect(await take(old.map.watch({ from: old.position }), 1)).toMatchObject([{ key: 'b' }]);
    expect(await take(restored.map.watch({ from: old.position }), 1)).toEqual([
      { type: 'lagged', at: 3, position: `3:end@${NEW}`, state: new Map(entries('a', 'b', 'c')) },
    ]);
  });

  it('resumes from a stored position that names no cluster', async () => {
    const position = '1:0';
    expect(await take((await mapIn(OLD)).map.watch({ from: position }), 1)).toMatchObject([{ key: 'b' }]);
  });

  it.each([5, '5:0', '5:end', `5:0@${NEW}`])(
    'yields the whole content if %j is beyond the log, even if the log passes it before the first read',
    async (from) => {
      const { map } = await mapIn(NEW);
      const changes = map.watch({ from });
      await map.get('a');
      for (const key of 'defg') await map.set(key, 1);
      expect(await take(changes, 1)).toMatchObject([{ type: 'lagged' }]);
    },
  );
});

describe('a watch of a vec', () => {
  it('reports the removal of the vec, although another type has the key by then', async () => {
    const { collections } = setUp();
    const vec = collections.vec<number>('k');
    await vec.extend([1]);
    const changes = vec.watch();
    await collections.transaction((tx) => {
      tx.on(vec).clear();
      tx.on(collections.map('k')).set('a', 1);
    });
    expect(await take(changes, 1)).toMatchObject([{ type: 'clear' }]);
  });
});

describe('a watch on a quiet collection', () => {
  it.each(['return', 'throw'] as const)('ends at %s(), and unsubscribes', async (end) => {
    const { collections } = setUp();
    const { signal } = new AbortController();
    const watches = [
      collections.map('m').watch({ signal }),
      collections.cell('c').watch({ signal, from: '0:end' }),
    ];
    const pending = watches.map((each) => each.next());
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    await Promise.allSettled(watches.map((each) => each[end]?.(new Error('stop'))));
    expect(await Promise.all(pending)).toEqual(Array(2).fill({ done: true, value: undefined }));
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });
});

describe('a value that cannot be decoded', () => {
  async function damaged() {
    const { collections } = setUp();
    const map = collections.map<number>('flags');
    await collections.map('flags', { codec: textCodec }).set('dark', 'on');
    await map.set('fine', 1);
    return { collections, map };
  }

  it('is named by every read', async () => {
    const { collections, map } = await damaged();
    await collections.vec('v', { codec: textCodec }).extend(['1', 'on']);
    await collections.priorityQueue('p', { codec: textCodec }).set('dark', 1, 'on');
    const named = (key: unknown) => ({
      code: 'ENCODING',
      message: expect.stringContaining(JSON.stringify(key)),
      details: { key },
    });
    for (const read of [
      () => map.get('dark'),
      () => take(map.entries(), 2),
      () => take(map.watch({ from: 0 }), 2),
      () => collections.priorityQueue('p').min(),
    ])
      await expect(read()).rejects.toMatchObject(named('dark'));
    await expect(take(collections.vec('v').values(), 2)).rejects.toMatchObject(named(1));
  });

  it('does not include an empty string, which reads as undefined', async () => {
    const { collections } = setUp();
    await collections.cell('c', { codec: textCodec }).set('');
    expect(await collections.cell('c').get()).toBeUndefined();
  });

  it('is skipped by a watch with onError, in single changes and in the whole content', async () => {
    const { collections, map } = await damaged();
    const errors: SmaltiError[] = [];
    const onError = (error: SmaltiError) => void errors.push(error);
    expect(await take(map.watch({ from: 0, onError }), 1)).toMatchObject([{ state: new Map([['fine', 1]]) }]);
    const changes = map.watch({ onError });
    await collections.transaction((tx) => {
      tx.on(map).clear();
      tx.on(collections.map('flags', { codec: textCodec })).extend([
        ['dark', 'on'],
        ['fine', '2'],
      ]);
    });
    expect(await take(changes, 1)).toMatchObject([{ type: 'lagged', state: new Map([['fine', 2]]) }]);
    expect(errors.map(({ details }) => details)).toEqual([
      { key: 'dark', position: `2:end@${CLUSTER}` },
      { key: 'dark', position: `3:end@${CLUSTER}` },
    ]);
  });
});
