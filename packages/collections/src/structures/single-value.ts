import { type OptionNames, SmaltiError } from '@smalti/core';
import type { KvStep } from '@smalti/keyspace/wire';
import { CALL_OPTIONS, type CallOptions, pickCallOptions, type ReadOptions } from '../calls/call-options.ts';
import { badOption, checkFunction, toNumber } from '../calls/option-checks.ts';
import { type Condition, type Exchanged, type Seen, subjectGuard, textIn } from '../calls/results.ts';
import { toText } from '../calls/stored-text.ts';
import type { StoredKey } from '../keys/stored-key.ts';
import type { Values } from '../keys/values.ts';
import { ContentionTurn } from '../locks/contention-turn.ts';

/** The options of `compareExchange` and `update`. */
export interface ReplaceOptions extends CallOptions {
  /** The new value expires after this many milliseconds. Default: it keeps the TTL of the old value. */
  readonly ttlMs?: number;
}

/** The options of `increment`. */
export interface IncrementOptions extends CallOptions {
  /**
   * A counter that this call creates expires after this many milliseconds. An existing counter keeps its TTL.
   * Default: no TTL.
   */
  readonly ttlMs?: number;
}

const TTL_OPTIONS: OptionNames<ReplaceOptions & IncrementOptions> = { ...CALL_OPTIONS, ttlMs: true };

/** The result of `update` or `increment`. */
export interface Updated<V> {
  /** The log index of the write. */
  readonly at: number;
  /** The value that was written. */
  readonly value: V;
}

/**
 * Computes the new value from the current one. In both the argument and the result, `undefined` means no
 * value. The function may be called more than once.
 */
export type Updater<V, Next extends V | undefined> = (current: V | undefined) => Next | Promise<Next>;

/** The next `update` of the same key goes ahead if the current updater function has run for this long. */
const MAX_UPDATE_MS = 10_000;

/** How one value is addressed: a cell, or an entry of a map. */
export interface ValueAddress<V> {
  /** A condition that identifies the value. Only the condition's key and member are used. */
  readonly condition: Condition;
  see(options: ReadOptions): Promise<Seen<V>>;
  write(stored: string, when: 'always' | 'nx', expiry: number | 'keep' | 'never'): KvStep;
  readonly remove: KvStep;
  add(delta: string): KvStep;
}

/** The read-modify-write operations that cells and the entries of maps share. */
export class SingleValue<V> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;
  readonly #address: ValueAddress<V>;

  constructor(at: StoredKey, values: Values<V>, address: ValueAddress<V>) {
    this.#storedKey = at;
    this.#codec = values;
    this.#address = address;
  }

  async compareExchange(
    expected: V | undefined,
    next: V | undefined,
    options: ReplaceOptions,
  ): Promise<Exchanged<V>> {
    const read = this.#storedKey.options(options, TTL_OPTIONS);
    const { step, value } = await this.#buildWrite(next, this.#storedKey.ttlOf(read) ?? 'keep');
    for (;;) {
      const { at, value: current, unchanged } = await this.#address.see(pickCallOptions(read));
      if (!this.#codec.matches(current, expected)) return { at, exchanged: false, current };
      const done = await this.#storedKey.transact([unchanged], [step], pickCallOptions(read));
      if (done !== null) return { at: done.at, exchanged: true, current: value };
    }
  }

  async update<Next extends V | undefined>(
    updater: Updater<V, Next>,
    options: ReplaceOptions,
  ): Promise<Updated<Next>> {
    const { client, where } = this.#storedKey;
    const { condition } = this.#address;
    checkFunction(where, 'the updater', updater);
    const read = this.#storedKey.options(options, TTL_OPTIONS);
    const expiry = this.#storedKey.ttlOf(read) ?? 'keep';
    const turn = new ContentionTurn(client, pickCallOptions(read), MAX_UPDATE_MS, (timeoutMs) => {
      return `${where}: update timed out after ${timeoutMs} ms, because its function is slow or other writers keep changing the value`;
    });
    // One linearizable read brings this process up to date. That read runs while the call waits behind other
    // updates of the same key. Later reads can then be weak.
    const upToDate = this.#storedKey.nothing(turn.deadline.call);
    upToDate.catch(() => {});
    const checkSubject = subjectGuard(client);
    let hasCommitted = false;
    try {
      await turn.queueFor(condition);
      await upToDate;
      for (;;) {
        await turn.yieldTo(condition);
        checkSubject();
        const seen = await this.#address.see({ ...turn.deadline.call, consistency: 'weak' });
        const { step, value } = await this.#buildWrite(await updater(seen.value), expiry);
        checkSubject();
        turn.deadline.check();
        const done = await this.#storedKey.transact([seen.unchanged], [step], turn.deadline.call);
        hasCommitted = done !== null;
        if (done !== null) return { at: done.at, value: value as Next };
        await turn.afterConflict(condition);
      }
    } finally {
      turn.end(hasCommitted);
    }
  }

  async increment(by: number, options: IncrementOptions): Promise<Updated<number>> {
    const { where } = this.#storedKey;
    const read = this.#storedKey.options(options, TTL_OPTIONS);
    const delta = toNumber(where, 'the increment', by);
    if (!Number.isFinite(delta)) throw badOption(where, 'the increment', by, 'a finite number');
    if (!this.#codec.storesDecimals) {
      const text = `${where}: increment needs numbers that are stored as decimal text, as the default codec does; use update with this codec`;
      throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'codec' } });
    }
    const ttl = this.#storedKey.ttlOf(read);
    const create = ttl === undefined ? [] : [this.#address.write('0', 'nx', ttl)];
    const steps = [...create, this.#address.add(String(delta))];
    const done = await this.#storedKey.transact([], steps, pickCallOptions(read)).catch((error) => {
      throw error instanceof SmaltiError && error.message.endsWith('float')
        ? this.#notANumberError(error)
        : error;
    });
    const last = done?.results.at(-1);
    return { at: done?.at ?? 0, value: Number(last === undefined ? null : textIn(last)) };
  }

  #notANumberError(cause: SmaltiError): SmaltiError {
    const { condition } = this.#address;
    const value =
      'member' in condition ? `the value at ${JSON.stringify(toText(condition.member))}` : 'the value';
    return new SmaltiError(
      'REJECTED',
      `${this.#storedKey.where}: ${value} is not a number, so it cannot be incremented`,
      { ...cause, cause },
    );
  }

  /** Returns the step that writes `next`, and the value as readers will get it. */
  async #buildWrite(
    next: V | undefined,
    expiry: number | 'keep',
  ): Promise<{ readonly step: KvStep; readonly value: V | undefined }> {
    if (next === undefined) return { step: this.#address.remove, value: undefined };
    const stored = await this.#codec.toStored(next);
    return { step: this.#address.write(stored, 'always', expiry), value: this.#codec.fromStored(stored) };
  }
}
