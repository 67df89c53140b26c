import { type MemberKey, readSafeInteger, writeSafeInteger } from '@smalti/core';
import type { Core } from '../state/core.ts';
import { quorumValue } from '../state/quorum.ts';
import type { ClockBounds } from '../state/substates.ts';
import { groupTime } from './group-time.ts';
import { JUMP_BYTES } from './time-jumps.ts';

/*
 * Group time never goes back, so it stays ahead after clocks that were ahead are corrected. Calendar time is
 * group time minus a logged offset, and follows the clocks of a majority of all voters in both directions.
 * Any two majorities share a voter, so the conditions for a larger and for a smaller offset never hold
 * together.
 */

/**
 * The calendar offset grows only by this much or more, so that a group with ordinary clocks never has one.
 */
const MIN_GROWTH_MS = 1_000;
/**
 * Group time loses one part in 8,192 while it is ahead, so the calendar offset shrinks by this much about
 * twice an hour.
 */
const MIN_SHRINKAGE_MS = 250;
/** A voter whose last clock reading is older than this counts as silent. */
const MAX_READING_AGE_MS = 10_000;
/** A clock that shows a date before 2020 has not been set, and counts as silent. */
const MIN_WALL_MS = Date.UTC(2020, 0);
const OFFSET_BYTES = 8;

/**
 * Records a voter's wall clock, which the voter read between `askedAt` and now. The two bounds keep a delayed
 * reply from looking like a clock that is behind.
 */
export function recordClockBounds(
  { clocks, now }: Core,
  peer: MemberKey,
  wall: number | undefined,
  askedAt: number,
): void {
  if (wall === undefined || wall < MIN_WALL_MS) clocks.bounds.delete(peer);
  else clocks.bounds.set(peer, { min: wall - now, max: wall - askedAt, at: askedAt });
}

/**
 * Returns the calendar offset that this leader must log in place of `leadMs`, or null if `leadMs` is right or
 * no majority shows otherwise.
 */
export function dueCalendarOffset(core: Core, now: number, wall: number, leadMs: number): number | null {
  if (core.role !== 'leader') return null;
  const time = groupTime(core, now, wall);
  // This runs in every event loop turn. A calendar offset of 0 is right while no clock at all is far behind
  // group time.
  if (leadMs === 0 && time - (now + slowestClockOffset(core, wall - now)) < MIN_GROWTH_MS) return null;
  const own = wall < MIN_WALL_MS ? undefined : { min: wall - now, max: wall - now, at: now };
  const boundsOf = (key: MemberKey): ClockBounds | undefined => {
    const bounds = key === core.options.self ? own : core.clocks.bounds.get(key);
    if (bounds === undefined || now - bounds.at > MAX_READING_AGE_MS) return undefined;
    // Group time follows every reply, but only some replies give bounds. A clock that was set forward must
    // not look as if it were behind.
    return { ...bounds, max: Math.max(bounds.max, core.clocks.peers.get(key) ?? bounds.max) };
  };
  const { configuration } = core.log;
  // A majority of the clocks shows `latest` or less, and a majority shows `earliest` or more.
  const latest = now - quorumValue(configuration, (key) => -(boundsOf(key)?.max ?? Number.POSITIVE_INFINITY));
  if (time - latest >= leadMs + MIN_GROWTH_MS) return Math.floor(time - latest);
  if (leadMs === 0) return null;
  const earliest = now + quorumValue(configuration, (key) => boundsOf(key)?.min ?? Number.NEGATIVE_INFINITY);
  const needed = Math.max(0, Math.ceil(time - earliest));
  return needed === 0 || needed <= leadMs - MIN_SHRINKAGE_MS ? needed : null;
}

/**
 * Returns the smallest upper bound on a clock, as an offset from the monotonic clock. `own` is the offset of
 * this node's clock.
 */
function slowestClockOffset({ clocks }: Core, own: number): number {
  let slowest = own;
  for (const { max } of clocks.bounds.values()) slowest = Math.min(slowest, max);
  return slowest;
}

/**
 * A change in the *calendar offset*, which is how far group time is ahead of calendar time, in milliseconds.
 */
export interface CalendarLeadChange {
  readonly leadMs: number;
  /**
   * The calendar offset before this change. It gives the calendar time of the earlier entries, even if the
   * tick that set that offset is compacted.
   */
  readonly previousMs: number;
}

/** Returns the payload of a tick that sets the calendar offset. It starts with a jump of 0. */
export function encodeCalendarOffset({ leadMs, previousMs }: CalendarLeadChange): Uint8Array {
  const payload = new Uint8Array(JUMP_BYTES + 2 * OFFSET_BYTES);
  const view = new DataView(payload.buffer);
  writeSafeInteger(view, JUMP_BYTES, leadMs);
  writeSafeInteger(view, JUMP_BYTES + OFFSET_BYTES, previousMs);
  return payload;
}

/** Returns the calendar offset that a tick's payload sets, in milliseconds; null if it sets none. */
export function decodeCalendarOffset(payload: Uint8Array): number | null {
  if (payload.length < JUMP_BYTES + OFFSET_BYTES) return null;
  return readSafeInteger(new DataView(payload.buffer, payload.byteOffset), JUMP_BYTES);
}

/**
 * Decodes the payload of a tick entry. Returns the change in how far group time is ahead of calendar time, or
 * null if the tick records no such change.
 */
export function decodeCalendarLeadChange(payload: Uint8Array): CalendarLeadChange | null {
  const [leadMs, previousMs] = [
    decodeCalendarOffset(payload),
    decodeCalendarOffset(payload.subarray(OFFSET_BYTES)),
  ];
  return leadMs === null || previousMs === null ? null : { leadMs, previousMs };
}
