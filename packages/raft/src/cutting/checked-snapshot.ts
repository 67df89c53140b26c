import type { CheckpointView, ItemCursor, Snapshot, SnapshotItem, SnapshotSpan } from '@smalti/core';
import { isBytes, missingMethod, synchronous, wrongResult } from '@smalti/core/internal';
import { LOSSLESS } from '@smalti/core-internal';

type Method = Exclude<keyof Snapshot, 'length' | 'isPaged'>;

/** Returns true if the state machine's snapshot makes the promise of {@link LOSSLESS}. */
export function isLossless(snapshot: Snapshot): boolean {
  const inner = snapshot instanceof CheckedSnapshot ? snapshot.inner : snapshot;
  return Reflect.get(inner, LOSSLESS) === inner;
}

/** Where a snapshot comes from. */
export interface SnapshotOrigin {
  /** The method that returned the snapshot, and its owner, such as `createSnapshot of counter`. */
  readonly method: string;
  /** Called once, after the release. `error` is null unless `release` threw or returned a promise. */
  released(snapshot: CheckedSnapshot, error: Error | null): void;
  /** Called after the items or the length were read. It throws if the result must be discarded. */
  readonly checkRead?: () => void;
}

/**
 * Calls a state machine's snapshot. Each method but `release` throws `PluginMismatch` if the result breaks
 * the contract.
 */
export class CheckedSnapshot implements Snapshot {
  /** The state machine's own object. */
  readonly inner: Snapshot;
  declare readonly spans?: () => Iterable<SnapshotSpan>;
  declare readonly appendFrom?: (items: ItemCursor) => void;
  readonly #origin: SnapshotOrigin;
  #isReleased = false;

  /** @throws PluginMismatch if `inner` is a promise, or no object. */
  constructor(inner: Snapshot, origin: SnapshotOrigin) {
    if (typeof synchronous(inner, origin.method) !== 'object' || inner === null)
      throw wrongResult(origin.method, inner, 'a snapshot');
    this.inner = inner;
    this.#origin = origin;
    if (inner.spans !== undefined) this.spans = () => this.#spans();
    if (inner.appendFrom !== undefined) this.appendFrom = (items) => this.#appendFrom(items);
  }

  get length(): number {
    const { length } = this.#requireUnreleased();
    this.#origin.checkRead?.();
    if (isCount(length)) return length;
    throw wrongResult(
      this.#describeMember('length'),
      synchronous(length, this.#describeMember('length')),
      'the number of items',
    );
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    const items = this.#call('items', from, to);
    this.#origin.checkRead?.();
    if (!Array.isArray(items) || items.length !== to - from)
      throw wrongResult(
        this.#describeMember('items'),
        items,
        `an array of length ${to - from}, from ${from} to ${to}`,
      );
    for (const item of items) {
      if (isBytes(item?.key) && isBytes(item.value)) continue;
      const name = this.#describeMember('items');
      const wrong =
        synchronous(item, name)?.key === undefined ? item : isBytes(item.key) ? item.value : item.key;
      throw wrongResult(name, wrong, 'items whose key and value are Uint8Arrays');
    }
    return items;
  }

  finishAppending(): boolean {
    if (this.#requireUnreleased().finishAppending === undefined) return true;
    const isFinished = this.#call('finishAppending');
    if (typeof isFinished === 'boolean') return isFinished;
    throw wrongResult(this.#describeMember('finishAppending'), isFinished, 'true or false');
  }

  append(items: readonly SnapshotItem[]): void {
    this.#call('append', items);
  }

  get isPaged(): boolean {
    return this.inner.isPaged === true;
  }

  /** Releases the view if the snapshot has no use for it. */
  stored(view: CheckpointView, isPrivate = false): void {
    if (this.#requireUnreleased().stored === undefined) view.release();
    else this.#call('stored', view, isPrivate);
  }

  /** Never throws, because a failed release leaves the state intact. Further calls do nothing. */
  release(): void {
    if (this.#isReleased) return;
    let failure: Error | null = null;
    try {
      this.#call('release');
    } catch (cause) {
      failure = new Error(`${this.#describeMember('release')} failed: ${String(cause)}`, { cause });
    }
    this.#isReleased = true;
    this.#origin.released(this, failure);
  }

  #appendFrom(items: ItemCursor): void {
    this.#call('appendFrom', items);
    if (items.next())
      throw new Error(`${this.#describeMember('appendFrom')} returned before its cursor had ended`);
  }

  *#spans(): Generator<SnapshotSpan, void> {
    const spans = this.#call('spans') as Iterable<SnapshotSpan>;
    if (typeof spans?.[Symbol.iterator] !== 'function')
      throw wrongResult(this.#describeMember('spans'), spans, 'a synchronous iterable');
    for (const span of spans) {
      if (typeof span !== 'object' || !isCount(span?.length))
        throw wrongResult(this.#describeMember('spans'), span, 'objects whose length is a number of items');
      yield span;
    }
  }

  #call(method: Method, ...args: unknown[]): unknown {
    const inner = this.#requireUnreleased();
    if (typeof inner[method] !== 'function') throw missingMethod(this.#describeMember(method));
    return synchronous(Reflect.apply(inner[method], inner, args), this.#describeMember(method));
  }

  #requireUnreleased(): Snapshot {
    if (this.#isReleased) throw new Error(`the snapshot from ${this.#origin.method} was released`);
    return this.inner;
  }

  #describeMember(member: string): string {
    return `${member} of the snapshot from ${this.#origin.method}`;
  }
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
