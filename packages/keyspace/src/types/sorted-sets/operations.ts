import { putCollection } from '../../operation/collections/put-collection.ts';
import { removeMembers, shouldRebuild } from '../../operation/collections/remove-members.ts';
import {
  answerCost,
  costAt,
  costAtFirst,
  FREE,
  plusWork,
  rangeRemovalCost,
  sampleCost,
  sortingWork,
  storeCost,
  WRITE_WORK,
} from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { emitChange, emitStore, emitsOnKey } from '../../operation/events.ts';
import {
  flags,
  float,
  integer,
  list,
  natural,
  oneOf,
  optional,
  text,
  tuple,
} from '../../operation/fields.ts';
import { defineCommand, defineListQuery, defineQuery } from '../../operation/operation.ts';
import { answerScored } from '../../operation/reads/answer.ts';
import { mapSteps, runToArray, type Steps, scoredListing } from '../../operation/reads/listing.ts';
import { chooseRandomMembers, sample } from '../../operation/reads/random-members.ts';
import { ANSWER_TOO_LARGE, error, type KvResult, type KvScored, NONE } from '../../operation/result.ts';
import { readsKey, readsKeys, storesAt, writesKey, writesKeys } from '../../operation/touches.ts';
import { DATA_TYPES } from '../../storage/data-types.ts';
import { memberOfOrderKey } from '../../storage/entries/number-text.ts';
import type { Content } from '../../storage/entries/types.ts';
import { combinationCost } from '../sets/combine.ts';
import { combineByMember, compareScored, listByScore, openCombination, toEntries } from './combine.ts';
import { decodeScored, encodeScored } from './member.ts';
import { findRange, type Range, type ResolvedRange, range } from './range.ts';

const NOT_A_NUMBER = error('ERR resulting score is not a number (NaN)');
const direction = oneOf(['up', 'down']);

/**
 * The conditions for setting a score: the member is absent (`nx`) or exists (`xx`), or the score rises (`gt`)
 * or falls (`lt`). `gt` and `lt` never block new members.
 */
const when = flags(['nx', 'xx', 'gt', 'lt']);
interface ScoreConditions {
  readonly nx: boolean;
  readonly xx: boolean;
  readonly gt: boolean;
  readonly lt: boolean;
}

/**
 * Sets the scores and optional values of members. A null value keeps the previous value, and `keep` keeps the
 * previous score. The result counts the new members and, with `changed`, also the updated ones.
 */
const zadd = defineCommand({
  op: 'zadd',
  number: 100,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: true,
  mayBeNoOp: true,
  fields: {
    key: text,
    when,
    options: flags(['changed', 'keep']),
    items: list(tuple(float, text, optional(text))),
  },
  events: emitsOnKey('z', 'zadd'),
  run(database, { key, when, options, items }) {
    return database.change(key, 'zset', (set) => {
      let added = 0;
      let changed = 0;
      for (const { 0: score, 1: member, 2: value } of items) {
        const before = lookUp(set, member);
        if (!maySetScore(when, before, score)) continue;
        const next = before !== null && (options.keep || before.score === score) ? before.score : score;
        const held = value ?? before?.value ?? null;
        if (before !== null && next === before.score && held === before.value) continue;
        set.set(member, encodeScored(next, held));
        if (before === null) added++;
        else changed++;
      }
      return { kind: 'integer', value: options.changed ? added + changed : added };
    });
  },
});

/**
 * Adds to a score, which counts as 0 if the member is absent. The result is the new score, or null if it was
 * not set.
 */
const zincrby = defineCommand({
  op: 'zincrby',
  number: 101,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: true,
  fields: { key: text, when, delta: float, member: text },
  events: emitsOnKey('z', 'zincr'),
  run(database, { key, when, delta, member }) {
    return database.change(key, 'zset', (set) => {
      const before = lookUp(set, member);
      const score = (before?.score ?? 0) + delta;
      if (before !== null && when.nx) return NONE;
      if (Number.isNaN(score)) return NOT_A_NUMBER;
      if (!maySetScore(when, before, score)) return NONE;
      if (before?.score !== score) set.set(member, encodeScored(score, before?.value ?? null));
      return { kind: 'float', value: score };
    });
  },
});

/** Removes members. The result counts those that existed. */
const zrem = defineCommand({
  op: 'zrem',
  number: 102,
  since: 3,
  touches: writesKey,
  batches: true,
  mayBeNoOp: true,
  fields: { key: text, members: list(text) },
  events: emitsOnKey('z', 'zrem'),
  run(database, { key, members }) {
    return database.change(key, 'zset', (set) => {
      return { kind: 'integer', value: members.filter((member) => set.delete(member)).length };
    });
  },
});

/** Removes a range of members, and counts them. */
const zremrange = defineCommand({
  op: 'zremrange',
  number: 103,
  since: 3,
  touches: writesKey,
  batches: false,
  mayBeNoOp: true,
  fields: { key: text, range },
  events: ({ key, range }, at) => emitChange(at(key), 'z', `zremrangeby${range.by}`),
  cost: (database, { key, range }) =>
    costAt(database, key, 'zset', (set) => {
      const { from, end } = findRange(set, range);
      return rangeRemovalCost('zset', end - from, set.size);
    }),
  run(database, { key, range }) {
    return database.change(key, 'zset', (set) => {
      const found = findRange(set, range);
      const count = found.end - found.from;
      if (shouldRebuild(set, count)) {
        const before = walkMembers(set, { ...found, from: 0, end: found.from }, false);
        const after = walkMembers(set, { ...found, from: found.end, end: set.size }, false);
        set.refill([...before, ...after].sort().map((member) => [member, set.get(member) ?? '']));
      } else {
        removeMembers(set, [...walkMembers(set, found, false)]);
      }
      return { kind: 'integer', value: count };
    });
  },
});

/** Pops `count` members with the lowest or highest scores from the first of the sorted sets that exists. */
const zpop = defineCommand({
  op: 'zpop',
  number: 104,
  since: 3,
  touches: writesKeys,
  batches: false,
  mayBeNoOp: true,
  fields: { keys: list(text), side: oneOf(['min', 'max']), count: natural },
  events({ keys, side }, at) {
    for (const key of new Set(keys)) emitChange(at(key), 'z', `zpop${side}`);
  },
  cost: (database, { keys, side, count }, maxWork) =>
    costAtFirst(database, keys, 'zset', (set) =>
      answerCost(lookUpAll(set, membersAtEnd(set, side, count)), maxWork, WRITE_WORK.zset),
    ),
  run(database, { keys, side, count }) {
    for (const key of keys) {
      const result = database.change(key, 'zset', (set) => {
        if (set.size === 0) return NONE;
        const members = [...membersAtEnd(set, side, count)];
        const answer = answerWith(database, key, set, members);
        if (answer.kind !== 'error') removeMembers(set, members);
        return answer;
      });
      if (result !== NONE) return result;
    }
    return { kind: 'scored', key: null, members: [] };
  },
});

/** The fields that describe a union, intersection or difference of sorted sets: see `CombinationSpec`. */
const combinationFields = {
  how: oneOf(['inter', 'union', 'diff']),
  keys: list(text),
  weights: list(float),
  aggregate: oneOf(['sum', 'min', 'max']),
};

/**
 * Stores a union, intersection or difference of sorted sets at `to`, replacing any value there. The result is
 * the number of members stored.
 */
const zstore = defineCommand({
  op: 'zstore',
  number: 105,
  since: 3,
  touches: storesAt,
  grows: true,
  batches: false,
  fields: { to: text, ...combinationFields },
  events: ({ to, how }, at) => emitStore(at(to), 'z', `z${how}store`),
  cost(database, { to, ...asked }, maxWork) {
    const open = openCombination(database, asked);
    if (open.kind === 'error') return FREE;
    return combinationCost(open.how, open.inputs, maxWork, (left) =>
      storeCost(database, to, 'zset', combineByMember(open), left),
    );
  },
  run(database, { to, ...asked }) {
    const open = openCombination(database, asked);
    return open.kind === 'error'
      ? open
      : putCollection(database, to, 'zset', toEntries(runToArray(combineByMember(open))));
  },
});

/**
 * Selects members as `zrange` does, and stores them at `to`, replacing any value there. The result is the
 * number of members stored.
 */
const zstorerange = defineCommand({
  op: 'zstorerange',
  number: 106,
  since: 3,
  touches: storesAt,
  grows: true,
  batches: false,
  fields: { to: text, key: text, range, direction, offset: natural, count: optional(natural) },
  events: ({ to }, at) => emitStore(at(to), 'z', 'zrangestore'),
  cost: (database, { to, key, ...asked }, maxWork) =>
    costAt(database, key, 'zset', (set) => {
      const page = resolvePage(set, asked);
      const work = sortingWork(page.end - page.from);
      if (work > maxWork) return { work };
      const members = mapSteps(walkMembers(set, page, false), (member) => lookUp(set, member) as KvScored);
      return plusWork(storeCost(database, to, 'zset', members, maxWork - work), work);
    }),
  run(database, { to, key, ...asked }) {
    const found: KvScored[] = [];
    const result = database.read(key, 'zset', (set): KvResult => {
      if (set === null) return NONE;
      const page = resolvePage(set, asked);
      if (!database.mayLook(page.end - page.from)) return ANSWER_TOO_LARGE;
      for (const member of walkMembers(set, page, false)) found.push(lookUp(set, member) as KvScored);
      return NONE;
    });
    if (result.kind === 'error') return result;
    found.sort((a, b) => (a.member < b.member ? -1 : 1));
    return putCollection(database, to, 'zset', toEntries(found));
  },
});

/** Returns the scores and values of members, with null for absent ones. */
const zget = defineListQuery({
  op: 'zget',
  number: 50,
  since: 3,
  touches: readsKey,
  fields: { key: text, members: list(text) },
  list(database, { key, members }) {
    return database.read(key, 'zset', (set) => scoredListing(members.length, () => lookUpAll(set, members)));
  },
});

/**
 * Returns the members of a range in ascending or descending order. It skips `offset` members, and returns at
 * most `count`, or all if `count` is null.
 */
const zrange = defineListQuery({
  op: 'zrange',
  number: 51,
  since: 3,
  touches: readsKey,
  fields: { key: text, range, direction, offset: natural, count: optional(natural) },
  list(database, { key, range, direction, offset, count }) {
    return database.read(key, 'zset', (set) => {
      if (set === null) return scoredListing(0, () => []);
      const page = resolvePage(set, { range, direction, offset, count });
      return scoredListing(page.end - page.from, () =>
        lookUpAll(set, walkMembers(set, page, direction === 'down')),
      );
    });
  },
});

/**
 * Returns up to `limit` members (0 for all) of a union, intersection or difference of sorted sets, lowest
 * score first.
 */
const zcombine = defineQuery({
  op: 'zcombine',
  number: 54,
  since: 3,
  touches: readsKeys,
  fields: { ...combinationFields, limit: natural },
  cost(database, asked, maxWork) {
    const open = openCombination(database, asked);
    if (open.kind === 'error') return FREE;
    // All members are sorted, whatever the limit is.
    return combinationCost(open.how, open.inputs, maxWork, (left) => answerCost(combineByMember(open), left));
  },
  run(database, { limit, ...asked }) {
    const open = openCombination(database, asked);
    if (open.kind === 'error') return open;
    const members = runToArray(combineByMember(open)).sort(compareScored);
    return answerScored(database, null, limit === 0 ? members : members.slice(0, limit));
  },
  list(database, { limit, ...asked }) {
    const open = openCombination(database, asked);
    return open.kind === 'error' ? open : listByScore(open, limit);
  },
});

/** Returns `count` distinct random members. A negative `count` allows repetitions. */
const zrandom = defineQuery({
  op: 'zrandom',
  number: 55,
  since: 3,
  touches: readsKey,
  fields: { key: text, seed: natural, count: integer },
  cost: (database, { key, count }) => costAt(database, key, 'zset', (set) => sampleCost(set, Number(count))),
  run(database, { key, seed, count }) {
    return database.read(key, 'zset', (set) => {
      const chosen = set === null ? [] : chooseRandomMembers(database, set, seed, Number(count));
      return chosen === null ? ANSWER_TOO_LARGE : answerWith(database, null, set, chosen);
    });
  },
  list(database, { key, seed, count }) {
    const chosen = database.read(key, 'zset', (set) => sample(database, set, seed, Number(count)));
    if (chosen.kind === 'error') return chosen;
    return scoredListing(chosen.length, () =>
      mapSteps(chosen.steps(), ([member, item]) => decodeScored(member, item)),
    );
  },
});

/** Counts the members of a range. */
const zcount = defineQuery({
  op: 'zcount',
  number: 52,
  since: 3,
  touches: readsKey,
  fields: { key: text, range },
  run(database, { key, range }) {
    return database.read(key, 'zset', (set) => {
      if (set === null) return { kind: 'integer', value: 0 };
      const { from, end } = findRange(set, range);
      return { kind: 'integer', value: end - from };
    });
  },
});

/** Returns the member's rank in ascending or descending order of score; null if the member is absent. */
const zrank = defineQuery({
  op: 'zrank',
  number: 53,
  since: 3,
  touches: readsKey,
  fields: { key: text, member: text, direction },
  run(database, { key, member, direction }) {
    return database.read(key, 'zset', (set) => {
      const item = set?.get(member);
      if (set === null || item === undefined) return NONE;
      const rank = set.order.rank(DATA_TYPES.zset.orderOf(member, item) ?? '');
      return { kind: 'integer', value: direction === 'up' ? rank : set.size - 1 - rank };
    });
  },
});

/** Returns the member's score and value; null if the member is absent. */
function lookUp(set: Content, member: string): KvScored | null {
  const item = set.get(member);
  return item === undefined ? null : decodeScored(member, item);
}

function maySetScore(when: ScoreConditions, before: KvScored | null, score: number): boolean {
  if (before === null) return !when.xx;
  return !when.nx && !(when.gt && score <= before.score) && !(when.lt && score >= before.score);
}

/** A part of a range, as `zrange` asks for it. */
interface PageRequest {
  readonly range: Range;
  readonly direction: 'up' | 'down';
  readonly offset: number;
  readonly count: number | null;
}

function resolvePage(set: Content, { range, direction, offset, count }: PageRequest): ResolvedRange {
  const down = direction === 'down';
  const { order, from, end } = findRange(set, range, down);
  const max = Math.min(count ?? end - from, Math.max(0, end - from - offset));
  const first = down ? end - offset - max : from + offset;
  return { order, from: first, end: first + max };
}

function membersAtEnd(set: Content, side: 'min' | 'max', count: number): Iterable<string> {
  const from = side === 'max' ? Math.max(0, set.size - count) : 0;
  return walkMembers(set, { order: set.order, from, end: Math.min(set.size, from + count) }, side === 'max');
}

function* walkMembers(set: Content, { order, from, end }: ResolvedRange, down: boolean): Iterable<string> {
  let left = end - from;
  if (left <= 0) return;
  for (const [place] of order.walk(down ? end - 1 : from, down)) {
    yield order === set ? place : memberOfOrderKey(place);
    if (--left === 0) return;
  }
}

/**
 * Returns the score and value of each member, or `ANSWER_TOO_LARGE` if they exceed the log entry's answer
 * limit.
 */
function answerWith(
  database: Database,
  key: string | null,
  set: Content | null,
  members: Iterable<string>,
): KvResult {
  return answerScored(database, key, lookUpAll(set, members));
}

function lookUpAll(set: Content | null, members: Iterable<string>): Steps<KvScored | null> {
  return mapSteps(members, (member) => (set === null ? null : lookUp(set, member)));
}

/** Commands and queries of sorted sets. */
export const sortedSetCommands = [zadd, zincrby, zrem, zremrange, zpop, zstore, zstorerange] as const;
export const sortedSetQueries = [zget, zrange, zcount, zrank, zcombine, zrandom] as const;
