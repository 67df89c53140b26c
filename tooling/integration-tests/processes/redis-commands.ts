import * as fc from 'fast-check';

/** The words of one command, in latin1. */
export type Words = readonly string[];

/** A step to run on both servers: one pipeline of commands, or a full `SCAN` iteration with these options. */
export type Step =
  | { readonly type: 'pipeline'; readonly node: number; readonly commands: readonly Words[] }
  | { readonly type: 'scan'; readonly node: number; readonly options: Words };

const key = fc.constantFrom('a', 'b', 'c', 'n', 'n', '', '\0\xff\r\n');
const bytes = fc.uint8Array({ maxLength: 20 }).map((each) => Buffer.from(each).toString('latin1'));
const integer = fc.oneof(
  fc.integer({ min: -100, max: 100 }).map(String),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(String),
  fc.constantFrom('0', '-1', '9223372036854775807', '-9223372036854775808', '9007199254740993'),
);
const invalidInteger = fc.constantFrom(
  '',
  'x',
  '1.5',
  '+1',
  ' 1',
  '01',
  '-0',
  '9223372036854775808',
  '1e3',
  '\xff',
);
const value = fc.oneof(bytes, integer, invalidInteger);
const number = fc.oneof({ weight: 4, arbitrary: integer }, { weight: 1, arbitrary: invalidInteger });

/*
 * Expiry times are far in the future or in the past, so nothing expires during a comparison. Nearly all
 * differ by more than a test's duration, so that GT and LT give the same result on both servers.
 */
const farFuture = fc.noBias(fc.integer({ min: 1_000, max: 1_000_000_000 }));
/** The base for absolute Unix times, which are all in the future. */
const FUTURE_S = 4_000_000_000;
const seconds = fc.oneof(
  { weight: 3, arbitrary: farFuture.map(String) },
  { weight: 1, arbitrary: boundaryInteger() },
);
const milliseconds = fc.oneof(
  { weight: 3, arbitrary: farFuture.map((each) => String(each * 1_000)) },
  { weight: 1, arbitrary: boundaryInteger() },
);

const unixSeconds = fc.oneof(
  { weight: 3, arbitrary: farFuture.map((each) => String(FUTURE_S + each)) },
  { weight: 1, arbitrary: boundaryInteger() },
);
const unixMilliseconds = fc.oneof(
  { weight: 3, arbitrary: farFuture.map((each) => String((FUTURE_S + each) * 1_000)) },
  { weight: 1, arbitrary: boundaryInteger() },
);

function boundaryInteger(): fc.Arbitrary<string> {
  const limits = ['9223372036854775807', '-9223372036854775808', '9223372036854775', '9223372036854776'];
  return fc.oneof(fc.constantFrom('0', '-1', '-100000', ...limits), invalidInteger);
}

function shuffledCase(word: string): fc.Arbitrary<string> {
  return fc.constantFrom(word, word, word.toUpperCase(), word.charAt(0).toUpperCase() + word.slice(1));
}

const setOption = fc.oneof(
  fc.constantFrom('nx', 'xx', 'get', 'keepttl', 'NX', 'Get').map((each) => [each]),
  fc.tuple(shuffledCase('ex'), seconds),
  fc.tuple(shuffledCase('px'), milliseconds),
  fc.constantFrom(['ex'], ['px'], ['foo']),
);
const setOptions = fc.oneof(
  { weight: 2, arbitrary: fc.constant([]) },
  { weight: 3, arbitrary: fc.array(setOption, { minLength: 1, maxLength: 3 }).map((each) => each.flat()) },
);
const expireOption = fc.constantFrom('nx', 'xx', 'gt', 'lt', 'XX', 'GT', 'foo');
const pattern = fc.constantFrom(
  '*',
  '',
  '?',
  'a*',
  '[a-c]',
  '[^a]',
  '[n]*',
  '**',
  '\\a',
  '[c-a]',
  '[',
  '*\xff*',
);
const keys = fc.array(key, { minLength: 1, maxLength: 4 });

/** Generates a command from its name and arguments. */
function call(name: string, ...words: readonly fc.Arbitrary<string | Words>[]): fc.Arbitrary<Words> {
  return fc.tuple(shuffledCase(name), ...words).map((each) => each.flat());
}

/** Commands whose reply is deterministic and does not depend on the time. */
const timeIndependent = fc.oneof(
  call('get', key),
  call('set', key, value, setOptions),
  call('set', key, value, setOptions),
  call('setnx', key, value),
  call('mget', keys),
  call(
    'mset',
    fc.array(fc.tuple(key, value), { minLength: 1, maxLength: 3 }).map((each) => each.flat()),
  ),
  call('incr', key),
  call('decr', key),
  call('incrby', key, number),
  call('decrby', key, number),
  call('setex', key, seconds, value),
  call('psetex', key, milliseconds, value),
  call('append', key, value),
  call('strlen', key),
  call('expire', key, seconds, fc.array(expireOption, { maxLength: 2 })),
  call('pexpire', key, milliseconds, fc.array(expireOption, { maxLength: 2 })),
  call('expireat', key, unixSeconds, fc.array(expireOption, { maxLength: 2 })),
  call('pexpireat', key, unixMilliseconds, fc.array(expireOption, { maxLength: 2 })),
  call('persist', key),
  call('exists', keys),
  call('del', keys),
  call('unlink', keys),
  call('type', key),
  call('getdel', key),
  call('dbsize'),
);
const ordinaryCommand = fc.oneof(
  { weight: 20, arbitrary: timeIndependent },
  { weight: 1, arbitrary: call('ttl', key) },
  { weight: 1, arbitrary: call('pttl', key) },
  { weight: 1, arbitrary: call('keys', pattern) },
);

const names = [
  'get',
  'set',
  'setnx',
  'mget',
  'mset',
  'incr',
  'incrby',
  'decrby',
  'append',
  'strlen',
  'expire',
];
const more = ['pexpire', 'ttl', 'pttl', 'persist', 'exists', 'dbsize', 'keys', 'echo', 'ping', 'flushall'];
const others = ['setex', 'psetex', 'unlink', 'type', 'flushdb'];
/** Commands with any number of arguments, which are chosen so that no key expires soon. */
const anyArityCommand = fc.tuple(
  fc.constantFrom(...names, ...more, ...others, 'scan', 'command', 'client', 'nonsense', 'Get'),
  fc.array(fc.constantFrom('x', 'a', '-5', 'nx', 'count', 'no-evict', 'getname'), { maxLength: 5 }),
);

const flushCommand = fc
  .constantFrom('flushall', 'flushdb')
  .chain((name) => call(name, fc.constantFrom<Words[]>([], ['async'], ['SYNC'], ['x'])));

const command: fc.Arbitrary<Words> = fc.oneof(
  { weight: 60, arbitrary: ordinaryCommand },
  { weight: 6, arbitrary: anyArityCommand.map((each) => each.flat()).filter(isComparable) },
  { weight: 1, arbitrary: flushCommand },
  { weight: 1, arbitrary: call('client', fc.constantFrom(['no-evict', 'On'], ['no-evict', 'x'], ['foo'])) },
);

/**
 * Returns whether both servers must give the same reply. Server information and valid cursors differ between
 * them, but errors for invalid arguments do not.
 */
function isComparable([name, ...words]: Words): boolean {
  const tells = name === 'command' && (words.length === 0 || (words.length === 1 && words[0] === 'count'));
  return !tells && !(name === 'scan' && words[0] === '-5');
}

const invalidCommand = fc.constantFrom<Words[]>(
  ['nonsense'],
  ['get'],
  ['set', 'a'],
  ['multi'],
  ['watch', 'a'],
  ['exec', 'x'],
);
/**
 * Each transaction is complete, and leaves no queued command or watched key. A watched key is either
 * certainly changed or untouched.
 */
const transaction: fc.Arbitrary<readonly Words[]> = fc
  .tuple(
    fc.option(fc.tuple(keys, fc.boolean())),
    fc.array(fc.oneof({ weight: 12, arbitrary: timeIndependent }, { weight: 1, arbitrary: invalidCommand }), {
      maxLength: 6,
    }),
    fc.constantFrom('exec', 'EXEC', 'Exec', 'discard'),
  )
  .map(([watched, queued, end]) => {
    const [names, changed] = watched ?? [[], false];
    const change = changed ? [['append', names[0] ?? '', 'x']] : [];
    const before = names.length === 0 ? [] : [['watch', ...names], ...change];
    return [...before, ['multi'], ...queued, [end], ['unwatch']];
  });

const scanOption = fc.oneof(
  fc.tuple(shuffledCase('match'), pattern),
  fc.tuple(shuffledCase('count'), fc.constantFrom('1', '2', '3', '1000', '0', '-1', 'x')),
  fc.tuple(shuffledCase('type'), fc.constantFrom('string', 'STRING', 'hash', 'x')),
  fc.constantFrom(['match'], ['foo', 'x']),
);

const nodeIndex = fc.nat({ max: 1 });
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      type: fc.constant('pipeline' as const),
      node: nodeIndex,
      commands: fc.array(command, { minLength: 1, maxLength: 20 }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('pipeline' as const),
      node: nodeIndex,
      commands: fc.array(transaction, { minLength: 1, maxLength: 3 }).map((each) => each.flat()),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('scan' as const),
      node: nodeIndex,
      options: fc.array(scanOption, { maxLength: 2 }).map((each) => each.flat()),
    }),
  },
);

/** Sequences of up to about 60 commands over a few keys, sent to two nodes in turn. */
export const sequences = fc.array(step, { minLength: 1, maxLength: 6 });
