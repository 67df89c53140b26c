import { jsonCodec } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { setUp } from '../support.ts';

const small = fc.integer({ min: 0, max: 9 });

async function all<T>(values: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const value of values) found.push(value);
  return found;
}

interface Step {
  readonly index: number;
  readonly value: number;
  readonly values: number[];
}

describe('a vec', () => {
  const step = fc.oneof(
    fc.record({ do: fc.constantFrom('push', 'pushFront'), value: small }),
    fc.record({ do: fc.constantFrom('pop', 'popFront') }),
    fc.record({
      do: fc.constantFrom('insert', 'remove', 'set', 'truncate', 'swap'),
      index: small,
      value: small,
    }),
    fc.record({ do: fc.constant('extend'), values: fc.array(small, { maxLength: 5 }) }),
  );

  it('behaves like an array, and is a list for Redis clients', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
        const { collections, machine } = setUp();
        const vec = collections.vec<number>('v');
        const model: number[] = [];
        const carryOut: Record<string, (step: Step) => unknown> = {
          push: async ({ value }) => [await vec.push(value), model.push(value)],
          pushFront: async ({ value }) => [await vec.pushFront(value), model.unshift(value)],
          extend: async ({ values }) => [await vec.extend(values), model.push(...values)],
          pop: async () => expect((await vec.pop()).value).toBe(model.pop()),
          popFront: async () => expect((await vec.popFront()).value).toBe(model.shift()),
          truncate: async ({ index }) => [await vec.truncate(index), model.splice(index)],
          insert: async ({ index, value }) => [
            await vec.insert(index, [value]),
            model.splice(index, 0, value),
          ],
          remove: async ({ index }) =>
            expect((await vec.remove(index)).value).toBe(model.splice(index, 1)[0]),
          set: async ({ index, value }) => [await vec.set(index, value), model.splice(index, 1, value)],
          swap: async ({ index }) => {
            await vec.swap(0, index);
            [model[0], model[index]] = [model[index] as number, model[0] as number];
          },
        };
        for (const each of steps) {
          const { do: what, ...step } = { index: 0, value: 0, values: [], ...each };
          const isThere = !('index' in each) || what === 'truncate' || step.index < model.length;
          if (isThere) await carryOut[what]?.(step);
        }
        await vec.mirror();
        expect(await all(vec)).toEqual(model);
        expect(await vec.size()).toBe(model.length);
        expect([await vec.get(0), vec.peek(-1)]).toEqual([model[0], model.at(-1)]);
        expect(await vec.indexOf(5)).toBe(model.indexOf(5));
        const list = machine.query({ op: 'lrange', key: 'v', from: 0, to: -1 });
        expect(list).toEqual({ kind: 'values', values: model.map(String) });
      }),
      { seed: 22, numRuns: 100 },
    );
  });

  it('refuses an index that is out of range', async () => {
    const vec = setUp().collections.vec('v');
    await vec.push(1);
    await expect(vec.set(1, 2)).rejects.toMatchObject({ code: 'REJECTED' });
    await expect(vec.insert(2, [2])).rejects.toMatchObject({ code: 'REJECTED' });
  });
});

describe('a set', () => {
  const step = fc.record({
    add: fc.boolean(),
    values: fc.array(fc.constantFrom('a', 'b', 'ü', ''), { maxLength: 3 }),
  });

  it('behaves like a Set', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 20 }), async (steps) => {
        const { collections } = setUp();
        const set = collections.set('s');
        await set.mirror();
        const model = new Set<string>();
        for (const { add, values } of steps) {
          const before = model.size;
          for (const value of values) add ? model.add(value) : model.delete(value);
          const { changed } = await (add ? set.add(values) : set.delete(values));
          expect(changed).toBe(model.size !== before);
        }
        expect(new Set(await all(set))).toEqual(model);
        expect(await set.size()).toBe(model.size);
        for (const value of ['a', 'ü']) {
          expect(await set.has(value)).toBe(model.has(value));
          expect(set.peek(value)).toBe(model.has(value));
        }
      }),
      { seed: 22, numRuns: 100 },
    );
  });

  it('holds non-string values through a codec', async () => {
    const { collections, machine } = setUp();
    const set = collections.set('s', { codec: jsonCodec<readonly number[]>() });
    await set.add([[1, 2], [3]]);
    expect(await set.has([3])).toBe(true);
    expect((await set.delete([[3]])).changed).toBe(true);
    expect(await all(set)).toEqual([[1, 2]]);
    expect(machine.query({ op: 'shas', key: 's', members: ['[1,2]'] })).toMatchObject({ values: ['[1,2]'] });
  });

  it('checks whether it is a subset of another set', async () => {
    const { collections } = setUp();
    await collections.set('few').add(['a']);
    await collections.set('many').add(['a', 'b']);
    expect(await collections.set('few').isSubsetOf('many')).toBe(true);
    expect(await collections.set('many').isSubsetOf('few')).toBe(false);
  });
});

describe('a priority queue', () => {
  it('keeps its entries in order, and pops them from both ends', async () => {
    const { collections } = setUp();
    const queue = collections.priorityQueue<string>('q');
    const entry = (key: string, priority: number) => ({ key, priority, value: `value of ${key}` });
    await queue.extend([entry('b', 2), entry('a', 1), entry('d', 4), entry('c', 3)]);
    expect(await all(queue)).toEqual([entry('a', 1), entry('b', 2), entry('c', 3), entry('d', 4)]);
    expect(await queue.min()).toEqual(entry('a', 1));
    expect(await queue.max()).toEqual(entry('d', 4));
    expect((await queue.updatePriority('a', 9)).changed).toBe(true);
    expect((await queue.updatePriority('none', 9)).changed).toBe(false);
    expect((await queue.updateValue('b', 'new')).changed).toBe(true);
    expect(await queue.get('b')).toEqual({ key: 'b', priority: 2, value: 'new' });
    expect((await queue.popMax()).value).toEqual(entry('a', 9));
    expect((await queue.popMin()).value).toMatchObject({ key: 'b' });
    expect((await queue.deleteRange(3, 3)).changed).toBe(true);
    expect(await queue.size()).toBe(1);
    expect((await queue.delete(['d'])).changed).toBe(true);
    expect((await queue.popMin()).value).toBeUndefined();
  });

  it('exchanges values, and keeps the priority unless a new one is given', async () => {
    const queue = setUp().collections.priorityQueue<string>('q');
    await expect(queue.compareExchange('a', undefined, 'x')).rejects.toMatchObject({ code: 'BAD_OPTION' });
    expect(await queue.compareExchange('a', undefined, 'x', { priority: 5 })).toMatchObject({
      exchanged: true,
    });
    expect(await queue.compareExchange('a', 'y', 'z')).toMatchObject({ exchanged: false, current: 'x' });
    expect(await queue.compareExchange('a', 'x', 'y')).toMatchObject({ exchanged: true, current: 'y' });
    expect(await queue.get('a')).toEqual({ key: 'a', priority: 5, value: 'y' });
    expect(await queue.compareExchange('a', 'y', undefined)).toMatchObject({ exchanged: true });
    expect(await queue.size()).toBe(0);
  });

  it('with a capacity keeps the greatest', async () => {
    const { collections, log } = setUp();
    const queue = collections.priorityQueue('q', { capacity: 3 });
    const entries = [5, 1, 4, 2, 3].map((priority) => ({ key: `k${priority}`, priority, value: priority }));
    await queue.extend(entries);
    expect((await all(queue)).map(({ priority }) => priority)).toEqual([3, 4, 5]);
    expect((await queue.set('low', 0, 0)).changed).toBe(true);
    expect(await queue.get('low')).toBeUndefined();
    await queue.set('high', 9, 9);
    expect((await all(queue)).map(({ priority }) => priority)).toEqual([4, 5, 9]);
    expect(log).toHaveLength(3);
    expect(() => collections.priorityQueue('q', { capacity: 0 })).toThrow('of at least 1');
    await expect(queue.set('a', Number.NaN, 1)).rejects.toMatchObject({ code: 'BAD_OPTION' });
  });

  it('leaves 70 of 100 when the priorities 20 to 49 are removed', async () => {
    const queue = setUp().collections.priorityQueue('q');
    await queue.extend(Array.from({ length: 100 }, (_, i) => ({ key: `k${i}`, priority: i, value: i })));
    await queue.deleteRange(20, 49);
    expect(await queue.size()).toBe(70);
  });
});

it('calls take effect in order, even if they are not awaited', async () => {
  const { collections, log } = setUp();
  const validate = (value: unknown) => ({ value: value as number });
  const schema = { '~standard': { version: 1, vendor: 'test', validate } } as const;
  const [map, vec] = [collections.map<number>('m', { schema }), collections.vec<number>('v')];
  const [set, cell, queue] = [collections.set('s'), collections.cell('c'), collections.priorityQueue('q')];
  const calls = [
    map.extend([
      ['a', 1],
      ['b', 2],
    ]),
    map.delete('a'),
    vec.extend([1, 2]),
    vec.pop(),
    vec.insert(0, [3]),
    vec.clear(),
    set.add(['x', 'y']),
    set.delete('x'),
    cell.set(1),
    cell.clear(),
    collections.once('o').set(1),
    queue.extend([{ key: 'k', priority: 1, value: 1 }]),
    queue.popMin(),
    collections.queue('w').putAll([1, 2]),
    map.clear(),
  ];
  await Promise.all(calls);
  expect(log.map((each) => (each as { op: string }).op).join()).toBe(
    'hset,hdel,push,pop,splice,transaction,sadd,srem,set,transaction,set,zadd,zpop,enqueue,transaction',
  );
});
