import { textCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Collections } from '../../src/index.ts';
import { setUp } from '../support.ts';

/**
 * Untyped values, as passed by JavaScript programs, or by TypeScript programs that read them from an external
 * source.
 */
// biome-ignore lint/suspicious/noExplicitAny: the types are what is not kept
type Untyped = any;
type Call = readonly [what: string, call: (smalti: Untyped) => unknown, message: string];

async function captureError(call: (smalti: Collections) => unknown): Promise<unknown> {
  const { collections, log } = setUp();
  const before = log.length;
  try {
    await call(collections);
    return null;
  } catch (error) {
    expect(log.length, 'nothing was written').toBe(before);
    return error;
  }
}

describe('an unknown option', () => {
  const ttl = { ttl: 60 };
  const timeout = { timeout: 60 };
  it.each<Call>([
    [
      'a map',
      (smalti) => smalti.map('x', { codek: textCodec }),
      'map x: unknown option codek; did you mean codec?',
    ],
    ['a priority queue', (smalti) => smalti.priorityQueue('x', { capasity: 1 }), 'did you mean capacity?'],
    ['a queue', (smalti) => smalti.queue('x', { lease: 1 }), 'did you mean leaseMs?'],
    ['a lock', (smalti) => smalti.lock('x', ttl), 'lock x: unknown option ttl; did you mean ttlMs?'],
    [
      'an election',
      (smalti) => smalti.elect('x', () => {}, { permits: 2 }),
      'unknown option permits; expected one of',
    ],
    [
      'an entry',
      (smalti) => smalti.map('x').set('a', 1, ttl),
      'map x: unknown option ttl; did you mean ttlMs?',
    ],
    ['a cell', (smalti) => smalti.cell('x').set(1, ttl), 'did you mean ttlMs?'],
    ['a command', (smalti) => smalti.set('x').add('a', timeout), 'did you mean timeoutMs?'],
    ['a query', (smalti) => smalti.vec('x').get(0, { consistensy: 'weak' }), 'did you mean consistency?'],
    ['a wait', (smalti) => smalti.once('x').wait(timeout), 'did you mean timeoutMs?'],
    ['a watch', (smalti) => smalti.map('x').watch({ form: 0 }), 'did you mean from?'],
    ['entries', (smalti) => smalti.priorityQueue('x').entries({ odrer: 'up' }).next(), 'did you mean order?'],
    ['a job to put', (smalti) => smalti.queue('x').put(1, { delay: 1 }), 'did you mean delayMs?'],
    ['work', (smalti) => smalti.queue('x').work(() => {}, { concurency: 2 }), 'did you mean concurrency?'],
    ['taking', (smalti) => smalti.queue('x').take(timeout), 'did you mean timeoutMs?'],
    ['acquiring', (smalti) => smalti.lock('x').acquire(timeout), 'did you mean timeoutMs?'],
    ['trying', (smalti) => smalti.lock('x').tryAcquire(timeout), 'did you mean timeoutMs?'],
    ['holding', (smalti) => smalti.lock('x').run(() => {}, timeout), 'did you mean timeoutMs?'],
    ['a transaction', (smalti) => smalti.transaction(() => {}, timeout), 'did you mean timeoutMs?'],
    [
      'a step',
      (smalti) => smalti.transaction((tx: Untyped) => tx.on(smalti.map('x')).set('a', 1, ttl)),
      'ttlMs?',
    ],
    ['reaching', (smalti) => smalti.reaches(1, timeout), 'did you mean timeoutMs?'],
    ['closing', (smalti) => smalti.close(timeout), 'did you mean timeoutMs?'],
  ])('of %s is refused', async (_, call, message) => {
    expect(await captureError(call)).toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining(message),
    });
  });
});

it.each<Call>([
  ['a name', (smalti) => smalti.map(undefined), 'the name of a map is undefined, but must be a string'],
  ['a lock', (smalti) => smalti.lock(5), 'the name of a lock is the number 5'],
  [
    'a key',
    (smalti) => smalti.map('x').set(1, 'a'),
    'a key of map x is the number 1, but must be a string or bytes',
  ],
  ['a key to read', (smalti) => smalti.map('x').get(1), 'a key of map x is the number 1'],
  ['a key to see', (smalti) => smalti.map('x').peek({}), 'a key of map x is an object'],
  ['a key to delete', (smalti) => smalti.map('x').delete(1), 'a key of map x is the number 1'],
  [
    'some of the keys',
    (smalti) => smalti.priorityQueue('x').delete(['a', null]),
    'a key of priority queue x is null',
  ],
  ['a key in a queue', (smalti) => smalti.priorityQueue('x').set(1, 1, 1), 'a key of priority queue x is'],
  ['another set', (smalti) => smalti.set('x').isSubsetOf(smalti.set('y')), 'the name of a set is an object'],
  [
    'an index',
    (smalti) => smalti.vec('x').get('0'),
    'vec x: the index is the string 0, but must be a whole number',
  ],
  ['a length', (smalti) => smalti.vec('x').truncate(1.5), 'vec x: the length is 1.5'],
  ['values', (smalti) => smalti.queue('x').putAll({ a: 1 }), 'the values for queue x must be an array'],
  ['a time', (smalti) => smalti.map('x').set('a', 1, { ttlMs: -1 }), 'map x: ttlMs is -1, but must be'],
  [
    'a choice',
    (smalti) => smalti.map('x').set('a', 1, { if: 'absnt' }),
    '"if" is the string absnt, but must be "absent"',
  ],
  [
    'a condition',
    (smalti) => smalti.transaction(() => {}, { if: 'absent' }),
    '"if" must be an array of conditions',
  ],
  ['a place', (smalti) => smalti.reaches({ at: 1 }), 'reaches: at is an object, but must be a whole number'],
  [
    'a codec',
    (smalti) => smalti.map('x', { codec: 'utf8' }),
    'map x: codec is the string utf8, but must have encode',
  ],
  ['a schema', (smalti) => smalti.map('x', { schema: {} }), 'map x: schema is not a Standard Schema'],
])('refuses what cannot be %s', async (_, call, message) => {
  expect(await captureError(call)).toMatchObject({
    code: 'BAD_OPTION',
    message: expect.stringContaining(message),
  });
});

describe('a value that JSON cannot represent', () => {
  it.each([
    ['undefined', undefined],
    ['a function', () => 1],
    ['a symbol', Symbol('x')],
    ['an object', { toJSON: () => undefined }],
  ])('is refused: %s', async (what, value) => {
    const calls: readonly ((smalti: Untyped) => unknown)[] = [
      (smalti) => smalti.map('x').set('a', value),
      (smalti) => smalti.cell('x').set(value),
      (smalti) => smalti.once('x').set(value),
      (smalti) => smalti.vec('x').push(value),
      (smalti) => smalti.priorityQueue('x').set('a', 1, value),
      (smalti) => smalti.queue('x').put(value),
    ];
    for (const call of calls) {
      const message = expect.stringContaining(`cannot be written: ${what} cannot be stored`);
      expect(await captureError(call)).toMatchObject({ code: 'ENCODING', outcome: 'not-applied', message });
    }
  });
});

it('a set without a codec refuses values that are not strings', async () => {
  const error = await captureError((smalti) => smalti.set<Untyped>('x').add([1]));
  expect(error).toMatchObject({
    code: 'ENCODING',
    message: expect.stringContaining('the number 1 is not a string'),
  });
});

it('explains how to read plain text that other clients have written', async () => {
  const { collections, machine } = setUp();
  const written = {
    op: 'set',
    key: 'x',
    value: 'from task one',
    when: 'always',
    expiry: 'never',
    get: false,
  } as const;
  machine.apply(written, { time: 1_000, at: { index: 1, term: 1 } as never });
  await expect(collections.cell('x').get()).rejects.toMatchObject({
    code: 'ENCODING',
    message: expect.stringContaining("use that program's codec, such as { codec: textCodec }"),
  });
  expect(await collections.cell('x', { codec: textCodec }).get()).toBe('from task one');
});
