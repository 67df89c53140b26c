import type { SmaltiError } from '@smalti/core';
import { type ArchiveClient, forEachConcurrently } from '../archive/archive-client.ts';
import { type Generation, indexKey, manifestKey, packKey, totalBytes } from '../archive/layout.ts';
import { segmentKey } from '../archive/log-layout.ts';
import type { ListedHistory } from './history-keeper.ts';
import type { ExpiredObjects } from './retention.ts';

/**
 * Deletes expired objects, except those that another history needs. A generation that the store refuses to
 * delete does not hold up the others. Returns the deleted bytes, and the message of a failure or null.
 */
export async function sweep(
  client: ArchiveClient,
  history: ListedHistory,
  { generations, segments }: ExpiredObjects,
  signal: AbortSignal,
): Promise<{ readonly bytes: number; readonly failure: string | null }> {
  const deletions = [
    ...generations.map((each) => planDeletion(each, history)),
    { steps: [segments.map(segmentKey)], bytes: totalBytes(segments) },
  ];
  const result = { bytes: 0, failure: null as string | null };
  for (const { steps, bytes } of deletions) {
    try {
      for (const keys of steps) await forEachConcurrently(keys, (key) => client.delete(key, signal));
      result.bytes += bytes;
    } catch (error) {
      if (signal.aborted) break;
      const { message, retryable } = error as SmaltiError;
      result.failure = message;
      if (retryable) break;
    }
  }
  return result;
}

/** The manifests go first, so that an interrupted deletion leaves no checkpoint without its packs. */
function planDeletion(generation: Generation, history: ListedHistory): { steps: string[][]; bytes: number } {
  const manifests = generation.checkpoints.filter((each) => history.mayDelete(each)).map(manifestKey);
  const listed = history.listing.generations.find((each) => each.generation === generation.generation);
  if (
    /* mark: generation-is-shared */ manifests.length !== listed?.checkpoints.length ||
    generation.hasUnknownManifest
  )
    return { steps: [manifests], bytes: 0 };
  const indexes = [...generation.indexes.keys()].map((id) => indexKey(generation, id));
  const packs = [...generation.packs.keys()].map((id) => packKey(generation, id));
  return { steps: /* mark: deletion-order */ [manifests, indexes, packs], bytes: generation.bytes };
}
