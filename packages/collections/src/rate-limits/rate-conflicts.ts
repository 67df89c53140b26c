import type { Rate } from '@smalti/keyspace/internal/wire';
import type { Backend } from '../backend/state-view.ts';
import { warnOnce } from '../calls/warnings.ts';
import type { StoredKey } from '../keys/stored-key.ts';

/** The maximum number of limiter names that a process remembers. */
const MAX_NAMES = 1_000;
/** A sampled key that has not come back within this time is replaced with another. */
const MAX_SAMPLE_AGE_MS = 60_000;

/** A key's window, as one decision has seen it. The times are group times. */
export interface SeenWindow {
  readonly key: string;
  readonly used: number;
  readonly time: number;
  readonly end: number;
}

/**
 * The first rate that this process has given to a name and window, and the sample with which later decisions
 * are compared.
 */
interface KnownRate {
  readonly rate: Rate;
  sample?: SeenWindow;
}

const knownRates = new WeakMap<Backend, Map<string, KnownRate>>();

/**
 * Logs two rates that share their counters. Those are two limits with one name and window, and, until the
 * activation, also two windows with one name. A rate of another process shows only in the windows that it
 * opens and fills. Nothing is refused, because a deploy that changes the rate looks the same.
 */
export class RateConflicts {
  readonly #storedKey: StoredKey;
  readonly #rate: Rate;
  readonly #knownRate: KnownRate;

  constructor(at: StoredKey, rate: Rate) {
    const names = knownRates.get(at.client) ?? new Map<string, KnownRate>();
    this.#storedKey = at;
    this.#rate = rate;
    const id = `${rate.windowMs} ${at.key}`;
    this.#knownRate = names.get(id) ?? { rate };
    if (names.size < MAX_NAMES) knownRates.set(at.client, names.set(id, this.#knownRate));
    const first = this.#knownRate.rate;
    if (first.limit !== rate.limit) this.#warn(`a rate of ${first.limit} in ${first.windowMs} ms`);
  }

  /** Checks that this limiter's rate can explain the window of a decision. */
  check(seen: SeenWindow): void {
    const { limit, windowMs } = this.#rate;
    const { sample = seen } = this.#knownRate;
    const isSampled = sample.key === seen.key;
    // A window that has replaced the sampled one has opened after the sample was taken.
    const isNewer = isSampled && seen.used > 0 && seen.time > sample.time && seen.end !== sample.end;
    if (seen.end - seen.time > windowMs) this.#warn('a longer window');
    else if (isNewer && seen.end < sample.time + windowMs) this.#warn('a shorter window');
    else if (seen.used > limit) this.#warn('a higher limit in another process');
    if (isSampled || seen.time - sample.time > MAX_SAMPLE_AGE_MS) this.#knownRate.sample = seen;
  }

  #warn(other: string): void {
    const { limit, windowMs } = this.#rate;
    warnOnce(
      this.#storedKey,
      'rates',
      () =>
        `the rate of ${limit} in ${windowMs} ms shares its counters with ${other}; unless you are changing the rate, give each rate its own name`,
    );
  }
}
