/*
 * These limits are part of the log format. They must be the same on every replica and in every release that
 * reads the log.
 */

/**
 * A client session expires after this much session time without an entry: one hour, in milliseconds. Session
 * time follows group time, but one entry advances it by at most `SESSION_STEP_MS`.
 */
export const SESSION_IDLE_MS = 3_600_000;
/**
 * The maximum step, in milliseconds, by which one entry can advance session time (the clock by which client
 * sessions expire). Session time otherwise follows group time. This limit keeps a clock jump, or a night
 * without writes, from expiring the sessions of live clients.
 */
export const SESSION_STEP_MS = 60_000;
/** The maximum number of sessions. Beyond it, a new session evicts the least recently used one. */
export const MAX_SESSIONS = 65_536;
/**
 * The maximum bytes of cached replies per session, including {@link REPLY_OVERHEAD} for each. The oldest
 * replies are dropped first.
 */
export const MAX_SESSION_REPLY_BYTES = 8 * 1024 * 1024;
/**
 * The maximum bytes of cached replies in all client sessions together. The least recently used session loses
 * its replies first.
 */
export const MAX_REPLY_BYTES = 64 * 1024 * 1024;
/** The bytes that each cached reply counts towards the size limits, on top of its own length. */
export const REPLY_OVERHEAD = 64;
