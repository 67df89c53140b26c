import type { EntrySettings } from '@smalti/log-replay';
import { checkIntegerOptions, type OptionBounds } from '@smalti/sync-kit';

/**
 * Limits and timeouts for fetching and serving. They do not affect the group id, so they may differ between
 * the nodes of a group.
 */
export interface SnapshotSyncOptions {
  /**
   * The memory limit in bytes for chunks and their names on their way to the store, and later for entries on
   * their way to the log. Requests pause while the bytes that are received but not yet durable reach a
   * quarter of this limit. After a crash, a node therefore refetches at most that quarter, plus what was in
   * flight. Default: 32 MiB. Range: 64 KiB to 1 GiB.
   */
  readonly windowBytes?: number;
  /**
   * The maximum bytes of chunks or entries per response, both in the responses that this node requests and in
   * those that it sends. A larger chunk is sent alone, and the transport's message limit may lower the value.
   * Requests to a peer start smaller, and grow while it responds quickly. Default: 1 MiB. Range: 4 KiB to 16
   * MiB.
   */
  readonly batchBytes?: number;
  /** The maximum number of requests in flight per peer. Default: 4. Range: 1 to 64. */
  readonly requestsPerPeer?: number;
  /**
   * The maximum wait for a response to start arriving, in milliseconds. If a peer is silent for an election
   * timeout, the requests that were sent to it go to other peers sooner. Default: 25,000. Range: 100 to
   * 600,000.
   */
  readonly fetchTimeoutMs?: number;
  /**
   * A cap on the fetch rate while the group is committing, in bytes per second, so that catch-up does not
   * saturate the network. For the entries after the checkpoint, the cap rises to four times the group's
   * commit rate if that is higher. Default: 0, which means no cap. Range: up to 1 GiB.
   */
  readonly busyBytesPerSecond?: number;
  /**
   * The maximum bytes of chunks served per second, to all peers together. Default: 1 GiB. Range: 4 KiB to 1
   * GiB.
   */
  readonly servedBytesPerSecond?: number;
  /**
   * The memory limit in bytes for chunks read for peers but not yet sent. Default: 8 MiB. Range: 64 KiB to 1
   * GiB.
   */
  readonly servedBytes?: number;
  /**
   * How long a checkpoint, and the log after it, is kept for a sync session that shows no progress, in
   * milliseconds. Default: 60,000. From 1,000 to 120,000.
   */
  readonly leaseMs?: number;
  /**
   * The maximum total time that a checkpoint is kept for one sync session, in milliseconds. Default: six
   * hours. Range: 1,000 to a week.
   */
  readonly maxLeaseMs?: number;
  /**
   * The maximum bytes of checkpoints, other than the newest, that are kept for sync sessions. Default: 4 GiB,
   * or twice the size of the newest checkpoint if that is more. Range: up to 1 PiB, or 0 to keep none.
   */
  readonly leasedBytes?: number;
}

export interface Settings extends Required<SnapshotSyncOptions> {
  /** True if `leasedBytes` has its default, which grows with the state. */
  readonly scalesLeasedBytes: boolean;
}

const KIB = 1024;
const MIB = 1024 * KIB;
const GIB = 1024 * MIB;

const BOUNDS: OptionBounds<Required<SnapshotSyncOptions>> = {
  windowBytes: [32 * MIB, 64 * KIB, GIB],
  batchBytes: [MIB, 4 * KIB, 16 * MIB],
  requestsPerPeer: [4, 1, 64],
  fetchTimeoutMs: [25_000, 100, 600_000],
  busyBytesPerSecond: [0, 0, GIB],
  servedBytesPerSecond: [GIB, 4 * KIB, GIB],
  servedBytes: [8 * MIB, 64 * KIB, GIB],
  leaseMs: [60_000, 1_000, 120_000],
  maxLeaseMs: [21_600_000, 1_000, 604_800_000],
  leasedBytes: [4 * GIB, 0, 1024 * 1024 * GIB],
};

/** @throws SmaltiError `BAD_OPTION` naming an option that is not an integer within its range. */
export function resolveSettings(options: SnapshotSyncOptions): Settings {
  const checked = checkIntegerOptions('snapshotSync', BOUNDS, options);
  return { ...checked, scalesLeasedBytes: options.leasedBytes === undefined };
}

/** Derives the settings for fetching the entries after the checkpoint. */
export function entrySettings(settings: Settings): EntrySettings {
  const { windowBytes, batchBytes, requestsPerPeer, fetchTimeoutMs, busyBytesPerSecond, servedBytes } =
    settings;
  return {
    batchEntries: 2_000,
    windowBytes,
    batchBytes,
    requestsPerPeer,
    fetchTimeoutMs,
    busyBytesPerSecond,
    servedBytes,
  };
}
