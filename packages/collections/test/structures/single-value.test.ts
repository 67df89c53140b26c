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
  ['without a schema', {}, 'unknown'],
  ['with a schema', { schema: ANY_NUMBER }, 'not-applied'],
] as const)('increment %s', (_, options, outcome) => {
  it.each([
    [2 ** 53, 1, '9007199254740993'],
    [-(2 ** 53), -1, '-9007199254740993'],
    [1e308, 1e308, `2${'0'.repeat(308)}`],
  ])('does not round %d + %d', async (start, by, sum) => {
    const { collections, machine } = setUp();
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
    [2 ** 53, 0.5, 2 ** 53],
  ])('returns %d + %d as %d', async (start, by, value) => {
    const cell = setUp().collections.cell<number>('c', options);
    await cell.set(start);
    expect(await cell.increment(by)).toMatchObject({ value });
  });
});
