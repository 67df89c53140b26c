import type { KvQuery } from '@smalti/keyspace';
import { parseInteger } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { NOT_AN_INTEGER, toNatural } from '../arguments/integers.ts';
import { parseRangeOptions } from '../arguments/ranges.ts';
import { parseScore } from '../arguments/scores.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { askList } from '../execution/reads.ts';
import { submit } from '../execution/writes.ts';
import { failure } from '../protocol/reply.ts';
import { ARRAY, COUNT, PAIRED_SCORES } from '../protocol/shapes.ts';

const sortedSetSpec = { group: 'sorted-set' } as const;
const noKeys = [0, 0, 0] as const;

type CombineArguments = Pick<Extract<KvQuery, { op: 'zcombine' }>, 'how' | 'keys' | 'weights' | 'aggregate'>;

/** The options after the keys, other than `WEIGHTS` and `AGGREGATE`. */
interface TrailingOptions {
  readonly scores: boolean;
  readonly limit: number;
}

/** The trailing option that a command accepts. */
type TrailingOptionKind = 'scores' | 'limit' | 'nothing';

/** Commands that build a sorted set from several others, or from a range of one. */
export const combinedScoreCommands: readonly RespCommand[] = [
  defineRead('zunion', 'union', 'Returns the union of sorted sets.'),
  defineRead('zinter', 'inter', 'Returns the intersection of sorted sets.'),
  defineRead('zdiff', 'diff', 'Returns the difference between the first sorted set and the others.'),
  defineStore('zunionstore', 'union', 'Stores the union of sorted sets.'),
  defineStore('zinterstore', 'inter', 'Stores the intersection of sorted sets.'),
  defineStore('zdiffstore', 'diff', 'Stores the difference between the first sorted set and the others.'),
  {
    ...sortedSetSpec,
    name: 'zintercard',
    arity: -3,
    flags: ['readonly'],
    keys: noKeys,
    summary: 'Counts the members in the intersection of sorted sets.',
    run(call) {
      const asked = parseCombined(call, 1, 'inter', 'limit');
      if (typeof asked === 'string') return asked;
      const { scores: _, ...query } = asked;
      return askList(call, { op: 'zcombine', ...query }, COUNT);
    },
  },
  {
    ...sortedSetSpec,
    name: 'zrangestore',
    arity: -5,
    flags: ['write', 'denyoom'],
    keys: [1, 2, 1],
    summary: 'Stores a range of a sorted set, by rank, score or lexicographical order.',
    run(call) {
      const asked = parseRangeOptions(call.words.slice(1), { by: null, direction: null });
      if (typeof asked === 'string') return asked;
      const { scores, ...page } = asked;
      if (scores) return SYNTAX_ERROR;
      return submit(call, { op: 'zstorerange', to: word(call, 1), key: word(call, 2), ...page });
    },
  },
];

function defineRead(name: string, how: CombineArguments['how'], summary: string): RespCommand {
  return {
    ...sortedSetSpec,
    name,
    arity: -3,
    flags: ['readonly'],
    keys: noKeys,
    summary,
    run(call) {
      const asked = parseCombined(call, 1, how, 'scores');
      if (typeof asked === 'string') return asked;
      const { scores, ...query } = asked;
      return askList(call, { op: 'zcombine', ...query }, scores ? PAIRED_SCORES : ARRAY);
    },
  };
}

function defineStore(name: string, how: CombineArguments['how'], summary: string): RespCommand {
  return {
    ...sortedSetSpec,
    name,
    arity: -4,
    flags: ['write', 'denyoom'],
    keys: [1, 1, 1],
    summary,
    run(call) {
      const asked = parseCombined(call, 2, how, 'nothing');
      if (typeof asked === 'string') return asked;
      const { scores: _, limit: __, ...combined } = asked;
      return submit(call, { op: 'zstore', to: word(call, 1), ...combined });
    },
  };
}

/**
 * Parses `numkeys key [key …] [WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX] [WITHSCORES] [LIMIT limit]` from
 * index `from`, or returns an error reply.
 */
function parseCombined(
  call: Call,
  from: number,
  how: CombineArguments['how'],
  ending: TrailingOptionKind,
): (CombineArguments & TrailingOptions) | string {
  const number = parseInteger(word(call, from));
  if (number === null) return NOT_AN_INTEGER;
  const name = word(call, 0).toLowerCase();
  if (number < 1) return failure(`ERR at least 1 input key is needed for '${name}' command`);
  if (number > call.words.length - from - 1) return SYNTAX_ERROR;
  const first = from + 1 + Number(number);
  const keys = call.words.slice(from + 1, first);
  let [weights, aggregate]: [number[], CombineArguments['aggregate']] = [[], 'sum'];
  let [scores, limit] = [false, 0];
  for (let at = first; at < call.words.length; at++) {
    const option = word(call, at).toLowerCase();
    const weighs = how !== 'diff' && ending !== 'limit';
    if (weighs && option === 'weights' && at + keys.length < call.words.length) {
      const read = call.words.slice(at + 1, at + 1 + keys.length).map(parseScore);
      if (read.includes(null)) return failure('ERR weight value is not a float');
      weights = read.map(Number);
      at += keys.length;
    } else if (weighs && option === 'aggregate' && at + 1 < call.words.length) {
      const named = (['sum', 'min', 'max'] as const).find(
        (each) => each === word(call, at + 1).toLowerCase(),
      );
      if (named === undefined) return SYNTAX_ERROR;
      aggregate = named;
      at++;
    } else if (ending === 'scores' && option === 'withscores') {
      scores = true;
    } else if (ending === 'limit' && option === 'limit' && at + 1 < call.words.length) {
      const parsed = toNatural(word(call, at + 1), "ERR LIMIT can't be negative");
      if (typeof parsed === 'string') return parsed;
      limit = parsed;
      at++;
    } else return SYNTAX_ERROR;
  }
  return { how, keys, weights, aggregate, scores, limit };
}
