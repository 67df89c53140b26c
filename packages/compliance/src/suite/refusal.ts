import { type SimDisk, SimRandom, simHasher } from '@smalti/simulator';
import { check, same } from './expect.ts';

/** The files of a store that is not open. A harness with the ability `files` has both methods. */
export interface StoreFiles {
  /** Returns the contents of all files of the store, by path. */
  readFiles?(): Promise<ReadonlyMap<string, Uint8Array>>;
  /** Flips one bit of the byte at `offset`, durably. */
  flipBit?(path: string, offset: number): Promise<void>;
}

/**
 * The maximum number of bit flips, with one flip before each start of the store. If the store still opens
 * after the last flip, the case concludes that the store tolerates the damage.
 */
const MAX_FLIPS = 6;
/**
 * Lock files are left out of the comparison, because a lock file may record the process that last tried to
 * open the store.
 */
const LOCK_FILE = /(^|[^a-z])lock[^/]*$/i;

/** Returns the file access of a harness on a simulated disk. */
export function simulatedFiles(disk: SimDisk): Required<StoreFiles> {
  return {
    readFiles: async () => new Map(disk.paths().map((path) => [path, disk.contents(path)])),
    flipBit: async (path, offset) => disk.corrupt(path, offset),
  };
}

/**
 * Damages a store's files until the store refuses to open. Then checks that the refusal changed no file, and
 * that the next start is refused in the same way. The check also passes if the store keeps opening, because
 * the damage may be in unused bytes, or look like a torn write.
 *
 * @param start opens the store, and ends its process whether or not the store opened.
 */
export async function checkRefusalOfDamage(
  files: StoreFiles,
  seed: number,
  start: () => Promise<void>,
): Promise<void> {
  const { readFiles, flipBit } = files;
  check(
    readFiles !== undefined && flipBit !== undefined,
    'the ability files needs readFiles and flipBit in the harness',
  );
  const random = new SimRandom(`refusal ${seed}`);
  const read = async (): Promise<[string, Uint8Array][]> =>
    [...(await readFiles.call(files))].filter(([path]) => !LOCK_FILE.test(path));
  const checksums = async (): Promise<string[]> =>
    (await read())
      .map(([path, bytes]) => `${path}: ${bytes.length} bytes, CRC ${simHasher.crc32(bytes)}`)
      .sort();
  const refusal = (): Promise<string | null> =>
    start().then(
      () => null,
      (error: Error & { readonly code?: string }) => error.code ?? error.name,
    );
  for (let flips = 0; flips < MAX_FLIPS; flips++) {
    // Skip the trailing zeros. They are preallocated space, which nothing reads.
    const written = (await read())
      .map(([path, bytes]) => ({ path, end: bytes.findLastIndex((byte) => byte !== 0) + 1 }))
      .filter(({ end }) => end > 0);
    check(written.length > 0, 'readFiles returned no data of a store that was written to');
    const { path, end } = random.pick(written);
    const offset = random.below(end);
    await flipBit.call(files, path, offset);
    const before = await checksums();
    const first = await refusal();
    if (first === null) continue;
    const damage = `a flipped bit at byte ${offset} of ${path}`;
    same(await checksums(), before, `the list of files after the refusal of ${damage}`);
    same(await refusal(), first, `the error of the second start with ${damage}`);
    return;
  }
}
