import type { KvCommand } from '@smalti/keyspace';
import { failure } from '../protocol/reply.ts';
import { SYNTAX_ERROR } from './arguments.ts';
import { parseScore } from './scores.ts';

type Zadd = Extract<KvCommand, { op: 'zadd' }>;
type Zincrby = Extract<KvCommand, { op: 'zincrby' }>;

export const NOT_A_FLOAT = failure('ERR value is not a valid float');
const NX_AND_XX_ERROR = failure('ERR XX and NX options at the same time are not compatible');
const GT_LT_NX_ERROR = failure('ERR GT, LT, and/or NX options at the same time are not compatible');
const INCR_PAIRS_ERROR = failure('ERR INCR option supports a single increment-element pair');

/** Parses the arguments of `ZADD`, or returns an error reply. */
export function parseZadd(words: readonly string[]): Zadd | Zincrby | string {
  const given = new Set<string>();
  let at = 2;
  for (; at < words.length; at++) {
    const option = (words[at] ?? '').toLowerCase();
    if (!['nx', 'xx', 'gt', 'lt', 'ch', 'incr'].includes(option)) break;
    given.add(option);
  }
  const when = { nx: given.has('nx'), xx: given.has('xx'), gt: given.has('gt'), lt: given.has('lt') };
  const pairs = words.length - at;
  if (pairs === 0 || pairs % 2 !== 0) return SYNTAX_ERROR;
  if (when.nx && when.xx) return NX_AND_XX_ERROR;
  if (Number(when.gt) + Number(when.lt) + Number(when.nx) > 1) return GT_LT_NX_ERROR;
  if (given.has('incr') && pairs > 2) return INCR_PAIRS_ERROR;
  const items: [number, string, null][] = [];
  for (; at < words.length; at += 2) {
    const score = parseScore(words[at] ?? '');
    if (score === null) return NOT_A_FLOAT;
    items.push([score, words[at + 1] ?? '', null]);
  }
  const key = words[1] ?? '';
  const [first] = items;
  if (!given.has('incr') || first === undefined) {
    return { op: 'zadd', key, when, options: { changed: given.has('ch'), keep: false }, items };
  }
  const [delta, member] = first;
  return { op: 'zincrby', key, when, delta, member };
}
