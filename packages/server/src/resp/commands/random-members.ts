import { randomInt } from 'node:crypto';
import { parseInteger } from '@smalti/keyspace';
import { SYNTAX } from '../arguments/arguments.ts';
import { NOT_AN_INTEGER } from '../arguments/integers.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { askList } from '../execution/reads.ts';
import { ARRAY, FIELDS, firstOf, nameOrNil, PAIRED_FIELDS, PAIRED_SCORES } from '../protocol/shapes.ts';

const oneKey = { keys: [1, 1, 1], since: 3, flags: ['readonly'], arity: -2 } as const;

const FIRST = firstOf(nameOrNil);

/** Returns a random seed. It is sent with the command, so that every replica makes the same choice. */
export function seed(): number {
  return randomInt(2 ** 32);
}

/** Commands that return random fields and members. */
export const randomMemberCommands: readonly RespCommand[] = [
  {
    ...oneKey,
    name: 'hrandfield',
    group: 'hash',
    summary: 'Returns random fields of a hash.',
    run(call) {
      const asked = parse(call, 'withvalues');
      if (typeof asked === 'string') return asked;
      const { count, more } = asked;
      const query = { op: 'hrandom', key: word(call, 1), seed: seed(), count: count ?? 1 } as const;
      return askList(call, query, count === null ? FIRST : more ? PAIRED_FIELDS : FIELDS);
    },
  },
  {
    ...oneKey,
    name: 'zrandmember',
    group: 'sorted-set',
    summary: 'Returns random members of a sorted set.',
    run(call) {
      const asked = parse(call, 'withscores');
      if (typeof asked === 'string') return asked;
      const { count, more } = asked;
      const query = { op: 'zrandom', key: word(call, 1), seed: seed(), count: count ?? 1 } as const;
      return askList(call, query, count === null ? FIRST : more ? PAIRED_SCORES : ARRAY);
    },
  },
];

/** Parses `key [count [option]]`. `count` is null for a single result, and `more` is true if the client asked for values or scores. */
function parse(
  { words }: Call,
  option: string,
): { readonly count: ReturnType<typeof parseInteger>; readonly more: boolean } | string {
  const [, , number, modifier, ...others] = words;
  if (number === undefined) return { count: null, more: false };
  const count = parseInteger(number);
  if (count === null) return NOT_AN_INTEGER;
  if (others.length > 0 || (modifier !== undefined && modifier.toLowerCase() !== option)) return SYNTAX;
  return { count, more: modifier !== undefined };
}
