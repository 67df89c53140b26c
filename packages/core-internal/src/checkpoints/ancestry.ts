/*
 * These types describe a log's *ancestry*: the chain of epochs that leads to an entry, and the data from
 * which the cluster was restored. The Raft runtime computes it. The archive uses it to keep apart the backups
 * of two copies of a cluster, which can have different entries with the same index and term.
 */
import type { ClusterId } from '@smalti/core';

/**
 * An epoch is a range of entries that one leader appended without a step of the clock. An epoch and an index
 * name one entry, even among copies of a cluster. Times are in milliseconds.
 */
export interface Epoch {
  /** Sixteen hexadecimal digits. */
  readonly id: string;
  /** The epoch of the entry before `first`. It is null for the epoch that the switch to layout 2 begins. */
  readonly parent: string | null;
  /** The index of the first entry. */
  readonly first: number;
  /** The group time of the first entry. */
  readonly time: number;
  /** How far group time is ahead of calendar time at the first entry. */
  readonly leadMs: number;
  /** The calendar offset at the entry before `first`. */
  readonly previousLeadMs: number;
  /** How far group time jumped just before the first entry. */
  readonly jumpMs: number;
  /** The leader's host. It is empty if the epoch holds only the tick that precedes an election's entry. */
  readonly host: string;
}

/** An origin names the data from which a cluster was restored or recovered. */
export interface ClusterOrigin {
  /** The cluster that wrote the data. */
  readonly cluster: ClusterId;
  /** The index of the last entry that was taken over. */
  readonly index: number;
  /** The name of the archived history, or null if the data had none. */
  readonly history: string | null;
}

/**
 * An ancestry describes a log up to the applied entry, which has this index, group time and calendar offset.
 */
export interface Ancestry {
  readonly index: number;
  readonly time: number;
  readonly leadMs: number;
  /** The newest epochs, oldest first. A group has none before its switch to layout 2. */
  readonly epochs: readonly Epoch[];
  readonly origin: ClusterOrigin | null;
}

/** The writer of an archive uses this port to read and extend the ancestry of a group's log. */
export interface AncestryPort {
  /** Returns null until this replica has applied enough entries after its checkpoint to know the ancestry. */
  current(): Ancestry | null;
  /**
   * Logs the switch unless the group has switched, and resolves once it is applied. Rejects if this node does
   * not lead.
   */
  switchLayout(signal: AbortSignal): Promise<void>;
  /**
   * Logs an entry without effect, and resolves once it is applied. Rejects if this node does not lead, or has
   * stopped applying.
   */
  appendEntry(signal: AbortSignal): Promise<void>;
  /** Records that the archive has this epoch and its ancestors, so that the log may forget them. */
  noteRecorded(throughEpoch: string): void;
}
