// A node records this digest, and compares it after the next replay of its log. Stored records depend on the
// hash function, so a change of it needs a new kind of record in `@smalti/raft`.
import type { HandlerDigest } from '@smalti/core-internal';

/**
 * Sums up what handlers have changed. Each write adds the hash of the new row, and subtracts that of the old
 * one. The difference between two sums therefore depends only on the two states, and not on the writes that
 * led from one to the other. The hash finds mistakes, and is not cryptographic.
 */
export class StateDigest implements HandlerDigest {
  runs = 0;
  #high = 0;
  #low = 0;
  #highBeforeRun = 0;
  #lowBeforeRun = 0;

  get sum(): bigint {
    return (BigInt(this.#high >>> 0) << 32n) | BigInt(this.#low >>> 0);
  }

  beginRun(): void {
    this.runs += 1;
    this.#highBeforeRun = this.#high;
    this.#lowBeforeRun = this.#low;
  }

  /** Undoes the changes since {@link beginRun}. */
  rollBack(): void {
    this.#high = this.#highBeforeRun;
    this.#low = this.#lowBeforeRun;
  }

  /** The arguments are binary strings. An undefined value stands for a missing row. */
  replace(key: string, previous: string | undefined, value: string | undefined): void {
    if (previous === value) return;
    if (previous !== undefined) this.#add(key, previous, -1);
    if (value !== undefined) this.#add(key, value, 1);
  }

  #add(key: string, value: string, sign: 1 | -1): void {
    let [a, b] = [key.length, value.length];
    for (let text = key, part = 0; part < 2; text = value, part++)
      for (let at = 0; at < text.length; at++) {
        const byte = text.charCodeAt(at) + 1;
        a = Math.imul((a ^ (a >>> 15)) + byte, 0x9e37_79b1);
        b = Math.imul((b ^ (b >>> 13)) + byte, 0x85eb_ca77);
      }
    // The two halves form one 64-bit sum, so that the runtime can subtract two sums.
    const low = (this.#low >>> 0) + sign * (mix(a ^ mix(b)) >>> 0);
    this.#high = (this.#high + sign * mix(b ^ mix(a)) + Math.floor(low / 2 ** 32)) | 0;
    this.#low = low | 0;
  }
}

/** This is the finalizer of MurmurHash3. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85eb_ca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2_ae35);
  return second ^ (second >>> 16);
}
