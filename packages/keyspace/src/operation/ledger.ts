import { crc32OfLatin1 } from '@smalti/core/internal';
import { textOf } from '../storage/values/item.ts';
import type { Cost } from './cost.ts';
import type { Database } from './database.ts';
import { OK } from './result.ts';

/**
 * The key of a hash in the system database. Commands with limits record in that hash how much of their memory
 * allowances they have used.
 */
const LEDGER_KEY = '#allowances';
/** This field counts the allowance bytes used so far, modulo {@link SPENT_MODULUS}. */
const SPENT_FIELD = 'spent';
const SPENT_MODULUS = 2 ** 50;
/** This field lists the hashes of the keys whose one-time cost was paid most recently. */
const PAID_FIELD = 'paid';
const MAX_PAID_KEYS = 16;

/** Returns the total bytes that commands have used of their memory allowances so far. */
export function spentBytes(database: Database): number {
  return Number(readField(database, SPENT_FIELD));
}

/** Returns the allowance bytes that were used since {@link spentBytes} returned `spent`. */
export function spentSince(database: Database, spent: number): number {
  return (spentBytes(database) - (spent % SPENT_MODULUS) + SPENT_MODULUS) % SPENT_MODULUS;
}

/**
 * Returns true if the key's one-time cost was paid recently, by a step whose cost had this key as `paysFor`.
 */
export function isOneTimeCostPaid(database: Database, key: string): boolean {
  return readField(database, PAID_FIELD).split(' ').includes(hashOf(key));
}

/** Records the cost of a step that has run. */
export function spend(database: Database, { retainedBytes = 0, paysFor }: Cost): void {
  if (retainedBytes === 0) return;
  const spent = (spentBytes(database) + retainedBytes) % SPENT_MODULUS;
  const paid = paysFor === undefined ? [] : readField(database, PAID_FIELD).split(' ');
  database.system.change(LEDGER_KEY, 'hash', (ledger) => {
    ledger.set(SPENT_FIELD, String(spent));
    if (paysFor !== undefined)
      ledger.set(PAID_FIELD, [hashOf(paysFor), ...paid].slice(0, MAX_PAID_KEYS).join(' '));
    return OK;
  });
}

function readField({ system }: Database, field: string): string {
  const text = system.read(LEDGER_KEY, 'hash', (ledger) => textOf(ledger?.get(field) ?? ''));
  return typeof text === 'string' ? text : '';
}

/** A key can be megabytes long, so the ledger stores its hash. */
function hashOf(key: string): string {
  return String(crc32OfLatin1(key));
}
