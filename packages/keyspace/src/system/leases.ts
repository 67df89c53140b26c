import { MAX_COLLECTION_KEY_BYTES } from '../limits.ts';
import { atLeast, integer, natural, oneOf, text } from '../machine/fields.ts';
import { addIntegers } from '../machine/integer.ts';
import { textOf } from '../machine/item.ts';
import { operation } from '../machine/operation.ts';
import { error, type KvScored, NO, NONE, TOO_LATE, TOO_MUCH, YES } from '../machine/result.ts';
import { newToken, TOKEN_BYTES, tokenIn, tokenText } from './token.ts';

/** Of a lock, in bytes: its holders are at a key that has one more. */
export const MAX_LOCK_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;

const NAME_TOO_LONG = error(`ERR the name of a lock has at most ${MAX_LOCK_NAME_BYTES} bytes`);

/** Where the holders of a lock are in the system database: a hash, whose fields expire. Each keeps a token, and a note. */
export function leaseKey(name: string): string {
  return `l${name}`;
}

/**
 * Lets a holder have one of the permits of a lock for so many milliseconds. Whoever has one keeps it, and its token, for as long from
 * now on. The result is the token; the time at which the first of the others ends, if all permits are taken; or null, where only
 * whoever is a holder was to have one, and is none any more.
 */
export const acquire = operation({
  op: 'acquire',
  number: 110,
  since: 3,
  priority: ({ when }) => (when === 'held' ? 'renewal' : 'normal'),
  // It needs no room while memory is full: who cannot renew a lock does its work for nothing.
  step: false,
  fields: {
    name: text,
    holder: text,
    ttl: atLeast(1, integer),
    permits: atLeast(1, natural),
    note: text,
    when: oneOf(['always', 'held']),
  },
  run({ system, time }, { name, holder, ttl, permits, note, when }) {
    const at = addIntegers(time, ttl);
    if (at === null) return TOO_LATE;
    if (name.length > MAX_LOCK_NAME_BYTES) return NAME_TOO_LONG;
    return system.change(leaseKey(name), 'hash', (holders) => {
      const held = holders.get(holder);
      if (held === undefined && when === 'held') return NONE;
      if (held === undefined && holders.size >= permits)
        return { kind: 'expiry', at: holders.nextExpiry, time };
      const value = held === undefined ? tokenText(newToken(system)) + note : textOf(held);
      holders.set(holder, { value, at });
      return { kind: 'integer', value: tokenIn(value) };
    });
  },
});

/** A holder gives its permit back. The result is 1, or 0 if it had none. */
export const release = operation({
  op: 'release',
  number: 111,
  since: 3,
  priority: () => 'completion',
  step: false,
  fields: { name: text, holder: text },
  run({ system }, { name, holder }) {
    return system.change(leaseKey(name), 'hash', (holders) => (holders.delete(holder) ? YES : NO));
  },
});

/** Who holds a lock: as members of a sorted set, with tokens as scores, and notes as values. */
const holders = operation({
  op: 'holders',
  number: 60,
  since: 3,
  fields: { name: text },
  run(database, { name }) {
    return database.system.read(leaseKey(name), 'hash', (found) => {
      const members: KvScored[] = [];
      for (const [member, item] of found?.walk() ?? []) {
        const kept = textOf(item);
        if (!database.mayAnswer(2, member.length + kept.length)) return TOO_MUCH;
        members.push({ member, score: tokenIn(kept), value: kept.slice(TOKEN_BYTES) });
      }
      return { kind: 'scored', key: null, members };
    });
  },
});

export const leaseCommands = [acquire, release] as const;
export const leaseQueries = [holders] as const;
