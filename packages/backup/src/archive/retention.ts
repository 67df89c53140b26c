import { type ArchiveClient, forEachConcurrently } from './archive-client.ts';
import { type ArchivedCheckpoint, type Generation, indexKey, manifestKey, packKey } from './layout.ts';

const DAY_MS = 86_400_000;

/** Which generations are kept. A generation is deleted only if neither rule keeps it. */
export interface Retention {
  /** How many of the newest complete generations are kept; at least 1. */
  readonly generations: number;
  /**
   * The retention window, in days (UTC) before the newest checkpoint. The last checkpoint of each day in the window is kept, with its
   * generation.
   */
  readonly days: number;
}

export const DEFAULT_RETENTION: Retention = Object.freeze({ generations: 2, days: 7 });

/**
 * Returns the generations that may be deleted. Any node may act on the result at any later time, also after it has lost leadership.
 *
 * @param generations the result of a listing that began after `uploaded` was written. It must contain no generation higher than that of
 * `uploaded`. Every upload
 *   that has succeeded or will succeed in a lower generation is in that listing: otherwise the upload would see the higher generation and move there.
 */
export function expiredGenerations(
  generations: readonly Generation[],
  uploaded: ArchivedCheckpoint,
  retention: Retention,
): readonly Generation[] {
  const complete = generations.filter(({ checkpoints }) => checkpoints.length > 0);
  const kept = new Set(complete.slice(-retention.generations));
  const byDay = new Map<number, Generation>();
  for (const generation of complete) {
    for (const { time } of generation.checkpoints) byDay.set(dayOf(time), generation);
  }
  for (const [day, generation] of byDay)
    if (dayOf(uploaded.time) - day <= retention.days) kept.add(generation);
  return generations.filter(
    (each) =>
      each.generation < uploaded.generation &&
      // Compare the log indexes too: a deposed leader may have uploaded a checkpoint that is older than one in a lower generation.
      each.checkpoints.every(({ index }) => index <= uploaded.index) &&
      !kept.has(each),
  );
}

/** Deletes a generation, manifests first, so that an interrupted deletion leaves no checkpoint without its packs. */
export async function deleteGeneration(
  client: ArchiveClient,
  generation: Generation,
  signal: AbortSignal,
): Promise<void> {
  const manifests = generation.checkpoints.map(manifestKey);
  const indexes = [...generation.indexes.keys()].map((id) => indexKey(generation, id));
  const packs = [...generation.packs.keys()].map((id) => packKey(generation, id));
  for (const keys of [manifests, indexes, packs])
    await forEachConcurrently(keys, (key) => client.delete(key, signal));
}

function dayOf(time: number): number {
  return Math.floor(time / DAY_MS);
}
