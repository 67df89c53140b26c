import { SmaltiError, type SnapshotItem } from '@smalti/core';
import { expiryOf, type KvItem, textOf } from '../values/item.ts';
import { inSlices } from './in-slices.ts';

const CHUNK_BYTES = 64 * 1024;
/** An item's header holds two lengths and the expiry. */
const HEADER_BYTES = 16;
/** Stands for a missing expiry. Group times are never negative. */
const NO_EXPIRY = -1n;

/**
 * The Node.js modules that a digest needs. They are looked up on use, so that this package loads in any
 * JavaScript host.
 */
interface Builtins {
  getBuiltinModule(name: 'node:crypto'): { createHash(algorithm: 'sha256'): Hash };
  getBuiltinModule(name: 'node:buffer'): { Buffer: { allocUnsafe(bytes: number): Chunk } };
}

interface Hash {
  update(data: Uint8Array | string, encoding?: 'latin1'): Hash;
  digest(encoding: 'hex'): string;
}

interface Chunk extends Uint8Array {
  write(text: string, offset: number, encoding: 'latin1'): number;
  writeUInt32LE(value: number, offset: number): number;
  writeBigInt64LE(value: bigint, offset: number): number;
}

/** Computes the digest that is described at `KvCapture.digest`. */
export async function computeDigest(
  strings: Iterator<readonly [string, KvItem]>,
  collections: Iterator<SnapshotItem>,
  signal?: AbortSignal,
): Promise<string> {
  const sink = new BufferedHasher();
  // Hashing one long value can use up a whole time slice.
  await inSlices(strings, ([key, item]) => (sink.add(key, item) ? 'pause' : 'next'), signal);
  await inSlices(collections, (item) => (sink.addItem(item) ? 'pause' : 'next'), signal);
  return sink.finish();
}

/** Collects small items so that the hash is fed in large pieces. */
class BufferedHasher {
  readonly #hash: Hash;
  readonly #chunk: Chunk;
  #length = 0;

  constructor() {
    const { process } = globalThis as { process?: Partial<Builtins> };
    if (process?.getBuiltinModule === undefined) {
      throw new SmaltiError(
        'BAD_OPTION',
        'cannot compute a digest without node:crypto; call digest() on Node.js',
      );
    }
    this.#hash = process.getBuiltinModule('node:crypto').createHash('sha256');
    this.#chunk = process.getBuiltinModule('node:buffer').Buffer.allocUnsafe(CHUNK_BYTES);
  }

  /** Adds a string. Returns true if the string was too long for the buffer that collects small items. */
  add(key: string, item: KvItem): boolean {
    const value = textOf(item);
    const length = HEADER_BYTES + key.length + value.length;
    if (length > CHUNK_BYTES - this.#length) this.#flush();
    this.#length = this.#chunk.writeUInt32LE(key.length, this.#length);
    this.#length = this.#chunk.writeUInt32LE(value.length, this.#length);
    this.#length = this.#chunk.writeBigInt64LE(BigInt(expiryOf(item) ?? NO_EXPIRY), this.#length);
    if (length > CHUNK_BYTES) {
      this.#flush();
      this.#hash.update(key, 'latin1').update(value, 'latin1');
      return true;
    }
    this.#length += this.#chunk.write(key, this.#length, 'latin1');
    this.#length += this.#chunk.write(value, this.#length, 'latin1');
    return false;
  }

  /** Adds a snapshot item. Returns true if the item was too long for the buffer that collects small items. */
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
