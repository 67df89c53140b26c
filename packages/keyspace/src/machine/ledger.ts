import type { Cost } from './cost.ts';
import { crc32 } from './crc32.ts';
import type { Database } from './database.ts';
import { textOf } from './item.ts';
import { OK } from './result.ts';

/** The hash in the system database in which commands with limits record what they have drawn from their allowances. */
const LEDGER_KEY = '#allowances';
/** This field counts the bytes, modulo {@link SPENT_MODULUS}. */
const SPENT_FIELD = 'spent';
const SPENT_MODULUS = 2 ** 50;
/** This field lists the hashes of the keys whose one-time cost was paid most recently. */
const PAID_FIELD = 'paid';
const MAX_PAID_KEYS = 16;

/** Returns the bytes that commands have drawn from their allowances so far. */
export function spentBytes(database: Database): number {
  return Number(fieldOf(database, SPENT_FIELD));
}

/** Returns the bytes that were drawn since {@link spentBytes} returned `spent`. */
export function spentSince(database: Database, spent: number): number {
  return (spentBytes(database) - (spent % SPENT_MODULUS) + SPENT_MODULUS) % SPENT_MODULUS;
}

/** Returns true if a recent cost had this key as its `paysFor`. */
export function isPaidFor(database: Database, key: string): boolean {
  return fieldOf(database, PAID_FIELD).split(' ').includes(hashOf(key));
}

/** Records the cost of a step that has run. */
export function spend(database: Database, { retainedBytes = 0, paysFor }: Cost): void {
  if (retainedBytes === 0) return;
  const spent = (spentBytes(database) + retainedBytes) % SPENT_MODULUS;
  const paid = paysFor === undefined ? [] : fieldOf(database, PAID_FIELD).split(' ');
  database.system.change(LEDGER_KEY, 'hash', (ledger) => {
    ledger.set(SPENT_FIELD, String(spent));
    if (paysFor !== undefined)
      ledger.set(PAID_FIELD, [hashOf(paysFor), ...paid].slice(0, MAX_PAID_KEYS).join(' '));
    return OK;
  });
}

function fieldOf({ system }: Database, field: string): string {
  const text = system.read(LEDGER_KEY, 'hash', (ledger) => textOf(ledger?.get(field) ?? ''));
  return typeof text === 'string' ? text : '';
}

/** A key can be megabytes long, so the ledger stores its hash. */
function hashOf(key: string): string {
  return String(crc32(key));
}
