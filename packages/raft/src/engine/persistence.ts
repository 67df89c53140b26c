import { type Cursor, type Entry, type Index, invariant, SmaltiError } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { LogMetadata } from './io.ts';
import { type ConfigurationAt, EngineLog } from './log/log.ts';
import { draftRecord, RECORD_RANDOM_BYTES } from './log/records.ts';
import { raiseCommit } from './replication/commit.ts';
import { type Core, emitLogLine, isVoteStored } from './state/core.ts';
import { endSession } from './sync-session/session-state.ts';
import { groupTime, noteTime } from './time/group-time.ts';
import { clockStepMs, noteLastStamp, tickForTimeJump } from './time/time-jumps.ts';

/**
 * The maximum number of messages that wait for the term and vote to reach the disk. A leader's messages never
 * wait, so no waiting message carries entries.
 */
const MAX_OUTBOX_MESSAGES = 1024;

/** Appends entries to the log. They are written together at the end of this step. */
export function stageEntries(core: Core, entries: readonly Entry[]): void {
  if (entries.length === 0) return;
  core.log.append(entries);
  core.log.pack(core.commit);
  // An append message that was cached earlier in this step lacks these entries. Reusing that append would
  // loop forever without progress.
  core.cachedAppend = null;
  for (const entry of entries) core.disk.staged.entries.push(entry);
  const last = entries.at(-1);
  if (last === undefined) return;
  core.lastStamp = Math.max(core.lastStamp, last.stamp);
  noteTime(core, last.stamp);
  noteLastStamp(core, last.stamp);
  core.clocks.appended = { index: last.index, term: last.term, offset: last.stamp - core.now };
}

/**
 * Leader only: returns the timestamp for new entries. If group time has jumped, this first appends the entry
 * that records the jump.
 */
export function nextStamp(core: Core): number {
  const stamp = groupTime(core, core.now, core.wall);
  const { jumpMs, hasTick } = stageJumpTick(core, stamp);
  if (jumpMs > 0 && !hasTick)
    stageDraft(core, draftRecord({ type: 'clock', jumpMs, offsetChange: null }), stamp);
  if (jumpMs > 0) core.clocks.stepIndex = core.log.last.index;
  return stamp;
}

/** Appends the entry of a new leader's election, and returns its timestamp. */
export function stageElection(core: Core): number {
  const { identity } = core.options;
  core.clocks.steady = Math.max(core.timeReference.time - core.timeReference.at, core.clocks.votersOffset);
  const stamp = groupTime(core, core.now, core.wall);
  // After a restart, the tick's jump also covers the idle time since the last entry. Only the record has the
  // exact step.
  const { jumpMs } = stageJumpTick(core, stamp);
  const random = identity.randomBytes(RECORD_RANDOM_BYTES);
  stageDraft(core, draftRecord({ type: 'term', jumpMs, random, host: identity.host }), stamp);
  core.clocks.stepIndex = core.log.last.index;
  return stamp;
}

/** Appends the tick that leases need before this timestamp. `jumpMs` is the step of the clock, or 0. */
function stageJumpTick(core: Core, stamp: number): { jumpMs: number; hasTick: boolean } {
  const stepMs = clockStepMs(core, stamp, core.now);
  core.clocks.steady = stamp - core.now;
  const tick = tickForTimeJump(core, stamp, stepMs);
  if (tick !== null) stageDraft(core, tick, stamp);
  return { jumpMs: stepMs, hasTick: tick !== null };
}

function stageDraft(core: Core, draft: EntryDraft, stamp: number): void {
  stageEntries(core, core.options.framer.seal([draft], (core.log.last.index + 1) as Index, core.term, stamp));
}

/**
 * Truncates conflicting entries from `from` on. Pending writes no longer prove durability for those indices,
 * even if the same index and term are appended again.
 */
export function stageTruncation(core: Core, from: Index): void {
  assertMajorityKeptData(
    from > core.commit,
    `the leader, ${core.leader}, conflicts with committed entry ${from}`,
  );
  invariant(core.disk.staged.entries.length === 0, 'a step cuts before it appends');
  core.log.truncateFrom(from);
  core.disk.staged.truncateFrom = from;
  const kept = (from - 1) as Index;
  for (const write of core.disk.pending)
    if (write.provesDurableThrough > kept) write.provesDurableThrough = kept;
  if (core.disk.durable > kept) core.disk.durable = kept;
  if (core.verified > kept) core.verified = kept;
}

/**
 * Makes a committed entry the log's base, in a write of its own. Later entries stay if the log holds exactly
 * that entry. Otherwise the whole log is dropped, because its uncommitted part conflicts with committed
 * entries. Pending and completed writes then count only up to `held`, which is known to be committed.
 *
 * @param entry the entry that holds the active configuration at the base.
 */
export function stageReset(
  core: Core,
  base: Cursor,
  inForce: ConfigurationAt,
  entry: Entry,
  held: Index,
): void {
  const { disk } = core;
  invariant(disk.staged.truncateFrom === null && disk.staged.entries.length === 0, 'a reset is a step');
  if (!core.log.resetTo(base, inForce)) {
    for (const write of disk.pending)
      if (write.provesDurableThrough > held) write.provesDurableThrough = held;
    if (disk.durable > held) disk.durable = held;
  }
  if (base.index > core.verified) core.verified = base.index;
  disk.seq += 1;
  if (disk.hardDirty) disk.hardSeq = disk.seq;
  const { index } = base;
  disk.pending.push({
    seq: disk.seq,
    last: index,
    provesDurableThrough: index,
    at: core.now,
    installs: index,
    outdoneAt: null,
    othersTookMs: null,
  });
  const commit = Math.max(core.commit, index) as Index;
  core.effects.push({
    type: 'reset',
    seq: disk.seq,
    cursor: base,
    hardState: { term: core.term, vote: core.vote, commit, doubt: core.doubt },
    configuration: entry,
  });
  disk.hardDirty = false;
  disk.softDirty = false;
}

/** Emits one write for everything that this step has staged. */
export function flushWrites(core: Core): void {
  const { disk } = core;
  const { truncateFrom, entries } = disk.staged;
  if (truncateFrom === null && entries.length === 0) {
    // Do not retry a full disk just for the hard state. The `space-back` input triggers the write, and no
    // message is sent before that write.
    if (disk.full || (!disk.hardDirty && !disk.softDirty)) return;
  }
  disk.seq += 1;
  if (disk.hardDirty) disk.hardSeq = disk.seq;
  const last = entries.at(-1)?.index ?? (0 as Index);
  disk.pending.push({
    seq: disk.seq,
    last,
    provesDurableThrough: last,
    at: core.now,
    installs: 0 as Index,
    outdoneAt: null,
    othersTookMs: null,
  });
  core.effects.push({
    type: 'persist',
    seq: disk.seq,
    truncateFrom,
    entries,
    hardState: { term: core.term, vote: core.vote, commit: core.commit, doubt: core.doubt },
  });
  disk.hardDirty = false;
  disk.softDirty = false;
  disk.staged = { truncateFrom: null, entries: [] };
}

/**
 * Sends, in order, the queued messages for which the required term and vote are on disk. Call it after
 * {@link flushWrites}. If a full disk prevents writing the term and vote, the messages are dropped.
 */
export function flushOutbox(core: Core): void {
  const { disk, outbox } = core;
  if (outbox.length === 0) return;
  if (disk.hardDirty) {
    core.outbox = [];
    return;
  }
  let gone = 0;
  for (const queued of outbox) {
    if (queued.needs < 0) queued.needs = disk.hardSeq;
    if (queued.needs > disk.durableSeq) break;
    core.effects.push({ type: 'send', to: queued.to, message: queued.message });
    gone += 1;
  }
  if (gone === outbox.length) core.outbox = [];
  else outbox.splice(0, gone);
  // A disk may hang for hours while heartbeat replies pile up. Dropping them is safe, because the network
  // could lose them too.
  if (core.outbox.length > MAX_OUTBOX_MESSAGES)
    core.outbox.splice(0, core.outbox.length - MAX_OUTBOX_MESSAGES);
  for (const queued of core.outbox) if (queued.needs < 0) queued.needs = disk.hardSeq;
}

/**
 * Records that write `seq` and all earlier ones are on disk. Returns false for a duplicate or voided
 * completion.
 */
export function completeWrite(core: Core, seq: number): boolean {
  const { disk } = core;
  if (seq <= disk.void || seq <= disk.durableSeq) return false;
  invariant(seq <= disk.seq, `write ${seq} was asked for`);
  while (disk.durableSeq < seq) {
    const write = disk.pending.shift();
    invariant(write !== undefined, `write ${seq} is in flight`);
    disk.durableSeq = write.seq;
    disk.lastWriteMs = core.now - write.at;
    const vouched = Math.min(write.last, write.provesDurableThrough) as Index;
    if (vouched > disk.durable) disk.durable = vouched;
    if (write.last > 0) disk.full = false;
    raiseCommit(core, write.installs);
  }
  if (isVoteStored(core)) disk.term = core.term;
  return true;
}

/**
 * Discards all pending writes after the disk became full. None was acknowledged, so this is equivalent to a
 * crash. The term and vote stay in memory, and are written before any message is sent.
 */
export function discardPendingWrites(core: Core, seq: number, shape: LogMetadata): boolean {
  const { disk } = core;
  if (seq <= disk.void) return false;
  invariant(disk.pending[0]?.seq === seq, `write ${seq} fails in order`);
  invariant(shape.last.index >= core.commit, `the commit index (${core.commit}) is on disk`);
  disk.void = disk.seq;
  disk.pending = [];
  disk.durableSeq = disk.seq;
  if (disk.hardSeq >= seq) disk.hardDirty = true;
  core.outbox = [];
  core.log = new EngineLog(shape, core.options.windowBytes);
  // The timestamp of the last entry on disk is not known here.
  noteLastStamp(core, 0);
  disk.durable = shape.last.index;
  disk.staged = { truncateFrom: null, entries: [] };
  endSession(core, 'disk-full');
  core.verified = core.commit;
  core.acked = core.commit;
  core.ackOwed = false;
  if (!disk.full)
    emitLogLine(
      core,
      'warn',
      'the disk is full: this node cannot lead or accept entries until space is free; check free bytes, inodes and quotas',
    );
  disk.full = true;
  return true;
}

/**
 * Asserts a condition that holds as long as a majority of the voters keep their data. If it fails, a majority
 * was rolled back or lost while this node was away, and the group continued without entries that this node
 * knows to be committed.
 *
 * @throws SmaltiError `STORAGE_AHEAD`, which is fatal. The log is unchanged.
 */
export function assertMajorityKeptData(condition: boolean, what: string): asserts condition {
  if (condition) return;
  const text =
    `${what}. The group has lost acknowledged data: while this node was away, other nodes were rolled back ` +
    'to older copies or lost their disks. This directory may hold the only copy of that data: keep it ' +
    'unchanged. To rejoin, restart this node with an empty directory';
  throw new SmaltiError('STORAGE_AHEAD', text);
}
