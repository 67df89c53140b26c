import { cursor, jsonCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Placed } from '../../src/calls/results.ts';
import { cborCodec, type MapChange } from '../../src/index.ts';
import { backend } from '../backend.ts';
import { setUp, take } from '../support.ts';

interface User {
  readonly roles: string[];
  readonly since: Date;
}

/** Any position is accepted here. `resume.test.ts` checks the positions. */
const position = expect.any(String);

describe('a watcher receives every later change, in order', () => {
  it('of a map', async () => {
    const map = setUp().collections.map('m');
    await map.set('before', 0);
    const reported = take(map.watch(), 5);
    await map.set('a', 1);
    await map.extend([
      ['b', 2],
      ['a', 3],
    ]);
    await map.delete('b');
    await map.clear();
    expect(await reported).toEqual([
      { type: 'set', position, at: 2, key: 'a', value: 1 },
      { type: 'set', position, at: 3, key: 'b', value: 2 },
      { type: 'set', position, at: 3, key: 'a', value: 3 },
      { type: 'delete', position, at: 4, key: 'b' },
      { type: 'clear', position, at: 5 },
    ]);
  });

  it('of a set', async () => {
    const set = setUp().collections.set('s');
    const reported = take(set.watch(), 4);
    await set.add(['a', 'ü']);
    await set.add('a');
    await set.delete('a');
    await set.clear();
    expect(await reported).toEqual([
      { type: 'add', position, at: 1, value: 'a' },
      { type: 'add', position, at: 1, value: 'ü' },
      { type: 'delete', position, at: 3, value: 'a' },
      { type: 'clear', position, at: 4 },
    ]);
  });

  it('of a priority queue', async () => {
    const queue = setUp().collections.priorityQueue('q');
    const reported = take(queue.watch(), 4);
    await queue.set('a', 1, 'x');
    await queue.updatePriority('a', 2);
    await queue.updateValue('a', 'y');
    await queue.popMin();
    const entry = { key: 'a', priority: 2, value: 'x' };
    expect(await reported).toEqual([
      { type: 'set', position, at: 1, entry: { ...entry, priority: 1 } },
      { type: 'set', position, at: 2, entry },
      { type: 'set', position, at: 3, entry: { ...entry, value: 'y' } },
      { type: 'delete', position, at: 4, key: 'a' },
    ]);
  });

  it('of a cell, and of no other type under its name', async () => {
    const { collections } = setUp();
    const cell = collections.cell('c');
    const reported = take(cell.watch(), 4);
    await cell.set(1);
    await cell.compareExchange(1, 2);
    await cell.clear();
    await collections.set('c').add('a');
    await collections.set('c').clear();
    expect((await reported).filter(({ type }) => type === 'set')).toEqual([
      { type: 'set', position, at: 1, value: 1 },
      { type: 'set', position, at: 2, value: 2 },
    ]);
    expect((await reported).slice(2)).toEqual([
      { type: 'clear', position, at: 3 },
      { type: 'clear', position, at: 5 },
    ]);
  });

  it('of a vec, as one event for changes that arrive together', async () => {
    const vec = setUp().collections.vec('v');
    const changes = vec.watch();
    for (let i = 0; i < 9; i++) await vec.push(i);
    expect(await take(changes, 1)).toEqual([{ type: 'changed', position, at: 9 }]);
  });
});

describe('a watcher receives the whole content', () => {
  it('if the collection was replaced', async () => {
    const { collections, machine } = setUp();
    const reported = take(collections.vec('v').watch(), 1);
    await collections.vec('other').extend([1, 2]);
    const rename = { op: 'rename', key: 'other', to: 'v', when: 'always' } as const;
    machine.apply(rename, { time: 1_001, at: { index: 2 } });
    expect(await reported).toEqual([{ type: 'lagged', position, at: 1, state: [1, 2] }]);
  });

  // Skipped on a client, because a client reads ahead of its watcher.
  it.skipIf(backend.isClient)(
    'if the feed has dropped changes that it has not read, and continues from there',
    async () => {
      const { collections, machine } = setUp();
      const map = collections.map('m');
      const [slow, slower] = [map.watch(), map.watch()];
      await map.set('a', 0);
      expect(await slow.next()).toMatchObject({ value: { type: 'set', position, at: 1, value: 0 } });
      await map.set('a', 1);
      const large = 'x'.repeat(1024 * 1024);
      for (let i = 0; i < 17; i++)
        machine.apply({ op: 'mset', items: [['large', large]] }, { time: 1_002, at: { index: 2 } });
      for (const each of [slow, slower]) {
        const state = new Map([['a', 1]]);
        expect((await each.next()).value).toEqual({ type: 'lagged', position, at: 2, state });
      }
      await map.set('b', 2);
      expect((await slow.next()).value).toEqual({ type: 'set', position, at: 3, key: 'b', value: 2 });
    },
  );

  it('if it stops reading a busy collection, after the changes that were buffered for it', async () => {
    const map = setUp().collections.map<string>('m');
    const changes = map.watch();
    const large = 'x'.repeat(1024 * 1024);
    for (let i = 0; i < 18; i++) await map.set('large', large);
    const { at } = await map.set('large', 'last');
    let { value } = await changes.next();
    for (let next = 1; value.type === 'set'; { value } = await changes.next()) expect(value.at).toBe(next++);
    expect(value).toEqual({ type: 'lagged', position, at, state: new Map([['large', 'last']]) });
  });

  it('if a checkpoint has replaced the state', async () => {
    const { collections, machine } = setUp();
    const other = setUp();
    await other.collections.priorityQueue('q').set('a', 1, 'x');
    const changes = collections.priorityQueue('q').watch();
    expect(await collections.priorityQueue('q').size()).toBe(0);
    machine.installSnapshot(other.machine.createSnapshot());
    const state = [{ key: 'a', priority: 1, value: 'x' }];
    expect(await take(changes, 1)).toEqual([{ type: 'lagged', position, at: 0, state }]);
  });
});

describe('a watcher that starts at a position', () => {
  it('receives the later changes, or the whole content if they are no longer kept', async () => {
    const { collections, machine } = setUp();
    const set = collections.set('s');
    for (const value of ['a', 'b', 'c']) await set.add(value);
    expect(await take(set.watch({ from: 1 }), 2)).toMatchObject([
      { at: 2, value: 'b' },
      { at: 3, value: 'c' },
    ]);
    machine.installSnapshot(machine.createSnapshot());
    const state = new Set(['a', 'b', 'c']);
    expect(await take(set.watch({ from: 1 }), 1)).toEqual([{ type: 'lagged', position, at: 3, state }]);
  });

  it('waits until this process has reached that position', async () => {
    // The process lags: a linearizable read returns only once it has applied the group's three entries.
    let answer = (_: Placed): void => {};
    const read = new Promise<Placed>((resolve) => {
      answer = resolve;
    });
    const cell = setUp({ query: () => read }).collections.cell('c');
    const reported = take(cell.watch({ from: 2 }), 1);
    for (const value of [1, 2, 3]) await cell.set(value);
    answer({ result: { kind: 'integer', value: 0 }, at: cursor(1, 3) });
    expect(await reported).toEqual([{ type: 'set', position, at: 3, value: 3 }]);
  });
});

describe('watchers of one collection', () => {
  it.each([
    ['a change', undefined, (event: MapChange<User>) => event.type === 'set' && event.value],
    ['the whole content', 0, (event: MapChange<User>) => event.type === 'lagged' && event.state.get('ada')],
  ])('do not see what another has modified in %s', async (_, from, userOf) => {
    const users = setUp().collections.map<User>('users', { codec: cborCodec() });
    const ada = { roles: ['admin'], since: new Date(5) };
    const options = from === undefined ? {} : { from };
    if (from === 0) await users.set('ada', ada);
    const watchers = [users.watch(options), users.watch(options)];
    await Promise.all(watchers.map(({ ready }) => ready));
    if (from === undefined) await users.set('ada', ada);
    const [first, second] = await Promise.all(
      watchers.map(async (each) => userOf((await each.next()).value)),
    );
    (first as User).roles.pop();
    (first as User).since.setTime(0);
    expect(second).toEqual(ada);
  });

  // Skipped on a client, which has received the whole content before it decodes it.
  it.skipIf(backend.isClient)('decode the whole content one after another', async () => {
    const { collections } = setUp({
      async *peekPages() {
        for (const key of ['a', 'b']) yield { kind: 'values', values: [key, '1'] };
      },
    });
    const readers: string[] = [];
    const watchAs = (reader: string) => {
      const codec = { ...jsonCodec<number>(), decode: () => readers.push(reader) };
      return collections.map('m', { codec }).watch({ from: 0 }).next();
    };
    await collections.map('m').set('a', 1);
    await Promise.all([watchAs('first'), watchAs('second')]);
    expect(readers).toEqual(['first', 'first', 'second', 'second']);
  });
});

it('a watch ends on abort, and when the group ends', async () => {
  const { collections, leave } = setUp();
  const stop = new AbortController();
  const one = take(collections.map('m').watch({ signal: stop.signal }), 1);
  const other = take(collections.vec('v').watch(), 1);
  stop.abort();
  expect(await one).toEqual([]);
  leave();
  expect(await other).toEqual([]);
  expect(await take(collections.set('s').watch(), 1)).toEqual([]);
});
