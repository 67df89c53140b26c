import type { StreamId } from './id.ts';
import type { Group, Meta, Stream } from './stream.ts';

/**
 * Computes how far consumer groups have read, as Redis 7.0 reports it. Deleting an entry from the middle of a
 * stream makes the number of entries before an ID unknown.
 */
export class GroupProgress {
  readonly #meta: Meta;
  readonly #length: bigint;
  readonly #firstId: StreamId;

  constructor(stream: Stream) {
    this.#meta = stream.meta;
    this.#length = BigInt(stream.length);
    [this.#firstId] = stream.edges;
  }

  /** Returns the state of the consumer group after the entry `id` was delivered to it. */
  afterDelivery(group: Group, id: StreamId): Group {
    if (group.read !== null && !this.#hasGapFrom(id)) return { lastId: id, read: group.read + 1n };
    return { lastId: id, read: this.#meta.added === 0n ? group.read : this.#addedUpTo(id) };
  }

  /** Returns the number of entries that the group has yet to read; null if it is unknown. */
  lagOf({ lastId, read }: Group): bigint | null {
    if (this.#meta.added === 0n) return 0n;
    const done = read !== null && !this.#hasGapFrom(lastId) ? read : this.#addedUpTo(lastId);
    return done === null ? null : this.#meta.added - done;
  }

  /**
   * Returns true if the stream has a gap at or after `id`: an entry was deleted between the first and the
   * last entry.
   */
  #hasGapFrom(id: StreamId): boolean {
    const { maxDeletedId } = this.#meta;
    return this.#length > 0n && maxDeletedId > 0n && maxDeletedId >= this.#firstId && maxDeletedId >= id;
  }

  #addedUpTo(id: StreamId): bigint | null {
    const { lastId, added } = this.#meta;
    if (id > lastId) return null;
    if (id === lastId || this.#length === 0n) return added;
    if (id > this.#firstId || this.#hasGapFrom(0n)) return null;
    return added - this.#length + (id === this.#firstId ? 1n : 0n);
  }
}
