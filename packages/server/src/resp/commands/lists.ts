import type { KvInteger } from '@smalti/keyspace';
import { parseInteger } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { NOT_AN_INTEGER, toNatural } from '../arguments/integers.ts';
import { parseMultiKeyPop } from '../arguments/multi-key-pop.ts';
import { type Call, type Render, type RespCommand, word, wrongArity } from '../context/command.ts';
import { ask, askList } from '../execution/reads.ts';
import { renderFirstValue, submit } from '../execution/writes.ts';
import { array, bulk, failure, integer, nil, nullArray } from '../protocol/reply.ts';
import { arrayOf, firstOf, type Item } from '../protocol/shapes.ts';

const oneKeySpec = { keys: [1, 1, 1], group: 'list' } as const;
const twoKeysSpec = { keys: [1, 2, 1], group: 'list' } as const;
const growFlags = ['write', 'denyoom'];

export type Side = 'left' | 'right';

/** Commands that read and change lists. */
export const listCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'lpush',
    arity: -3,
    flags: [...growFlags, 'fast'],
    summary: 'Prepends elements to a list, one after the other.',
    run: (call) => push(call, 'left', 'always'),
  },
  {
    ...oneKeySpec,
    name: 'rpush',
    arity: -3,
    flags: [...growFlags, 'fast'],
    summary: 'Appends elements to a list.',
    run: (call) => push(call, 'right', 'always'),
  },
  {
    ...oneKeySpec,
    name: 'lpushx',
    arity: -3,
    flags: [...growFlags, 'fast'],
    summary: 'Prepends elements to a list if it exists.',
    run: (call) => push(call, 'left', 'xx'),
  },
  {
    ...oneKeySpec,
    name: 'rpushx',
    arity: -3,
    flags: [...growFlags, 'fast'],
    summary: 'Appends elements to a list if it exists.',
    run: (call) => push(call, 'right', 'xx'),
  },
  {
    ...oneKeySpec,
    name: 'lpop',
    arity: -2,
    flags: ['write', 'fast'],
    summary: 'Pops elements from the head of a list.',
    run: (call) => pop(call, 'left'),
  },
  {
    ...oneKeySpec,
    name: 'rpop',
    arity: -2,
    flags: ['write', 'fast'],
    summary: 'Pops elements from the tail of a list.',
    run: (call) => pop(call, 'right'),
  },
  {
    name: 'lmpop',
    arity: -4,
    flags: ['write'],
    keys: [0, 0, 0],
    group: 'list',
    summary: 'Pops elements from the first non-empty list.',
    run(call) {
      const asked = parseMultiKeyPop(call.words, 1, ['left', 'right']);
      if (typeof asked === 'string') return asked;
      const { keys, side, count } = asked;
      return submit(call, { op: 'pop', keys, side, count }, keyAndElementsRenderer(call));
    },
  },
  {
    ...twoKeysSpec,
    name: 'lmove',
    arity: 5,
    flags: growFlags,
    summary: 'Pops an element from one list, and pushes it to another.',
    run(call) {
      const [from, side] = [parseSide(word(call, 3)), parseSide(word(call, 4))];
      return from === null || side === null ? SYNTAX_ERROR : move(call, from, side);
    },
  },
  {
    ...twoKeysSpec,
    name: 'rpoplpush',
    arity: 3,
    flags: growFlags,
    summary: 'Pops the last element of a list, and prepends it to another.',
    run: (call) => move(call, 'right', 'left'),
  },
  {
    ...oneKeySpec,
    name: 'lrange',
    arity: 4,
    flags: ['readonly'],
    summary: 'Returns a range of elements.',
    run(call) {
      const [from, to] = [parseInteger(word(call, 2)), parseInteger(word(call, 3))];
      if (from === null || to === null) return NOT_AN_INTEGER;
      return askList(call, { op: 'lrange', key: word(call, 1), from, to });
    },
  },
  {
    ...oneKeySpec,
    name: 'lindex',
    arity: 3,
    flags: ['readonly'],
    summary: 'Returns the element at an index.',
    run(call) {
      const index = parseInteger(word(call, 2));
      if (index === null) {
        // Redis validates the index only if the key holds a list.
        return ask(call, { op: 'size', key: word(call, 1), type: 'list' }, (result, plain) => {
          if (result.kind !== 'integer') return plain(result);
          return result.value === 0 ? nil(call.connection.protocol) : NOT_AN_INTEGER;
        });
      }
      return ask(call, { op: 'lrange', key: word(call, 1), from: index, to: index }, renderFirstValue);
    },
  },
  {
    ...oneKeySpec,
    name: 'llen',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Counts the elements.',
    run: (call) => ask(call, { op: 'size', key: word(call, 1), type: 'list' }),
  },
  {
    ...oneKeySpec,
    name: 'lpos',
    arity: -3,
    flags: ['readonly'],
    summary: 'Returns the indices of matching elements.',
    run: lpos,
  },
  {
    ...oneKeySpec,
    name: 'lset',
    arity: 4,
    flags: growFlags,
    summary: 'Replaces the element at an index.',
    run(call) {
      const index = parseInteger(word(call, 2));
      if (index === null) return NOT_AN_INTEGER;
      return submit(call, { op: 'lset', key: word(call, 1), index, value: word(call, 3) });
    },
  },
  {
    ...oneKeySpec,
    name: 'linsert',
    arity: 5,
    flags: growFlags,
    summary: 'Inserts an element before or after another.',
    run(call) {
      const where = word(call, 2).toLowerCase();
      if (where !== 'before' && where !== 'after') return SYNTAX_ERROR;
      const [, key = '', , pivot = '', value = ''] = call.words;
      return submit(call, { op: 'linsert', key, where, pivot, value });
    },
  },
  {
    ...oneKeySpec,
    name: 'lrem',
    arity: 4,
    flags: ['write'],
    summary: 'Removes elements equal to a value.',
    run(call) {
      const count = parseInteger(word(call, 2));
      if (count === null) return NOT_AN_INTEGER;
      return submit(call, { op: 'lrem', key: word(call, 1), count, value: word(call, 3) });
    },
  },
  {
    ...oneKeySpec,
    name: 'ltrim',
    arity: 4,
    flags: ['write'],
    summary: 'Trims a list to a range of indices.',
    run(call) {
      const [from, to] = [parseInteger(word(call, 2)), parseInteger(word(call, 3))];
      if (from === null || to === null) return NOT_AN_INTEGER;
      return submit(call, { op: 'ltrim', key: word(call, 1), from, to });
    },
  },
];

function push(call: Call, side: Side, when: 'always' | 'xx'): string | null {
  return submit(call, { op: 'push', key: word(call, 1), side, when, values: call.words.slice(2) });
}

function pop(call: Call, side: Side): string | null {
  const [name = '', key = '', number, ...more] = call.words;
  if (more.length > 0) return failure(wrongArity(name.toLowerCase()));
  const count = number === undefined ? null : toNatural(number);
  if (typeof count === 'string') return count;
  const { protocol } = call.connection;
  return submit(call, { op: 'pop', keys: [key], side, count }, (result, plain) => {
    if (result.kind === 'value') return count === null ? nil(protocol) : nullArray(protocol);
    if (result.kind !== 'values') return plain(result);
    const values = result.values.slice(1);
    return plain(count === null ? { kind: 'value', value: values[0] ?? null } : { kind: 'values', values });
  });
}

/** Renders the key and an array of the popped elements. */
export function keyAndElementsRenderer({ connection }: Call): Render {
  return (result, plain) => {
    if (result.kind === 'value') return nullArray(connection.protocol);
    if (result.kind !== 'values') return plain(result);
    const [key, ...values] = result.values;
    return array([bulk(key ?? ''), plain({ kind: 'values', values })]);
  };
}

function move(call: Call, from: Side, side: Side): string | null {
  return submit(call, { op: 'lmove', key: word(call, 1), to: word(call, 2), from, side });
}

export function parseSide(text: string): Side | null {
  const side = text.toLowerCase();
  return side === 'left' || side === 'right' ? side : null;
}

const ZERO_RANK_ERROR = failure(
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list",
);

/** `LPOS key element [RANK rank] [COUNT count] [MAXLEN length]` */
function lpos(call: Call): string | null {
  const options = { rank: 1 as KvInteger, count: null as number | null, most: 0 };
  for (let at = 3; at < call.words.length; at += 2) {
    const [name, text] = [word(call, at).toLowerCase(), call.words[at + 1]];
    if (text === undefined) return SYNTAX_ERROR;
    if (name === 'rank') {
      const rank = parseInteger(text);
      if (rank === null) return NOT_AN_INTEGER;
      if (rank === 0) return ZERO_RANK_ERROR;
      options.rank = rank;
    } else if (name === 'count' || name === 'maxlen') {
      const number = toNatural(text, `ERR ${name.toUpperCase()} can't be negative`);
      if (typeof number === 'string') return number;
      options[name === 'count' ? 'count' : 'most'] = number;
    } else return SYNTAX_ERROR;
  }
  const { rank, count, most } = options;
  const query = {
    op: 'lfind',
    key: word(call, 1),
    value: word(call, 2),
    rank,
    count: count ?? 1,
    most,
  } as const;
  return askList(call, query, count === null ? firstOf(encodeIndex) : arrayOf(encodeIndex));
}

function encodeIndex(item: Item): string {
  return integer(Number(item));
}
