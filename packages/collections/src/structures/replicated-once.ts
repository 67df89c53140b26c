import { withSignal } from '@smalti/core-internal';
import type { Backend, Mirror, MirrorOptions } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions, type ReadOptions } from '../calls/call-options.ts';
import { type Exchanged, textIn } from '../calls/results.ts';
import type { Name } from '../calls/stored-text.ts';
import { StoredKey } from '../keys/stored-key.ts';
import { type ValueOptions, Values } from '../keys/values.ts';
import { untilAnswered } from '../waiting/deadline.ts';
import { type CellChange, ReplicatedCell } from './replicated-cell.ts';

/**
 * This log index is never reached, so a wait for it ends only on a timeout, on an abort, or when the group
 * closes.
 */
const UNREACHABLE_INDEX = Number.MAX_SAFE_INTEGER;

/**
 * A value that is written once: the first write wins. Redis clients see it as a string that was set with NX.
 * A cell of the same name is the same value, so its `set` and `clear` replace or reset it.
 */
export class ReplicatedOnce<V> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;
  readonly #cell: ReplicatedCell<V>;

  constructor(client: Backend, name: Name, options?: ValueOptions<V>) {
    this.#storedKey = new StoredKey(client, 'once', name);
    this.#codec = new Values(this.#storedKey, options);
    this.#cell = new ReplicatedCell(client, name, options);
  }

  /**
   * Writes the value unless a value has already been written. `exchanged` is false if another write came
   * first, and `current` is the value that won.
   */
  async set(value: V, options: CallOptions = {}): Promise<Exchanged<V>> {
    const encoded = this.#codec.toStored(value);
    const stored = typeof encoded === 'string' ? encoded : await encoded;
    const command = {
      op: 'set',
      key: this.#storedKey.key,
      value: stored,
      when: 'nx',
      expiry: 'never',
      get: true,
    } as const;
    const { result, at } = await this.#storedKey.execute(command, options);
    const before = textIn(result);
    const current = this.#codec.fromStored(before ?? stored);
    return { at: at.index, exchanged: before === null, current };
  }

  /** Returns the value, or undefined if none has been written. */
  get(options: ReadOptions = {}): Promise<V | undefined> {
    return this.#cell.get(options);
  }

  /**
   * Keeps a live local copy of the value for `getSnapshot` and `subscribe`. On a client, `peek` needs such a
   * copy. Resolves when the copy is complete.
   */
  mirror(options: MirrorOptions = {}): Promise<Mirror<V | undefined>> {
    return this.#cell.mirror(options);
  }

  /**
   * Reads the local copy synchronously. The result may be stale. A client must await {@link mirror} first, or
   * the call throws `BAD_OPTION`.
   */
  peek(): V | undefined {
    return this.#cell.peek();
  }

  /**
   * Resolves with the value as soon as this process has it. By default it waits without a limit.
   *
   * @throws SmaltiError `TIMEOUT` after `timeoutMs`, or `ABORTED` when `signal` aborts.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const owner = await smalti.once<string>('owner').wait({ timeoutMs: 5_000 });
   * ```
   */
  async wait(options: CallOptions = {}): Promise<V> {
    const { client } = this.#storedKey;
    const call = this.#storedKey.callOf(options, CALL_OPTIONS);
    const done = new AbortController();
    const ended = withSignal([call.signal, done.signal], (signal) =>
      client.reaches(UNREACHABLE_INDEX, { ...call, signal }),
    ).finally(() => done.abort());
    // Prevent an unhandled rejection: `ended` can reject after this call has returned.
    ended.catch(() => {});
    try {
      const changes = this.#cell.watch({ signal: done.signal });
      // A timeout of 0 means not to wait for a write. A client's read then still has the default timeout.
      const { timeoutMs, ...untimed } = call;
      const read = () => this.#cell.get({ consistency: 'weak', ...(timeoutMs === 0 ? untimed : call) });
      const now = await (timeoutMs === undefined ? untilAnswered(client.clock, done.signal, read) : read());
      if (now !== undefined) return now;
      for await (const change of changes) {
        const found = valueIn(change);
        if (found !== undefined) return found;
      }
      return (await ended) as never;
    } finally {
      done.abort();
    }
  }
}

function valueIn<V>(change: CellChange<V>): V | undefined {
  if (change.type === 'set') return change.value;
  return change.type === 'lagged' ? change.state : undefined;
}
