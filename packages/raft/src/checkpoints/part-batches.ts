import { type CutPart, type PartMemory, type PartName, ReusedPartMemory } from '@smalti/core';
import { run, type Steps } from '@smalti/core/steps';

/** Collects new chunks in one batch while the previous batch is being written, so that hashing and disk writes overlap. */
export class PartBatches implements PartMemory {
  readonly #put: (parts: ReadonlyMap<PartName, Uint8Array>) => Steps<void>;
  #parts = new Map<PartName, Uint8Array>();
  #bytes = 0;
  #filling = new ReusedPartMemory();
  /** The memory of the previous batch, which must stay unchanged until it is written. */
  #spare = new ReusedPartMemory();
  #isWriting = false;
  #error: Error | null = null;
  #written: () => void = () => {};

  constructor(put: (parts: ReadonlyMap<PartName, Uint8Array>) => Steps<void>) {
    this.#put = put;
  }

  /** The size of the batch that is being filled. */
  get bytes(): number {
    return this.#bytes;
  }

  take(length: number): Uint8Array {
    return this.#filling.take(length);
  }

  add(parts: readonly CutPart[]): void {
    for (const { name, bytes } of parts) {
      this.#parts.set(name, bytes);
      this.#bytes += bytes.length;
    }
  }

  /** Waits for the previous batch, and then starts to write this one. @throws the error of the previous batch. */
  *write(): Steps<void> {
    yield* this.#settle();
    const parts = this.#parts;
    [this.#parts, this.#bytes] = [new Map(), 0];
    [this.#filling, this.#spare] = [this.#spare, this.#filling];
    this.#filling.reuse();
    this.#isWriting = true;
    run(this.#put(parts), (error) => {
      this.#isWriting = false;
      this.#error = error;
      this.#written();
    });
  }

  /** Writes the remaining chunks, and waits until all are stored. */
  *finish(): Steps<void> {
    if (this.#bytes > 0) yield* this.write();
    yield* this.#settle();
  }

  *#settle(): Steps<void> {
    if (this.#isWriting) {
      yield (resume) => {
        this.#written = () => resume(null, undefined);
      };
      this.#written = () => {};
    }
    if (this.#error !== null) throw this.#error;
  }
}
