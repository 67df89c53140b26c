import { checkIntegerOptions, type OptionBounds } from '@smalti/sync-kit';
import type { EntrySettings } from './entry-settings.ts';

/**
 * Limits and timeouts for fetching and serving. They do not affect the group id, so the nodes of a group may
 * use different values.
 */
export interface LogReplayOptions {
  /** The maximum number of entries per request. Default: 2,000. Range: 1 to 65,536. */
  readonly batchEntries?: number;
  /**
   * The maximum bytes of entries per response, both in the responses that this node requests and in those
   * that it sends. A response with a single entry may be larger, and the transport's message limit may lower
   * the maximum. Default: 1 MiB. Range: 1 KiB to 64 MiB.
   */
  readonly batchBytes?: number;
  /**
   * The memory limit in bytes for entries that are verified but not yet durable, including a few hundred
   * bytes of overhead per entry. A single entry is accepted whatever its size. Default: 16 MiB. Range: 64 KiB
   * to 1 GiB.
   */
  readonly windowBytes?: number;
  /** The maximum number of requests in flight per peer. Default: 4. Range: 1 to 64. */
  readonly requestsPerPeer?: number;
  /**
   * The maximum wait for a response to start arriving, in milliseconds. If a peer is silent for an election
   * timeout, the requests that were sent to it go to other peers sooner. Default: 25,000. Range: 100 to
   * 600,000.
   */
  readonly fetchTimeoutMs?: number;
  /**
   * A cap on the fetch rate while the group is committing, in bytes per second. Set it if catch-up must not
   * saturate the network. The cap rises to four times the group's commit rate if that is higher. Default: 0,
   * which means no cap. Range: up to 1 GiB.
   */
  readonly busyBytesPerSecond?: number;
  /**
   * The memory limit in bytes for entries read for peers but not yet sent. Default: 8 MiB. Range: 64 KiB to 1
   * GiB.
   */
  readonly servedBytes?: number;
}

export type Settings = EntrySettings;

const KIB = 1024;
const MIB = 1024 * KIB;

const BOUNDS: OptionBounds<Settings> = {
  batchEntries: [2_000, 1, 65_536],
  batchBytes: [MIB, KIB, 64 * MIB],
  windowBytes: [16 * MIB, 64 * KIB, 1024 * MIB],
  requestsPerPeer: [4, 1, 64],
  busyBytesPerSecond: [0, 0, 1024 * MIB],
  fetchTimeoutMs: [25_000, 100, 600_000],
  servedBytes: [8 * MIB, 64 * KIB, 1024 * MIB],
};

/** @throws SmaltiError `BAD_OPTION` naming an option that is not an integer within its range. */
export function resolveSettings(options: LogReplayOptions): Settings {
  return checkIntegerOptions('logReplay', BOUNDS, options);
}
