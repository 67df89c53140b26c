import type { Database } from '../../operation/database.ts';
import { Heap } from '../../operation/reads/heap.ts';
import { type Listing, limitSteps, mapSteps, type Steps } from '../../operation/reads/listing.ts';
import { ANSWER_TOO_LARGE, type KvError, type KvScored, OK } from '../../operation/result.ts';
import { memberOfOrderKey } from '../../storage/entries/number-text.ts';
import type { Content, Entry } from '../../storage/entries/types.ts';
import {
  type Combination,
  combine,
  difference,
  type Inputs,
  type Match,
  totalSize,
} from '../sets/combine.ts';
import { decodeScored, encodeScored } from './member.ts';

/**
 * A streamed union or intersection is sorted in batches, with one pass over the inputs for each batch. A
 * batch has `MIN_BATCH_MEMBERS` members, or as many more as it takes to stay within `MAX_SORT_PASSES` passes.
 * A fixed batch size would make the time quadratic.
 */
const MIN_BATCH_MEMBERS = 16_384;
const MAX_SORT_PASSES = 8;
/** The memory of one member in a batch. Its strings are shared with the state. */
const BATCH_MEMBER_BYTES = 80;

/** How a member's scores in several sets are combined. */
export type Aggregate = 'sum' | 'min' | 'max';

/** A union, intersection or difference of sorted sets and sets. The members of a set have the score 1. */
export interface CombinationSpec {
  readonly how: Combination;
  readonly keys: readonly string[];
  /** The multiplier for each key's scores. A missing weight counts as 1. */
  readonly weights: readonly number[];
  readonly aggregate: Aggregate;
}

/** A combination whose inputs are open. */
export interface OpenCombination extends CombinationSpec {
  readonly kind: 'open';
  readonly inputs: Inputs;
  /** For each input, whether it is a set without scores. */
  readonly unscored: readonly boolean[];
}

/** Opens the inputs, or returns the error. */
export function openCombination(database: Database, combined: CombinationSpec): OpenCombination | KvError {
  const inputs: (Content | null)[] = [];
  const unscored: boolean[] = [];
  for (const key of combined.keys) {
    const type = database.typeOf(key) === 'set' ? 'set' : 'zset';
    const result = database.read(key, type, (found) => {
      inputs.push(found);
      unscored.push(type === 'set');
      return OK;
    });
    if (result.kind === 'error') return result;
  }
  const toExamine = totalSize(inputs) * (combined.how === 'union' ? 1 : inputs.length);
  return database.mayLook(toExamine) ? { ...combined, kind: 'open', inputs, unscored } : ANSWER_TOO_LARGE;
}

/**
 * Yields the members of the combination in byte order. A member keeps the value from the first input that has
 * one.
 */
export function combineByMember(open: OpenCombination): Steps<KvScored> {
  return mapSteps(combine(open.how, open.inputs), (match) => scoreMatch(open, match));
}

/** Lists the first `limit` members of the combination, from the lowest score up; 0 means all. */
export function listByScore(open: OpenCombination, limit: number): Listing {
  const { how, inputs, unscored } = open;
  const unordered = (): Steps<KvScored> => limitSteps(combineByMember(open), limit);
  const [first = null, ...others] = inputs;
  if (how === 'diff') {
    // A difference keeps the scores of its first input, which is sorted already.
    const entries = (): Iterable<Entry> =>
      first === null ? [] : unscored[0] ? first.walk() : inScoreOrder(first);
    const steps = (): Steps<KvScored> =>
      mapSteps(difference(entries(), others), (match) => scoreMatch(open, match));
    return { kind: 'scored', length: null, steps: () => limitSteps(steps(), limit), unordered };
  }
  const total = totalSize(inputs);
  const batchSize = Math.max(MIN_BATCH_MEMBERS, Math.ceil(total / MAX_SORT_PASSES));
  const steps = (): Steps<KvScored> => limitSteps(sortInBatches(open, batchSize), limit);
  return {
    kind: 'scored',
    length: null,
    steps,
    unordered,
    memory: Math.min(total, batchSize) * BATCH_MEMBER_BYTES,
  };
}

/** Compares by score, and then by member. */
export function compareScored(a: KvScored, b: KvScored): number {
  return a.score - b.score || (a.member < b.member ? -1 : a.member > b.member ? 1 : 0);
}

/** Converts members to the entries of a sorted set. */
export function toEntries(members: readonly KvScored[]): readonly Entry[] {
  return members.map(({ member, score, value }) => [member, encodeScored(score, value)]);
}

/** Each pass selects the `batchSize` lowest members that come after the previous batch. */
function* sortInBatches(open: OpenCombination, batchSize: number): Steps<KvScored> {
  let last: KvScored | undefined;
  for (let more = true; more;) {
    more = false;
    const batch = new Heap<KvScored>((a, b) => compareScored(a, b) > 0);
    for (const each of combineByMember(open)) {
      yield;
      if (each === undefined || (last !== undefined && compareScored(each, last) <= 0)) continue;
      if (batch.size < batchSize) {
        batch.push(each);
      } else {
        more = true;
        if (compareScored(each, batch.top as KvScored) < 0) batch.replaceTop(each);
      }
    }
    last = batch.top;
    const descending: KvScored[] = [];
    while (batch.size > 0) {
      descending.push(batch.pop() as KvScored);
      yield;
    }
    while (descending.length > 0) yield descending.pop();
  }
}

function* inScoreOrder(set: Content): Iterable<Entry> {
  for (const [place] of set.order.walk()) {
    const member = memberOfOrderKey(place);
    yield [member, set.get(member) ?? ''];
  }
}

function scoreMatch(
  { how, weights, aggregate, unscored }: OpenCombination,
  { member, items }: Match,
): KvScored {
  let total: number | null = null;
  let value: string | null = null;
  for (const [input, item] of items) {
    const found = unscored[input] ? null : decodeScored(member, item);
    value ??= found?.value ?? null;
    const score = zeroIfNaN((found?.score ?? 1) * (how === 'diff' ? 1 : (weights[input] ?? 1)));
    if (total === null) total = score;
    else total = aggregate === 'sum' ? zeroIfNaN(total + score) : Math[aggregate](total, score);
  }
  return { member, score: total ?? 0, value };
}

/** Redis counts a result that is not a number, such as infinity times 0, as 0. */
function zeroIfNaN(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}
