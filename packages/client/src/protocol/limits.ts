const KIB = 1024;
const MIB = 1024 * KIB;

/** The oldest version of the client protocol, which a client without the codecs of a service offers. */
export const PROTOCOL_VERSION = 1;
/**
 * From this version on, objects in the inputs and results of a service may have unsorted keys. Only a client
 * with the codecs of a service offers it.
 */
export const ORDERED_KEYS_VERSION = 2;
/** The path of the WebSocket on the HTTP port. */
export const CLIENT_PATH = '/client';

/** The largest frame that a node accepts before it has sent its welcome message. */
export const MAX_HELLO_BYTES = 16 * KIB;
/**
 * A sender starts a new frame at this size. A frame to a node is at most this much larger than the largest
 * command.
 */
export const FRAME_BYTES = 256 * KIB;
/**
 * A node reads a frame of this size even while the ticket's subject has used up its time. A connection for
 * lease renewals keeps its frames below it.
 */
export const SMALL_FRAME_BYTES = KIB;
/**
 * A client keeps at most this many calls of each kind in flight: ordered calls, weak reads and lease
 * renewals.
 */
export const MAX_CALLS_PER_LANE = 1_024;
/** A client sends no further call of a kind while this many bytes of that kind are in flight. */
export const MAX_LANE_BYTES = 4 * MIB;
/**
 * The maximum number of subscriptions on one connection. These are watches, `mirror()` copies, paged reads,
 * and waits for a lock, a job or a log index.
 */
export const MAX_SUBSCRIPTIONS = 1_024;

/**
 * A node pauses a change feed while this many of the feed's bytes are unread. A snapshot of a collection's
 * whole content counts as this many bytes, and so fills the flow-control window.
 */
export const FEED_WINDOW_BYTES = 256 * KIB;
const CHANGE_OVERHEAD_BYTES = 64;

/** Stands for the end of a log entry in the field `ordinal`. */
export const END_OF_ENTRY = Number.MAX_SAFE_INTEGER;

/** Returns the flow-control credit, in bytes, that a change uses. */
export function changeBytes(member: string | null, value: string | null): number {
  return CHANGE_OVERHEAD_BYTES + (member?.length ?? 0) + (value?.length ?? 0);
}
