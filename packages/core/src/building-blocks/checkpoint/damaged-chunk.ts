import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import { brand } from '../../errors/brand.ts';

/** Thrown when a chunk is missing, does not match its hash, or contradicts its parent's description of it. */
export class DamagedChunk extends Error {
  // The brand and the name keep their released spelling, by which other copies of this package recognize the
  // error.
  static {
    brand(DamagedChunk, 'DamagedPart');
  }

  override readonly name = 'DamagedPart';
  /** The name of the chunk. */
  readonly part: ChunkName;

  constructor(chunk: ChunkName, what: string, cause?: unknown) {
    super(`chunk ${chunk}: ${what}`, cause === undefined ? undefined : { cause });
    this.part = chunk;
  }
}
