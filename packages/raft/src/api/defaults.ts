import { DEFAULT_BOND_LIMITS, type LogStore, SmaltiError, type Transport } from '@smalti/core';
import { MAX_PAYLOAD_BYTES } from '@smalti/core/internal';
import { findTimingConflict, leaderLeaseMs, withTimingDefaults } from '../engine/timing.ts';
import type { Limits, ReadOptions, Timing } from './options.ts';

const MIB = 1024 * 1024;

/** The maximum number of entries in one proposal. */
export const MAX_BATCH_ENTRIES = 16_384;
/**
 * The maximum bytes of commands in one proposal, or in one batch forwarded to the leader. A single command
 * may be larger.
 */
export const MAX_BATCH_BYTES = 4 * MIB;
/** A large command, and the effects of a slow command, may have this many times `maxCommandBytes`. */
export const LARGE_COMMAND_FACTOR = 4;
/** The size of the largest command that fits into one entry. */
const MAX_ENTRY_COMMAND_BYTES = MAX_PAYLOAD_BYTES - 1024;

function throwBadOption(option: string, value: unknown, rule: string): never {
  throw new SmaltiError('BAD_OPTION', `option ${option} is ${String(value)}, but must be ${rule}`, {
    details: { option, value },
  });
}

/** @throws SmaltiError `BAD_OPTION`, naming the option, its value and the rule. */
export function resolveTiming(given: Partial<Timing> = {}): Timing {
  const { heartbeatMs, electionMinMs, electionMaxMs } = withTimingDefaults(given);
  const diskStallMs = given.diskStallMs ?? electionMaxMs;
  for (const [option, value] of Object.entries({ heartbeatMs, electionMinMs, electionMaxMs, diskStallMs })) {
    if (!Number.isFinite(value) || value < 1) throwBadOption(option, value, 'at least 1 ms');
  }
  const conflict = findTimingConflict(given);
  if (conflict !== null) throwBadOption(conflict.option, conflict.value, conflict.rule);
  const timing = { heartbeatMs, electionMinMs, electionMaxMs, diskStallMs };
  const { commitDelayMs } = given;
  if (commitDelayMs === undefined) return timing;
  if (!(commitDelayMs >= 0 && commitDelayMs <= heartbeatMs))
    throwBadOption('commitDelayMs', commitDelayMs, 'from 0 to heartbeatMs');
  return { ...timing, commitDelayMs };
}

/**
 * Returns the duration of a leader lease in milliseconds, or 0 if leases are off.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function resolveLeaseMs(reads: ReadOptions = {}, timing: Timing): number {
  if (reads.lease === undefined) return 0;
  const { maxDriftRatio = 0.1 } = reads.lease;
  if (!(maxDriftRatio >= 0 && maxDriftRatio < 1))
    throwBadOption('maxDriftRatio', maxDriftRatio, 'at least 0 and less than 1');
  return leaderLeaseMs(timing, maxDriftRatio);
}

/**
 * The maximum space in a message that is reserved for fields other than entries and commands, mainly the term
 * table.
 */
const MESSAGE_HEAD_BYTES = 128 * 1024;
/**
 * The share of a message that is reserved for fields other than entries and commands, if the message size
 * limit is small. The term table of so small a message always fits in this share.
 */
const MESSAGE_HEAD_SHARE = 1 / 16;
/**
 * The share of a message's space, after the reserved fields, that entry frames may fill. Each entry also
 * needs a tag and a length.
 */
const FRAMES_SHARE = 0.8;

/** A group's limits, including those derived from its transport. */
export interface GroupLimits extends Limits {
  /** The bytes of entries, or of commands with their envelopes, that fit into one message. */
  readonly carriedBytes: number;
  readonly maxUncommitted: number;
  readonly maxUncommittedBytes: number;
}

/**
 * Validates the limits against the transport. An entry too large for any message would block every later
 * commit.
 *
 * @param maxMessageBytes the transport's message size limit.
 * @throws SmaltiError `BAD_OPTION`, naming the option, its value and the rule.
 */
export function resolveLimits(
  given: Partial<Limits> = {},
  maxMessageBytes: number = Number.MAX_SAFE_INTEGER,
): GroupLimits {
  const carriedBytes =
    maxMessageBytes - Math.min(MESSAGE_HEAD_BYTES, Math.ceil(maxMessageBytes * MESSAGE_HEAD_SHARE));
  const limits = {
    maxCommandBytes: given.maxCommandBytes ?? Math.min(4 * MIB, carriedBytes),
    maxPendingBytes: given.maxPendingBytes ?? 64 * MIB,
    maxPending: given.maxPending ?? 100_000,
    maxHandleBytes: given.maxHandleBytes ?? 16 * MIB,
    maxHandlePending: given.maxHandlePending ?? 1_024,
    maxAppendBytes: given.maxAppendBytes ?? MIB,
    maxInflightBytes: given.maxInflightBytes ?? 8 * MIB,
    windowBytes: given.windowBytes ?? 32 * MIB,
    maxUncommitted: given.maxUncommitted ?? MAX_BATCH_ENTRIES,
    maxUncommittedBytes: given.maxUncommittedBytes ?? 16 * MIB,
  };
  for (const [option, value] of Object.entries(limits)) {
    if (!Number.isSafeInteger(value) || value < 1) throwBadOption(option, value, 'an integer of at least 1');
  }
  const max = MAX_ENTRY_COMMAND_BYTES;
  if (limits.maxCommandBytes > max)
    throwBadOption('maxCommandBytes', limits.maxCommandBytes, `at most ${max}`);
  if (limits.maxCommandBytes > carriedBytes) {
    const why = `the transport carries messages of ${maxMessageBytes} bytes (its maxMessageBytes)`;
    throwBadOption('maxCommandBytes', limits.maxCommandBytes, `at most ${carriedBytes}, since ${why}`);
  }
  const maxAppendBytes = Math.min(limits.maxAppendBytes, Math.floor(carriedBytes * FRAMES_SHARE));
  return { ...limits, maxAppendBytes, carriedBytes };
}

/**
 * Returns the maximum size of a large command. It travels to the leader in one message, and a leader may
 * append it as one entry.
 */
export function largeCommandBytes(limits: {
  /** The size limit of an ordinary command, in bytes. */
  readonly maxCommandBytes: number;
  /** The largest command that one message of the transport can carry, in bytes. Default: no limit. */
  readonly carriedBytes?: number;
}): number {
  const { maxCommandBytes, carriedBytes = Number.POSITIVE_INFINITY } = limits;
  return Math.min(LARGE_COMMAND_FACTOR * maxCommandBytes, carriedBytes, MAX_ENTRY_COMMAND_BYTES);
}

/**
 * Returns how long a node listens before it bootstraps, in milliseconds: the time that a member of an
 * existing cluster may need to reach it. Returns 0 if the node cannot be dialled, or if its store is in
 * memory, because an empty in-memory store is no sign of a lost data directory.
 */
export function bootstrapDelayMs({ durable }: LogStore, { address, reachedWithinMs }: Transport): number {
  if (!durable) return 0;
  // Checked first, because a transport that sets `reachedWithinMs` may not know its address yet.
  if (reachedWithinMs !== undefined) return reachedWithinMs;
  const { handshakeMs, redialMaxMs } = DEFAULT_BOND_LIMITS;
  // In the worst case, a dialling peer waits for an answer, backs off, redials and then authenticates.
  return address === '' ? 0 : handshakeMs + redialMaxMs + 1_000;
}

/** With the rest of a shutdown, this wait fits into the ten seconds that Docker allows. */
export const DEFAULT_ACTION_DRAIN_MS = 4_000;

/** @throws SmaltiError `BAD_OPTION` */
export function resolveActionDrainMs(option: string, value: unknown = DEFAULT_ACTION_DRAIN_MS): number {
  if (typeof value === 'number' && value >= 0) return value;
  const text = `option ${option} is ${String(value)}, but must be a number of milliseconds, at least 0`;
  throw new SmaltiError('BAD_OPTION', text, { details: { option, value } });
}
