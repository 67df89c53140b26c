import { answerWith } from '../answer.ts';
import { byChance } from '../by-chance.ts';
import { integer, list, natural, oneOf, optional, text } from '../machine/fields.ts';
import { operation } from '../machine/operation.ts';
import { NO, TOO_MUCH, YES } from '../machine/result.ts';
import { putCollection } from '../put-collection.ts';
import { removeMembers } from '../remove-members.ts';
import { combine, openSets } from './combine.ts';

const how = oneOf(['inter', 'union', 'diff']);

/** Adds members; the result counts those that are new. */
const sadd = operation({
  op: 'sadd',
  number: 90,
  since: 3,
  grows: true,
  fields: { key: text, members: list(text) },
  run(database, { key, members }) {
    return database.change(key, 'set', (set) => {
      const added = members.filter((member) => set.get(member) === undefined && set.set(member, ''));
      return { kind: 'integer', value: added.length };
    });
  },
});

/** Removes members; the result counts those that were there. */
const srem = operation({
  op: 'srem',
  number: 91,
  since: 3,
  fields: { key: text, members: list(text) },
  run(database, { key, members }) {
    return database.change(key, 'set', (set) => {
      return { kind: 'integer', value: members.filter((member) => set.delete(member)).length };
    });
  },
});

/** Takes members by chance, which the seed decides: one, or so many. */
const spop = operation({
  op: 'spop',
  number: 92,
  since: 3,
  fields: { key: text, seed: natural, count: optional(natural) },
  run(database, { key, seed, count }) {
    return database.change(key, 'set', (set) => {
      const chosen = byChance(database, set, seed, count ?? 1);
      if (chosen === null) return TOO_MUCH;
      const taken = [...chosen];
      const answer = answerWith(database, count === null && taken.length === 0 ? [null] : taken);
      if (answer.kind !== 'error') removeMembers(set, taken);
      return answer;
    });
  },
});

/** Moves a member from one set to another. The result is 1, or 0 if it was not there. */
const smove = operation({
  op: 'smove',
  number: 93,
  since: 3,
  grows: true,
  fields: { key: text, to: text, member: text },
  run(database, { key, to, member }) {
    const looked = database.read(key, 'set', (set) => (set?.get(member) === undefined ? NO : YES));
    // Without the first set the other is not looked at, as by Redis.
    if (looked.kind === 'error' || database.typeOf(key) === null) return looked;
    const result = database.change(to, 'set', (set) => {
      if (looked === YES && set.get(member) === undefined) set.set(member, '');
      return looked;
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

/** Puts what is made of several sets in the place of whatever is there. The result is its size. */
const sstore = operation({
  op: 'sstore',
  number: 94,
  since: 3,
  grows: true,
  fields: { to: text, how, keys: list(text) },
  run(database, { to, how, keys }) {
    const sets = openSets(database, how, keys);
    if ('kind' in sets) return sets;
    const members = [...combine(how, sets)];
    return putCollection(
      database,
      to,
      'set',
      members.map((member) => [member, '']),
    );
  },
});

/** What is made of several sets, in byte order: at most so many members, 0 for all. All of a set is the union of it alone. */
const scombine = operation({
  op: 'scombine',
  number: 40,
  since: 3,
  fields: { how, keys: list(text), limit: natural },
  run(database, { how, keys, limit }) {
    const sets = openSets(database, how, keys);
    return 'kind' in sets ? sets : answerWith(database, first(limit, combine(how, sets)));
  },
});

/** Each of these members that is there, and null for the others. */
const shas = operation({
  op: 'shas',
  number: 41,
  since: 3,
  fields: { key: text, members: list(text) },
  run(database, { key, members }) {
    return database.read(key, 'set', (set) => {
      return answerWith(
        database,
        members.map((member) => (set?.get(member) === undefined ? null : member)),
      );
    });
  },
});

/** Members by chance: one, or so many different ones; with a number below 0 each time any of them. */
const srandom = operation({
  op: 'srandom',
  number: 42,
  since: 3,
  fields: { key: text, seed: natural, count: optional(integer) },
  run(database, { key, seed, count }) {
    return database.read(key, 'set', (set) => {
      if (set === null) return answerWith(database, count === null ? [null] : []);
      const chosen = byChance(database, set, seed, Number(count ?? 1));
      return chosen === null ? TOO_MUCH : answerWith(database, chosen);
    });
  },
});

function* first(limit: number, members: Iterable<string>): Iterable<string> {
  let left = limit;
  for (const member of members) {
    yield member;
    if (--left === 0) return;
  }
}

/** Commands and queries of sets. */
export const setCommands = [sadd, srem, spop, smove, sstore] as const;
export const setQueries = [scombine, shas, srandom] as const;
