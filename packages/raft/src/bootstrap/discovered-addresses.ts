import { type Clock, type Discovery, MAX_DISCOVERED_ADDRESSES, type Timer } from '@smalti/core';
import { isAddress, wrongResult } from '@smalti/core/internal';
import type { GroupContext } from '../context/context.ts';

/** The timeout of one lookup, in milliseconds. */
const LOOKUP_TIMEOUT_MS = 5_000;

/** Queries a discovery plugin periodically while its results are needed. */
export class DiscoveredAddresses {
  readonly #discovery: Discovery;
  readonly #context: Pick<GroupContext, 'note'>;
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #isNeeded: () => boolean;
  readonly #onChanged: () => void;
  /** The result of the last successful lookup. */
  addresses: readonly string[] = [];
  /** Why `addresses` may be out of date, or null if the last lookup succeeded. */
  problem: string | null = 'the first lookup has not finished';
  /** Either the delay until the next lookup, or the timeout of the current one. */
  #timer: Timer | null = null;
  #lookupAbort: AbortController | null = null;

  /** @param changed called after each lookup. */
  constructor(
    discovery: Discovery,
    context: Pick<GroupContext, 'note'>,
    clock: Clock,
    everyMs: number,
    isNeeded: () => boolean,
    changed: () => void,
  ) {
    this.#discovery = discovery;
    this.#context = context;
    this.#clock = clock;
    this.#intervalMs = everyMs;
    this.#isNeeded = isNeeded;
    this.#onChanged = changed;
  }

  /** Looks the addresses up now, and then periodically. */
  poll(): void {
    if (!this.#isNeeded()) {
      this.#finishLookup([], null);
      return;
    }
    const lookup = new AbortController();
    const finish = (addresses: readonly string[], problem: string | null): void => {
      if (this.#lookupAbort === lookup) this.#finishLookup(addresses, problem);
    };
    const fail = (why: string): void =>
      finish(this.addresses, `discovery by ${this.#discovery.descriptor.name} failed: ${why}`);
    this.#lookupAbort = lookup;
    this.#timer = this.#clock.setTimer(LOOKUP_TIMEOUT_MS, () => {
      fail(`timed out after ${LOOKUP_TIMEOUT_MS} ms`);
      lookup.abort();
    });
    this.#lookUp(lookup.signal).then(
      (addresses) => finish(addresses, null),
      (error: unknown) => fail(error instanceof Error ? error.message : String(error)),
    );
  }

  close(): void {
    const lookup = this.#lookupAbort;
    this.#lookupAbort = null;
    this.#timer?.cancel();
    lookup?.abort();
  }

  async #lookUp(signal: AbortSignal): Promise<readonly string[]> {
    const found: unknown = await this.#discovery.lookup(signal);
    const isValid = (each: unknown): each is string =>
      typeof each === 'string' && each !== '' && isAddress(each);
    if (!Array.isArray(found) || !found.every(isValid))
      throw wrongResult('lookup', found, 'a list of addresses');
    // Sort before truncating, so that all nodes keep the same addresses.
    return [...new Set(found)].sort().slice(0, MAX_DISCOVERED_ADDRESSES);
  }

  #finishLookup(addresses: readonly string[], problem: string | null): void {
    if (problem !== null && problem !== this.problem) this.#context.note('warn', problem);
    this.#lookupAbort = null;
    this.#timer?.cancel();
    this.#timer = this.#clock.setTimer(this.#intervalMs, () => this.poll());
    this.addresses = addresses;
    this.problem = problem;
    this.#onChanged();
  }
}
