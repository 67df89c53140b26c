import type { ClusterId } from '../../vocabulary/ids.ts';
import type { ChunkName } from '../storage/snapshot-store.ts';

/**
 * A checkpoint archive as a sync strategy sees it: a source of chunks, by name. It never decides which
 * checkpoint a node installs.
 */
export interface ChunkArchive {
  /**
   * Loads the names of the archived chunks that may also belong to this checkpoint. The checkpoint itself
   * need not be archived.
   * @param progress is called after each response.
   */
  open(
    cluster: ClusterId,
    root: ChunkName,
    signal: AbortSignal,
    progress: () => void,
  ): Promise<ArchivedChunks>;
}

/** The chunks that an archive had when it was opened. */
export interface ArchivedChunks {
  /** Returns true if the archive holds this chunk. */
  has(name: ChunkName): boolean;
  /**
   * Groups archived chunks into reads of at most `maxBytes`, in storage order. A larger chunk is read alone.
   */
  plan(names: Iterable<ChunkName>, maxBytes: number): readonly ChunkRead[];
}

/** One request to the archive. */
export interface ChunkRead {
  /** The names of the chunks that this read fetches. */
  readonly names: readonly ChunkName[];
  /** The size of the response, including the gaps between the chunks. */
  readonly bytes: number;
  /**
   * Resolves with the chunks in the order of `names`, with null for a chunk that is corrupt or has been
   * deleted.
   */
  run(signal: AbortSignal): Promise<readonly (Uint8Array | null)[]>;
}
