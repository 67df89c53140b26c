import type { Index } from '@smalti/core';
import { EntryServer } from '@smalti/sync-kit';

/** Serves committed entries from the log, in their stored encoding. */
export class LogReplayProvider extends EntryServer {
  /** Abstains, which leaves log compaction to strategies that have checkpoints. */
  safeToPrunePrefix(): Index | null {
    return null;
  }
}
