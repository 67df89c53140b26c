import { randomInt } from 'node:crypto';
import { parseInteger } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { NOT_AN_INTEGER } from '../arguments/integers.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { askList } from '../execution/reads.ts';
import { ARRAY, FIELDS, firstOf, nameOrNil, PAIRED_FIELDS, PAIRED_SCORES } from '../protocol/shapes.ts';

const oneKeySpec = { keys: [1, 1, 1], flags: ['readonly'], arity: -2 } as const;

const FIRST_ITEM_SHAPE = firstOf(nameOrNil);

/** Returns a random seed. It is sent with the command, so that every replica makes the same choice. */
export function randomSeed(): number {
  return randomInt(2 ** 32);
}

/** Commands that return random fields and members. */
export const randomMemberCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'hrandfield',
    group: 'hash',
    summary: 'Returns random fields of a hash.',
    run(call) {
      const asked = parseCountOptions(call, 'withvalues');
      if (typeof asked === 'string') return asked;
      const { count, more } = asked;
      const query = { op: 'hrandom', key: word(call, 1), seed: randomSeed(), count: count ?? 1 } as const;
      return askList(call, query, count === null ? FIRST_ITEM_SHAPE : more ? PAIRED_FIELDS : FIELDS);
    },
  },
  {
    ...oneKeySpec,
    name: 'zrandmember',
    group: 'sorted-set',
    summary: 'Returns random members of a sorted set.',
    run(call) {
      const asked = parseCountOptions(call, 'withscores');
      if (typeof asked === 'string') return asked;
      const { count, more } = asked;
      const query = { op: 'zrandom', key: word(call, 1), seed: randomSeed(), count: count ?? 1 } as const;
      return askList(call, query, count === null ? FIRST_ITEM_SHAPE : more ? PAIRED_SCORES : ARRAY);
    },
  },
];

/**
 * Parses `key [count [option]]`. `count` is null for a single result, and `more` is true if the client asked
 * for values or scores.
 */
function parseCountOptions(
  { words }: Call,
  option: string,
): { readonly count: ReturnType<typeof parseInteger>; readonly more: boolean } | string {
  const [, , number, modifier, ...others] = words;
  if (number === undefined) return { count: null, more: false };
  const count = parseInteger(number);
  if (count === null) return NOT_AN_INTEGER;
  if (others.length > 0 || (modifier !== undefined && modifier.toLowerCase() !== option)) return SYNTAX_ERROR;
  return { count, more: modifier !== undefined };
}
