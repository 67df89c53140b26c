import type { PartName } from '../../contracts/storage/snapshot-store.ts';
import { brand } from '../../errors/brand.ts';

/** Thrown when a chunk is missing, does not match its hash, or contradicts its parent's description of it. */
export class DamagedPart extends Error {
  static {
    brand(DamagedPart, 'DamagedPart');
  }

  override readonly name = 'DamagedPart';
  readonly part: PartName;

  constructor(part: PartName, what: string, cause?: unknown) {
    super(`chunk ${part}: ${what}`, cause === undefined ? undefined : { cause });
    this.part = part;
  }
}
