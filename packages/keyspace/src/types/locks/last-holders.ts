import { contentAt, type Database } from '../../operation/database.ts';
import { OK } from '../../operation/result.ts';
import { encodeToken, TOKEN_BYTES } from '../../operation/system/token.ts';
import { addIntegers, type KvInteger } from '../../storage/values/integer.ts';
import { textOf } from '../../storage/values/item.ts';
import { LAST_HOLDERS_KEY, TRANSACTION_LOCK_PREFIX } from './lock-keys.ts';

/*
 * The group remembers each lock's newest holder beyond the end of its lease, until that holder releases the
 * lock. A process that was blocked for longer than its lease can thus prove that no other holder has had the
 * lock since. Every grant replaces the record, and a missing record proves nothing.
 */

/** No holder is recorded before this activation. */
const RECORDS_LAST_HOLDER_SINCE = 7;
/** The record outlasts its lease by this time, which bounds the memory of holders that have crashed. */
const KEEP_MS = 60 * 60 * 1_000;

/** Records a grant, whose lease ends at the group time `leaseEnd`. */
export function recordGrant(
  system: Database,
  name: string,
  holder: string,
  token: number,
  leaseEnd: KvInteger,
): void {
  // The turn of a contended transaction protects nothing, so its holder needs no proof.
  if (system.activation < RECORDS_LAST_HOLDER_SINCE || name.startsWith(TRANSACTION_LOCK_PREFIX)) return;
  writeRecord(system, name, encodeToken(token) + holder, leaseEnd);
}

/** Keeps the record of a holder that has renewed its lease, if it is still the newest. */
export function recordRenewal(system: Database, name: string, holder: string, leaseEnd: KvInteger): void {
  const record = recordOf(system, name, holder);
  if (record !== null) writeRecord(system, name, record, leaseEnd);
}

/** Drops the record of a holder that has released the lock, if it is still the newest. */
export function recordRelease(system: Database, name: string, holder: string): void {
  if (recordOf(system, name, holder) === null) return;
  system.change(LAST_HOLDERS_KEY, 'hash', (records) => {
    records.delete(name);
    return OK;
  });
}

function recordOf(system: Database, name: string, holder: string): string | null {
  const item = contentAt(system, LAST_HOLDERS_KEY, 'hash')?.get(name);
  return item !== undefined && textOf(item).slice(TOKEN_BYTES) === holder ? textOf(item) : null;
}

function writeRecord(system: Database, name: string, value: string, leaseEnd: KvInteger): void {
  system.change(LAST_HOLDERS_KEY, 'hash', (records) => {
    records.set(name, { value, at: addIntegers(leaseEnd, KEEP_MS) ?? leaseEnd });
    return OK;
  });
}
