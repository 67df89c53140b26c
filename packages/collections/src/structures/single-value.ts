import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import {
  addDecimals,
  deltaForExactSum,
  fitsNumber,
  type KvStep,
  parseDecimal,
} from '@smalti/keyspace/internal/wire';
import {
  CALL_OPTIONS,
  type Call,
  type CallOptions,
  pickCallOptions,
  type ReadOptions,
} from '../calls/call-options.ts';
import type { Duration } from '../calls/durations.ts';
import { badOption, checkFunction, toNumber } from '../calls/option-checks.ts';
import { type Condition, type Exchanged, inexactSumError, subjectGuard, textIn } from '../calls/results.ts';
import { toText } from '../calls/stored-text.ts';
import type { StoredKey } from '../keys/stored-key.ts';
import type { Basis } from '../keys/transformation.ts';
import type { Values } from '../keys/values.ts';
import { ContentionTurn } from '../locks/contention-turn.ts';

/** The options of `compareExchange` and `update`. */
export interface ReplaceOptions extends CallOptions {
  /** The new value expires after this many milliseconds. Default: it keeps the TTL of the old value. */
  readonly ttlMs?: Duration;
}

/** The options of `increment`. */
export interface IncrementOptions extends CallOptions {
  /**
   * A counter that this call creates expires after this many milliseconds. An existing counter keeps its TTL.
   * Default: no TTL.
   */
  readonly ttlMs?: Duration;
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

/** A value as it is stored, or null, with the condition that it is unchanged. */
export interface SeenStored {
  readonly at: number;
  readonly stored: string | null;
  readonly unchanged: Condition;
}

/** The step that writes a value, and the value as readers will get it. */
interface Write<Value> {
  readonly step: KvStep;
  readonly value: Value;
}

/** Derives a write from the stored value. */
interface Plan<Next, Value> {
  compute(stored: string | null): Next | Promise<Next>;
  /** Validates and encodes the result of `compute`. */
  build(next: Next, stored: string | null): Promise<Write<Value>>;
}

/** How one value is addressed: a cell, or an entry of a map. */
export interface ValueAddress<V> {
  /** A condition that identifies the value. Only the condition's key and member are used. */
  readonly condition: Condition;
  see(options: ReadOptions): Promise<SeenStored>;
  decode(stored: string | null): V | undefined;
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
    const basis = expected === undefined ? undefined : { value: expected, isDerived: true };
    const { step, value } = await this.#buildWrite(next, this.#storedKey.ttlOf(read) ?? 'keep', basis);
    for (;;) {
      const { at, stored, unchanged } = await this.#address.see(pickCallOptions(read));
      const current = this.#address.decode(stored);
      if (!this.#codec.matches(current, expected)) return { at, exchanged: false, current };
      const done = await this.#storedKey.transact([unchanged], [step], pickCallOptions(read));
      if (done !== null) return { at: done.at, exchanged: true, current: value };
    }
  }

  update<Next extends V | undefined>(
    updater: Updater<V, Next>,
    options: ReplaceOptions,
  ): Promise<Updated<Next>> {
    const { where } = this.#storedKey;
    checkFunction(where, 'the updater', updater);
    const read = this.#storedKey.options(options, TTL_OPTIONS);
    const expiry = this.#storedKey.ttlOf(read) ?? 'keep';
    let current: V | undefined;
    return this.#readAndWrite('update', pickCallOptions(read), {
      compute: (stored) => {
        current = this.#address.decode(stored);
        return updater(current);
      },
      build: (next: Next, stored) => {
        if (
          next === undefined &&
          stored !== null &&
          !isEmptied(current) &&
          this.#codec.isModified(current as V, stored)
        ) {
          const text = `${where}: the updater has modified ${this.#valueLabel} and returned undefined, which would delete it; return the new value, or to delete it, leave the argument unchanged, for example by modifying a structuredClone of it`;
          throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
        }
        return this.#buildWrite(next, expiry, this.#codec.basisOf(stored)) as Promise<Write<Next>>;
      },
    });
  }

  /** Applies the write that `plan` derives from the stored value, and starts again if that value changes. */
  async #readAndWrite<Next, Value>(
    method: string,
    call: Call,
    plan: Plan<Next, Value>,
  ): Promise<Updated<Value>> {
    const { client, where } = this.#storedKey;
    const { condition } = this.#address;
    const turn = new ContentionTurn(client, call, MAX_UPDATE_MS, (timeoutMs) => {
      return `${where}: ${method} timed out after ${timeoutMs} ms, because its function is slow or other writers keep changing the value`;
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
        const { step, value } = await plan.build(await plan.compute(seen.stored), seen.stored);
        checkSubject();
        turn.deadline.check();
        const done = await this.#storedKey.transact([seen.unchanged], [step], turn.deadline.call);
        hasCommitted = done !== null;
        if (done !== null) return { at: done.at, value };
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
    if (this.#codec.hasSchema)
      return await this.#readAndWrite('increment', pickCallOptions(read), {
        compute: (stored) => this.#add(stored, delta),
        build: (sum: string, stored) => this.#buildSum(sum, stored === null ? (ttl ?? 'never') : 'keep'),
      });
    const create = ttl === undefined ? [] : [this.#address.write('0', 'nx', ttl)];
    // A transaction does not return the sum, so only a codec that reads it as a number can round it.
    const needsExactSum = !this.#storedKey.client.isTransaction || this.#codec.readsNumbers;
    const steps = [...create, this.#address.add(needsExactSum ? deltaForExactSum(delta) : String(delta))];
    const { result, at } = await this.#storedKey.executeAll(steps, pickCallOptions(read)).catch((error) => {
      throw error instanceof SmaltiError && error.message.endsWith('float')
        ? this.#notANumberError(error)
        : error;
    });
    const sum = textIn(result) ?? '0';
    // Until the activation, the group stores any sum.
    if (!fitsNumber(sum)) throw inexactSumError(`${where}: ${this.#valueLabel}`, sum, true);
    return { at: at.index, value: Number(sum) };
  }

  /** Adds as the keyspace does, and returns the stored form of the sum. */
  #add(stored: string | null, delta: number): string {
    const [before, more] = [parseDecimal(stored ?? '0'), parseDecimal(String(delta))];
    const sum = before === null || more === null ? null : addDecimals(before, more);
    if (sum === null) throw this.#notANumberError();
    return sum;
  }

  /** The schema's output is dropped, because the value that was added to is already an output. */
  async #buildSum(sum: string, expiry: number | 'keep' | 'never'): Promise<Write<number>> {
    if (!fitsNumber(sum)) throw inexactSumError(`${this.#storedKey.where}: ${this.#valueLabel}`, sum, false);
    const value = Number(sum);
    await this.#codec.validated(this.#codec.fromStored(sum));
    return { step: this.#address.write(sum, 'always', expiry), value };
  }

  #notANumberError(cause?: SmaltiError): SmaltiError {
    const text = `${this.#storedKey.where}: ${this.#valueLabel} is not a number, so it cannot be incremented`;
    return new SmaltiError('REJECTED', text, {
      outcome: 'not-applied',
      details: { reason: 'refused' },
      cause,
    });
  }

  get #valueLabel(): string {
    const { condition } = this.#address;
    return 'member' in condition ? `the value at ${JSON.stringify(toText(condition.member))}` : 'the value';
  }

  async #buildWrite(
    next: V | undefined,
    expiry: number | 'keep',
    basis: Basis | undefined,
  ): Promise<Write<V | undefined>> {
    if (next === undefined) return { step: this.#address.remove, value: undefined };
    const encoded = this.#codec.toStored(next, basis);
    const stored = typeof encoded === 'string' ? encoded : await encoded;
    return { step: this.#address.write(stored, 'always', expiry), value: this.#codec.fromStored(stored) };
  }
}

/**
 * An updater often removes an item, and then deletes the value if that was the last. Deleting it loses
 * nothing.
 */
function isEmptied(value: unknown): boolean {
  if (value instanceof Map || value instanceof Set) return value.size === 0;
  const isPlain =
    Array.isArray(value) || (value != null && Object.getPrototypeOf(value) === Object.prototype);
  return isPlain && Object.keys(value as object).length === 0;
}
