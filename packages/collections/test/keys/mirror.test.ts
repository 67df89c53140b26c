import { type Codec, jsonCodec, textCodec } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import type { Mirror } from '../../src/index.ts';
import { backend } from '../backend.ts';
import { setUp } from '../support.ts';

/** Resolves after the next call of a new listener. */
function notified({ subscribe }: Mirror): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = subscribe(() => {
      unsubscribe();
      resolve();
    });
  });
}

describe('the snapshot of a mirror', () => {
  it('lists each kind of collection, with keys in byte order, and empty once it is cleared', async () => {
    const { collections } = setUp();
    const [map, set] = [collections.map('m'), collections.set('s')];
    const [vec, cell] = [collections.vec('v'), collections.cell('c')];
    await Promise.all([map.set('b', 1), set.add('b'), vec.push('b')]);
    const mirrors = await Promise.all([map.mirror(), set.mirror(), vec.mirror(), cell.mirror()]);
    const listed = () =>
      mirrors
        .map(({ getSnapshot }) => getSnapshot())
        .map((each) => (each instanceof Map || each instanceof Set ? [...each] : each));
    expect(listed()).toEqual([[['b', 1]], ['b'], ['b'], undefined]);
    await Promise.all([
      map.extend([
        ['é', 3],
        ['a', 2],
      ]),
      set.add(['é', 'a']),
      vec.push('a'),
      cell.set(null),
    ]);
    expect(listed()).toEqual([
      [
        ['a', 2],
        ['b', 1],
        ['é', 3],
      ],
      ['a', 'b', 'é'],
      ['b', 'a'],
      null,
    ]);
    await Promise.all([map.clear(), set.clear(), vec.clear(), cell.clear()]);
    expect(listed()).toEqual([[], [], [], undefined]);
  });

  it('keeps its identity, and that of each value, until that changes', async () => {
    const { collections } = setUp();
    const map = collections.map('m');
    await map.extend([
      ['a', { n: 1 }],
      ['b', { n: 2 }],
      ['c', { n: 1 }],
    ]);
    const { getSnapshot } = await map.mirror();
    const first = getSnapshot();
    await Promise.all([collections.map('other').set('a', 1), map.set('a', { n: 1 })]);
    expect(getSnapshot()).toBe(first);
    await map.set('b', { n: 3 });
    expect([first.get('b'), getSnapshot().get('b')]).toEqual([{ n: 2 }, { n: 3 }]);
    expect(getSnapshot().get('a')).toBe(first.get('a'));
  });

  it('cannot be changed', async () => {
    const { collections } = setUp();
    const [map, set, vec] = [
      collections.map<{ tags: string[] }>('m'),
      collections.set('s'),
      collections.vec('v'),
    ];
    await map.set('a', { tags: [] });
    const entries = (await map.mirror()).getSnapshot() as Map<string, { tags: string[] }>;
    const members = (await set.mirror()).getSnapshot() as Set<string>;
    const values = (await vec.mirror()).getSnapshot() as unknown[];
    const changes = [
      () => entries.set('b', { tags: [] }),
      () => entries.delete('a'),
      () => entries.get('a')?.tags.push('x'),
      () => members.add('x'),
      () => members.clear(),
      () => values.push(1),
    ];
    for (const change of changes) expect(change).toThrow(TypeError);
  });

  it('is built only when it is read, and decodes only new values', async () => {
    const json = jsonCodec<number>();
    const codec: Codec<number> = { encode: json.encode, decode: vi.fn(json.decode) };
    const { collections } = setUp();
    const writer = collections.map<number>('m');
    await writer.extend([
      ['a', 1],
      ['b', 2],
    ]);
    const mirror = await collections.map('m', { codec }).mirror();
    mirror.subscribe(() => {});
    mirror.getSnapshot();
    for (const value of [3, 4, 5]) await writer.set('b', value);
    expect(codec.decode).toHaveBeenCalledTimes(2);
    expect(mirror.getSnapshot().get('b')).toBe(5);
    expect(codec.decode).toHaveBeenCalledTimes(3);
  });

  it('follows any mix of changes, and leaves older snapshots as they were', async () => {
    const { collections } = setUp();
    const [map, set, vec] = [collections.map('m'), collections.set('s'), collections.vec('v')];
    const mirrors = await Promise.all([map.mirror(), set.mirror(), vec.mirror()]);
    const history: { snapshots: Iterable<unknown>[]; contents: unknown[][] }[] = [];
    const [model, list] = [new Map<string, unknown>(), [] as unknown[]];
    for (let step = 1, seed = 1; step <= 120; step++) {
      seed = (seed * 48_271) % 2_147_483_647;
      const [key, value] = [`${['', 'a', 'é'][seed % 3]}${seed % 5}`, { n: seed % 7 }];
      if (seed % 11 < 4) {
        model.delete(key);
        list.shift();
        await Promise.all([map.delete(key), set.delete(key), vec.popFront()]);
      } else {
        model.set(key, value);
        list.push(value);
        await Promise.all([map.set(key, value), set.add(key), vec.push(value)]);
      }
      // Some snapshots follow one change, and others many.
      if (step % 40 < 20 && seed % 13 > 0) continue;
      const keys = [...model.keys()].sort();
      history.push({
        snapshots: mirrors.map(({ getSnapshot }) => getSnapshot()),
        contents: [keys.map((each) => [each, model.get(each)]), keys, [...list]],
      });
    }
    for (const { snapshots, contents } of history)
      expect(snapshots.map((each) => [...each])).toEqual(contents);
  });

  it('keeps a value that moves, and forgets one that is gone', async () => {
    const vec = setUp().collections.vec('v');
    await vec.extend([{ n: 1 }, { n: 2 }, { n: 3 }]);
    const { getSnapshot } = await vec.mirror();
    const first = getSnapshot();
    await Promise.all([vec.popFront(), vec.push({ n: 2 })]);
    expect(getSnapshot().map((each) => first.indexOf(each))).toEqual([1, 2, 1]);
    await vec.push({ n: 1 });
    expect(getSnapshot().map((each) => first.indexOf(each))).toEqual([1, 2, 1, -1]);
  });

  it('keeps its values across a failure, and none that only the failed call has decoded', async () => {
    const json = jsonCodec<object>();
    const codec: Codec<object> = { encode: json.encode, decode: vi.fn(json.decode) };
    const { collections } = setUp();
    const map = collections.map('m');
    await map.set('c', { n: 1 });
    const { getSnapshot } = await collections.map('m', { codec }).mirror();
    const first = getSnapshot();
    await Promise.all([
      map.set('a', { n: 2 }),
      collections.map('m', { codec: textCodec }).set('b', 'not JSON'),
    ]);
    expect(getSnapshot).toThrow('cannot be read');
    await map.delete('b');
    vi.mocked(codec.decode).mockClear();
    expect(getSnapshot().get('c')).toBe(first.get('c'));
    expect(codec.decode).toHaveBeenCalledTimes(1);
  });

  it('throws while a value cannot be decoded, or the key holds another type', async () => {
    const { collections } = setUp();
    const map = collections.map('m');
    const { getSnapshot } = await map.mirror();
    await collections.map('m', { codec: textCodec }).set('a', 'not JSON');
    expect(getSnapshot).toThrow('the value at "a" of map m cannot be read');
    expect(getSnapshot).toThrow('cannot be read');
    await map.clear();
    await collections.cell('m').set(1);
    expect(getSnapshot).toThrow('another type of collection');
    await collections.cell('m').clear();
    expect(getSnapshot().size).toBe(0);
  });
});

describe('the listeners of a mirror', () => {
  it('see all changes of a transaction at once, also if they fill several frames', async () => {
    const { collections } = setUp();
    const mirror = await collections.map('m').mirror();
    const sizes: number[] = [];
    mirror.subscribe(() => sizes.push(mirror.getSnapshot().size));
    const changed = notified(mirror);
    await collections.transaction(async (transaction) => {
      for (let i = 0; i < 100; i++) transaction.on(collections.map('m')).set(`k${i}`, 'v'.repeat(20_000));
    });
    await changed;
    expect(sizes).toEqual([100]);
  });

  it('are called for an expiry, and not for another collection', async () => {
    const { collections, pass, tick } = setUp();
    const map = collections.map('m');
    await map.set('a', 1, { ttlMs: 10_000 });
    const [mirror, other] = [await map.mirror(), await collections.map('other').mirror()];
    const listener = vi.fn();
    other.subscribe(listener);
    const expired = notified(mirror);
    pass(20_000);
    tick();
    await expired;
    expect([mirror.getSnapshot().size, listener.mock.calls]).toEqual([0, []]);
  });

  it('may throw, unsubscribe each other, or be subscribed twice', async () => {
    const { collections, warnings } = setUp();
    const cell = collections.cell('c');
    const mirror = await cell.mirror();
    const [removed, twice] = [vi.fn(), vi.fn()];
    mirror.subscribe(() => {
      remove();
      throw new Error('a bug');
    });
    const remove = mirror.subscribe(removed);
    mirror.subscribe(twice)();
    mirror.subscribe(twice);
    for (const value of [1, 2]) await Promise.all([notified(mirror), cell.set(value)]);
    await cell.get();
    expect([removed.mock.calls.length, twice.mock.calls.length]).toEqual([0, 2]);
    expect(warnings).toEqual(Array(2).fill('a listener of cell c threw: Error: a bug'));
  });

  it('are called when the mirror closes, after which it has no snapshot, unlike other mirrors of the collection', async () => {
    const map = setUp().collections.map('m');
    const [mirror, other] = [await map.mirror(), await map.mirror()];
    mirror.getSnapshot();
    const closed = notified(mirror);
    mirror.close();
    await closed;
    expect(mirror.getSnapshot).toThrow('the mirror of map m has closed');
    await Promise.all([notified(other), map.set('a', 1)]);
    expect(other.getSnapshot().size).toBe(1);
  });

  it('are called when the process ends', async () => {
    const { collections, leave } = setUp();
    const mirror = await collections.map('m').mirror();
    const ended = notified(mirror);
    leave();
    await ended;
    expect(mirror.getSnapshot).toThrow('has closed');
  });

  it.runIf(backend.isClient)('are called when the copy outgrows maxBytes', async () => {
    const map = setUp().collections.map('m');
    const mirror = await map.mirror({ maxBytes: 100 });
    mirror.getSnapshot();
    await Promise.all([notified(mirror), map.set('a', 'v'.repeat(100))]);
    expect(mirror.getSnapshot).toThrow('exceeds 100 bytes');
  });
});
