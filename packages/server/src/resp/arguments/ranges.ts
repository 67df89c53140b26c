import type { KvInteger, KvQuery } from '@smalti/keyspace';
import { parseInteger } from '@smalti/keyspace/internal';
import { failure } from '../protocol/reply.ts';
import { SYNTAX_ERROR } from './arguments.ts';
import { NOT_AN_INTEGER } from './integers.ts';
import { parseScore } from './scores.ts';

const BAD_SCORE_BOUND = failure('ERR min or max is not a float');
const BAD_LEX_BOUND = failure('ERR min or max not valid string range item');
const LIMIT_BY_RANK_ERROR = failure(
  'ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX',
);
const SCORES_BY_LEX_ERROR = failure('ERR syntax error, WITHSCORES not supported in combination with BYLEX');
const MAX_NATURAL = 2 ** 32 - 1;

export type Range = Extract<KvQuery, { op: 'zrange' }>['range'];
export type RangeKind = Range['by'];

/** The parsed arguments of `ZRANGE` and its variants. */
export interface RangeOptions {
  readonly range: Range;
  readonly direction: 'up' | 'down';
  readonly offset: number;
  /** Null for no limit. */
  readonly count: number | null;
  readonly scores: boolean;
}

/** The range type and direction of a command. Each is null if the command's options choose it. */
export interface RangeCommand {
  readonly by: RangeKind | null;
  readonly direction: 'up' | 'down' | null;
}

/** Parses a range and its options from the third word on, or returns an error reply. */
export function parseRangeOptions(words: readonly string[], command: RangeCommand): RangeOptions | string {
  let { by, direction } = command;
  let limit: readonly [KvInteger, KvInteger] | null = null;
  let scores = false;
  for (let at = 4; at < words.length; at++) {
    const option = (words[at] ?? '').toLowerCase();
    if (option === 'withscores') scores = true;
    else if (option === 'limit' && at + 2 < words.length) {
      const [offset, count] = [parseInteger(words[at + 1] ?? ''), parseInteger(words[at + 2] ?? '')];
      if (offset === null || count === null) return NOT_AN_INTEGER;
      limit = [offset, count];
      at += 2;
    } else if (command.direction === null && option === 'rev') direction = 'down';
    else if (command.by === null && option === 'byscore') by = 'score';
    else if (command.by === null && option === 'bylex') by = 'lex';
    else return SYNTAX_ERROR;
  }
  by ??= 'rank';
  // `LIMIT 0 -1` counts as no limit.
  if (by === 'rank' && limit !== null && !(limit[0] === 0 && limit[1] === -1)) return LIMIT_BY_RANK_ERROR;
  if (scores && by === 'lex') return SCORES_BY_LEX_ERROR;
  const down = direction === 'down' && by !== 'rank';
  const [min, max] = [words[down ? 3 : 2] ?? '', words[down ? 2 : 3] ?? ''];
  const range = parseRange(by, min, max);
  if (typeof range === 'string') return range;
  return { range, direction: direction ?? 'up', scores, ...normalizeLimit(limit) };
}

/** A negative offset selects nothing, and a negative count selects everything. */
function normalizeLimit(
  limit: readonly [KvInteger, KvInteger] | null,
): Pick<RangeOptions, 'offset' | 'count'> {
  const [offset, count] = limit ?? [0, -1];
  if (offset < 0) return { offset: 0, count: 0 };
  return {
    offset: Math.min(Number(offset), MAX_NATURAL),
    count: count < 0 ? null : Math.min(Number(count), MAX_NATURAL),
  };
}

/** Parses the bounds of a range, or returns an error reply. */
export function parseRange(by: RangeKind, min: string, max: string): Range | string {
  if (by === 'rank') {
    const [from, to] = [parseInteger(min), parseInteger(max)];
    return from === null || to === null ? NOT_AN_INTEGER : { by, from, to };
  }
  const open = { min: min.startsWith('('), max: max.startsWith('(') };
  if (by === 'score') {
    const [lower, upper] = [parseBound(min.slice(+open.min)), parseBound(max.slice(+open.max))];
    return lower === null || upper === null ? BAD_SCORE_BOUND : { by, min: lower, max: upper, open };
  }
  if (![min, max].every((end) => /^(?:[-+]$|[[(])/.test(end))) return BAD_LEX_BOUND;
  // No member is above `+` or below `-`, so the range is empty.
  if (min === '+' || max === '-') return { by, min: '', max: '', open: { min: true, max: true } };
  return { by, min: min === '-' ? null : min.slice(1), max: max === '+' ? null : max.slice(1), open };
}

/** Redis reads an empty bound as 0. */
function parseBound(text: string): number | null {
  return text === '' ? 0 : parseScore(text);
}
