import type { SimDisk } from '@smalti/simulator';

const SECTOR_BYTES = 512;

/** Matches the path of a log segment. */
export const SEGMENT_PATTERN = /\/?wal-\d+\.log$/;

/**
 * Picks a log segment or one of the other files.
 * @param where the relative position in the list, from 0 to 1.
 */
export function pickFile(disk: SimDisk, where: number, isOfLog: boolean): string | undefined {
  const paths = disk.paths().filter((path) => path.endsWith('.log') === isOfLog);
  return paths[Math.floor(where * paths.length)];
}

/**
 * Picks an offset that holds data. Most of a preallocated file was never written.
 *
 * @param where the fraction of the data that precedes the offset, from 0 to 1.
 * @returns null if nothing was ever written.
 */
export function pickWrittenOffset(disk: SimDisk, path: string, where: number): number | null {
  const bytes = disk.contents(path);
  const sectors: number[] = [];
  for (let at = 0; at < bytes.length; at += SECTOR_BYTES)
    if (bytes.subarray(at, at + SECTOR_BYTES).some((byte) => byte !== 0)) sectors.push(at);
  const place = where * sectors.length;
  const sector = sectors[Math.floor(place)];
  return sector === undefined
    ? null
    : Math.min(sector + Math.floor((place % 1) * SECTOR_BYTES), bytes.length - 1);
}
