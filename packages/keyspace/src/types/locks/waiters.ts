import { contentAt, type Database } from '../../operation/database.ts';
import { atLeast, natural, optional, position, text } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { OK } from '../../operation/result.ts';
import { decodeExpiry, encodeExpiry } from '../../storage/entries/number-text.ts';
import { expiryOf, textOf } from '../../storage/values/item.ts';
import { acquire, release } from './leases.ts';
import { leaseKey, usesLock, waiterRefreshMs, waitersKey } from './lock-keys.ts';

/*
 * Fair locks. Each process queues its own waiters, and registers only the one that has waited longest. A hash
 * in the system database has one expiring field for each waiting process. The field holds that waiter's
 * arrival time. A free permit goes to the earliest arrival. A process that loses its field registers again
 * with the same time, so it keeps its rank. Mutual exclusion does not depend on any of this.
 */

/**
 * When it is a waiter's turn, it must claim the lock within this time or lose its place in the queue. A dead
 * process therefore delays the others by at most this long.
 */
const MAX_CLAIM_MS = 1_000;

/**
 * Like `acquire`, but grants a permit only if no other process has waited longer; otherwise it registers
 * `process` as waiting. `process` is null for a caller that does not wait. `since` is the group time at which
 * the caller began to wait, or null for now, and `next` is the group time at which the next waiter in the
 * same process began to wait. The result is the fencing token, or the time at which the first holder's lease
 * ends.
 */
const lock = defineCommand({
  op: 'lock',
  number: 116,
  since: 4,
  touches: usesLock('write'),
  allowedInTransaction: false,
  reserve: () => 'limited',
  copiedBytes: ({ name, holder }) => name.length + holder.length,
  batches: false,
  fields: {
    name: text,
    holder: text,
    ttl: atLeast(1, position),
    permits: atLeast(1, natural),
    note: text,
    process: optional(text),
    since: optional(position),
    next: optional(position),
  },
  events: null,
  run(database, { name, holder, ttl, permits, note, process, since, next }) {
    const { system, time } = database;
    const holders = contentAt(system, leaseKey(name), 'hash');
    const isFree = (holders?.size ?? 0) < permits;
    const ahead = isFree ? firstAhead(system, name, process, since ?? time) : null;
    if (holders?.get(holder) !== undefined || (isFree && /* mark: waiter-ahead */ ahead === null)) {
      const result = acquire.run(database, { name, holder, ttl, permits, note, when: 'always' });
      if (result.kind === 'integer') register(system, name, process, next, ttl);
      return result;
    }
    const at = holders?.nextExpiry ?? null;
    register(system, name, process, since ?? time, ttl);
    if (/* mark: waiter-has-turn */ isFree && ahead !== null)
      capWaiterExpiry(system, name, ahead, time + Math.min(ttl, MAX_CLAIM_MS));
    return { kind: 'expiry', at, time };
  },
});

/**
 * Stops waiting: removes `process` from the wait queue, and releases a permit that `holder` may have been
 * granted meanwhile.
 */
const abandon = defineCommand({
  op: 'abandon',
  number: 117,
  since: 4,
  touches: usesLock('write'),
  priority: () => 'completion',
  allowedInTransaction: false,
  batches: false,
  fields: { name: text, holder: text, process: text },
  events: null,
  run(database, { name, holder, process }) {
    register(database.system, name, process, null, 0);
    return release.run(database, { name, holder });
  },
});

/**
 * Returns what `lock` would find: `mine` if it would grant a permit, `other` if a free permit is reserved for
 * another process, or `full`.
 */
const lockturn = defineQuery({
  op: 'lockturn',
  number: 62,
  since: 4,
  touches: usesLock('read'),
  allowedInTransaction: false,
  fields: { name: text, permits: natural, process: optional(text), since: optional(position) },
  run({ system, time }, { name, permits, process, since }) {
    if (isFull(system, name, permits)) return { kind: 'value', value: 'full' };
    return {
      kind: 'value',
      value: firstAhead(system, name, process, since ?? time) === null ? 'mine' : 'other',
    };
  },
});

/** The registered process that has waited longest for a lock. */
export interface FirstWaiter {
  readonly process: string;
  /** The group time of its arrival. */
  readonly since: number;
}

/** Returns `full` if no permit is free, and otherwise the first waiter, or null if none is registered. */
export function firstWaiter(system: Database, name: string, permits: number): FirstWaiter | 'full' | null {
  if (isFull(system, name, permits)) return 'full';
  const process = firstAhead(system, name, null, 0);
  if (process === null) return null;
  const rank = contentAt(system, waitersKey(name), 'hash')?.get(process) ?? '';
  return { process, since: Number(decodeExpiry(textOf(rank), 0)) };
}

function isFull(system: Database, name: string, permits: number): boolean {
  return (contentAt(system, leaseKey(name), 'hash')?.size ?? 0) >= permits;
}

/**
 * Returns the process that has waited longest, unless that is the caller. A caller that does not wait ranks
 * behind all waiters, and one that is not registered yet ranks behind those that arrived in the same
 * millisecond.
 */
function firstAhead(system: Database, name: string, process: string | null, since: number): string | null {
  const waiters = contentAt(system, waitersKey(name), 'hash');
  let first: string | null = null;
  let firstRank =
    process === null ? null : arrivalRank(system, name, process, since, Number.MAX_SAFE_INTEGER);
  for (const [other, item] of waiters?.walk() ?? []) {
    const rank = textOf(item);
    if (other !== process && (firstRank === null || rank < firstRank)) [first, firstRank] = [other, rank];
  }
  return first;
}

/**
 * A rank is the arrival time, and then the log index of the registration, which orders arrivals within one
 * millisecond.
 */
function arrivalRank(system: Database, name: string, process: string, since: number, index: number): string {
  const item = contentAt(system, waitersKey(name), 'hash')?.get(process);
  const known = item === undefined ? null : textOf(item);
  return known !== null && decodeExpiry(known, 0) === since
    ? known
    : encodeExpiry(since) + encodeExpiry(index);
}

/** Registers a process as waiting for the lock, or unregisters it if `since` is null. */
function register(
  system: Database,
  name: string,
  process: string | null,
  since: number | null,
  ttl: number,
): void {
  if (process === null) return;
  const value = since === null ? null : arrivalRank(system, name, process, since, system.index);
  system.change(waitersKey(name), 'hash', (waiters) => {
    if (value === null) waiters.delete(process);
    else waiters.set(process, { value, at: system.time + 2 * waiterRefreshMs(ttl) + MAX_CLAIM_MS });
    return OK;
  });
}

function capWaiterExpiry(system: Database, name: string, process: string, at: number): void {
  system.change(waitersKey(name), 'hash', (waiters) => {
    const item = waiters.get(process);
    if (item !== undefined && at < (expiryOf(item) ?? 0)) waiters.set(process, { value: textOf(item), at });
    return OK;
  });
}

export const waiterCommands = [lock, abandon] as const;
export const waiterQueries = [lockturn] as const;
