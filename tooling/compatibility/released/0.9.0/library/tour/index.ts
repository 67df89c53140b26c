import type { Collections } from 'smalti';
import { COLLECTIONS } from './collections.ts';
import { JOBS } from './jobs.ts';
import { QUEUE_FEATURES } from './queue-features.ts';

/**
 * Uses the typed API as the manual of 0.8.0 describes it, on a member or on a client.
 * @param prefix starts every name, so that one group can run the tour several times.
 */
export async function tour(smalti: Collections, prefix: string): Promise<void> {
  for (const part of [...COLLECTIONS, ...JOBS, ...QUEUE_FEATURES]) await part(smalti, `${prefix}:${part.name}`);
}
