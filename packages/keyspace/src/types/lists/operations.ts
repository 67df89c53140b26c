import { removeMembers, shouldRebuild } from '../../operation/collections/remove-members.ts';
import { resolveRank, resolveSpan, type Span } from '../../operation/collections/span.ts';
import {
  answerCost,
  type Cost,
  costAt,
  costAtFirst,
  itemsCost,
  plusWork,
  rangeRemovalCost,
  rebuildCost,
  removalCost,
  SCAN_WORK,
  WRITE_WORK,
} from '../../operation/cost.ts';
import { emitChange, emitsOnKey, keyExists } from '../../operation/events.ts';
import { integer, list, natural, oneOf, optional, text } from '../../operation/fields.ts';
import { defineCommand, defineListQuery } from '../../operation/operation.ts';
import { answerWith } from '../../operation/reads/answer.ts';
import { limitSteps, mapSteps, runToArray, type Steps, valueListing } from '../../operation/reads/listing.ts';
import { ANSWER_TOO_LARGE, type KvResult, NO, NO_INDEX, NO_KEY, NONE, OK } from '../../operation/result.ts';
import { movesKey, readsKey, writesKey, writesKeys } from '../../operation/touches.ts';
import type { Content, Draft, Entry } from '../../storage/entries/types.ts';
import type { KvInteger } from '../../storage/values/integer.ts';
import { textOf } from '../../storage/values/item.ts';
import { insertAt, MOVES_PER_INSERT, push as pushTo } from './places.ts';

const side = oneOf(['left', 'right']);
type Side = 'left' | 'right';

/**
 * Pushes elements onto one end, in order; with `xx` only if the list exists. The result is the list's length.
 */
const push = defineCommand({
  op: 'push',
  number: 80,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: true,
  fields: { key: text, side, when: oneOf(['always', 'xx']), values: list(text) },
  events: ({ key, side }, at) => emitChange(at(key), 'l', `${side[0]}push`),
  run(database, { key, side, when, values }) {
    return database.change(key, 'list', (found) => {
      if (when === 'always' || found.size > 0) pushTo(found, values, side === 'left' ? -1 : 1);
      return { kind: 'integer', value: found.size };
    });
  },
});

/**
 * Pops `count` elements (default 1) from one end of the first of the lists that exists. The result is that
 * list's key followed by the elements, or null if no list exists.
 */
const pop = defineCommand({
  op: 'pop',
  number: 81,
  since: 3,
  touches: writesKeys,
  batches: false,
  mayBeNoOp: true,
  fields: { keys: list(text), side, count: optional(natural) },
  events({ keys, side }, at) {
    for (const key of new Set(keys)) emitChange(at(key), 'l', `${side[0]}pop`);
  },
  cost: (database, { keys, side, count }, maxWork) =>
    costAtFirst(database, keys, 'list', (found) =>
      answerCost(walkElements(found, ranksAtEnd(found, side, count ?? 1), false), maxWork, WRITE_WORK.list),
    ),
  run(database, { keys, side, count }) {
    for (const key of keys) {
      const result = database.change(key, 'list', (found) => {
        if (found.size === 0) return NONE;
        const taken = ranksAtEnd(found, side, count ?? 1);
        const values = readElements(found, taken, side === 'right');
        const answer = answerWith(database, [key, ...values]);
        if (answer.kind !== 'error') removeRanks(found, taken);
        return answer;
      });
      if (result !== NONE) return result;
    }
    return NONE;
  },
});

/** Replaces the element at an index. */
const lset = defineCommand({
  op: 'lset',
  number: 82,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: false,
  fields: { key: text, index: integer, value: text },
  events: emitsOnKey('l', 'lset'),
  run(database, { key, index, value }) {
    return database.change(key, 'list', (found) => {
      if (found.size === 0) return NO_KEY;
      const entry = found.at(resolveRank(index, found.size));
      if (entry === undefined) return NO_INDEX;
      found.set(entry[0], value);
      return OK;
    });
  },
});

/**
 * Inserts an element next to the first one that equals `pivot`. The result is the new length, -1 if the pivot
 * is not found, or 0 if the list is absent.
 */
const linsert = defineCommand({
  op: 'linsert',
  number: 83,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: false,
  fields: { key: text, where: oneOf(['before', 'after']), pivot: text, value: text },
  events: emitsOnKey('l', 'linsert'),
  cost: (database, { key, pivot }, maxWork) =>
    costAt(database, key, 'list', (found) => searchCost(found, pivot, 1, false, maxWork).cost),
  run(database, { key, where, pivot, value }) {
    return database.change(key, 'list', (found) => {
      if (found.size === 0) return NO;
      if (!database.mayLook(found.size)) return ANSWER_TOO_LARGE;
      const [rank] = runToArray(limitSteps(findRanks(found, pivot, 1), 1));
      if (rank === undefined) return { kind: 'integer', value: -1 };
      insertAt(found, where === 'before' ? rank : rank + 1, [value]);
      return { kind: 'integer', value: found.size };
    });
  },
});

/**
 * Removes up to `count` elements that equal `value`: from the head, or from the tail if `count` is negative.
 * 0 removes all.
 */
const lrem = defineCommand({
  op: 'lrem',
  number: 84,
  since: 3,
  touches: writesKey,
  batches: false,
  mayBeNoOp: true,
  fields: { key: text, count: integer, value: text },
  events: emitsOnKey('l', 'lrem'),
  cost: (database, { key, count, value }, maxWork) =>
    costAt(database, key, 'list', (found) => {
      const { matches, cost } = searchCost(found, value, Math.abs(Number(count)), count < 0, maxWork);
      return plusWork(removalCost('list', matches), cost.work);
    }),
  run(database, { key, count, value }) {
    return database.change(key, 'list', (found) => {
      if (!database.mayLook(found.size)) return ANSWER_TOO_LARGE;
      const max = count === 0 ? found.size : Math.abs(Number(count));
      const members: string[] = [];
      for (const [member, item] of found.walk(count < 0 ? found.size - 1 : 0, count < 0)) {
        if (item === value && members.push(member) === max) break;
      }
      removeMembers(found, members);
      return { kind: 'integer', value: members.length };
    });
  },
});

/** Trims the list to the inclusive range from `from` to `to`. */
const ltrim = defineCommand({
  op: 'ltrim',
  number: 85,
  since: 3,
  touches: writesKey,
  batches: false,
  fields: { key: text, from: integer, to: integer },
  // Redis emits this event even if the trim removes nothing.
  events: ({ key }, at) => emitChange({ ...at(key), isWritten: keyExists(at(key).before) }, 'l', 'ltrim'),
  cost: (database, { key, from, to }) =>
    costAt(database, key, 'list', ({ size }) => {
      const kept = resolveSpan(from, to, size);
      return rangeRemovalCost('list', size - (kept.end - kept.from), size);
    }),
  run(database, { key, from, to }) {
    return database.change(key, 'list', (found) => {
      const kept = resolveSpan(from, to, found.size);
      const { size } = found;
      if (shouldRebuild(found, size - (kept.end - kept.from))) {
        found.refill(walkEntries(found, kept));
        return OK;
      }
      removeRanks(found, { from: kept.end, end: size });
      removeRanks(found, { from: 0, end: kept.from });
      return OK;
    });
  },
});

/**
 * Pops an element from one list and pushes it onto another, or the same one. The result is the element, or
 * null.
 */
const lmove = defineCommand({
  op: 'lmove',
  number: 86,
  since: 3,
  touches: movesKey,
  grows: true,
  batches: false,
  mayBeNoOp: true,
  fields: { key: text, to: text, from: side, side },
  events({ key, to, from, side }, at) {
    emitChange(at(to), 'l', `${side[0]}push`);
    emitChange(at(key), 'l', `${from[0]}pop`);
  },
  run(database, { key, to, from, side }) {
    const end = database.read(
      key,
      'list',
      (found) => found?.at(from === 'left' ? 0 : found.size - 1) ?? NONE,
    );
    if ('kind' in end) return end;
    const value = textOf(end[1]);
    if (!database.mayAnswer(1, value.length)) return ANSWER_TOO_LARGE;
    const put = (found: Draft): KvResult => {
      pushTo(found, [value], side === 'left' ? -1 : 1);
      return { kind: 'value', value };
    };
    const take = (found: Draft): KvResult => {
      found.delete(end[0]);
      return OK;
    };
    if (key === to) {
      return database.change(key, 'list', (found) => {
        take(found);
        return put(found);
      });
    }
    const result = database.change(to, 'list', put);
    if (result.kind !== 'error') database.change(key, 'list', take);
    return result;
  },
});

/**
 * Removes `remove` elements starting at `index`, and inserts `values` there. The result is the removed
 * elements.
 */
const splice = defineCommand({
  op: 'splice',
  number: 87,
  since: 3,
  touches: writesKey,
  grows: ({ values }) => values.length > 0,
  batches: false,
  fields: { key: text, index: integer, remove: natural, values: list(text) },
  events: ({ key, values }, at) => emitChange(at(key), 'l', values.length > 0 ? 'linsert' : 'lrem'),
  cost: (database, { key, index, remove, values }, maxWork) =>
    costAt(database, key, 'list', (found) => {
      const from = Math.max(0, resolveRank(index, found.size));
      const end = Math.min(found.size, from + remove);
      // An insertion in the middle of the list may reposition neighbouring elements to make room.
      const moved = from > 0 && end < found.size ? Math.min(found.size, values.length * MOVES_PER_INSERT) : 0;
      const moving = rebuildCost('list', moved);
      const removing = answerCost(walkElements(found, { from, end }, false), maxWork, WRITE_WORK.list);
      return { ...moving, ...plusWork(removing, moving.work) };
    }),
  run(database, { key, index, remove, values }) {
    return database.change(key, 'list', (found) => {
      const from = resolveRank(index, found.size);
      if (from < 0 || from > found.size) return NO_INDEX;
      const removed = { from, end: Math.min(found.size, from + remove) };
      const answer = answerWith(database, readElements(found, removed, false));
      if (answer.kind === 'error') return answer;
      removeRanks(found, removed);
      insertAt(found, from, values);
      return answer;
    });
  },
});

/** Swaps two elements. */
const lswap = defineCommand({
  op: 'lswap',
  number: 88,
  since: 3,
  touches: writesKey,
  batches: false,
  fields: { key: text, a: integer, b: integer },
  events: emitsOnKey('l', 'lset'),
  run(database, { key, a, b }) {
    return database.change(key, 'list', (found) => {
      if (found.size === 0) return NO_KEY;
      const [first, second] = [found.at(resolveRank(a, found.size)), found.at(resolveRank(b, found.size))];
      if (first === undefined || second === undefined) return NO_INDEX;
      found.set(first[0], second[1]);
      found.set(second[0], first[1]);
      return OK;
    });
  },
});

/** Returns the elements in the inclusive range from `from` to `to`. */
const lrange = defineListQuery({
  op: 'lrange',
  number: 34,
  since: 3,
  touches: readsKey,
  client: { mirror: 'list' },
  fields: { key: text, from: integer, to: integer },
  list(database, { key, from, to }) {
    return database.read(key, 'list', (found) => {
      const span = resolveSpan(from, to, found?.size ?? 0);
      return valueListing(span.end - span.from, () =>
        found === null ? [] : walkElements(found, span, false),
      );
    });
  },
});

/**
 * Returns the indexes of the elements that equal `value`, as decimal strings. It starts at the `rank`th
 * match, counted from the end if `rank` is negative, returns at most `count` matches, and examines at most
 * `most` elements. For both `count` and `most`, 0 means no limit.
 */
const lfind = defineListQuery({
  op: 'lfind',
  number: 35,
  since: 3,
  touches: readsKey,
  fields: { key: text, value: text, rank: integer, count: natural, most: natural },
  cost: (database, { key, value, rank, count, most }, maxWork) =>
    costAt(database, key, 'list', (found) => {
      const wanted = count === 0 ? 0 : Math.abs(Number(rank)) - 1 + count;
      const { matches, cost } = searchCost(found, value, wanted, rank < 0, maxWork, most);
      return plusWork(itemsCost(count === 0 ? matches : Math.min(matches, count)), cost.work);
    }),
  list(database, { key, value, rank, count, most }) {
    return database.read(key, 'list', (found) => {
      if (found === null) return valueListing(0, () => []);
      if (!database.mayLook(found.size)) return ANSWER_TOO_LARGE;
      return valueListing(null, () =>
        mapSteps(limitSteps(findRanks(found, value, rank, most), count), String),
      );
    });
  },
});

/** Returns the ranks of up to `count` elements at one end. */
function ranksAtEnd({ size }: Content, side: Side, count: number): Span {
  return side === 'left'
    ? { from: 0, end: Math.min(size, count) }
    : { from: Math.max(0, size - count), end: size };
}

function readElements(found: Content, ranks: Span, backwards: boolean): readonly string[] {
  // A single element is the usual case, and is found much faster without iterators.
  if (ranks.end - ranks.from === 1) return [textOf((found.at(ranks.from) as Entry)[1])];
  return [...walkElements(found, ranks, backwards)];
}

function* walkElements(found: Content, { from, end }: Span, backwards: boolean): Iterable<string> {
  let left = end - from;
  if (left <= 0) return;
  for (const [, item] of found.walk(backwards ? end - 1 : from, backwards)) {
    yield textOf(item);
    if (--left === 0) return;
  }
}

function* walkEntries(found: Content, { from, end }: Span): Iterable<Entry> {
  let left = end - from;
  if (left <= 0) return;
  for (const entry of found.walk(from)) {
    yield entry;
    if (--left === 0) return;
  }
}

function removeRanks(found: Draft, ranks: Span): void {
  const members: string[] = [];
  if (ranks.end - ranks.from === 1) members.push((found.at(ranks.from) as Entry)[0]);
  else for (const [member] of walkEntries(found, ranks)) members.push(member);
  removeMembers(found, members);
}

/**
 * Returns the cost of searching for `wanted` elements that equal `value`, among the first `max` elements. For
 * both `wanted` and `max`, 0 means no limit.
 */
function searchCost(
  found: Content,
  value: string,
  wanted: number,
  backwards: boolean,
  maxWork: number,
  max = 0,
): { readonly matches: number; readonly cost: Cost } {
  let [examined, matches] = [0, 0];
  for (const [, item] of found.walk(backwards ? found.size - 1 : 0, backwards)) {
    examined += 1;
    if (item === value && ++matches === wanted) break;
    if (examined === max || examined * SCAN_WORK > maxWork) break;
  }
  return { matches, cost: { work: examined * SCAN_WORK } };
}

/**
 * Yields the ranks of the elements that equal `value`, from the `rank`th match on, among the first `max`
 * elements (0 for all).
 */
function* findRanks(found: Content, value: string, rank: KvInteger, max = 0): Steps<number> {
  const backwards = rank < 0;
  let passed = Math.abs(Number(rank)) - 1;
  let [at, left] = [backwards ? found.size - 1 : 0, max === 0 ? found.size : max];
  for (const [, item] of found.walk(at, backwards)) {
    if (left-- === 0) return;
    yield item === value && passed-- <= 0 ? at : undefined;
    at += backwards ? -1 : 1;
  }
}

/** Commands and queries of lists. */
export const listCommands = [push, pop, lset, linsert, lrem, ltrim, lmove, splice, lswap] as const;
export const listQueries = [lrange, lfind] as const;
