/** The resource limits of a sync strategy. The code that enforces a limit documents what happens when it is reached. */

/** The milliseconds that one provider or session may run per turn, checked between its calls. */
export const TURN_MS = 4;
/** The maximum polls of one provider or session per turn. */
export const TURN_POLLS = 16;
/** The maximum promises per provider or session that are pending, or whose result has not been delivered. */
export const MAX_STARTED = 64;
/** The maximum pending log reads per provider or session. */
export const MAX_READS = 64;
/** The maximum bytes of one log read. */
export const MAX_READ_BYTES = 32 * 1024 * 1024;
/** The maximum bytes of queued messages per provider or session, and the overhead counted per message. */
export const MAX_INBOX_BYTES = 64 * 1024 * 1024;
export const MESSAGE_OVERHEAD_BYTES = 256;
/** The maximum pending appends per session, and the maximum bytes being written. */
export const MAX_APPENDS = 1024;
export const MAX_APPEND_BYTES = 64 * 1024 * 1024;
/** The maximum pending part reads per provider or session. It exceeds the number of parts in one reply to a peer. */
export const MAX_PART_READS = 256;
/** The maximum pending puts of parts per session. */
export const MAX_PUTS = 64;
/** The maximum bytes of those puts. */
export const MAX_PUT_BYTES = 16 * 1024 * 1024;
/** The maximum checkpoint leases per provider or session, and their maximum duration in milliseconds. */
export const MAX_LEASES = 16;
export const MAX_LEASE_MS = 120_000;
/** Bytes that a provider may feed in one entry. */
export const MAX_FED_BYTES = 64 * 1024;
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
 * A session that reports progress without storing any missing data may run for this multiple of the stall timeout. An install may take as
 * long.
 */
export const CREDIT_FACTOR = 20;
