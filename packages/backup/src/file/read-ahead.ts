import type { ByteSource } from './byte-source.ts';

/** Buffers ahead of the read position, for mostly sequential readers. */
export class ReadAhead {
  readonly #source: ByteSource;
  readonly #readAheadBytes: number;
  #offset = 0;
  #bytes: Uint8Array = new Uint8Array(0);

  /** @param ahead the number of bytes to read at once. */
  constructor(source: ByteSource, ahead: number) {
    this.#source = source;
    this.#readAheadBytes = ahead;
  }

  /**
   * Returns a view of the source's bytes that later calls do not overwrite. It is shorter than `length` only
   * at the end.
   */
  async take(offset: number, length: number): Promise<Uint8Array> {
    const within = offset - this.#offset;
    if (within < 0 || within + length > this.#bytes.length) {
      this.#bytes = await this.#source.read(offset, Math.max(this.#readAheadBytes, length));
      this.#offset = offset;
    }
    const begin = offset - this.#offset;
    return this.#bytes.subarray(begin, begin + length);
  }
}
