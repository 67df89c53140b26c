import type { SmaltiOptions } from 'smalti';
import type { Documents } from './documents.ts';
import type { Call } from './operations.ts';

/** The startup options of an engine's process. */
export interface EngineOptions {
  /** The built checkout of Smalti to run, or null for SQLite. */
  readonly root: string | null;
  readonly directory: string;
  readonly megabytes: number;
  /**
   * If true, the process only stores the generated documents with its first checkpoint, and must then be
   * restarted.
   */
  readonly seeds?: boolean;
  readonly member: Partial<
    Pick<SmaltiOptions, 'id' | 'listen' | 'join' | 'preference' | 'archive' | 'checkpoints'>
  >;
}

export interface MemberStatus {
  readonly peers: number;
  readonly applied: number;
  /** The index up to which the log is compacted. */
  readonly pruned: number;
  /** The root hash of the newest agreed checkpoint. */
  readonly root: string | undefined;
  readonly chunkReads: number;
  /** The reports of stalled nodes and of gaps in the archived log since the previous status. */
  readonly warnings: readonly string[];
}

/** A database that the scale benchmark measures. */
export interface Engine {
  call(call: Call): Promise<unknown>;
  /** Resolves when a checkpoint is stored, and is in the archive if there is one. */
  checkpoint(): Promise<void>;
  /** Returns null for SQLite. */
  status(): MemberStatus | null;
}

export type OpenEngine = (options: EngineOptions, documents: Documents) => Promise<Engine>;

/** The timeout of every wait. The largest state needs many minutes for its first checkpoint. */
export const WAIT_TIMEOUT_MS = 3_600_000;
