import { putCollection } from '../../operation/collections/put-collection.ts';
import { removeMembers } from '../../operation/collections/remove-members.ts';
import {
  answerCost,
  costAt,
  FREE,
  plusWork,
  removalCost,
  sampleCost,
  storeCost,
} from '../../operation/cost.ts';
import { emitChange, emitStore, emitsOnKey } from '../../operation/events.ts';
import { integer, list, natural, oneOf, optional, text } from '../../operation/fields.ts';
import { defineCommand, defineListQuery, defineQuery } from '../../operation/operation.ts';
import { answerWith } from '../../operation/reads/answer.ts';
import { limitSteps, mapSteps, runToArray, type Steps, valueListing } from '../../operation/reads/listing.ts';
import { chooseRandomMembers, sample } from '../../operation/reads/random-members.ts';
import { ANSWER_TOO_LARGE, NO, YES } from '../../operation/result.ts';
import { movesKey, readsKey, readsKeys, storesAt, writesKey } from '../../operation/touches.ts';
import { type Combination, combinationCost, combine, type Inputs, openSets } from './combine.ts';

const combination = oneOf(['inter', 'union', 'diff']);

/** Adds members; the result counts those that are new. */
const sadd = defineCommand({
  op: 'sadd',
  number: 90,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: true,
  mayBeNoOp: true,
  fields: { key: text, members: list(text) },
  events: emitsOnKey('s', 'sadd'),
  run(database, { key, members }) {
    return database.change(key, 'set', (set) => {
      const added = members.filter((member) => set.get(member) === undefined && set.set(member, ''));
      return { kind: 'integer', value: added.length };
    });
  },
});

/** Removes members. The result counts those that existed. */
const srem = defineCommand({
  op: 'srem',
  number: 91,
  since: 3,
  touches: writesKey,
  batches: true,
  mayBeNoOp: true,
  fields: { key: text, members: list(text) },
  events: emitsOnKey('s', 'srem'),
  run(database, { key, members }) {
    return database.change(key, 'set', (set) => {
      return { kind: 'integer', value: members.filter((member) => set.delete(member)).length };
    });
  },
});

/** Removes and returns `count` random members (default 1), as determined by `seed`. */
const spop = defineCommand({
  op: 'spop',
  number: 92,
  since: 3,
  touches: writesKey,
  batches: false,
  fields: { key: text, seed: natural, count: optional(natural) },
  events: emitsOnKey('s', 'spop'),
  cost: (database, { key, count }) =>
    costAt(database, key, 'set', (set) =>
      plusWork(sampleCost(set, count ?? 1), removalCost('set', Math.min(count ?? 1, set.size)).work),
    ),
  run(database, { key, seed, count }) {
    return database.change(key, 'set', (set) => {
      const chosen = chooseRandomMembers(database, set, seed, count ?? 1);
      if (chosen === null) return ANSWER_TOO_LARGE;
      const taken = [...chosen];
      const answer = answerWith(database, count === null && taken.length === 0 ? [null] : taken);
      if (answer.kind !== 'error') removeMembers(set, taken);
      return answer;
    });
  },
});

/** Moves a member from one set to another. The result is 1, or 0 if the member was not in the source. */
const smove = defineCommand({
  op: 'smove',
  number: 93,
  since: 3,
  touches: movesKey,
  grows: true,
  batches: false,
  fields: { key: text, to: text, member: text },
  events({ key, to }, at) {
    emitChange(at(key), 's', 'srem');
    emitChange(at(to), 's', 'sadd');
  },
  run(database, { key, to, member }) {
    const membership = database.read(key, 'set', (set) => (set?.get(member) === undefined ? NO : YES));
    // As in Redis, the destination is not checked if the source is absent.
    if (membership.kind === 'error' || database.typeOf(key) === null) return membership;
    const result = database.change(to, 'set', (set) => {
      if (membership === YES && set.get(member) === undefined) set.set(member, '');
      return membership;
    });
    if (result === YES && key !== to) {
      database.change(key, 'set', (set) => {
        set.delete(member);
        return YES;
      });
    }
    return result;
  },
});

/**
 * Stores the intersection, union or difference of sets at `to`, replacing any value there. The result is the
 * size of the stored set.
 */
const sstore = defineCommand({
  op: 'sstore',
  number: 94,
  since: 3,
  touches: storesAt,
  grows: true,
  batches: false,
  fields: { to: text, how: combination, keys: list(text) },
  events: ({ to, how }, at) => emitStore(at(to), 's', `s${how}store`),
  cost(database, { to, how, keys }, maxWork) {
    const sets = openSets(database, how, keys);
    if ('kind' in sets) return FREE;
    return combinationCost(how, sets, maxWork, (left) =>
      storeCost(database, to, 'set', combineMembers(how, sets), left),
    );
  },
  run(database, { to, how, keys }) {
    const sets = openSets(database, how, keys);
    if ('kind' in sets) return sets;
    const entries = mapSteps(combine(how, sets), ({ member }) => [member, ''] as const);
    return putCollection(database, to, 'set', runToArray(entries));
  },
});

/**
 * Returns up to `limit` members (0 for all) of a union, intersection or difference of sets, in byte order.
 * The union of one set lists that set.
 */
const scombine = defineListQuery({
  op: 'scombine',
  number: 40,
  since: 3,
  touches: readsKeys,
  fields: { how: combination, keys: list(text), limit: natural },
  cost(database, { how, keys, limit }, maxWork) {
    const sets = openSets(database, how, keys);
    if ('kind' in sets) return FREE;
    return combinationCost(how, sets, maxWork, (left) =>
      answerCost(limitSteps(combineMembers(how, sets), limit), left),
    );
  },
  list(database, { how, keys, limit }) {
    const sets = openSets(database, how, keys);
    if ('kind' in sets) return sets;
    if (sets.length === 1 && limit === 0) {
      const [set] = sets;
      return valueListing(set?.size ?? 0, () => mapSteps(set?.walk() ?? [], ([member]) => member));
    }
    return valueListing(null, () => limitSteps(combineMembers(how, sets), limit));
  },
});

/** Returns each of the members that exists, and null for each that does not. */
const shas = defineListQuery({
  op: 'shas',
  number: 41,
  since: 3,
  touches: readsKey,
  client: { mirror: 'set' },
  fields: { key: text, members: list(text) },
  list(database, { key, members }) {
    return database.read(key, 'set', (set) =>
      valueListing(members.length, () =>
        mapSteps(members, (member) => (set?.get(member) === undefined ? null : member)),
      ),
    );
  },
});

/** Returns `count` distinct random members (default 1). A negative `count` allows repetitions. */
const srandom = defineQuery({
  op: 'srandom',
  number: 42,
  since: 3,
  touches: readsKey,
  fields: { key: text, seed: natural, count: optional(integer) },
  cost: (database, { key, count }) =>
    costAt(database, key, 'set', (set) => sampleCost(set, Number(count ?? 1))),
  run(database, { key, seed, count }) {
    return database.read(key, 'set', (set) => {
      if (set === null) return answerWith(database, count === null ? [null] : []);
      const chosen = chooseRandomMembers(database, set, seed, Number(count ?? 1));
      return chosen === null ? ANSWER_TOO_LARGE : answerWith(database, chosen);
    });
  },
  list(database, { key, seed, count }) {
    const chosen = database.read(key, 'set', (set) => sample(database, set, seed, Number(count ?? 1)));
    if (chosen.kind === 'error') return chosen;
    if (count === null && chosen.length === 0) return valueListing(1, () => [null]);
    return valueListing(chosen.length, () => mapSteps(chosen.steps(), ([member]) => member));
  },
});

function combineMembers(how: Combination, sets: Inputs): Steps<string> {
  return mapSteps(combine(how, sets), ({ member }) => member);
}

/** Commands and queries of sets. */
export const setCommands = [sadd, srem, spop, smove, sstore] as const;
export const setQueries = [scombine, shas, srandom] as const;
