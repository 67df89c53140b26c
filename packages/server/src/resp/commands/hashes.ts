import { parseInteger } from '@smalti/keyspace/internal';
import { NOT_AN_INTEGER } from '../arguments/integers.ts';
import { decimalIncrement } from '../arguments/scores.ts';
import { type Call, type RespCommand, word, wrongArity } from '../context/command.ts';
import { ask, askList, readMachine } from '../execution/reads.ts';
import { renderFirstValue, submit } from '../execution/writes.ts';
import { failure, integer, OK } from '../protocol/reply.ts';
import { MAP } from '../protocol/shapes.ts';

const oneKeySpec = { keys: [1, 1, 1], group: 'hash' } as const;

/** Commands that read and change fields of hashes. */
export const hashCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'hget',
    arity: 3,
    flags: ['readonly', 'fast'],
    summary: 'Returns the value of a field.',
    run: (call) => ask(call, { op: 'hget', key: word(call, 1), fields: [word(call, 2)] }, renderFirstValue),
  },
  {
    ...oneKeySpec,
    name: 'hset',
    arity: -4,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Sets the values of fields, and returns how many were added.',
    run: setFields,
  },
  {
    ...oneKeySpec,
    name: 'hmset',
    arity: -4,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Sets the values of fields.',
    run: setFields,
  },
  {
    ...oneKeySpec,
    name: 'hsetnx',
    arity: 4,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Sets the value of a field if it does not exist.',
    run(call) {
      const items = argumentPairs(call, 2);
      return submit(call, { op: 'hset', key: word(call, 1), when: 'nx', expiry: 'never', items });
    },
  },
  {
    ...oneKeySpec,
    name: 'hmget',
    arity: -3,
    flags: ['readonly', 'fast'],
    summary: 'Returns the values of fields.',
    run: (call) => askList(call, { op: 'hget', key: word(call, 1), fields: call.words.slice(2) }),
  },
  {
    ...oneKeySpec,
    name: 'hexists',
    arity: 3,
    flags: ['readonly', 'fast'],
    summary: 'Returns whether a field exists.',
    run(call) {
      return ask(call, { op: 'hget', key: word(call, 1), fields: [word(call, 2)] }, (result, plain) => {
        return result.kind === 'values' ? integer(result.values[0] === null ? 0 : 1) : plain(result);
      });
    },
  },
  {
    ...oneKeySpec,
    name: 'hstrlen',
    arity: 3,
    flags: ['readonly', 'fast'],
    summary: 'Returns the length of the value of a field.',
    run(call) {
      return ask(call, { op: 'hget', key: word(call, 1), fields: [word(call, 2)] }, (result, plain) => {
        return result.kind === 'values' ? integer(result.values[0]?.length ?? 0) : plain(result);
      });
    },
  },
  {
    ...oneKeySpec,
    name: 'hlen',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Counts the fields.',
    run: (call) => ask(call, { op: 'size', key: word(call, 1), type: 'hash' }),
  },
  {
    ...oneKeySpec,
    name: 'hdel',
    arity: -3,
    flags: ['write', 'fast'],
    summary: 'Deletes fields, and returns how many existed.',
    run: (call) => submit(call, { op: 'hdel', key: word(call, 1), fields: call.words.slice(2) }),
  },
  {
    ...oneKeySpec,
    name: 'hincrby',
    arity: 4,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Increments the integer value of a field.',
    run(call) {
      const delta = parseInteger(word(call, 3));
      if (delta === null) return NOT_AN_INTEGER;
      return submit(call, { op: 'hincrby', key: word(call, 1), field: word(call, 2), delta });
    },
  },
  {
    ...oneKeySpec,
    name: 'hincrbyfloat',
    arity: 4,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Increments the decimal value of a field.',
    differs: 'Uses the same arithmetic as `INCRBYFLOAT`.',
    run(call) {
      const [, key = '', field = '', delta = ''] = call.words;
      return submit(call, { op: 'hincrbyfloat', key, field, delta: decimalIncrement(delta) });
    },
  },
  {
    ...oneKeySpec,
    name: 'hgetall',
    arity: 2,
    flags: ['readonly'],
    summary: 'Returns all fields and their values.',
    differs: 'Fields are returned in byte order.',
    run: (call) => askList(call, { op: 'hall', key: word(call, 1), what: 'both' }, MAP),
  },
  {
    ...oneKeySpec,
    name: 'hkeys',
    arity: 2,
    flags: ['readonly'],
    summary: 'Returns all fields.',
    run: (call) => askList(call, { op: 'hall', key: word(call, 1), what: 'fields' }),
  },
  {
    ...oneKeySpec,
    name: 'hvals',
    arity: 2,
    flags: ['readonly'],
    summary: 'Returns the values of all fields.',
    run: (call) => askList(call, { op: 'hall', key: word(call, 1), what: 'values' }),
  },
  {
    ...oneKeySpec,
    name: 'smalti.fieldttls',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Returns whether a hash has fields with a TTL. `smalti export` uses it.',
    inTransaction: 'script',
    run: (call) =>
      readMachine(call, (machine, db) => integer(Number(machine.hasExpiringFields(word(call, 1), db)))),
  },
];

/** Runs `HSET`, or `HMSET`, which replies OK instead of a count. */
function setFields(call: Call): string | null {
  const name = word(call, 0).toLowerCase();
  if (call.words.length % 2 !== 0) return failure(wrongArity(name));
  const items = argumentPairs(call, 2);
  return submit(
    call,
    { op: 'hset', key: word(call, 1), when: 'always', expiry: 'never', items },
    (result, plain) => (name === 'hmset' && result.kind === 'integer' ? OK : plain(result)),
  );
}

/** Returns the arguments from index `from` as pairs. */
function argumentPairs({ words }: Call, from: number): readonly (readonly [string, string])[] {
  const found: [string, string][] = [];
  for (let at = from; at < words.length; at += 2) found.push([words[at] ?? '', words[at + 1] ?? '']);
  return found;
}
