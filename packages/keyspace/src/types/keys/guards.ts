import { list, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { decodeToken, encodeToken } from '../../operation/system/token.ts';
import { readsKeys } from '../../operation/touches.ts';
import { textOf } from '../../storage/values/item.ts';

/**
 * Returns the key of the hash in the system database that holds a database's guards: a token for each guarded
 * key. Writing a key deletes its guard, which is how WATCH detects the write.
 */
export function guardsKey(db: number): string {
  return db === 0 ? 'w' : `w${db}`;
}

/** A guard (the replicated record of a WATCH) has to last only until the client's transaction is applied. */
export const GUARD_TTL_MS = 10_000;

/**
 * Guards keys, so that a later transaction can require that none of them was written in between, even with
 * the same value. Strings and absent keys need this because they have no revision. Clients that guard the
 * same key share its guard. The result has the guard token of each key.
 */
const guard = defineCommand({
  op: 'guard',
  number: 140,
  since: 4,
  touches: readsKeys,
  grows: true,
  // A guard's token is the index of the log entry, so one entry must not guard a key twice. That could happen
  // if `guard` were allowed as a transaction step.
  allowedInTransaction: false,
  batches: false,
  fields: { keys: list(text) },
  events: null,
  run(database, { keys }) {
    return database.system.change(guardsKey(database.number), 'hash', (guards) => {
      const tokens = keys.map((key) => {
        const before = guards.get(key);
        const value = before === undefined ? encodeToken(database.index) : textOf(before);
        // A key's expiry counts as a change, but no write would delete the guard. So the guard expires no
        // later than the key.
        const at = Math.min(
          database.time + GUARD_TTL_MS,
          Number(database.expiry(key) ?? Number.POSITIVE_INFINITY),
        );
        guards.set(key, { value, at });
        return String(decodeToken(value));
      });
      return { kind: 'values', values: tokens };
    });
  },
});

export const guardCommands = [guard] as const;
