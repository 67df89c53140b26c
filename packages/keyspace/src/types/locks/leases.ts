import { contentAt, type Database } from '../../operation/database.ts';
import { atLeast, integer, natural, oneOf, text } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import {
  ANSWER_TOO_LARGE,
  error,
  INVALID_EXPIRY,
  type KvScored,
  NO,
  NONE,
  YES,
} from '../../operation/result.ts';
import { keysWithPrefix } from '../../operation/system/keys-with-prefix.ts';
import { decodeToken, encodeToken, newToken, TOKEN_BYTES } from '../../operation/system/token.ts';
import { addIntegers } from '../../storage/values/integer.ts';
import { expiryOf, textOf } from '../../storage/values/item.ts';
import { recordGrant, recordRelease, recordRenewal } from './last-holders.ts';
import { leaseKey, MAX_LOCK_NAME_BYTES, usesLock } from './lock-keys.ts';

const NAME_TOO_LONG = error(`ERR the name of a lock has at most ${MAX_LOCK_NAME_BYTES} bytes`);

/**
 * Grants `holder` one of the lock's permits for `ttl` milliseconds. A current holder renews its lease and
 * keeps its fencing token. The result is the token. If all permits are taken, the result is the time at which
 * the first lease ends. It is null if `when` is `held` and the holder has lost its permit.
 */
export const acquire = defineCommand({
  op: 'acquire',
  number: 110,
  since: 3,
  touches: usesLock('write'),
  // A renewal is never refused: a holder that could not renew its lock would lose its work.
  reserve: ({ when }) => (when === 'held' ? null : 'limited'),
  // A grant also records the lock's last holder.
  copiedBytes: ({ name, holder, when }) => (when === 'held' ? 0 : name.length + holder.length),
  allowedInTransaction: false,
  batches: false,
  client: { renews: { when: 'held' } },
  fields: {
    name: text,
    holder: text,
    ttl: atLeast(1, integer),
    permits: atLeast(1, natural),
    note: text,
    when: oneOf(['always', 'held']),
  },
  events: null,
  run({ system, time }, { name, holder, ttl, permits, note, when }) {
    const at = addIntegers(time, ttl);
    if (at === null) return INVALID_EXPIRY;
    if (name.length > MAX_LOCK_NAME_BYTES) return NAME_TOO_LONG;
    let isRenewal = false;
    const result = system.change(leaseKey(name), 'hash', (holders) => {
      const held = holders.get(holder);
      isRenewal = held !== undefined;
      if (held === undefined && /* mark: renewal-of-lost-lease */ when === 'held') return NONE;
      if (held === undefined && holders.size >= permits)
        return { kind: 'expiry', at: holders.nextExpiry, time };
      const value =
        held === undefined ? encodeToken(/* mark: new-token */ newToken(system)) + note : textOf(held);
      holders.set(holder, { value, at });
      return { kind: 'integer', value: decodeToken(value) };
    });
    if (result.kind !== 'integer') return result;
    if (/* mark: keeps-last-holder */ isRenewal) recordRenewal(system, name, holder, at);
    else recordGrant(system, name, holder, Number(result.value), at);
    return result;
  },
});

/** Releases the holder's permit. The result is 1, or 0 if it had none. */
export const release = defineCommand({
  op: 'release',
  number: 111,
  since: 3,
  touches: usesLock('write'),
  priority: () => 'completion',
  allowedInTransaction: false,
  batches: false,
  fields: { name: text, holder: text },
  events: null,
  run({ system }, { name, holder }) {
    recordRelease(system, name, holder);
    return system.change(leaseKey(name), 'hash', (holders) => (holders.delete(holder) ? YES : NO));
  },
});

/** Returns a lock's holders in the form of sorted set members, with tokens as scores and notes as values. */
const holders = defineQuery({
  op: 'holders',
  number: 60,
  since: 3,
  touches: usesLock('write'),
  fields: { name: text },
  run(database, { name }) {
    return database.system.read(leaseKey(name), 'hash', (found) => {
      const members: KvScored[] = [];
      for (const [member, item] of found?.walk() ?? []) {
        const kept = textOf(item);
        if (!database.mayAnswer(2, member.length + kept.length)) return ANSWER_TOO_LARGE;
        members.push({ member, score: decodeToken(kept), value: kept.slice(TOKEN_BYTES) });
      }
      return { kind: 'scored', key: null, members };
    });
  },
});

/**
 * Extends every lock lease by `ms`. Holders renew their leases through the log, so the log's throughput
 * bounds the number of leases.
 */
export function extendLeases(system: Database, ms: number): void {
  for (const key of keysWithPrefix(system, leaseKey(''))) {
    system.change(key, 'hash', (held) => {
      for (const [holder, item] of [...held.walk()]) {
        const end = expiryOf(item);
        const at = end === null ? null : addIntegers(end, ms);
        if (at !== null) held.set(holder, { value: textOf(item), at });
      }
      return YES;
    });
  }
}

/** Returns the group time at which the last lock lease ends, or 0 if there is none. */
export function lastLeaseEnd(system: Database): number {
  let last = 0;
  for (const key of keysWithPrefix(system, leaseKey('')))
    for (const [, item] of contentAt(system, key, 'hash')?.walk() ?? [])
      last = Math.max(last, Number(expiryOf(item)));
  return last;
}

export const leaseCommands = [acquire, release] as const;
export const leaseQueries = [holders] as const;
