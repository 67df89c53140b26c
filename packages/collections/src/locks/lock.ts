import { checkOptions, SmaltiError } from '@smalti/core';
import { leaseKey } from '@smalti/keyspace';
import {
  CALL_OPTIONS,
  type CallOptions,
  callOf,
  type KeyspaceClient,
  READ_OPTIONS,
  type ReadOptions,
} from '../typed/keyspace-client.ts';
import { scoredOf } from '../typed/results.ts';
import { toText } from '../typed/texts.ts';
import type { UnderWay } from '../typed/under-way.ts';
import { Claim, type Permit } from './claim.ts';
import { Held } from './held.ts';
import type { Lines, PlaceInLine } from './lines.ts';
import type { Terms } from './options.ts';
import { Patience } from './patience.ts';

/** Somebody who holds a lock. */
export interface Holder {
  readonly token: number;
  /** What it said of itself. */
  readonly note: string;
}

/**
 * A lock of a whole group: one process at a time holds it, or as many as it has permits. Whoever is not heard of for its `ttlMs` is no
 * holder any more, and may not know: that is what {@link Held.token} is for.
 */
export class Lock {
  readonly #client: KeyspaceClient;
  readonly #terms: Terms;
  readonly #lines: Lines;
  readonly #underWay: UnderWay;

  /** @param lines of this process, as is what is under way. */
  constructor(client: KeyspaceClient, terms: Terms, lines: Lines, underWay: UnderWay) {
    this.#client = client;
    this.#terms = terms;
    this.#lines = lines;
    this.#underWay = underWay;
  }

  /**
   * Waits until this process holds it: for as long as that takes, unless there is a `timeoutMs` or a `signal`. What somebody who gives
   * up may have got is given back.
   *
   * @throws SmaltiError `TIMEOUT`, `ABORTED`, and what the group ends calls with: `OFFLINE` while it has no leader, say.
   */
  async acquire(options: CallOptions = {}): Promise<Held> {
    return this.#untilLeaving(await this.#acquire(options, undefined));
  }

  /** Does not wait for others: undefined if they hold it. @throws SmaltiError as the group does. */
  async tryAcquire(options: CallOptions = {}): Promise<Held | undefined> {
    checkOptions(this.#terms.where, options, CALL_OPTIONS);
    const claim = new Claim(this.#client, this.#terms);
    return await this.#orGiveBack(claim, async () => {
      const asked = await this.#ask(claim, callOf(options));
      if (typeof asked !== 'number') return this.#untilLeaving(this.#held(claim, asked, undefined));
      this.#giveBack(claim);
      return undefined;
    });
  }

  /**
   * Does something while it is held, and gives it back then. The `signal` of the options ends the wait, and after that aborts the signal
   * that the work is given.
   */
  run<T>(work: (held: Held) => T | Promise<T>, options: CallOptions = {}): Promise<T> {
    return this.#underWay.add(this.#run(work, options));
  }

  async #run<T>(work: (held: Held) => T | Promise<T>, options: CallOptions): Promise<T> {
    const held = await this.#acquire(options, options.signal);
    try {
      return await work(held);
    } finally {
      await held.release();
    }
  }

  /** Who holds it, in the order in which they got it. */
  async holders(options: ReadOptions = {}): Promise<Holder[]> {
    checkOptions(this.#terms.where, options, READ_OPTIONS);
    const query = { op: 'holders', name: this.#terms.name } as const;
    const { result } = await this.#client.query(query, options.consistency ?? 'strong', callOf(options));
    const members = scoredOf(result).map((each) => ({
      token: each?.score ?? 0,
      note: toText(each?.value ?? ''),
    }));
    return members.sort((a, b) => a.token - b.token);
  }

  async #acquire(options: CallOptions, caller: AbortSignal | undefined): Promise<Held> {
    const { clock } = this.#client;
    const { name, where } = this.#terms;
    checkOptions(where, options, CALL_OPTIONS);
    const patience = new Patience(clock, options, (ms) => this.#notFree(ms));
    const claim = new Claim(this.#client, this.#terms);
    let place = this.#lines.has(name) ? this.#lines.join(name) : null;
    let askAgainAt = 0;
    try {
      return await this.#orGiveBack(claim, async () => {
        for (;;) {
          if (place !== null) await this.#untilFree(place, askAgainAt, patience);
          const asked = await this.#ask(claim, patience.call);
          if (typeof asked !== 'number') return this.#held(claim, asked, caller);
          place ??= this.#lines.join(name);
          askAgainAt = clock.now() + asked;
        }
      });
    } finally {
      place?.leave();
    }
  }

  /** @throws SmaltiError `GROUP_CLOSED` if this process is leaving the group: before it asks, and after that. */
  async #ask(claim: Claim, call: CallOptions): Promise<Permit | number> {
    const { leaving } = this.#underWay;
    leaving.throwIfAborted();
    const asked = await claim.ask(call);
    leaving.throwIfAborted();
    return asked;
  }

  #held(claim: Claim, permit: Permit, caller: AbortSignal | undefined): Held {
    return new Held(claim, permit, this.#underWay.leaving, caller);
  }

  /** Gives the lock back when this process leaves the group, if the program has not done so. */
  #untilLeaving(held: Held): Held {
    const { leaving } = this.#underWay;
    held.signal.addEventListener('abort', () => {
      if (leaving.aborted) void this.#underWay.add(held.release());
    });
    return held;
  }

  #giveBack(claim: Claim): void {
    void this.#underWay.add(claim.release());
  }

  /** Waits until it is this one's turn in the process, and until the lock may be free. */
  async #untilFree({ first }: PlaceInLine, orAt: number, patience: Patience): Promise<void> {
    await patience.wait(Number.POSITIVE_INFINITY, (wake) => {
      void first.then(wake);
      return () => {};
    });
    const { clock, ended, systemChanges } = this.#client;
    const { leaving } = this.#underWay;
    await patience.wait(Math.max(0, orAt - clock.now()), (wake) => {
      const look = (): void => {
        if (ended.aborted || leaving.aborted || this.#hasRoom()) wake();
      };
      const leave = systemChanges.follow(leaseKey(this.#terms.name), look);
      for (const end of [ended, leaving]) end.addEventListener('abort', look);
      // What has happened since the group was asked is told to nobody any more.
      look();
      return () => {
        leave();
        for (const end of [ended, leaving]) end.removeEventListener('abort', look);
      };
    });
  }

  /** As far as this process knows. */
  #hasRoom(): boolean {
    const known = this.#client.peek({ op: 'holders', name: this.#terms.name });
    return known.kind === 'scored' && known.members.length < this.#terms.permits;
  }

  async #orGiveBack<T>(claim: Claim, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      this.#giveBack(claim);
      if (!(error instanceof SmaltiError) || error.code !== 'UNKNOWN_OUTCOME') throw error;
      const text = `${this.#terms.where}: the group did not answer in time, and gets back what it may have given`;
      throw new SmaltiError('TIMEOUT', text, { retryable: true, cause: error });
    }
  }

  #notFree(timeoutMs: number): string {
    const known = scoredOf(this.#client.peek({ op: 'holders', name: this.#terms.name }));
    const notes = known.map((each) => toText(each?.value ?? '')).filter((note) => note !== '');
    const who = notes.length === 0 ? '' : `: ${notes.join(', ')}`;
    return `${this.#terms.where} was held by others for ${timeoutMs} ms${who}`;
  }
}
