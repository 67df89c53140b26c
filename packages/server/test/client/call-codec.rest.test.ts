import { deepStrictEqual } from 'node:assert';
import { inspect } from 'node:util';
import { encodePlain } from '@smalti/client/internal';
import { THOROUGH } from '@smalti/config/thorough';
import { SmaltiError } from '@smalti/core';
import { type KvCommand, KvMachine, type KvResult } from '@smalti/keyspace';
import { kvCommands, kvQueries, operations, touchesOf } from '@smalti/keyspace/internal';
import type { NodeService } from '@smalti/node/internal';
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  decodeCommand,
  decodeConditions,
  decodeFeedSubject,
  decodeQuery,
  encodeKvResult,
} from '../../src/client/call-codec.ts';
import { isQuery, machineWith, type Operation, randomOperations, run, TYPES } from './random-operations.ts';

const service = { machine: new KvMachine() } as unknown as NodeService;
const DIGITS = '9'.repeat(1_000);
/** Values of every type that the protocol carries, and the edges of every field's range. */
const ODD_VALUES: readonly unknown[] = [
  ...[
    null,
    true,
    '',
    '5',
    DIGITS,
    [],
    [[]],
    [null],
    [DIGITS],
    ['a', 'b', 'c'],
    {},
    { toString: 1, reduce: 1 },
  ],
  ...[
    0,
    -1,
    0.5,
    256,
    2 ** 31,
    2 ** 32 - 1,
    2 ** 53 - 1,
    1e308,
    Number.NaN,
    Number.NEGATIVE_INFINITY,
    Number.POSITIVE_INFINITY,
  ],
  ...[2n ** 63n - 1n, -(2n ** 63n)],
];
const CONDITIONS = [
  { key: 'k0', held: { value: 'a', at: 5 }, db: 1 },
  { key: 'k0', revision: 1, size: 1 },
  { key: 'k0', member: 'k1', held: 'a' },
  { key: 'lk0', member: 'k1', token: 1 },
];
/** A thorough run uses more operations, and tries every variant of each. */

/** Yields every copy of a value in which one part is replaced by an odd value, or left out. */
function* variantsOf(value: unknown): Generator<unknown> {
  yield* ODD_VALUES;
  if (Array.isArray(value)) {
    for (const [at, part] of value.entries()) for (const each of variantsOf(part)) yield value.with(at, each);
  } else if (typeof value === 'object' && value !== null) {
    for (const [name, part] of Object.entries(value)) {
      yield Object.fromEntries(Object.entries(value).filter(([other]) => other !== name));
      if (name !== 'op') for (const each of variantsOf(part)) yield { ...value, [name]: each };
    }
  }
}

/**
 * Returns a function that decodes a value, or returns null if the value is refused. The function fails the
 * test if the result depends on uninitialized memory. It also fails the test if the encoder parses a string
 * as a bigint, which takes seconds for a long string.
 */
function strictly<T>(decode: (bytes: Uint8Array) => T): (value: unknown) => T | null {
  let [filler, parsed] = [0, 0];
  const { allocUnsafe } = Buffer;
  Buffer.allocUnsafe = (length) => allocUnsafe(length).fill(filler);
  onTestFinished(() => {
    Buffer.allocUnsafe = allocUnsafe;
    vi.unstubAllGlobals();
  });
  const apply = (target: BigIntConstructor, _: unknown, [given]: [string]) => {
    if (String(given).includes(DIGITS)) parsed++;
    return target(given);
  };
  vi.stubGlobal('BigInt', new Proxy(BigInt, { apply }));
  return (value) => {
    const bytes = encodePlain(value);
    let result: T | null = null;
    try {
      filler = 0;
      result = decode(bytes);
    } catch (error) {
      if (!(error instanceof SmaltiError && error.code === 'ENCODING' && error.message.length < 500))
        throw error;
    }
    filler = 1;
    if (result !== null) deepStrictEqual(decode(bytes), result);
    if (parsed > 0)
      expect.fail(`a long string was parsed as a bigint in ${inspect(value, { maxStringLength: 9 })}`);
    return result;
  };
}

it.each(operations.filter(({ op }) => op !== 'effects'))(
  '$op with a wrong type or size is refused, or runs',
  async (row) => {
    const samples = await randomOperations(row, THOROUGH ? 2 : 1);
    const asks = isQuery(samples[0] as Operation);
    const decode = strictly((bytes) => (asks ? decodeQuery : decodeCommand)(service, bytes) as Operation);
    const all = samples.flatMap((each) => [...variantsOf({ ...each, db: 0 })]);
    const variants = THOROUGH
      ? all
      : await fc.sample(fc.noBias(fc.constantFrom(...all)), { seed: 45, numRuns: 60 });
    const accepted = variants.map(decode).filter((each) => each !== null);
    expect(accepted.length).toBeLessThan(variants.length);
    // A node adds limits to a command before the command enters the log.
    const limits = { work: 100_000, allowance: 1_000_000, spent: 0, spare: 1_000_000 };
    for (const type of TYPES) {
      const machine = machineWith(type);
      for (const operation of accepted.filter(({ op }) => op !== 'eval')) {
        touchesOf(operation);
        // The endpoint denies a read that exceeds the work limit to a client with a ticket.
        if (asks && machine.workOf(operation as KvCommand, limits) > limits.work) continue;
        // Every replica must be able to decode the entry, and to apply it without an exception.
        const logged = asks
          ? kvQueries.decode(kvQueries.encode(operation as never))
          : kvCommands.decode(kvCommands.encode({ ...(operation as KvCommand), limits }));
        encodeKvResult(run(machine, logged) as KvResult);
      }
    }
  },
);

it('a transaction, its conditions and a subscription with a wrong type or size are refused, or run', () => {
  const machine = machineWith('hash');
  const get = { op: 'get', key: 'k0' };
  const transaction = { op: 'transaction', whole: true, conditions: CONDITIONS, steps: [get] };
  const decoders: [unknown, (bytes: Uint8Array) => Operation][] = [
    [transaction, (bytes) => decodeCommand(service, bytes) as Operation],
    [CONDITIONS, decodeConditions],
    [{ key: 'k0', type: 'hash', content: get }, (bytes) => decodeFeedSubject(bytes).content],
  ];
  for (const [sample, decode] of decoders) {
    const accepted = [...variantsOf(sample)].map(strictly(decode)).filter((each) => each !== null);
    expect(accepted).not.toEqual([]);
    for (const operation of accepted) run(machine, operation);
  }
});

it.each([
  ['sets its own limits', { op: 'del', keys: ['a'], limits: { work: 1, allowance: 1, spent: 0, spare: 0 } }],
  ['is a query', { op: 'get', key: 'a' }],
  [
    'nests transactions',
    { op: 'transaction', conditions: [], steps: [{ op: 'transaction', conditions: [], steps: [] }] },
  ],
  ['has an object in place of a string', { op: 'del', keys: [{ length: Number.POSITIVE_INFINITY }] }],
  [
    'has a long string as an expiry',
    { op: 'set', key: 'a', value: '', when: 'always', expiry: DIGITS, get: false },
  ],
  [
    'has a long string as the expiry of a member',
    { op: 'hset', key: 'a', when: 'always', expiry: DIGITS, items: [] },
  ],
  ['has a long, unknown name', { op: DIGITS }],
])('a command that %s is refused', (_, command) => {
  expect(strictly((bytes) => decodeCommand(service, bytes))(command)).toBeNull();
});

it('a scan of infinitely many keys is refused', () => {
  const query = encodePlain({ op: 'scan', after: null, count: Number.POSITIVE_INFINITY });
  expect(() => decodeQuery(service, query)).toThrow(/invalid query/);
});
