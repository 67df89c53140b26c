import { parseInteger } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { NOT_AN_INTEGER, toNatural } from '../arguments/integers.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { ask, askList } from '../execution/reads.ts';
import { renderFirstValue, shapeRenderer, submit } from '../execution/writes.ts';
import { failure, integer } from '../protocol/reply.ts';
import { arrayOf, COUNT, SET } from '../protocol/shapes.ts';
import { randomSeed } from './random-members.ts';

const oneKeySpec = { keys: [1, 1, 1], group: 'set' } as const;
const manyKeysSpec = { keys: [1, -1, 1], group: 'set' } as const;

type Combination = 'inter' | 'union' | 'diff';

/** Commands that read and change sets. */
export const setCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'sadd',
    arity: -3,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Adds members, and returns how many were new.',
    run: (call) => submit(call, { op: 'sadd', key: word(call, 1), members: call.words.slice(2) }),
  },
  {
    ...oneKeySpec,
    name: 'srem',
    arity: -3,
    flags: ['write', 'fast'],
    summary: 'Removes members, and returns how many existed.',
    run: (call) => submit(call, { op: 'srem', key: word(call, 1), members: call.words.slice(2) }),
  },
  {
    ...oneKeySpec,
    name: 'smove',
    arity: 4,
    flags: ['write', 'fast'],
    keys: [1, 2, 1],
    summary: 'Moves a member from one set to another.',
    run: (call) =>
      submit(call, { op: 'smove', key: word(call, 1), to: word(call, 2), member: word(call, 3) }),
  },
  {
    ...oneKeySpec,
    name: 'spop',
    arity: -2,
    flags: ['write', 'fast'],
    summary: 'Pops random members.',
    run: pop,
  },
  {
    ...oneKeySpec,
    name: 'srandmember',
    arity: -2,
    flags: ['readonly'],
    summary: 'Returns random members.',
    run: randomMembers,
  },
  {
    ...oneKeySpec,
    name: 'scard',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Counts the members.',
    run: (call) => ask(call, { op: 'size', key: word(call, 1), type: 'set' }),
  },
  {
    ...oneKeySpec,
    name: 'sismember',
    arity: 3,
    flags: ['readonly', 'fast'],
    summary: 'Returns whether a value is a member.',
    run(call) {
      return ask(call, { op: 'shas', key: word(call, 1), members: [word(call, 2)] }, (result, plain) => {
        return result.kind === 'values' ? encodeIsMember(result.values[0]) : plain(result);
      });
    },
  },
  {
    ...oneKeySpec,
    name: 'smismember',
    arity: -3,
    flags: ['readonly', 'fast'],
    summary: 'Returns whether each of several values is a member.',
    run: (call) =>
      askList(call, { op: 'shas', key: word(call, 1), members: call.words.slice(2) }, IS_MEMBER_SHAPE),
  },
  {
    ...oneKeySpec,
    name: 'smembers',
    arity: 2,
    flags: ['readonly'],
    summary: 'Returns all members.',
    differs: 'Members are returned in byte order.',
    run: (call) => combine(call, 'union'),
  },
  {
    ...manyKeysSpec,
    name: 'sinter',
    arity: -2,
    flags: ['readonly'],
    summary: 'Returns the intersection of sets.',
    run: (call) => combine(call, 'inter'),
  },
  {
    ...manyKeysSpec,
    name: 'sunion',
    arity: -2,
    flags: ['readonly'],
    summary: 'Returns the union of sets.',
    run: (call) => combine(call, 'union'),
  },
  {
    ...manyKeysSpec,
    name: 'sdiff',
    arity: -2,
    flags: ['readonly'],
    summary: 'Returns the difference between the first set and the others.',
    run: (call) => combine(call, 'diff'),
  },
  {
    name: 'sintercard',
    arity: -3,
    flags: ['readonly'],
    keys: [0, 0, 0],
    group: 'set',
    summary: 'Counts the members in the intersection of sets.',
    run: countIntersection,
  },
  {
    ...manyKeysSpec,
    name: 'sinterstore',
    arity: -3,
    flags: ['write', 'denyoom'],
    summary: 'Stores the intersection of sets.',
    run: (call) => combineAndStore(call, 'inter'),
  },
  {
    ...manyKeysSpec,
    name: 'sunionstore',
    arity: -3,
    flags: ['write', 'denyoom'],
    summary: 'Stores the union of sets.',
    run: (call) => combineAndStore(call, 'union'),
  },
  {
    ...manyKeysSpec,
    name: 'sdiffstore',
    arity: -3,
    flags: ['write', 'denyoom'],
    summary: 'Stores the difference between the first set and the others.',
    run: (call) => combineAndStore(call, 'diff'),
  },
];

const IS_MEMBER_SHAPE = arrayOf(encodeIsMember);

function encodeIsMember(member: unknown): string {
  return integer(member == null ? 0 : 1);
}

function pop(call: Call): string | null {
  const [, key = '', number, ...more] = call.words;
  if (more.length > 0) return SYNTAX_ERROR;
  const count = number === undefined ? null : toNatural(number);
  if (typeof count === 'string') return count;
  return submit(
    call,
    { op: 'spop', key, seed: randomSeed(), count },
    count === null ? renderFirstValue : shapeRenderer(call, SET),
  );
}

function randomMembers(call: Call): string | null {
  const [, key = '', number, ...more] = call.words;
  if (more.length > 0) return SYNTAX_ERROR;
  if (number === undefined)
    return ask(call, { op: 'srandom', key, seed: randomSeed(), count: null }, renderFirstValue);
  const count = parseInteger(number);
  return count === null ? NOT_AN_INTEGER : askList(call, { op: 'srandom', key, seed: randomSeed(), count });
}

function combine(call: Call, how: Combination): string | null {
  return askList(call, { op: 'scombine', how, keys: call.words.slice(1), limit: 0 }, SET);
}

function combineAndStore(call: Call, how: Combination): string | null {
  return submit(call, { op: 'sstore', to: word(call, 1), how, keys: call.words.slice(2) });
}

/** `SINTERCARD numkeys key [key …] [LIMIT limit]` */
function countIntersection(call: Call): string | null {
  const number = toNatural(word(call, 1), NO_KEYS_ERROR);
  if (typeof number === 'string') return number;
  if (number === 0) return failure(NO_KEYS_ERROR);
  if (number > call.words.length - 2) {
    return failure("ERR Number of keys can't be greater than number of args");
  }
  const keys = call.words.slice(2, 2 + number);
  const [option, text, ...more] = call.words.slice(2 + number);
  const none = option === undefined;
  if (!none && (option.toLowerCase() !== 'limit' || text === undefined || more.length > 0))
    return SYNTAX_ERROR;
  const limit = none ? 0 : toNatural(text ?? '', "ERR LIMIT can't be negative");
  return typeof limit === 'string'
    ? limit
    : askList(call, { op: 'scombine', how: 'inter', keys, limit }, COUNT);
}

const NO_KEYS_ERROR = 'ERR numkeys should be greater than 0';
