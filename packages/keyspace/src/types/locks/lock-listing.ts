import { contentAt, type Database } from '../../operation/database.ts';
import { optional, text } from '../../operation/fields.ts';
import { defineQuery } from '../../operation/operation.ts';
import { keysWithPrefix } from '../../operation/system/keys-with-prefix.ts';
import { decodeToken, TOKEN_BYTES } from '../../operation/system/token.ts';
import { touchesAll } from '../../operation/touches.ts';
import { decodeExpiry } from '../../storage/entries/number-text.ts';
import { expiryOf, textOf } from '../../storage/values/item.ts';
import { leaseKey, waitersKey } from './lock-keys.ts';

const MAX_LOCKS_PER_PAGE = 100;
const MAX_HOLDERS_SHOWN = 10;
const MAX_NOTE_BYTES = 200;
const MAX_WAITERS_EXAMINED = 1_000;

/**
 * A lock that is held or awaited. It omits the ids of holders, because an id is enough to release a permit.
 */
export interface LockView {
  readonly name: string;
  readonly holderCount: number;
  /** Up to ten holders, with truncated notes. */
  readonly holders: readonly { readonly token: number; readonly note: string; readonly until: number }[];
  /** The number of processes that wait. Each process registers only its first waiter. */
  readonly waiterCount: number;
  /** The group time at which the first waiter arrived; null if none waits. */
  readonly waitingSince: number | null;
}

function takeFirst<T>(items: Iterable<T> | undefined, count: number): T[] {
  const found: T[] = [];
  for (const item of items ?? []) if (found.push(item) === count) break;
  return found;
}

function viewOfLock(system: Database, name: string): LockView {
  const holders = contentAt(system, leaseKey(name), 'hash');
  const waiters = contentAt(system, waitersKey(name), 'hash');
  const arrivals = takeFirst(waiters?.walk(), MAX_WAITERS_EXAMINED).map(([, item]) =>
    Number(decodeExpiry(textOf(item), 0)),
  );
  return {
    name,
    holderCount: holders?.size ?? 0,
    holders: takeFirst(holders?.walk(), MAX_HOLDERS_SHOWN)
      .map(([, item]) => ({
        token: decodeToken(textOf(item)),
        note: textOf(item).slice(TOKEN_BYTES, TOKEN_BYTES + MAX_NOTE_BYTES),
        until: Number(expiryOf(item)),
      }))
      .sort((a, b) => a.token - b.token),
    waiterCount: waiters?.size ?? 0,
    waitingSince: arrivals.length === 0 ? null : Math.min(...arrivals),
  };
}

/** Returns the `LockView`s of the next locks after the name `after`, as JSON. The last page is empty. */
const locks = defineQuery({
  op: 'locks',
  number: 230,
  since: 4,
  touches: touchesAll,
  allowedInTransaction: false,
  fields: { after: optional(text) },
  run({ system }, { after }) {
    const names = [leaseKey, waitersKey].flatMap((keyOf) => {
      const keys = keysWithPrefix(system, keyOf(''), after === null ? null : keyOf(after));
      return takeFirst(keys, MAX_LOCKS_PER_PAGE).map((key) => key.slice(1));
    });
    const page = takeFirst([...new Set(names)].sort(), MAX_LOCKS_PER_PAGE);
    return { kind: 'value', value: JSON.stringify(page.map((name) => viewOfLock(system, name))) };
  },
});

export const lockListingQueries = [locks] as const;
