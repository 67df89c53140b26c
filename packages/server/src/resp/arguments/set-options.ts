import type { KvInteger } from '@smalti/keyspace';
import type { KvSetIf } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from './arguments.ts';
import { parseTtl, type Unit } from './integers.ts';

/** The expiry options, with their unit and whether their time is relative or absolute. */
const EXPIRY_OPTIONS: Readonly<Record<string, { readonly unit: Unit; readonly from: 'in' | 'at' }>> = {
  ex: { unit: 'seconds', from: 'in' },
  px: { unit: 'milliseconds', from: 'in' },
  exat: { unit: 'seconds', from: 'at' },
  pxat: { unit: 'milliseconds', from: 'at' },
};

/** When a value expires. */
export interface Expiry {
  /** The TTL in milliseconds. It applies only if `at` is null. */
  readonly expiry: KvInteger | 'keep' | 'never';
  /** The absolute expiry time, in milliseconds since 1970. */
  readonly at: KvInteger | null;
}

/** The parsed options of `SET`. */
export interface SetOptions extends Expiry {
  readonly when: KvSetIf;
  readonly get: boolean;
}

/** Parses the expiry options of a command. Different expiry options cannot be combined. */
export class ExpiryParser {
  readonly #valuelessOption: string;
  readonly #command: string;
  #option: string | null = null;
  #timeArgument = '';

  /** @param without the command's expiry option that takes no time. */
  constructor(command: string, without: 'keepttl' | 'persist') {
    this.#command = command;
    this.#valuelessOption = without;
  }

  /**
   * Consumes the option at index `at` and returns its number of words, or 0 if it is no expiry option or
   * conflicts with another.
   */
  take(words: readonly string[], at: number): number {
    const option = (words[at] ?? '').toLowerCase();
    const next = words[at + 1];
    if (this.#option !== null && this.#option !== option) return 0;
    if (option === this.#valuelessOption) {
      this.#option = option;
      return 1;
    }
    if (!Object.hasOwn(EXPIRY_OPTIONS, option) || next === undefined) return 0;
    // If an option is repeated, the last one wins.
    [this.#option, this.#timeArgument] = [option, next];
    return 2;
  }

  /** Returns the parsed expiry, `otherwise` if no option was given, or an error reply. */
  read(otherwise: 'keep' | 'never'): Expiry | string {
    if (this.#option === null) return { expiry: otherwise, at: null };
    const time = EXPIRY_OPTIONS[this.#option];
    if (time === undefined) return { expiry: otherwise === 'keep' ? 'never' : 'keep', at: null };
    const amount = parseTtl(this.#timeArgument, time.unit, this.#command);
    if (typeof amount === 'string') return amount;
    return time.from === 'in' ? { expiry: amount, at: null } : { expiry: 'never', at: amount };
  }
}

const NO_OPTIONS: SetOptions = { when: 'always', get: false, expiry: 'never', at: null };

/** Parses the options of `SET` from the fourth word on, or returns an error reply. */
export function parseSetOptions(words: readonly string[]): SetOptions | string {
  if (words.length <= 3) return NO_OPTIONS;
  let when: KvSetIf = 'always';
  let get = false;
  const expires = new ExpiryParser('set', 'keepttl');
  for (let at = 3; at < words.length; at++) {
    const option = (words[at] ?? '').toLowerCase();
    if (option === 'nx' && when !== 'xx') when = 'nx';
    else if (option === 'xx' && when !== 'nx') when = 'xx';
    else if (option === 'get') get = true;
    else {
      const taken = expires.take(words, at);
      if (taken === 0) return SYNTAX_ERROR;
      at += taken - 1;
    }
  }
  const expiry = expires.read('never');
  return typeof expiry === 'string' ? expiry : { when, get, ...expiry };
}
