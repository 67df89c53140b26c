import {
  type ClusterId,
  type Cursor,
  type Entry,
  type GroupLog,
  type Hasher,
  payloadOf,
  toIndex,
} from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { Framer } from '@smalti/core/internal';
import { awaitCallback } from '../async/await-callback.ts';
import { decodeSkip, nameOfEntry, sameEntry } from '../formats/skip.ts';
import { Translator } from './translator.ts';

/** Committed entries of an old cluster that follow one of its checkpoints. */
export interface ArchivedEntries {
  /** The root of the old cluster's checkpoint that the entries follow. */
  readonly checkpoint: CheckpointRoot;
  /** Consecutive entries, beginning right after the checkpoint. */
  readonly batches: AsyncIterable<readonly Entry[]>;
  /** All skip entries after the checkpoint, including those after the last of `batches`. */
  readonly skips: readonly Entry[];
}

/**
 * Copies archived entries into the log of a new cluster, in which they count as committed. If an operator
 * later skipped one of the copied commands, that skip entry is appended too. Otherwise the new cluster's
 * state machine would fail at that command.
 *
 * @param log a log that was reset to the result of {@link continueFromCheckpoint} for the checkpoint. After
 * an error, it must be discarded.
 * @throws SmaltiError `STORAGE_CORRUPT` if an entry is damaged, `STORAGE_VERSION` if this release does not
 *   know an entry's kind, or the errors of the log and of `batches`.
 */
export async function appendArchived(
  log: GroupLog,
  cluster: ClusterId,
  { checkpoint, batches, skips }: ArchivedEntries,
  hasher: Hasher,
): Promise<void> {
  const skipped = new Map<number, Entry | null>(skips.map((each) => [decodeSkippedName(each).index, null]));
  const translator = new Translator(
    createSkipLookupLog(checkpoint.anchor, skipped),
    checkpoint.cluster,
    cluster,
    hasher,
  );
  let last = { ...checkpoint.anchor, stamp: checkpoint.time };
  const append = async (entries: readonly Entry[]): Promise<void> => {
    const translated: Entry[] = [];
    for (const entry of entries) {
      if (skipped.has(entry.index)) skipped.set(entry.index, entry);
      translated.push(await translator.translate(entry));
      last = entry;
    }
    const hardState = { term: last.term, vote: null, commit: last.index, doubt: false };
    await awaitCallback((done) => log.write({ entries: translated, hardState }, done));
  };
  for await (const batch of batches) await append(batch);
  const later = skips.filter((skip) => {
    const command = skipped.get(decodeSkippedName(skip).index);
    return (
      skip.index > last.index && command != null && sameEntry(nameOfEntry(command), decodeSkippedName(skip))
    );
  });
  const drafts = /* mark: later-skips */ later.map((skip) => ({ kind: skip.kind, payload: payloadOf(skip) }));
  const framer = new Framer(checkpoint.cluster, hasher);
  await append(framer.seal(drafts, toIndex(last.index + 1), last.term, last.stamp));
}

function decodeSkippedName(skip: Entry): ReturnType<typeof nameOfEntry> {
  return decodeSkip(payloadOf(skip)).entry;
}

/** Returns as much of a log as the translation of skips needs: the commands that they name. */
function createSkipLookupLog(
  base: Cursor,
  entries: ReadonlyMap<number, Entry | null>,
): Pick<GroupLog, 'termAt' | 'base' | 'read'> {
  return {
    base,
    termAt: (index) => entries.get(index)?.term,
    read: (index, _last, _maxBytes, done) => done(null, [entries.get(index) as Entry]),
  };
}
