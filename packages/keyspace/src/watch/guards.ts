import { list, text } from '../machine/fields.ts';
import { textOf } from '../machine/item.ts';
import { operation } from '../machine/operation.ts';
import type { KvResult } from '../machine/result.ts';
import { readsKeys } from '../machine/touches.ts';
import type { KvCondition } from '../machine/types.ts';
import { tokenIn, tokenText } from '../system/token.ts';

/**
 * Returns the key of the hash in the system database that holds a database's guards: a token for each guarded key. Writing a key deletes
 * its guard, which is how WATCH detects the write.
 */
export function guardsKey(db: number): string {
  return db === 0 ? 'w' : `w${db}`;
}

/** A guard (the replicated record of a WATCH) has to last only until the client's transaction is applied. */
export const GUARD_TTL_MS = 10_000;

/**
 * Guards keys, so that a later transaction can require that none of them was written in between, even with the same value. Strings and
 * absent keys need this because they have no revision. Clients that guard the same key share its guard. The result has the guard token
 * of each key.
 */
const guard = operation({
  op: 'guard',
  number: 140,
  since: 4,
  touches: readsKeys,
  grows: true,
  // A guard's token is the index of the log entry, so one entry must not guard a key twice. That could happen if `guard` were allowed as
  // a transaction step.
  step: false,
  fields: { keys: list(text) },
  run(database, { keys }) {
    return database.system.change(guardsKey(database.number), 'hash', (guards) => {
      const tokens = keys.map((key) => {
        const before = guards.get(key);
        const value = before === undefined ? tokenText(database.index) : textOf(before);
        // A key's expiry counts as a change, but no write would delete the guard. So the guard expires no later than the key.
        const at = Math.min(
          database.time + GUARD_TTL_MS,
          Number(database.expiry(key) ?? Number.POSITIVE_INFINITY),
        );
        guards.set(key, { value, at });
        return String(tokenIn(value));
      });
      return { kind: 'values', values: tokens };
    });
  },
});

/**
 * Returns transaction conditions that hold while the guards still exist. @param result is the result of a `guard` command for these
 * keys.
 */
export function guardConditions(keys: readonly string[], result: KvResult, db = 0): KvCondition[] {
  const tokens = result.kind === 'values' ? result.values : [];
  // A condition with the token 0 is never true.
  return keys.map((member, at) => ({ key: guardsKey(db), member, token: Number(tokens[at] ?? 0) }));
}

export const guardCommands = [guard] as const;
