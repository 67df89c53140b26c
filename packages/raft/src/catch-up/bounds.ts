/**
 * The resource limits of a sync strategy. The code that enforces a limit documents what happens when it is
 * reached.
 */

/**
 * The milliseconds that one sync provider or session may run per event loop turn. The limit is checked
 * between calls.
 */
export const TURN_MS = 4;
/** The maximum polls of one sync provider or session per event loop turn. */
export const MAX_POLLS_PER_TURN = 16;
/**
 * The maximum number of promises per sync provider or session, counting those that are pending and those
 * whose result has not been delivered.
 */
export const MAX_PENDING_PROMISES = 64;
/** The maximum pending log reads per sync provider or session. */
export const MAX_READS = 64;
/** The maximum bytes of one log read. */
export const MAX_READ_BYTES = 32 * 1024 * 1024;
/**
 * The maximum bytes of queued messages per sync provider or session, and the overhead counted per message.
 */
export const MAX_INBOX_BYTES = 64 * 1024 * 1024;
export const MESSAGE_OVERHEAD_BYTES = 256;
/** The maximum pending appends per session, and the maximum bytes being written. */
export const MAX_APPENDS = 1024;
export const MAX_APPEND_BYTES = 64 * 1024 * 1024;
/**
 * The maximum number of pending chunk reads per sync provider or session. It exceeds the number of chunks in
 * one reply to a peer.
 */
export const MAX_CHUNK_READS = 256;
/** The maximum number of pending chunk writes per session. */
export const MAX_PUTS = 64;
/** The maximum bytes of a session's pending chunk writes. */
export const MAX_PUT_BYTES = 16 * 1024 * 1024;
/** The maximum checkpoint leases per sync provider or session, and their maximum duration in milliseconds. */
export const MAX_LEASES = 16;
export const MAX_LEASE_MS = 120_000;
/** The maximum bytes that a sync provider may add to the log in one entry with `feed`. */
export const MAX_FEED_BYTES = 64 * 1024;
/** The longest timer delay in milliseconds, because JavaScript runtimes store it in 31 bits. */
export const MAX_TIMER_MS = 0x7fff_ffff;
/** The maximum strategies per group, and wire versions per strategy. */
export const MAX_STRATEGIES = 16;
export const MAX_VERSIONS = 64;
/** The maximum peers in one progress report. */
export const MAX_REPORTED_PEERS = 1024;
/** The longest backoff after all strategies have failed, in milliseconds. */
export const MAX_PAUSE_MS = 30_000;
/**
 * The longest backoff after a strategy has met a full disk. Only a retry finds that space is free, and the
 * quorum may need this node.
 */
export const MAX_DISK_FULL_PAUSE_MS = 5_000;
/**
 * A sync session that reports progress without storing any missing data may run for this multiple of the
 * stall timeout. A checkpoint install may go as long without reading a chunk.
 */
export const UNSTORED_PROGRESS_FACTOR = 20;
