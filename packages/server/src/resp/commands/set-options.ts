import type { KvInteger, KvSetIf } from '@smalti/keyspace';
import { failure } from '../reply.ts';
import { parseLifetime, type Unit } from './integers.ts';

export const SYNTAX = failure('ERR syntax error');

/** Options that say when a value expires: in so many of a unit, or at such a time. */
const TIMES: Readonly<Record<string, { readonly unit: Unit; readonly from: 'in' | 'at' }>> = {
  ex: { unit: 'seconds', from: 'in' },
  px: { unit: 'milliseconds', from: 'in' },
  exat: { unit: 'seconds', from: 'at' },
  pxat: { unit: 'milliseconds', from: 'at' },
};

/** When a value expires. */
export interface Expiry {
  /** In so many milliseconds, if there is no time. */
  readonly expiry: KvInteger | 'keep' | 'never';
  /** In milliseconds since 1970. */
  readonly at: KvInteger | null;
}

/** What the words after the value of a `SET` say. */
export interface SetOptions extends Expiry {
  readonly when: KvSetIf;
  readonly get: boolean;
}

/** The options about when a value expires, as they come: two different ones do not go together. */
export class ExpiryOptions {
  readonly #without: string;
  readonly #command: string;
  #option: string | null = null;
  #text = '';

  /** @param without the option that says so without a time: `keepttl`, or `persist`. */
  constructor(command: string, without: 'keepttl' | 'persist') {
    this.#command = command;
    this.#without = without;
  }

  /** How many words the option takes, at that place: 0 if it is none of these, or does not go with another. */
  take(words: readonly string[], at: number): number {
    const option = (words[at] ?? '').toLowerCase();
    const next = words[at + 1];
    if (this.#option !== null && this.#option !== option) return 0;
    if (option === this.#without) {
      this.#option = option;
      return 1;
    }
    if (!Object.hasOwn(TIMES, option) || next === undefined) return 0;
    // Of the same twice, the last counts.
    [this.#option, this.#text] = [option, next];
    return 2;
  }

  /** What they say, `otherwise` if there are none; or the reply that says what is wrong with them. */
  read(otherwise: 'keep' | 'never'): Expiry | string {
    if (this.#option === null) return { expiry: otherwise, at: null };
    const time = TIMES[this.#option];
    if (time === undefined) return { expiry: otherwise === 'keep' ? 'never' : 'keep', at: null };
    const amount = parseLifetime(this.#text, time.unit, this.#command);
    if (typeof amount === 'string') return amount;
    return time.from === 'in' ? { expiry: amount, at: null } : { expiry: 'never', at: amount };
  }
}

const NO_OPTIONS: SetOptions = { when: 'always', get: false, expiry: 'never', at: null };

/** Reads the options of `SET`, from the fourth word on. The reply that says what is wrong with them, if it is. */
export function parseSetOptions(words: readonly string[]): SetOptions | string {
  if (words.length <= 3) return NO_OPTIONS;
  let when: KvSetIf = 'always';
  let get = false;
  const expires = new ExpiryOptions('set', 'keepttl');
  for (let at = 3; at < words.length; at++) {
    const option = (words[at] ?? '').toLowerCase();
    if (option === 'nx' && when !== 'xx') when = 'nx';
    else if (option === 'xx' && when !== 'nx') when = 'xx';
    else if (option === 'get') get = true;
    else {
      const taken = expires.take(words, at);
      if (taken === 0) return SYNTAX;
      at += taken - 1;
    }
  }
  const expiry = expires.read('never');
  return typeof expiry === 'string' ? expiry : { when, get, ...expiry };
}
