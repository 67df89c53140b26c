import { type ChunkArchive, SmaltiError } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { type Generation, listGenerations } from '../archive/layout.ts';
import { readManifestObject } from '../archive/objects.ts';
import { PackSet } from '../archive/pack-set.ts';

/** Returns an archive as a source of checkpoint chunks, for `StateSync.withArchive`. */
export function chunkArchive(client: ArchiveClient): ChunkArchive {
  return {
    async open(cluster, root, signal, progress) {
      const hasRoot = ({ checkpoints }: Generation): boolean =>
        checkpoints.some((each) => each.root === root);
      const current = await listGenerations(client, 2, cluster, signal).catch((error: unknown) => {
        // The credentials may cover only layout 1. If they are wrong, the next listing fails too.
        if (!(error instanceof SmaltiError) || error.retryable) throw error;
        return [];
      });
      progress();
      const old = current.some(hasRoot) ? [] : await listGenerations(client, 1, cluster, signal);
      progress();
      const generations = [...old, ...current];
      const packs = new PackSet(client);
      const holder = generations.findLast(hasRoot);
      const checkpoint = holder?.checkpoints.find((each) => each.root === root);
      const object = checkpoint === undefined ? null : await readManifestObject(client, checkpoint, signal);
      if (holder !== undefined && object?.packs.every((id) => holder.packs.has(id))) {
        progress();
        await packs.load(holder, object.packs, signal, progress);
        return packs;
      }
      // The checkpoint has not been uploaded yet, or has lost a pack. Look elsewhere for its chunks: the
      // checkpoint shares chunks with the newest complete generation and with an upload in progress.
      const complete = generations.findLast(({ checkpoints }) => checkpoints.length > 0);
      for (const generation of new Set([generations.at(-1), complete])) {
        if (generation !== undefined)
          await packs.load(generation, generation.indexes.keys(), signal, progress);
      }
      return packs;
    },
  };
}
