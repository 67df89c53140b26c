import { EntryKind, readSafeInteger, writeSafeInteger } from '@smalti/core';
import { type EntryDraft, membersOf } from '@smalti/core/internal';
import type { VoteReply } from '../messages.ts';
import type { Core } from '../state/core.ts';
import { groupTime, votersSendClocks } from './group-time.ts';

/*
 * Group time can advance faster than real time: when clocks are corrected, or when a voter with a correct
 * clock reconnects. A lease would then end while its holder still relies on it. So a leader logs every such
 * jump in a tick entry, and state machines do not count the jump against their leases.
 *
 * Invariant, for any two entries and any wall clocks:
 *   later stamp - earlier stamp - the jumps logged in between
 *     <= MAX_RATE * the real time between their creation + SLACK_MS
 * It holds across leaders because a node measures from the moment at which it appended an entry, which is
 * after the entry was created.
 */

/**
 * The rate at which group time may advance, relative to the monotonic clock, without a logged jump. Lease
 * holders allow for 10 %.
 */
const MAX_RATE = 1 + 1 / 64;
/** Absorbs the rounding of timestamps, and small corrections from the peers' clocks. */
const SLACK_MS = 4;
export const JUMP_BYTES = 8;
/**
 * A tick that begins a term has random bytes after its jump. With one more byte, released nodes would read a
 * calendar offset.
 */
export const ELECTION_TICK_BYTES = 15;
/** This bit of the first random byte is set if the clock has stepped. */
const HAS_STEP_BIT = 1;
/**
 * A sudden change of the clock by this much is a step, which is logged for every state machine. Anything less
 * counts as drift.
 */
export const MIN_CLOCK_STEP_MS = 1_000;

function maxStampWithoutJump({ stampCeiling: { time, at }, now }: Core): number {
  return time + (now - at) * MAX_RATE;
}

/** Records the timestamp of the log's last entry, or a lower bound of it. */
export function noteLastStamp(core: Core, stamp: number): void {
  // A leader has already checked its own timestamps against `stampCeiling`, so the new ceiling keeps only the
  // slack that those timestamps left unused.
  const time = core.role === 'leader' ? Math.min(maxStampWithoutJump(core), stamp + SLACK_MS) : stamp;
  core.stampCeiling = { time, at: core.now };
}

/**
 * Called at each election that this node wins. If every lease holder stopped with this node, the time that
 * the node was down counts against their leases, and is not logged as a jump. That holds only at the first
 * election, because later holders may still be running.
 */
export function allowUnloggedDowntime(core: Core): void {
  if (
    /* mark: leases-are-orphaned */ core.leasesAreOrphaned &&
    membersOf(core.log.configuration).length === 1
  )
    allowUnloggedJump(core, groupTime(core, core.now, core.wall));
  core.leasesAreOrphaned = false;
}

/** Lets the next entry have this timestamp without logging a time jump. */
function allowUnloggedJump(core: Core, stamp: number): void {
  core.stampCeiling = { time: stamp + SLACK_MS, at: core.now };
}

/**
 * Leader only: returns the step that group time has taken to reach `time`, or 0. The excess over
 * `stampCeiling` would not do, because that ceiling gains almost a minute in an idle hour.
 */
export function clockStepMs({ clocks, lastStamp }: Core, time: number, now: number): number {
  const stepMs = time - now - clocks.steady;
  return stepMs < MIN_CLOCK_STEP_MS || lastStamp === 0 ? 0 : Math.round(stepMs);
}

/**
 * Leader only: returns true if this node and its followers may continue from the current group time. In a
 * group with epochs, each step must be committed first. A successor measures its own step from that time, so
 * a step that its log lacks would never be recorded.
 */
export function mayAnnounceTime(core: Core, now: number, wall: number): boolean {
  if (!votersSendClocks(core)) return false;
  const isCommitted =
    core.commit >= core.clocks.stepIndex && clockStepMs(core, groupTime(core, now, wall), now) === 0;
  return isCommitted || !core.options.logHasEpochs?.();
}

/**
 * Returns how far the clock has run since this voter's last entry. Its estimate of group time would not do,
 * because that may include a step in an entry that the candidate lacks.
 */
export function reportAppended(
  { clocks, options }: Core,
  now: number,
): Pick<VoteReply, 'appendedIndex' | 'appendedTerm' | 'appendedTime'> {
  // The log shows the epochs even while this voter has no state.
  if (clocks.appended === null || !options.logHasEpochs?.()) return {};
  const { index, term, offset } = clocks.appended;
  return { appendedIndex: index, appendedTerm: term, appendedTime: Math.floor(now + offset) };
}

/**
 * Records a voter's report, so that a restarted candidate does not log its own downtime as a step of the
 * group's clock.
 */
export function noteAppended({ clocks, log, now }: Core, vote: VoteReply): void {
  // A leader's announcement is more exact, because nothing corrects the drift of a report.
  if (Number.isFinite(clocks.announcedAt)) return;
  if (vote.appendedIndex !== log.last.index || vote.appendedTerm !== log.last.term) return;
  clocks.votersOffset = Math.max(clocks.votersOffset, (vote.appendedTime ?? 0) - now);
}

/** Called by the leader whenever a heartbeat is due, so that drift never adds up to a step. */
export function absorbDrift(core: Core): void {
  const time = groupTime(core, core.now, core.wall);
  if (clockStepMs(core, time, core.now) === 0) core.clocks.steady = time - core.now;
}

/**
 * Leader only: returns the tick that must precede an entry with this timestamp, or null if no lease could end
 * early.
 *
 * @param stepMs the result of {@link clockStepMs}. The tick holds the whole step, so that one entry describes
 * it.
 */
export function tickForTimeJump(core: Core, stamp: number, stepMs: number): EntryDraft | null {
  const ceiling = maxStampWithoutJump(core);
  if (stamp <= ceiling) return null;
  allowUnloggedJump(core, stamp);
  // The genesis entry has no timestamp, and no lease exists before the first entry that has one.
  if (!core.options.logsTimeJumps || core.lastStamp === 0) return null;
  const beginsTerm = core.log.last.term !== core.term;
  const random = beginsTerm ? core.options.identity.randomBytes(ELECTION_TICK_BYTES - JUMP_BYTES) : undefined;
  const payload = new Uint8Array(random === undefined ? JUMP_BYTES : ELECTION_TICK_BYTES);
  writeSafeInteger(new DataView(payload.buffer), 0, Math.max(stepMs, Math.ceil(stamp + SLACK_MS - ceiling)));
  if (random !== undefined) {
    payload.set(random, JUMP_BYTES);
    payload[JUMP_BYTES] = ((random[0] as number) & ~HAS_STEP_BIT) | (stepMs > 0 ? HAS_STEP_BIT : 0);
  }
  return { kind: EntryKind.tick, payload };
}

/**
 * Returns an upper bound on the clock's step at an election's tick. It is 0 if the tick's jump covers only
 * idle time.
 */
export function decodeElectionStep(payload: Uint8Array): number {
  return (payload[JUMP_BYTES] as number) & HAS_STEP_BIT ? decodeTimeJump(payload) : 0;
}

/** Returns the jump that a tick's payload records, in milliseconds; 0 for an ordinary tick. */
export function decodeTimeJump(payload: Uint8Array): number {
  if (payload.length < JUMP_BYTES) return 0;
  return readSafeInteger(new DataView(payload.buffer, payload.byteOffset), 0);
}
