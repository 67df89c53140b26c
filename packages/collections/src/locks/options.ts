import { checkOptions, type OptionNames, SmaltiError } from '@smalti/core';
import { MAX_LOCK_NAME_BYTES } from '@smalti/keyspace';
import { type Name, toStored, toText } from '../typed/texts.ts';

/** What a lock is like. */
export interface LockOptions {
  /**
   * After how many milliseconds others can have the lock of a holder that nothing is heard of: 100 or more. A holder that is there
   * renews it in time, and can have it for as long as it likes; with less than some seconds it can lose it while the group elects
   * another leader. Default 10,000.
   */
  readonly ttlMs?: number;
  /** How many can hold it at once: the same wherever it is named. Default 1. */
  readonly permits?: number;
  /** What others are told of the holder: on which machine it is, say. */
  readonly note?: string;
}

const LOCK_OPTIONS: OptionNames<LockOptions> = { ttlMs: true, permits: true, note: true };

/** What a lock is asked for with. */
export interface Terms {
  /** As it is kept. */
  readonly name: string;
  /** For errors. */
  readonly where: string;
  readonly ttlMs: number;
  readonly permits: number;
  readonly note: string;
}

const TTL_MS = 10_000;
/** Three times in that it is renewed. */
const LEAST_TTL_MS = 100;
const MOST_PERMITS = 2 ** 32 - 1;

/** @throws SmaltiError `BAD_OPTION` */
export function termsOf(name: Name, options: LockOptions): Terms {
  const stored = toStored(name, 'the name of a lock');
  const where = `lock ${toText(stored)}`;
  checkOptions(where, options, LOCK_OPTIONS);
  const { ttlMs = TTL_MS, permits = 1, note = '' } = options;
  const ttl = Math.ceil(ttlMs);
  if (stored.length > MAX_LOCK_NAME_BYTES)
    throw bad(where, 'name', `has ${stored.length} bytes, and can have ${MAX_LOCK_NAME_BYTES}`);
  if (!(Number.isSafeInteger(ttl) && ttl >= LEAST_TTL_MS))
    throw bad(where, 'ttlMs', `is ${ttlMs}, and must be a number of milliseconds from ${LEAST_TTL_MS} on`);
  if (!(Number.isInteger(permits) && permits >= 1 && permits <= MOST_PERMITS))
    throw bad(where, 'permits', `is ${permits}, and must be a whole number from 1 to ${MOST_PERMITS}`);
  return { name: stored, where, ttlMs: ttl, permits, note: toStored(note, `the note of ${where}`) };
}

function bad(where: string, option: string, text: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', `${where}: ${option} ${text}`, { details: { option } });
}
