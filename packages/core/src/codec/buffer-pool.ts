import { sharedState } from '../vocabulary/shared-state.ts';
import { HEADROOM_BYTES, viewWithHeadroom } from './headroom.ts';

/** A pool keeps at most this many bytes of unused buffers. */
const MAX_SPARE_BYTES = 16 * 1024 * 1024;
/**
 * Released bytes are overwritten with this value, so that a use after the release fails at once, and not only
 * after a reuse.
 */
const RELEASED_BYTE = 0xdb;

type AnyFunction = (...args: never[]) => unknown;

/** The state of a pooled buffer that is in use. */
interface Usage {
  references: number;
  recycle(): void;
}

// Both are shared together: a borrower that did not know a buffer's usage could not retain the buffer.
const { usages, borrowers } = sharedState('pooledBuffers', {
  usages: new WeakMap<ArrayBufferLike, Usage>(),
  borrowers: new WeakSet<AnyFunction>(),
});

/** A loan allocates arrays from a {@link BufferPool}, and releases them together. */
export interface BufferLoan {
  /** Returns an array with arbitrary contents, and with headroom as from {@link allocateWithHeadroom}. */
  readonly allocate: (length: number) => Uint8Array;
  /**
   * Releases the arrays that were allocated so far. An array is reused only once every `retainBuffer` of it
   * has been released too.
   */
  release(): void;
}

/**
 * A pool reuses the buffers of a large transfer, because V8 collects the whole heap after about every 64 MiB
 * of new buffers. Its arrays may be passed only to functions for which {@link isBorrower} returns true. To
 * free the memory, drop the pool. A buffer that is never released is collected like any other.
 */
export class BufferPool {
  /** The unused buffers, in the order of their release. */
  readonly #spares: ArrayBuffer[] = [];
  #spareBytes = 0;

  /** Starts a loan, for example for one response. */
  startLoan(): BufferLoan {
    const releases: (() => void)[] = [];
    return {
      allocate: (length) => {
        const buffer = this.#take(HEADROOM_BYTES + length);
        const usage = { references: 0, recycle: () => this.#recycle(buffer, HEADROOM_BYTES + length) };
        usages.set(buffer, usage);
        releases.push(addReference(usage));
        return viewWithHeadroom(buffer, length);
      },
      release() {
        for (const release of releases.splice(0)) release();
      },
    };
  }

  #take(minBytes: number): ArrayBuffer {
    const size = 2 ** Math.ceil(Math.log2(minBytes));
    const at = this.#spares.findLastIndex(({ byteLength }) => byteLength === size);
    if (at < 0) return new ArrayBuffer(size);
    this.#spareBytes -= size;
    return this.#spares.splice(at, 1)[0] as ArrayBuffer;
  }

  #recycle(buffer: ArrayBuffer, usedBytes: number): void {
    usages.delete(buffer);
    new Uint8Array(buffer, 0, usedBytes).fill(RELEASED_BYTE);
    this.#spares.push(buffer);
    this.#spareBytes += buffer.byteLength;
    while (this.#spareBytes > MAX_SPARE_BYTES)
      this.#spareBytes -= (this.#spares.shift() as ArrayBuffer).byteLength;
  }
}

function addReference(usage: Usage): () => void {
  let isReleased = false;
  usage.references += 1;
  return () => {
    if (isReleased) return;
    isReleased = true;
    if (--usage.references === 0) usage.recycle();
  };
}

/**
 * Declares that a function may receive arrays from a {@link BufferPool}, and returns that function. The
 * function must not use the arrays after it has returned, unless it calls {@link retainBuffer}, and must pass
 * them on only to functions that are declared in the same way (borrowers). A function that is no borrower
 * receives copies.
 *
 * The declaration belongs to this function object, so a wrapper or an overriding method does not inherit it.
 */
export function declareBorrower<F extends (...args: never[]) => unknown>(borrower: F): F {
  borrowers.add(borrower);
  return borrower;
}

/** Returns true for a function that was passed to {@link declareBorrower}. */
export function isBorrower(value: unknown): boolean {
  return borrowers.has(value as AnyFunction);
}

/**
 * Keeps a pooled array from being reused, and returns the function that releases it. Returns null for an
 * array that is not pooled.
 */
export function retainBuffer(bytes: Uint8Array): (() => void) | null {
  const usage = usages.get(bytes.buffer);
  return usage === undefined ? null : addReference(usage);
}

/** Returns the array to pass to `receiver`: a copy if `bytes` is pooled and `receiver` is no borrower. */
export function lendTo(receiver: unknown, bytes: Uint8Array): Uint8Array {
  return isBorrower(receiver) || !usages.has(bytes.buffer) ? bytes : bytes.slice();
}

/**
 * Returns a wrapper that passes its arguments only to `targets`, and declares it a borrower if all of them
 * are borrowers.
 */
export function forwardingTo<F extends AnyFunction>(targets: readonly unknown[], wrapper: F): F {
  return targets.every(isBorrower) ? declareBorrower(wrapper) : wrapper;
}
