import { textCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { setUp } from '../support.ts';

const ANY_NUMBER = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value: value as number }) },
} as const;

describe('compareExchange', () => {
  const refusal = { code: 'BAD_OPTION', outcome: 'not-applied', details: { option: 'next' } };

  it('refuses a missing new value, and deletes for an explicit undefined', async () => {
    const { collections } = setUp();
    const [map, cell] = [collections.map('m'), collections.cell('c')];
    const queue = collections.priorityQueue('q');
    await map.set('k', 1);
    await cell.set(1);
    await queue.compareExchange('k', undefined, 1, { priority: 1 });
    for (const collection of [map, queue]) {
      // @ts-expect-error The new value is missing.
      await expect(collection.compareExchange('k', 1)).rejects.toMatchObject(refusal);
      expect(await collection.compareExchange('k', 1, undefined)).toMatchObject({ exchanged: true });
    }
    // @ts-expect-error The new value is missing.
    await expect(cell.compareExchange(1)).rejects.toMatchObject(refusal);
    expect(await cell.compareExchange(1, undefined)).toMatchObject({ exchanged: true });
  });

  it('does not delete in a transaction', async () => {
    const { collections } = setUp();
    const map = collections.map('m');
    await map.set('k', 1);
    // @ts-expect-error A transaction lacks the method.
    const done = collections.transaction((tx) => tx.on(map).compareExchange('k', 1));
    await expect(done).rejects.toMatchObject({ code: 'BAD_OPTION' });
    expect(await map.get('k')).toBe(1);
  });
});

describe.each([
  ['without a schema', {}, 7, 'not-applied'],
  ['before the activation', {}, 6, 'unknown'],
  ['with a schema', { schema: ANY_NUMBER }, 6, 'not-applied'],
] as const)('increment %s', (_, options, activation, outcome) => {
  it.each([
    [2 ** 53, 1, '9007199254740993'],
    [-(2 ** 53), -1, '-9007199254740993'],
    [1e21, 1, '1000000000000000000001'],
    [1, 1e21, '1000000000000000000001'],
    [1e308, 1e308, `2${'0'.repeat(308)}`],
  ])('does not round %d + %d', async (start, by, sum) => {
    const { collections, machine } = setUp({}, activation);
    const [map, cell] = [collections.map<number>('m', options), collections.cell<number>('c', options)];
    await map.set('k', start);
    await cell.set(start);
    const failure = { code: 'ENCODING', outcome, details: { sum }, message: expect.stringContaining(sum) };
    await expect(map.increment('k', by)).rejects.toMatchObject(failure);
    await expect(cell.increment(by)).rejects.toMatchObject(failure);
    const value = outcome === 'unknown' ? sum : String(start);
    expect(machine.query({ op: 'get', key: 'c' })).toMatchObject({ value });
  });

  it.each([
    [2 ** 53 - 1, 1, 2 ** 53],
    [1e23, 1e23, 2e23],
    [0.1, 0.2, 0.3],
    [1, 1e-7, 1.0000001],
    [2 ** 53, 0.5, 2 ** 53],
  ])('returns %d + %d as %d', async (start, by, value) => {
    const cell = setUp({}, activation).collections.cell<number>('c', options);
    await cell.set(start);
    expect(await cell.increment(by)).toMatchObject({ value });
  });
});

describe('a sum beyond 2^53', () => {
  const [START, SUM] = [Number.MAX_SAFE_INTEGER, '9007199254740993'];

  it('fails a transaction whose codec would round it, but not one that reads digits', async () => {
    const { collections } = setUp();
    const [numbers, digits] = [collections.map<number>('m'), collections.map('m', { codec: textCodec })];
    await numbers.set('k', START);
    const add = (map: typeof numbers | typeof digits) =>
      collections.transaction((tx) => {
        tx.on(collections.vec('log')).push('added');
        tx.on(map).increment('k', 2);
      });
    await expect(add(numbers)).rejects.toMatchObject({
      code: 'ENCODING',
      outcome: 'not-applied',
      details: { sum: SUM },
    });
    expect([await numbers.get('k'), await collections.vec('log').size()]).toEqual([START, 0]);
    await add(digits);
    expect(await digits.get('k')).toBe(SUM);
  });

  it('is reached by following the advice of its refusal', async () => {
    const { collections } = setUp();
    await collections.cell('c').set(START);
    await expect(collections.cell('c').increment(2)).rejects.toThrow('{ codec: textCodec }');
    const digits = collections.cell('c', { codec: textCodec });
    expect((await digits.update((stored = '0') => String(BigInt(stored) + 2n))).value).toBe(SUM);
  });

  it.each([
    ['a Redis transaction', {}, '2E0'],
    ['a caller that asks for no exact sum', { whole: true }, '2'],
  ] as const)('is stored for %s', async (_, form, delta) => {
    const { collections, machine } = setUp();
    await collections.cell('c').set(START);
    const steps = [{ op: 'incrbyfloat', key: 'c', delta }] as const;
    machine.apply({ op: 'transaction', ...form, conditions: [], steps }, { time: 2_000, activation: 7 });
    expect(machine.query({ op: 'get', key: 'c' })).toMatchObject({ value: SUM });
  });

  it('with a fraction is refused if it would read as Infinity', async () => {
    const cell = setUp().collections.cell<number>('c');
    await cell.set(1e308);
    await cell.increment(0.5);
    await expect(cell.increment(1e308)).rejects.toMatchObject({ code: 'ENCODING', outcome: 'not-applied' });
    expect(await cell.get()).toBe(1e308);
  });
});
