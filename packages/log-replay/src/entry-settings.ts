/**
 * Limits and timeouts for fetching and serving entries. A strategy that exposes them as options must validate
 * the ranges.
 */
export interface EntrySettings {
  /** The maximum number of entries per request. At least 1. */
  readonly batchEntries: number;
  /**
   * The maximum bytes of entries per response, both in the responses that this node requests and in those
   * that it sends. A single entry may exceed it.
   */
  readonly batchBytes: number;
  /** The memory limit in bytes for entries that are verified but not yet durable. At least 64 KiB. */
  readonly windowBytes: number;
  /** The maximum number of requests in flight per peer. At least 1. */
  readonly requestsPerPeer: number;
  /** The maximum wait for a response, in milliseconds. */
  readonly fetchTimeoutMs: number;
  /** The fetch rate limit while the group is committing, in bytes per second, or 0 for no limit. */
  readonly busyBytesPerSecond: number;
  /** The memory limit in bytes for entries read for peers but not yet sent. */
  readonly servedBytes: number;
}
