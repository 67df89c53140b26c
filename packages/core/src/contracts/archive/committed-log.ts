import type { Entry } from '../../formats/entry.ts';
import type { Index } from '../../vocabulary/cursor.ts';

/** A read-only view of the committed entries in a node's log. Reading never delays compaction. */
export interface CommittedLog {
  /** The entries up to and including this index are compacted. */
  readonly base: Index;
  /** The last entry that this node knows to be committed. */
  readonly commit: Index;
  /**
   * Reads the committed entries from `first` on that fit in `maxBytes`, but at least one. The result is empty
   * if `first` is compacted or not committed.
   *
   * @throws SmaltiError `STORAGE_*`.
   */
  read(first: number, maxBytes: number): Promise<readonly Entry[]>;
}
