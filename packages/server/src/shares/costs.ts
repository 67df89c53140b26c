/*
 * The time that is charged to a ticket holder for work that is not measured, because other code or other
 * nodes do it.
 */

/** Validating a ticket, or opening a client session. */
export const HANDSHAKE_MS = 1;
/** Parsing and routing an HTTP request, besides validating its ticket. */
export const HTTP_REQUEST_MS = 0.2;
/** Reserved for the first part of a paged read, until its time has been measured. */
export const PAGED_READ_MS = 5;

const CALL_MS = 0.01;
const BYTES_PER_MS = 50_000;

/** Returns the time for carrying a call, a reply or a message of this size through the log or the network. */
export function transferMs(bytes: number): number {
  return CALL_MS + bytes / BYTES_PER_MS;
}

/**
 * Delays a subject for each job id that it has looked up in vain, so that it cannot search for the jobs of
 * others.
 */
export const UNKNOWN_JOB_MS = 0.5;
