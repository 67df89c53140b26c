/* This file has what the deletions of `smalti forget` share in both layouts. */
import { SmaltiError } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import {
  type ArchivedCheckpoint,
  type Generation,
  indexKey,
  manifestKey,
  packKey,
} from '../archive/layout.ts';
import type { HistoryPart } from '../download/history-part.ts';
import type { EpochHistory } from './epoch-history.ts';

/** The objects of a target of `smalti forget`, in one listing. */
export interface Selection {
  readonly parts: readonly HistoryPart[];
  /**
   * The keys to delete. Each step ends before the next begins, in an order that lets a second run finish an
   * interrupted one.
   */
  readonly steps: readonly (readonly string[])[];
  /** The target, if it is a history in layout 2. */
  readonly current?: EpochHistory;
  /**
   * Replaces the probe, for a target whose writer would not answer one.
   * @throws SmaltiError `BAD_OPTION` if the target may still be written.
   */
  requireUnwritten?(): void;
}

/**
 * Returns the keys of the manifests, and then those of the indexes and packs that no other manifest may need.
 * @param hasOtherHistory keeps the packs of the highest generation, on which a running upload may rely.
 */
export function checkpointSteps(
  generations: readonly Generation[],
  checkpoints: readonly ArchivedCheckpoint[],
  hasOtherHistory: boolean,
): string[][] {
  const deleted = new Set(checkpoints);
  const unused = (hasOtherHistory ? generations.slice(0, -1) : generations).filter(
    (each) => !each.hasUnknownManifest && each.checkpoints.every((checkpoint) => deleted.has(checkpoint)),
  );
  return [checkpoints.map(manifestKey), ...indexAndPackKeys(unused)];
}

export function indexAndPackKeys(generations: readonly Generation[]): string[][] {
  return [
    generations.flatMap((each) => [...each.indexes.keys()].map((id) => indexKey(each, id))),
    generations.flatMap((each) => [...each.packs.keys()].map((id) => packKey(each, id))),
  ];
}

export function refusal({ location }: ArchiveClient, message: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', `${location}: ${message}`);
}
