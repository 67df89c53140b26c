import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import { MAX_LOCK_NAME_BYTES } from '@smalti/keyspace/internal/wire';
import type { Duration } from '../calls/durations.ts';
import { badOption, readOptions } from '../calls/option-checks.ts';
import { type Name, textToStored, toStored, toText } from '../calls/stored-text.ts';

/** The options of a lock. */
export interface LockOptions {
  /**
   * The lock is freed this many milliseconds after its holder last renewed it. The minimum is 100. A running
   * holder renews the lock three times per TTL. With a TTL below a few seconds, a holder can lose the lock
   * while the group elects a new leader. Default 10,000.
   *
   * A holder that cannot renew gives the lock up after nine tenths of the TTL. A wrong wall clock does not
   * shorten a lease. Time during which the whole group was down does not count against the TTL either, except
   * in a single process without ports. [Group time](docs/internals/group-time.md#jumps) has the details.
   */
  readonly ttlMs?: Duration;
  /**
   * How many holders the lock can have at once. Use the same number in all processes. While a process holds
   * or awaits the lock with a smaller number, its other requests obey that number. Default 1.
   */
  readonly permits?: number;
  /**
   * A note about the holder, such as its host name. The note is shown by `holders()` and in timeout errors.
   */
  readonly note?: string;
}

const LOCK_OPTIONS: OptionNames<LockOptions> = { ttlMs: true, permits: true, note: true };

/** A lock's name and options, checked and encoded. */
export interface LockTerms {
  readonly name: string;
  /** Names the lock in messages. */
  readonly where: string;
  readonly ttlMs: number;
  readonly permits: number;
  readonly note: string;
}

const DEFAULT_TTL_MS = 10_000;
const MIN_TTL_MS = 100;
const MAX_PERMITS = 2 ** 32 - 1;

/** @throws SmaltiError `BAD_OPTION` */
export function parseLockTerms(name: Name, options: LockOptions): LockTerms {
  const stored = toStored(name, 'the name of a lock');
  const where = `lock ${toText(stored)}`;
  const { ttlMs = DEFAULT_TTL_MS, permits = 1, note = '' } = readOptions(where, options, LOCK_OPTIONS);
  if (stored.length > MAX_LOCK_NAME_BYTES) {
    const text = `${where}: name has ${stored.length} bytes, but at most ${MAX_LOCK_NAME_BYTES} are allowed`;
    throw new SmaltiError('BAD_OPTION', text, { details: { option: 'name' } });
  }
  const ttl = Math.ceil(ttlMs);
  if (!(Number.isSafeInteger(ttl) && ttl >= MIN_TTL_MS))
    throw badOption(
      where,
      'ttlMs',
      ttlMs,
      `at least ${MIN_TTL_MS} ms, and finite; a holder renews its lock for as long as it runs`,
    );
  if (!(Number.isInteger(permits) && permits >= 1 && permits <= MAX_PERMITS))
    throw badOption(where, 'permits', permits, `a whole number from 1 to ${MAX_PERMITS}`);
  const storedNote = typeof note === 'string' ? textToStored(note) : toStored(note, `the note of ${where}`);
  return { name: stored, where, ttlMs: ttl, permits, note: storedNote };
}
