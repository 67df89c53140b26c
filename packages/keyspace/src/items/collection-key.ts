import { DecodeError } from '@smalti/core';

/*
 * The items of a collection are its head and then its entries. All begin with a byte that says in which database it is, and
 * with its key, in which each zero byte has 255 behind it, and then two zero bytes: so they come in the order of the keys, and no
 * item of another is among them. Entries go on with 1, and their member.
 */

const END = '\0\0';
const ENTRY = '\x01';

/** What the keys of the items begin with, as a latin1 string. The head has no more. */
export function headKey(database: string, key: string): string {
  return database + (key.includes('\0') ? key.replaceAll('\0', '\0\xff') : key) + END;
}

/** What the keys of entries begin with; the member follows. */
export function entryPrefix(head: string): string {
  return head + ENTRY;
}

/** The key of a collection by that of its head. @throws DecodeError if it is none. */
export function keyOfHead(head: string): string {
  const key = head.slice(1, -END.length);
  // What is left of zeros that have 255 behind them is a zero that ends something.
  if (!head.endsWith(END) || key.replaceAll('\0\xff', '').includes('\0')) {
    throw new DecodeError('an entry without its collection, or a key that is none', 0);
  }
  return key.includes('\0') ? key.replaceAll('\0\xff', '\0') : key;
}
