import { randomInt } from 'node:crypto';
import { type KvResult, parseInteger } from '@smalti/keyspace';
import { array, bulk, sharingArray } from '../reply.ts';
import { ask } from './calls.ts';
import { type Call, type Render, type RespCommand, word } from './command.ts';
import { NOT_AN_INTEGER } from './integers.ts';
import { SYNTAX } from './set-options.ts';
import { asMembers } from './shapes.ts';

const one = { keys: [1, 1, 1], since: 3, flags: ['readonly'], arity: -2 } as const;

/** Chance comes with the command, so that every replica chooses the same. */
export function seed(): number {
  return randomInt(2 ** 32);
}

/** Commands that give fields and members by chance. */
export const chanceCommands: readonly RespCommand[] = [
  {
    ...one,
    name: 'hrandfield',
    group: 'hash',
    summary: 'Returns fields by chance.',
    run(call) {
      const asked = parse(call, 'withvalues');
      if (typeof asked === 'string') return asked;
      const { count, more } = asked;
      const query = { op: 'hrandom', key: word(call, 1), seed: seed(), count: count ?? 1 } as const;
      return ask(call, query, count === null ? first : fields(call, more));
    },
  },
  {
    ...one,
    name: 'zrandmember',
    group: 'sorted-set',
    summary: 'Returns members of a sorted set by chance.',
    run(call) {
      const asked = parse(call, 'withscores');
      if (typeof asked === 'string') return asked;
      const { count, more } = asked;
      const query = { op: 'zrandom', key: word(call, 1), seed: seed(), count: count ?? 1 } as const;
      return ask(call, query, count === null ? first : asMembers(call, more ? 'pairs' : 'alone'));
    },
  },
];

/** `key [count [option]]`: how many, null for one alone, and whether what belongs to them is wanted. */
function parse(
  { words }: Call,
  option: string,
): { readonly count: ReturnType<typeof parseInteger>; readonly more: boolean } | string {
  const [, , number, said, ...others] = words;
  if (number === undefined) return { count: null, more: false };
  const count = parseInteger(number);
  if (count === null) return NOT_AN_INTEGER;
  if (others.length > 0 || (said !== undefined && said.toLowerCase() !== option)) return SYNTAX;
  return { count, more: said !== undefined };
}

const first: Render = (result, plain) => {
  const found: KvResult = { kind: 'value', value: nameIn(result) };
  return result.kind === 'error' ? plain(result) : plain(found);
};

function nameIn(result: KvResult): string | null {
  if (result.kind === 'scored') return result.members[0]?.member ?? null;
  return result.kind === 'values' ? (result.values[0] ?? null) : null;
}

/** Each field alone, or with its value behind it: as pairs where the protocol has them. */
function fields({ connection }: Call, more: boolean): Render {
  return (result, plain) => {
    if (result.kind !== 'values') return plain(result);
    const names = result.values.filter((_, at) => at % 2 === 0);
    if (!more) return plain({ kind: 'values', values: names });
    if (connection.protocol === 2) return plain(result);
    const pairs = names.map((name, at) => array([bulk(name ?? ''), bulk(result.values[2 * at + 1] ?? '')]));
    return sharingArray(pairs);
  };
}
