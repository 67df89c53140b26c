import { DecodeError } from '@smalti/core';

/*
 * A collection's snapshot items are a head item, which holds its metadata, followed by one item for each
 * entry. Every item key starts with a database byte, the collection's key with each zero byte escaped as 0,
 * 255, and then two zero bytes. Items therefore sort by key, and the items of different collections never
 * interleave. The key of an entry continues with the byte 1 and the member.
 */

const KEY_TERMINATOR = '\0\0';
const ENTRY_MARKER = '\x01';

/**
 * Returns the key of the head item as a latin1 string. It is the prefix of all the collection's item keys.
 */
export function headKey(database: string, key: string): string {
  return database + (key.includes('\0') ? key.replaceAll('\0', '\0\xff') : key) + KEY_TERMINATOR;
}

/**
 * Returns the prefix of the item keys of a collection's entries. Each key consists of this prefix and the
 * member.
 */
export function entryPrefix(head: string): string {
  return head + ENTRY_MARKER;
}

/**
 * Extracts a collection's key from the key of its head item.
 * @throws DecodeError if `head` is not a valid head key.
 */
export function keyOfHead(head: string): string {
  const key = head.slice(1, -KEY_TERMINATOR.length);
  // A zero that remains after the escaped zeros are removed is a misplaced terminator.
  if (!head.endsWith(KEY_TERMINATOR) || key.replaceAll('\0\xff', '').includes('\0')) {
    throw new DecodeError('an invalid key, or an entry without its collection', 0);
  }
  return key.includes('\0') ? key.replaceAll('\0\xff', '\0') : key;
}
