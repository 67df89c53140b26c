import { type Codec, type Index, RejectCommand } from '@smalti/core';
import { MAX_BATCH_BYTES } from '../../api/defaults.ts';
import type { CommandPreparer, PreparationLimits } from '../../api/preparer.ts';
import type { GroupContext } from '../../context/context.ts';
import type { RuntimeOptions } from '../../context/runtime-options.ts';
import type { ProposalPosition } from '../../engine/io.ts';
import { inlinePrepareLimitMs, prepareLimitMs } from '../../engine/timing.ts';
import {
  type CommandEnvelope,
  decodeEnvelope,
  encodeEnvelope,
  type SessionCommand,
} from '../../formats/command-envelope.ts';
import type { Capacity } from '../backlog.ts';
import { type ForkedReplica, LogEndFork } from './log-end-fork.ts';

/**
 * A preparation round starts no further command after this many milliseconds, so that heartbeats are not
 * delayed.
 */
const MAX_ROUND_MS = 25;

/** The parts of a group that a preparation round reads. */
export interface RoundDeps extends Pick<GroupContext, 'platform' | 'limits' | 'note' | 'wake'> {
  readonly options: Pick<RuntimeOptions, 'machine' | 'timing'>;
  readonly replica: ForkedReplica | null;
}

/** Opens the rounds in which a leader prepares commands: see {@link CommandPreparer}. */
export class PreparedRounds {
  readonly preparer: CommandPreparer<unknown>;
  readonly #deps: RoundDeps;

  constructor(deps: RoundDeps, preparer: CommandPreparer<unknown>) {
    this.#deps = deps;
    this.preparer = preparer;
  }

  /** True if the active machine version has slow commands. */
  get #allowsSlow(): boolean {
    const since = this.preparer.slowCommands?.since;
    return since !== undefined && since <= (this.#deps.replica?.applier.version.current ?? 0);
  }

  /** The limits of a command in a round. */
  get limits(): PreparationLimits {
    const { timing } = this.#deps.options;
    const limits = {
      maxCommandBytes: this.#deps.limits.maxCommandBytes,
      maxMs: prepareLimitMs(timing),
    };
    return this.#allowsSlow ? { ...limits, inlineMs: inlinePrepareLimitMs(timing) } : limits;
  }

  /** Returns true if the envelope holds a command that must be prepared or split. */
  needsPreparation(payload: Uint8Array): boolean {
    try {
      const envelope = decodeEnvelope(payload);
      return (
        isStandaloneCommand(envelope) && (this.preparer.wants(envelope.command) || this.mustSplit(payload))
      );
    } catch {
      // An unreadable envelope is rejected later, by the `BeforeAppend` check.
      return false;
    }
  }

  /** Returns true if the envelope holds a large command, and the group can apply split commands. */
  mustSplit(payload: Uint8Array): boolean {
    const { maxCommandBytes } = this.#deps.limits;
    if (payload.length <= maxCommandBytes || !this.#allowsSlow) return false;
    const envelope = decodeEnvelope(payload);
    return isStandaloneCommand(envelope) && envelope.command.length > maxCommandBytes;
  }

  /**
   * Returns null if nothing may be proposed yet, because the log holds commands that are not applied. The
   * applier wakes the group once it has applied them.
   */
  open(capacity: Capacity): PreparedRound | null {
    const deps = this.#deps;
    if (deps.replica === null) return null;
    const { applier } = deps.replica;
    // If the state machine is stopped or paused, waiting for it would block every write.
    if (applier.stopped || applier.paused) return UNPREPARED_ROUND;
    if (!this.preparer.isReady(() => deps.wake()))
      return { ...UNPREPARED_ROUND, next: (payload) => (this.needsPreparation(payload) ? null : payload) };
    const fork = LogEndFork.open(deps.replica, this.preparer, this.limits);
    return fork && new ForkedRound(deps, this.preparer, fork, capacity);
  }
}

/** Returns true for a session's command that is not part of an atomic run. */
function isStandaloneCommand(envelope: CommandEnvelope): envelope is SessionCommand {
  return envelope.type === 'command' && envelope.of === 1;
}

/** Decides the payloads of one proposal, in log order. */
export interface PreparedRound {
  /** The proposal is valid only at this position; undefined if the proposal holds no prepared command. */
  readonly position?: ProposalPosition;
  /**
   * Returns the payload to append for an envelope, or null if that envelope, and all later ones from its
   * sender, must wait. Returns `slow` if the command must run again as a slow command.
   */
  next(payload: Uint8Array): Uint8Array | null | 'slow';
  /** Records that the next entry of the proposal is empty. */
  skip(): void;
  close(): void;
}

/** A round that appends every envelope unchanged. */
export const UNPREPARED_ROUND: PreparedRound = { next: (payload) => payload, skip() {}, close() {} };

/** Runs the commands of one proposal on a fork of the machine. */
class ForkedRound implements PreparedRound {
  readonly position: ProposalPosition;
  readonly #deps: RoundDeps;
  readonly #preparer: CommandPreparer<unknown>;
  readonly #fork: LogEndFork;
  readonly #endsAt: number;
  /** Ticks and plain commands are applied to the fork only when a later command is prepared. */
  #deferredApplies: (() => void)[];
  #index: Index;
  #entriesLeft: number;
  #bytesLeft: number;
  #hasRun = false;
  /** False once the fork (the leader's copy of the state machine) may differ from the replicas. */
  #isForkInSync = true;

  constructor(deps: RoundDeps, preparer: CommandPreparer<unknown>, fork: LogEndFork, capacity: Capacity) {
    this.#deps = deps;
    this.#preparer = preparer;
    this.#fork = fork;
    this.position = fork.position;
    this.#index = fork.position.after;
    this.#entriesLeft = capacity.entries;
    this.#bytesLeft = Math.min(MAX_BATCH_BYTES, capacity.bytes);
    this.#endsAt = deps.platform.clock.now() + MAX_ROUND_MS;
    this.#deferredApplies = [() => fork.applyTicks()];
  }

  next(payload: Uint8Array): Uint8Array | null | 'slow' {
    const envelope = decodeEnvelope(payload);
    const { sessions, machine } = this.#fork;
    const index = (this.#index + 1) as Index;
    let appended = payload;
    if (envelope.type === 'close') sessions.close(envelope.session);
    else if (envelope.type === 'fill') sessions.take(envelope, index);
    // Atomic runs (`executeMany`) are rare, so the fork does not apply them. After such a run, the fork no
    // longer matches the replicas.
    else if (envelope.of > 1) this.#isForkInSync = false;
    else if (envelope.type === 'command' && this.#preparer.wants(envelope.command)) {
      if (!this.#applyDeferred()) return null;
      const prepared = sessions.take(envelope, index) ? this.#prepare(envelope, index) : null;
      if (prepared === 'slow') return prepared;
      appended = prepared ?? payload;
    } else if (envelope.type === 'plain' || sessions.take(envelope, index)) {
      const { commands } = this.#deps.options.machine;
      this.#deferredApplies.push(() =>
        machine.apply(commands.decode(envelope.command), this.#fork.contextAt(index)),
      );
    }
    this.skip();
    this.#bytesLeft -= appended.length;
    return appended;
  }

  skip(): void {
    this.#index = /* mark: round-index */ (this.#index + 1) as Index;
    this.#entriesLeft -= 1;
  }

  close(): void {
    this.#fork.machine.close();
  }

  /** Applies the deferred entries to the fork. Returns false if the round cannot prepare another command. */
  #applyDeferred(): boolean {
    for (const apply of this.#deferredApplies.splice(0)) {
      if (!this.#mayRun()) return false;
      try {
        apply();
      } catch (error) {
        // An error other than a rejection stops the replicas at this entry too.
        if (!(error instanceof RejectCommand)) this.#isForkInSync = false;
      }
      this.#hasRun = this.#index > this.position.after;
    }
    return this.#mayRun();
  }

  /** The first command of a round always runs, however slow the host is. */
  #mayRun(): boolean {
    const hasTime = !this.#hasRun || this.#deps.platform.clock.now() < this.#endsAt;
    this.#isForkInSync &&= /* mark: round-has-time */ hasTime && this.#entriesLeft > 0 && this.#bytesLeft > 0;
    return this.#isForkInSync;
  }

  /** Returns null if the preparer fails. */
  #prepare(envelope: SessionCommand, index: Index): Uint8Array | null | 'slow' {
    const { options, limits } = this.#deps;
    const { commands } = options.machine;
    this.#hasRun = true;
    try {
      const prepared = this.#fork.machine.prepare(
        commands.decode(envelope.command),
        this.#fork.contextAt(index),
      );
      if (/* mark: fork-has-diverged */ prepared.diverged || prepared.isSlow) this.#isForkInSync = false;
      if (prepared.isSlow) return 'slow';
      const command = encodePrepared(commands, prepared.command, limits.maxCommandBytes);
      return encodeEnvelope({ ...envelope, command });
    } catch (error) {
      this.#deps.note('warn', `could not prepare the command for entry ${index}: ${String(error)}`);
      this.#isForkInSync = false;
      return null;
    }
  }
}

/**
 * @throws if the result is unreadable or too large for a message, because such an entry would block the group
 * for good.
 */
export function encodePrepared(codec: Codec<unknown>, prepared: unknown, maxBytes: number): Uint8Array {
  const command = codec.encode(prepared);
  if (command.length > maxBytes)
    throw new RangeError(`its effects have ${command.length} bytes, more than maxCommandBytes allows`);
  codec.decode(command);
  return command;
}
