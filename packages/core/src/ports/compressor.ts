/**
 * A compression format: `zstd` is one Zstandard frame (RFC 8878), and `deflate` is in a gzip container (RFC
 * 1952). Both carry a checksum.
 */
export type CompressionCodec = 'zstd' | 'deflate';

/** Receives the result of a {@link Compressor}. If there is an error, `bytes` is empty. */
export type CompressorCallback = (error: Error | null, bytes: Uint8Array) => void;

/**
 * The port (injected interface) for compression. Its methods never throw, and call `done` once and never
 * synchronously. Calls may overlap, and may complete in any order. The caller must not modify the input until
 * `done` is called, and owns the result.
 *
 * The compressed bytes may differ between runtimes, so never derive a name or a hash from them if several
 * nodes must compute the same value.
 */
export interface Compressor {
  /**
   * The codecs of this runtime, the preferred one first. The list always includes `deflate`. A codec that is
   * not in the list gives an error.
   */
  readonly codecs: readonly CompressionCodec[];
  /** Compresses the bytes, favouring speed over size. The result may be longer than the input. */
  compress(codec: CompressionCodec, bytes: Uint8Array, done: CompressorCallback): void;
  /**
   * Restores the bytes. It fails if they are corrupt or truncated, and stops with an error once the result
   * exceeds `maxBytes`.
   */
  decompress(codec: CompressionCodec, bytes: Uint8Array, maxBytes: number, done: CompressorCallback): void;
}
