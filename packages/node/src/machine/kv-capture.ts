import { createHash, type Hash } from 'node:crypto';
import type { SnapshotItem } from '@smalti/core';
import { expiryOf, type KvItem, KvCapture as PortableCapture, textOf } from '@smalti/keyspace';

/** How long the work of a digest may hold the event loop at a time, in milliseconds. */
const SLICE_MS = 4;
/** Items between two looks at the clock. */
const ITEMS_A_LOOK = 64;
const CHUNK_BYTES = 64 * 1024;
/** Of an item: two lengths and the expiry. */
const HEADER_BYTES = 16;

/** In the place of an expiry, where there is none: group times are never negative. */
const NEVER = -1n;

/** The state of the machine at one moment, looked through while others are served. */
export class KvCapture extends PortableCapture {
  /**
   * Calls with each key, those of strings first, in slices of a few milliseconds, between which the event loop goes on.
   * Ends early when the call gives false.
   */
  async eachKey(look: (key: string) => boolean): Promise<void> {
    await inSlices(this.keys(), (key) => (look(key) ? 'next' : 'enough'));
  }

  /**
   * SHA-256, in hex, of all items in order: the length of the key as 4 bytes, little-endian, that of the value
   * likewise, the group time at which it expires as 8 bytes (-1 for never), the key, the value. What has expired
   * counts until it is removed. Collections follow as items of a snapshot, each with the length of its key and of its
   * value before it. Worked out in slices of a few milliseconds, between which the event loop goes on.
   *
   * @throws the signal's reason, if it is aborted.
   */
  async digest(signal?: AbortSignal): Promise<string> {
    const sink = new ItemSink();
    // A long value is a slice by itself.
    const strings = this.items.entries();
    await inSlices(strings, ([key, item]) => (sink.add(key, item) ? 'pause' : 'next'), signal);
    await inSlices(this.collectionItems(), (item) => (sink.addItem(item) ? 'pause' : 'next'), signal);
    return sink.finish();
  }
}

/** Looks at each item; a `pause` asks for the clock to be looked at, `enough` for the end. */
async function inSlices<Item>(
  items: Iterator<Item>,
  look: (item: Item) => 'next' | 'pause' | 'enough',
  signal?: AbortSignal,
): Promise<void> {
  let item = items.next();
  while (item.done !== true) {
    const end = performance.now() + SLICE_MS;
    do {
      for (let i = 0; i < ITEMS_A_LOOK && item.done !== true; i++) {
        const said = look(item.value);
        if (said === 'enough') return;
        if (said === 'pause') i = ITEMS_A_LOOK;
        item = items.next();
      }
    } while (item.done !== true && performance.now() < end);
    if (item.done !== true) await new Promise<void>((resolve) => setImmediate(resolve));
    signal?.throwIfAborted();
  }
}

/** Collects small items so that the hash is fed in large pieces. */
class ItemSink {
  readonly #hash: Hash = createHash('sha256');
  readonly #chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  #length = 0;

  /** True if the item was so long that it went past the chunk. */
  add(key: string, item: KvItem): boolean {
    const value = textOf(item);
    const length = HEADER_BYTES + key.length + value.length;
    if (length > CHUNK_BYTES - this.#length) this.#flush();
    this.#length = this.#chunk.writeUInt32LE(key.length, this.#length);
    this.#length = this.#chunk.writeUInt32LE(value.length, this.#length);
    this.#length = this.#chunk.writeBigInt64LE(BigInt(expiryOf(item) ?? NEVER), this.#length);
    if (length > CHUNK_BYTES) {
      this.#flush();
      this.#hash.update(key, 'latin1').update(value, 'latin1');
      return true;
    }
    this.#length += this.#chunk.write(key, this.#length, 'latin1');
    this.#length += this.#chunk.write(value, this.#length, 'latin1');
    return false;
  }

  /** The same, of an item of a snapshot. */
  addItem({ key, value }: SnapshotItem): boolean {
    const length = HEADER_BYTES + key.length + value.length;
    if (length > CHUNK_BYTES - this.#length) this.#flush();
    this.#length = this.#chunk.writeUInt32LE(key.length, this.#length);
    this.#length = this.#chunk.writeUInt32LE(value.length, this.#length);
    if (length > CHUNK_BYTES) {
      this.#flush();
      this.#hash.update(key).update(value);
      return true;
    }
    this.#chunk.set(key, this.#length);
    this.#chunk.set(value, this.#length + key.length);
    this.#length += key.length + value.length;
    return false;
  }

  finish(): string {
    this.#flush();
    return this.#hash.digest('hex');
  }

  #flush(): void {
    if (this.#length > 0) this.#hash.update(this.#chunk.subarray(0, this.#length));
    this.#length = 0;
  }
}
