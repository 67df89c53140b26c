import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { UsageError } from '@smalti/node/internal';

/**
 * Something that is missing or unusable in the target. `key` is null if the omission does not concern a
 * single key.
 */
export interface Omission {
  readonly db: number | null;
  readonly key: string | null;
  readonly reason: string;
}

/** The progress of a copy. The databases below `db`, and the keys of `db` before `cursor`, are done. */
export interface CopyState {
  /**
   * Names the direction, the Redis server and the selection of keys, so that a different copy operation does
   * not resume from this state.
   */
  readonly copy: string;
  /**
   * The identity of the target. Another cluster, or a Redis that has restarted, may lack the keys that were
   * copied.
   */
  readonly target: string;
  db: number;
  cursor: string;
  /** The `run_id` of the source. Redis's cursors are not valid after a restart. */
  sourceRun: string;
  /** The target's count of evicted keys when the copy began. The files of releases up to 0.5.0 lack it. */
  evictedBefore?: number;
  scanned: number;
  copied: number;
  omissions: Omission[];
}

/**
 * Returns the state in a file, or null if there is no file.
 * @throws UsageError if the file belongs to something else.
 */
export function loadState(file: string, copy: string): CopyState | null {
  let state: Partial<CopyState> | null = null;
  try {
    // The file grows with the omitted keys, so it has no limit. A pipe or a device may never end.
    if (statSync(file).isFile()) state = JSON.parse(readFileSync(file, 'utf8')) as Partial<CopyState> | null;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  }
  const isComplete =
    typeof state?.cursor === 'string' && Number.isInteger(state.db) && Array.isArray(state.omissions);
  if (isComplete && state?.copy === copy) return state as CopyState;
  const what = isComplete
    ? `holds the progress of "${state?.copy}"`
    : 'is not a progress file of smalti import or smalti export';
  throw new UsageError('--state-file', file, `${what}: delete it, or name another file`);
}

/**
 * Replaces the file atomically.
 * @throws UsageError if it cannot be written.
 */
export function saveState(file: string, state: CopyState): void {
  try {
    writeFileSync(`${file}.tmp`, JSON.stringify(state), { mode: 0o600, flush: true });
    renameSync(`${file}.tmp`, file);
  } catch (error) {
    throw new UsageError(
      '--state-file',
      file,
      `cannot be written (${(error as NodeJS.ErrnoException).code})`,
    );
  }
}

export function removeState(file: string): void {
  rmSync(file, { force: true });
}
