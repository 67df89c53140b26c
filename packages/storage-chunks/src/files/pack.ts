import type { DiskFile } from '@smalti/core';

/** An open file of chunks. */
export interface Pack {
  readonly number: number;
  readonly file: DiskFile;
  /** The offset of the next batch. */
  end: number;
  /** The length up to which the file has disk blocks allocated. */
  allocated: number;
  /** The number of indexed chunks in this pack. */
  chunks: number;
  /**
   * The number of reads in flight. The file is not removed until they finish, because a parked file may be
   * opened again.
   */
  reading: number;
  /** The index generation that began when a chunk of this pack was last found damaged. */
  damagedIn?: number;
  /**
   * True if the file may hold chunks that the index lacks, because I/O errors have kept the scan from a part,
   * or the file went missing.
   */
  hasUnscanned?: boolean;
  /** True once the pack was removed from the store. */
  removed: boolean;
}

/** Returns the file name of a pack. */
export function packPath(number: number): string {
  return `pack-${String(number).padStart(10, '0')}`;
}

/** Returns the number in a pack's file name, or null for any other name. */
export function packNumber(name: string): number | null {
  const [, digits] = /^pack-(\d{10})$/.exec(name) ?? [];
  return digits === undefined ? null : Number(digits);
}
