import type { Steps } from '../../operation/reads/listing.ts';
import type { Entry } from '../../storage/entries/types.ts';
import { isLive, textOf } from '../../storage/values/item.ts';

/**
 * The steps that list the fields or values of a hash, or both in turn, without the fields that have expired
 * at `time`. A generator would take twice as long for a large hash, because V8 cannot inline it.
 */
export class HashTexts implements IterableIterator<string | undefined> {
  readonly #entries: Iterator<Entry | undefined>;
  readonly #time: number;
  readonly #what: 'both' | 'fields' | 'values';
  /** The value that follows the field that was returned last. */
  #pendingValue: string | undefined;

  constructor(entries: Steps<Entry>, time: number, what: 'both' | 'fields' | 'values') {
    this.#entries = entries[Symbol.iterator]();
    this.#time = time;
    this.#what = what;
  }

  next(): IteratorResult<string | undefined> {
    let value = this.#pendingValue;
    let done = false;
    this.#pendingValue = undefined;
    if (value === undefined) {
      const step = this.#entries.next();
      done = step.done === true;
      const entry: Entry | undefined = step.value;
      if (entry !== undefined && isLive(entry[1], this.#time)) {
        value = this.#what === 'values' ? textOf(entry[1]) : entry[0];
        if (this.#what === 'both') this.#pendingValue = textOf(entry[1]);
      }
    }
    return { done, value } as IteratorResult<string | undefined>;
  }

  [Symbol.iterator](): this {
    return this;
  }
}
