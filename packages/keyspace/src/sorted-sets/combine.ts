import type { Content, Entry } from '../entries/types.ts';
import type { Database } from '../machine/database.ts';
import { type KvResult, type KvScored, OK, TOO_MUCH } from '../machine/result.ts';
import type { Combination } from '../sets/combine.ts';
import { kept, scored } from './member.ts';

/** How the scores that a member has in several sets become one. */
export type Aggregate = 'sum' | 'min' | 'max';

/** What members and scores are made of: sorted sets, and sets, whose members count as having the score 1. */
export interface Combined {
  readonly how: Combination;
  readonly keys: readonly string[];
  /** By which the scores of each are multiplied; 1 for those that are left out. */
  readonly weights: readonly number[];
  readonly aggregate: Aggregate;
}

type Source = (member: string) => KvScored | null;

/** What is made of several, by member; or the error. Members keep the value that the first has that has one. */
export function combineScored(
  database: Database,
  { how, keys, weights, aggregate }: Combined,
): readonly KvScored[] | KvResult {
  const contents: (Content | null)[] = [];
  const sources: Source[] = [];
  for (const key of keys) {
    const type = database.typeOf(key) === 'set' ? 'set' : 'zset';
    const result = database.read(key, type, (found) => {
      contents.push(found);
      sources.push((member) => {
        const item = found?.get(member);
        if (item === undefined) return null;
        return type === 'set' ? { member, score: 1, value: null } : scored(member, item);
      });
      return OK;
    });
    if (result.kind === 'error') return result;
  }
  const size = contents.reduce((sum, each) => sum + (each?.size ?? 0), 0);
  if (!database.mayLook(size * (how === 'union' ? 1 : keys.length))) return TOO_MUCH;
  const found: KvScored[] = [];
  for (const member of candidates(how, contents)) {
    const all = sources.map((source) => source(member));
    const isIn =
      how === 'inter' ? !all.includes(null) : how === 'union' || all.slice(1).every((each) => each === null);
    if (!isIn) continue;
    const score = how === 'diff' ? (all[0]?.score ?? 0) : scoreOf(all, weights, aggregate);
    found.push({ member, score, value: all.find((each) => each?.value != null)?.value ?? null });
  }
  return found;
}

/** As entries of a sorted set. */
export function entriesOf(members: readonly KvScored[]): readonly Entry[] {
  return members.map(({ member, score, value }) => [member, kept(score, value)]);
}

/** Members that may be in it, in byte order. */
function candidates(how: Combination, contents: readonly (Content | null)[]): Iterable<string> {
  if (how === 'union') {
    const all = new Set<string>();
    for (const each of contents) for (const [member] of each?.walk() ?? []) all.add(member);
    return [...all].sort();
  }
  const [first = null] = contents;
  const least = how === 'diff' ? first : contents.toSorted((a, b) => (a?.size ?? 0) - (b?.size ?? 0))[0];
  return [...(least?.walk() ?? [])].map(([member]) => member);
}

function scoreOf(
  all: readonly (KvScored | null)[],
  weights: readonly number[],
  aggregate: Aggregate,
): number {
  const scores = all.flatMap((each, at) => (each === null ? [] : [aNumber(each.score * (weights[at] ?? 1))]));
  if (aggregate === 'min') return Math.min(...scores);
  if (aggregate === 'max') return Math.max(...scores);
  return scores.reduce((sum, score) => aNumber(sum + score));
}

/** As Redis has it, what is no number counts as 0. */
function aNumber(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}
