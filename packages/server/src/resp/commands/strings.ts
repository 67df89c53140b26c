import type { KvInteger } from '@smalti/keyspace';
import { parseInteger } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { expiryRenderer, NOT_AN_INTEGER, parseTtl, type Unit } from '../arguments/integers.ts';
import { decimalIncrement } from '../arguments/scores.ts';
import { ExpiryParser, parseSetOptions } from '../arguments/set-options.ts';
import { type Call, type RespCommand, word, wrongArity } from '../context/command.ts';
import { ask, askList } from '../execution/reads.ts';
import { submit } from '../execution/writes.ts';
import { failure, integer } from '../protocol/reply.ts';

const oneKeySpec = { keys: [1, 1, 1], group: 'string' } as const;
const MIN_INT64 = -(2n ** 63n);
const MAX_OFFSET = 2 ** 32 - 1;

/** Commands that read and change strings. */
export const stringCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'get',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Returns the value of a key.',
    run: (call) => ask(call, { op: 'get', key: word(call, 1) }),
  },
  {
    ...oneKeySpec,
    name: 'set',
    arity: -3,
    flags: ['write', 'denyoom'],
    summary: 'Sets the value of a key, and optionally its expiry.',
    run: set,
  },
  {
    ...oneKeySpec,
    name: 'setnx',
    arity: 3,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Sets the value of a key if it does not exist.',
    run(call) {
      const [, key = '', value = ''] = call.words;
      const command = { op: 'set', key, value, when: 'nx', expiry: 'never', get: false } as const;
      return submit(call, command, ({ kind }) => integer(kind === 'ok' ? 1 : 0));
    },
  },
  {
    ...oneKeySpec,
    name: 'setex',
    arity: 4,
    flags: ['write', 'denyoom'],
    summary: 'Sets the value of a key, and its time to live in seconds.',
    run: (call) => setWithTtl(call, 'seconds'),
  },
  {
    ...oneKeySpec,
    name: 'psetex',
    arity: 4,
    flags: ['write', 'denyoom'],
    summary: 'Sets the value of a key, and its time to live in milliseconds.',
    run: (call) => setWithTtl(call, 'milliseconds'),
  },
  {
    ...oneKeySpec,
    name: 'getdel',
    arity: 2,
    flags: ['write', 'fast'],
    summary: 'Returns the value of a key, and deletes it.',
    run: (call) => submit(call, { op: 'getdel', key: word(call, 1) }),
  },
  {
    ...oneKeySpec,
    name: 'getex',
    arity: -2,
    flags: ['write', 'fast'],
    summary: 'Returns the value of a key, and sets its expiry.',
    run: getAndExpire,
  },
  {
    name: 'mget',
    arity: -2,
    flags: ['readonly', 'fast'],
    keys: [1, -1, 1],
    group: 'string',
    summary: 'Atomically returns the values of several keys.',
    run: (call) => askList(call, { op: 'mget', keys: call.words.slice(1) }),
  },
  {
    name: 'mset',
    arity: -3,
    flags: ['write', 'denyoom'],
    keys: [1, -1, 2],
    group: 'string',
    summary: 'Atomically sets the values of several keys.',
    run: (call) => setAll(call, 'mset'),
  },
  {
    name: 'msetnx',
    arity: -3,
    flags: ['write', 'denyoom'],
    keys: [1, -1, 2],
    group: 'string',
    summary: 'Atomically sets the values of several keys if none of them exists.',
    run: (call) => setAll(call, 'msetnx'),
  },
  {
    ...oneKeySpec,
    name: 'incr',
    arity: 2,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Increments the integer value of a key by one.',
    run: (call) => incrementBy(call, 1),
  },
  {
    ...oneKeySpec,
    name: 'decr',
    arity: 2,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Decrements the integer value of a key by one.',
    run: (call) => incrementBy(call, -1),
  },
  {
    ...oneKeySpec,
    name: 'incrby',
    arity: 3,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Increments the integer value of a key.',
    run(call) {
      const delta = parseInteger(word(call, 2));
      return delta === null ? NOT_AN_INTEGER : incrementBy(call, delta);
    },
  },
  {
    ...oneKeySpec,
    name: 'decrby',
    arity: 3,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Decrements the integer value of a key.',
    run(call) {
      const delta = parseInteger(word(call, 2));
      if (delta === null) return NOT_AN_INTEGER;
      // Negating the smallest 64-bit integer overflows.
      return delta === MIN_INT64 ? failure('ERR decrement would overflow') : incrementBy(call, -delta);
    },
  },
  {
    ...oneKeySpec,
    name: 'incrbyfloat',
    arity: 3,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Increments the decimal value of a key.',
    differs:
      'Uses exact decimal arithmetic with up to 17 decimal places, whereas Redis uses binary floating point.',
    run: (call) =>
      submit(call, { op: 'incrbyfloat', key: word(call, 1), delta: decimalIncrement(word(call, 2)) }),
  },
  {
    ...oneKeySpec,
    name: 'getset',
    arity: 3,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Sets the value of a key, and returns the previous value.',
    run(call) {
      const [, key = '', value = ''] = call.words;
      return submit(call, { op: 'set', key, value, when: 'always', expiry: 'never', get: true });
    },
  },
  {
    ...oneKeySpec,
    name: 'getrange',
    arity: 4,
    flags: ['readonly'],
    summary: 'Returns a substring of the value of a key.',
    run: getRange,
  },
  {
    ...oneKeySpec,
    name: 'substr',
    arity: 4,
    flags: ['readonly'],
    summary: 'Returns a substring of the value of a key, like GETRANGE.',
    run: getRange,
  },
  {
    ...oneKeySpec,
    name: 'setrange',
    arity: 4,
    flags: ['write', 'denyoom'],
    summary: 'Overwrites part of the value of a key.',
    differs: 'The value is limited to 64 MiB.',
    run: setRange,
  },
  {
    ...oneKeySpec,
    name: 'append',
    arity: 3,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Appends to the value of a key.',
    differs: 'The value is limited to 64 MiB.',
    run: (call) => submit(call, { op: 'append', key: word(call, 1), value: word(call, 2) }),
  },
  {
    ...oneKeySpec,
    name: 'strlen',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Returns the length of the value of a key.',
    run: (call) => ask(call, { op: 'strlen', key: word(call, 1) }),
  },
];

const renderSetResult = expiryRenderer('set');

function set(call: Call): string | null {
  const options = parseSetOptions(call.words);
  if (typeof options === 'string') return options;
  const [, key = '', value = ''] = call.words;
  const { at, expiry, when, get } = options;
  if (at === null) return submit(call, { op: 'set', key, value, when, expiry, get }, renderSetResult);
  return submit(call, { op: 'setat', key, value, when, at, get: get ? 'yes' : 'no' });
}

function setAll(call: Call, op: 'mset' | 'msetnx'): string | null {
  if (call.words.length % 2 === 0) return failure(wrongArity(op));
  const items: [string, string][] = [];
  for (let at = 1; at < call.words.length; at += 2) items.push([word(call, at), word(call, at + 1)]);
  return submit(call, { op, items });
}

function getAndExpire(call: Call): string | null {
  const options = new ExpiryParser('getex', 'persist');
  for (let at = 2; at < call.words.length;) {
    const taken = options.take(call.words, at);
    if (taken === 0) return SYNTAX_ERROR;
    at += taken;
  }
  const expiry = options.read('keep');
  const key = word(call, 1);
  if (typeof expiry === 'string') {
    if (call.number !== undefined) return expiry;
    // Redis validates the expiry time only if the key holds a string.
    return ask(call, { op: 'get', key }, (result, plain) => {
      return result.kind === 'value' && result.value !== null ? expiry : plain(result);
    });
  }
  if (expiry.at === null && expiry.expiry === 'keep') return ask(call, { op: 'get', key });
  return submit(call, { op: 'getex', key, ...expiry }, expiryRenderer('getex'));
}

/** `SETEX` and `PSETEX`: `key time value`. */
function setWithTtl(call: Call, unit: Unit): string | null {
  const name = word(call, 0).toLowerCase();
  const expiry = parseTtl(word(call, 2), unit, name);
  if (typeof expiry === 'string') return expiry;
  const command = {
    op: 'set',
    key: word(call, 1),
    value: word(call, 3),
    when: 'always',
    expiry,
    get: false,
  } as const;
  return submit(call, command, expiryRenderer(name));
}

function getRange(call: Call): string | null {
  const [from, to] = [parseInteger(word(call, 2)), parseInteger(word(call, 3))];
  if (from === null || to === null) return NOT_AN_INTEGER;
  return ask(call, { op: 'getrange', key: word(call, 1), from, to });
}

function setRange(call: Call): string | null {
  const offset = parseInteger(word(call, 2));
  if (offset === null) return NOT_AN_INTEGER;
  if (offset < 0) return failure('ERR offset is out of range');
  // All offsets beyond the maximum value size fail alike, so the offset can be capped.
  return submit(call, {
    op: 'setrange',
    key: word(call, 1),
    offset: Math.min(Number(offset), MAX_OFFSET),
    value: word(call, 3),
  });
}

function incrementBy(call: Call, delta: KvInteger): string | null {
  return submit(call, { op: 'incrby', key: word(call, 1), delta });
}
