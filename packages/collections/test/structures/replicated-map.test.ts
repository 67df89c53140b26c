import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { setUp } from '../support.ts';

const key = fc.constantFrom('', 'a', 'b', 'ü', '\0', 'key');
const value = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constant(null));
const step = fc.oneof(
  fc.record({
    do: fc.constant('set' as const),
    key,
    value,
    if: fc.constantFrom(undefined, 'absent', 'present'),
  }),
  fc.record({
    do: fc.constant('extend' as const),
    entries: fc.array(fc.tuple(key, value), { maxLength: 4 }),
  }),
  fc.record({ do: fc.constant('delete' as const), keys: fc.array(key, { maxLength: 3 }) }),
  fc.record({ do: fc.constant('exchange' as const), key, right: fc.boolean(), value }),
  fc.record({ do: fc.constant('clear' as const) }),
);

describe('a map', () => {
  it('behaves like a Map, and is a hash for Redis clients', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), async (steps) => {
        const { collections, machine } = setUp();
        const map = collections.map('users');
        await map.mirror();
        const model = new Map<string, string>();
        for (const each of steps) {
          if (each.do === 'set') {
            const there = model.has(each.key);
            const may = each.if === undefined || (each.if === 'present') === there;
            const { changed } = await map.set(
              each.key,
              each.value,
              each.if === undefined ? {} : { if: each.if },
            );
            expect(changed).toBe(may);
            if (may) model.set(each.key, JSON.stringify(each.value));
          } else if (each.do === 'extend') {
            await map.extend(each.entries);
            for (const [name, held] of each.entries) model.set(name, JSON.stringify(held));
          } else if (each.do === 'delete') {
            const gone = each.keys.some((name) => model.has(name));
            expect((await map.delete(each.keys)).changed).toBe(gone);
            for (const name of each.keys) model.delete(name);
          } else if (each.do === 'exchange') {
            const held = model.get(each.key);
            const current = held === undefined ? undefined : JSON.parse(held);
            const expected = each.right ? current : { another: 'one' };
            const { exchanged } = await map.compareExchange(each.key, expected, each.value);
            expect(exchanged).toBe(each.right);
            if (each.right) model.set(each.key, JSON.stringify(each.value));
          } else {
            await map.clear();
            model.clear();
          }
        }
        expect(await map.size()).toBe(model.size);
        for (const [name, held] of model) {
          expect(await map.get(name)).toEqual(JSON.parse(held));
          expect(map.peek(name)).toEqual(JSON.parse(held));
        }
        const found = new Map<string, unknown>();
        for await (const [name, held] of map) found.set(name, held);
        expect(found).toEqual(new Map([...model].map(([name, held]) => [name, JSON.parse(held)])));
        const hash = machine.query({ op: 'hall', key: 'users', what: 'both' });
        expect(hash).toMatchObject({ kind: 'values', values: { length: 2 * model.size } });
      }),
      { seed: 22, numRuns: 150 },
    );
  });

  it('writes all entries of a call atomically, and nothing for an empty call', async () => {
    const { collections, log } = setUp();
    const map = collections.map<number>('m');
    expect(
      await map.extend([
        ['a', 1],
        ['b', 2],
      ]),
    ).toEqual({ at: 1, changed: true });
    expect(await map.extend([])).toEqual({ at: 1, changed: false });
    expect(log).toHaveLength(1);
  });

  it('compares by value in compareExchange, however the JSON was formatted', async () => {
    const { collections, machine } = setUp();
    machine.apply(
      { op: 'hset', key: 'm', when: 'always', expiry: 'never', items: [['k', '{"b":2, "a":1}']] },
      { time: 1 },
    );
    const map = collections.map('m');
    expect(await map.compareExchange('k', { a: 1, b: 2 }, 3)).toMatchObject({ exchanged: true, current: 3 });
    expect(await map.compareExchange('k', 3, undefined)).toMatchObject({
      exchanged: true,
      current: undefined,
    });
    expect(await map.has('k')).toBe(false);
  });

  it('reports an invalid value, and a key of the wrong type', async () => {
    const { collections, machine } = setUp();
    const schema = {
      '~standard': {
        version: 1,
        vendor: 'test',
        validate: (value: unknown) =>
          typeof value === 'number'
            ? { value, issues: null as never }
            : { issues: [{ message: 'a number', path: ['age', { key: 'years' }] }] },
      },
    } as const;
    const map = collections.map<number>('ages', { schema });
    await expect(map.set('ada', 'old' as never)).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining('map ages does not match its schema: age.years: a number'),
    });
    await expect(collections.map('m').set('a', undefined)).rejects.toMatchObject({ code: 'ENCODING' });
    machine.apply({ op: 'mset', items: [['ages', '1']] }, { time: 1 });
    await expect(map.set('ada', 36)).rejects.toMatchObject({
      code: 'REJECTED',
      details: { reason: 'wrong-type' },
    });
    await expect(map.get('ada')).rejects.toMatchObject({
      code: 'REJECTED',
      details: { reason: 'wrong-type' },
    });
  });
});

describe('a cell', () => {
  it('holds one value, and is a string for Redis clients', async () => {
    const { collections, machine } = setUp();
    const cell = collections.cell<{ on: boolean }>('switch');
    await cell.mirror();
    expect(await cell.get()).toBeUndefined();
    expect(await cell.compareExchange(undefined, { on: true })).toMatchObject({ exchanged: true });
    expect(await cell.compareExchange(undefined, { on: false })).toMatchObject({
      exchanged: false,
      current: { on: true },
    });
    await cell.set({ on: false }, { ttlMs: 60_000 });
    expect(machine.query({ op: 'get', key: 'switch' })).toEqual({ kind: 'value', value: '{"on":false}' });
    // The condition holds while the value and its expiry are unchanged.
    expect(await cell.compareExchange({ on: false }, undefined)).toMatchObject({
      exchanged: true,
      current: undefined,
    });
    expect(cell.peek()).toBeUndefined();
    expect((await cell.clear()).changed).toBe(false);
  });
});

describe('once', () => {
  it('keeps the first value, and resolves all waiters', async () => {
    const { collections } = setUp();
    const once = collections.once<string>('winner');
    const reported = Promise.all([once.wait(), collections.once('winner').wait()]);
    expect(await once.set('ada')).toMatchObject({ exchanged: true, current: 'ada' });
    expect(await once.set('bob')).toMatchObject({ exchanged: false, current: 'ada' });
    expect(await reported).toEqual(['ada', 'ada']);
    expect(await once.wait()).toBe('ada');
  });

  it('makes no caller wait beyond its timeout', async () => {
    const { collections } = setUp();
    const stop = new AbortController();
    const waits = collections.once('winner').wait({ signal: stop.signal });
    stop.abort();
    await expect(waits).rejects.toMatchObject({ code: 'ABORTED' });
  });
});
