import { bytesCodec, textCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { cborCodec } from '../../src/index.ts';
import { setUp } from '../support.ts';

const LOSSY_VALUES = [
  new Map([['tea', 2]]),
  new Set(['tea']),
  new Error('sold out'),
  Number.NaN,
  Number.NEGATIVE_INFINITY,
  /a/g,
  Uint8Array.of(1),
];

describe('values that JSON does not keep', () => {
  it('are kept by cborCodec', async () => {
    const { collections, warnings } = setUp();
    const cell = collections.cell('c', { codec: cborCodec() });
    const value = { all: [...LOSSY_VALUES, 2n ** 70n, new Date(1_700_000_000_123), undefined, -0] };
    await cell.set(value);
    expect([await cell.get(), warnings]).toEqual([value, []]);
  });

  it('have a stored form that stays readable', () => {
    const stored = Buffer.from('a3616dd90103a1616101616ed9010281f97e006162c24101', 'hex');
    expect(cborCodec().decode(stored)).toEqual({ m: new Map([['a', 1]]), n: new Set([Number.NaN]), b: 1n });
  });
});

describe('compareExchange', () => {
  it('compares values as they are stored', async () => {
    const { collections } = setUp();
    const [map, cell, queue] = [collections.map('m'), collections.cell('c'), collections.priorityQueue('p')];
    const link = (href: string) => ({ toJSON: () => href });
    const value = { where: link('http://a/'), note: undefined };
    await Promise.all([map.set('k', value), cell.set(value), queue.set('k', 1, value)]);
    const other = { where: link('http://b/') };
    const exchanges = (expected: unknown) =>
      Promise.all([
        map.compareExchange('k', expected, other),
        cell.compareExchange(expected, other),
        queue.compareExchange('k', expected, other),
      ]);
    expect(await exchanges(other)).toMatchObject(Array(3).fill({ exchanged: false }));
    expect(await exchanges(value)).toMatchObject(
      Array(3).fill({ exchanged: true, current: { where: 'http://b/' } }),
    );
  });
});

describe('increment', () => {
  it('adds in one log entry, also within a transaction', async () => {
    const { collections, log } = setUp();
    const [map, cell] = [collections.map<number>('m'), collections.cell<number>('c')];
    const sums = await Promise.all([
      map.increment('k'),
      map.increment('k', -3.5, { ttlMs: 10_000 }),
      cell.increment(0.1),
      cell.increment(0.2),
    ]);
    expect([sums.map(({ value }) => value), log.length]).toEqual([[1, -2.5, 0.1, 0.3], 4]);
    await collections.transaction((tx) => {
      tx.on(map).increment('k', 2.5, { ttlMs: 10_000 });
      tx.on(cell).increment(1e21);
    });
    expect([await map.get('k'), await cell.get()]).toEqual([0, 1e21]);
  });

  it('refuses what is not a number, and changes nothing', async () => {
    const { collections } = setUp();
    await collections.map('m').set('k', 'text');
    await expect(collections.map('m').increment('k')).rejects.toMatchObject({
      code: 'REJECTED',
      outcome: 'not-applied',
      message: expect.stringContaining('"k" is not a number'),
    });
    await expect(collections.cell('c').increment(Number.NaN)).rejects.toThrow('cell c: the increment is NaN');
    await expect(collections.cell('c').increment({ ttlMs: 5 } as never)).rejects.toThrow(
      'the increment is an object',
    );
    for (const codec of [cborCodec<never>(), bytesCodec as never])
      await expect(collections.cell('c', { codec }).increment()).rejects.toMatchObject({
        details: { option: 'codec' },
      });
    expect([await collections.map('m').get('k'), await collections.cell('c').get()]).toEqual([
      'text',
      undefined,
    ]);
    expect(await collections.cell('t', { codec: textCodec }).increment()).toMatchObject({ value: 1 });
  });
});

describe('options', () => {
  it('treat null as absent, and accept numeric strings from environment variables', async () => {
    const { collections, pass, tick } = setUp();
    const map = collections.map('m', { codec: null, schema: null } as never);
    await map.set('lasting', 1, { ttlMs: null, if: null, signal: null, timeoutMs: null } as never);
    await map.set('brief', 1, { ttlMs: '50', timeoutMs: '1000' } as never);
    await collections
      .queue('q', { attempts: '3', leaseMs: null } as never)
      .put(1, { delayMs: null } as never);
    pass(100);
    tick();
    expect([await map.get('lasting', { consistency: null } as never), await map.get('brief')]).toEqual([
      1,
      undefined,
    ]);
  });

  const { collections } = setUp();
  const [map, queue, lock] = [collections.map('m'), collections.queue('q'), collections.lock('l')];
  const wrong = (value: unknown): never => value as never;

  it.each<[string, () => unknown]>([
    ['ttlMs is 0', () => map.set('k', 1, { ttlMs: 0 })],
    ['ttlMs is 0', () => collections.cell('c').increment(1, { ttlMs: 0 })],
    ['ttlMs is the string 5m', () => map.set('k', 1, { ttlMs: wrong('5m') })],
    ['ttlMs is undefined', () => map.expire('k', wrong(undefined))],
    ['delayMs is a Date', () => queue.put(1, { delayMs: wrong(new Date()) })],
    ['attempts is 0', () => queue.put(1, { attempts: 0 })],
    [
      'signal is an object, but must be an AbortSignal: pass controller.signal',
      () => lock.acquire({ signal: wrong(new AbortController()) }),
    ],
    ['signal is the boolean true', () => map.watch({ signal: wrong(true) })],
    ['onError is 1', () => map.watch({ onError: wrong(1) })],
    ['retryMs is -1', () => queue.work(() => {}, { retryMs: -1 })],
    ['retryMs is an array', () => queue.work(() => {}, { retryMs: wrong([1, 2]) })],
    ['the handler is an object', () => queue.work(wrong({ concurrency: 2 }))],
    ['the work is undefined', () => lock.run(wrong(undefined))],
    ['the work is a promise', () => collections.elect('e', wrong(Promise.resolve()))],
    ['the work is 5', () => collections.transaction(wrong(5))],
    ['the updater is 5', () => map.update('k', wrong(5))],
    ['timeoutMs is -1', () => collections.transaction(() => {}, { timeoutMs: -1 })],
    ['timeoutMs is NaN', () => collections.close({ timeoutMs: Number.NaN })],
  ])('are named when they are wrong: %s', async (text, call) => {
    await expect((async () => call())()).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining(text),
    });
  });
});
