import { EntryKind, type Index, type Term, type Timer } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS, type EntryDraft } from '@smalti/core/internal';
import { LARGE_COMMAND_FACTOR } from '../../api/defaults.ts';
import type { GroupContext } from '../../context/context.ts';
import type { ProposalPosition } from '../../engine/io.ts';
import { slowCommandLimitMs } from '../../engine/timing.ts';
import { decodeEnvelope, encodeEnvelope, type SessionCommand } from '../../formats/command-envelope.ts';
import type { Backlog } from '../backlog.ts';
import type { DeferredEnvelope } from './deferred-sessions.ts';
import { type ForkedReplica, LogEndFork } from './log-end-fork.ts';
import { encodePrepared, type PreparedRounds, type RoundDeps } from './prepared-round.ts';
import type { QueuedCommands } from './rounds.ts';
import { SlowSessions } from './slow-sessions.ts';

/**
 * A slow command always takes this many entries, and is applied at the last. Its index is therefore known
 * before it runs. Followers receive the entries in several messages, so they keep hearing from the leader on
 * a slow link.
 */
const SPLIT_ENTRIES = 16;
/** The time that a slow command needs besides waiting and running, mainly to commit. */
const COMMIT_ALLOWANCE_MS = 500;
/** A slow command may always wait this long for its turn. */
const MIN_WAIT_MS = 1_000;
/**
 * After a slow command, the next one waits for this share of its duration, and at least long enough for a due
 * tick to be proposed.
 */
const COOLDOWN_SHARE = 1 / 4;
const MIN_COOLDOWN_MS = 30;
/** The pause between two time slices, in milliseconds. */
const SLICE_GAP_MS = 1;

/** The parts of a group that slow commands use. */
export interface SlowDeps extends RoundDeps, Pick<GroupContext, 'consensus'> {
  readonly backlog: Pick<Backlog, 'recordProposed'>;
}

/** The time during which the leader appends nothing but one slow command. */
interface LogHold {
  readonly since: number;
  /** Null until the earlier entries are applied. */
  fork: LogEndFork | null;
}

/**
 * Runs a leader's slow commands, one at a time and in time slices. Effects are valid only at the index and
 * timestamp for which they were computed, so the leader holds its log meanwhile. The hold only avoids wasted
 * work: the engine refuses effects if the log has moved.
 *
 * Between two slow commands, everything that was queued meanwhile is proposed, so that leases are renewed in
 * time.
 */
export class SlowCommands {
  readonly deferred: SlowSessions;
  readonly #rounds: PreparedRounds;
  readonly #deps: SlowDeps;
  #term = 0 as Term;
  #logHold: LogHold | null = null;
  #timer: Timer | null = null;
  #isCoolingDown = false;
  /** True if the engine has refused the last slow command, as it does during a leadership transfer. */
  #isBlocked = false;
  /** Returns true once the commands that waited for the last slow command have been proposed. */
  #haveQueuesDrained = (): boolean => true;
  #watchQueuedCommands: QueuedCommands['watch'] = () => () => true;

  constructor(deps: SlowDeps, rounds: PreparedRounds) {
    this.#deps = deps;
    this.#rounds = rounds;
    this.deferred = new SlowSessions(
      () => deps.platform.clock.now(),
      (payload) => rounds.mustSplit(payload),
    );
  }

  /** True while nothing else may be proposed. */
  get holdsLog(): boolean {
    return /* mark: holds-log */ this.#logHold !== null;
  }

  /**
   * True if no further envelope may be deferred. Slow commands are then refused at once, until there is
   * capacity again.
   */
  get isFull(): boolean {
    const { bytes, nextSlow } = this.deferred;
    return bytes - (nextSlow?.payload.length ?? 0) >= this.#deps.limits.maxPendingBytes;
  }

  get #maxRunMs(): number {
    return this.#rounds.preparer.slowCommands?.maxMs ?? slowCommandLimitMs(this.#deps.options.timing);
  }

  /**
   * A slow command that has been deferred for longer is refused, so that its caller gets a reply before the
   * default timeout. The command may have been queued during one hold before it was deferred, and needs
   * another to run.
   */
  get #maxWaitMs(): number {
    return Math.max(MIN_WAIT_MS, DEFAULT_CALL_TIMEOUT_MS - 2 * this.#maxRunMs - COMMIT_ALLOWANCE_MS);
  }

  /**
   * Called at the end of each event loop turn, before anything is proposed. `busy` is true while a proposal
   * must wait.
   */
  endTurn(busy: boolean, watchQueuedCommands: QueuedCommands['watch']): void {
    const { consensus, replica, platform } = this.#deps;
    if (!consensus.leads || consensus.term !== this.#term) {
      if (!this.deferred.isEmpty || this.#timer !== null) this.close();
      this.#term = consensus.term;
    }
    if (this.deferred.isEmpty) return;
    const next = this.deferred.nextSlow;
    if (next === undefined || replica === null || busy || this.#logHold?.fork != null) return;
    const isRefused = this.isFull || platform.clock.now() - next.since > this.#maxWaitMs;
    const mustWait = this.#isCoolingDown || !this.#haveQueuesDrained();
    if (this.#logHold === null && /* mark: slow-command-waits */ mustWait && (!isRefused || this.#isBlocked))
      return;
    this.#watchQueuedCommands = watchQueuedCommands;
    this.#logHold ??= { since: platform.clock.now(), fork: null };
    this.#begin(this.#logHold, replica, next, isRefused);
  }

  /** Drops the slow commands, because this node no longer leads in their term. */
  close(): void {
    this.#logHold?.fork?.machine.close();
    this.#logHold = null;
    this.#timer?.cancel();
    this.#timer = null;
    this.#isCoolingDown = false;
    this.deferred.clear();
  }

  #begin(hold: LogHold, replica: ForkedReplica, { payload }: DeferredEnvelope, isRefused: boolean): void {
    const { preparer, limits } = this.#rounds;
    const envelope = decodeEnvelope(payload) as SessionCommand;
    if (!preparer.wants(envelope.command) || replica.applier.stopped || replica.applier.paused) {
      this.#append(replica, envelope);
      return;
    }
    if (!preparer.isReady(() => this.#deps.wake())) return;
    const maxCommandBytes = LARGE_COMMAND_FACTOR * limits.maxCommandBytes;
    // Without a fork, the applier or the end of a leadership transfer wakes the group.
    const fork = LogEndFork.open(replica, preparer, {
      ...limits,
      maxCommandBytes,
      maxMs: isRefused ? 0 : this.#maxRunMs,
    });
    if (fork === null) return;
    hold.fork = fork;
    this.#runSlice(replica, fork, envelope, this.#prepare(fork, envelope, maxCommandBytes));
  }

  /**
   * Returns the bytes of the command to log. A duplicate, and a command that cannot be prepared, stay as they
   * are.
   */
  *#prepare(fork: LogEndFork, envelope: SessionCommand, maxBytes: number): Generator<void, Uint8Array> {
    const { commands } = this.#deps.options.machine;
    const index = (fork.position.after + /* mark: split-index */ SPLIT_ENTRIES) as Index;
    if (!fork.sessions.take(envelope, index)) return envelope.command;
    try {
      fork.applyTicks();
      const run = fork.machine.prepareSlowly?.(commands.decode(envelope.command), fork.contextAt(index));
      if (run === undefined) throw new TypeError('the fork has no prepareSlowly');
      const prepared: unknown = yield* { [Symbol.iterator]: () => run };
      return encodePrepared(commands, prepared, maxBytes);
    } catch (error) {
      this.#deps.note('warn', `could not prepare the command for entry ${index}: ${String(error)}`);
      return envelope.command;
    }
  }

  #runSlice(
    replica: ForkedReplica,
    fork: LogEndFork,
    envelope: SessionCommand,
    run: Generator<void, Uint8Array>,
  ): void {
    const { driver, applier } = replica;
    // A change of members, or a repair of this replica, makes the fork useless. The command then starts over.
    const isUseless = driver.last.index !== fork.position.after || applier.stopped || applier.paused;
    if (!driver.leads || driver.term !== this.#term || /* mark: fork-is-useless */ isUseless) {
      this.#releaseLog();
      return;
    }
    const { done, value } = run.next();
    if (done) this.#append(replica, { ...envelope, command: value }, fork.position);
    else this.#schedule(SLICE_GAP_MS, () => this.#runSlice(replica, fork, envelope, run));
  }

  #append({ driver }: ForkedReplica, envelope: SessionCommand, position?: ProposalPosition): void {
    const entries = driver.propose(splitIntoDrafts(envelope), undefined, position);
    this.#isBlocked = entries === null;
    if (entries !== null) {
      this.#deps.backlog.recordProposed(entries);
      this.deferred.removeSlow();
    }
    this.#releaseLog();
  }

  #releaseLog(): void {
    const heldMs = this.#deps.platform.clock.now() - (this.#logHold?.since ?? 0);
    this.#logHold?.fork?.machine.close();
    this.#logHold = null;
    this.#haveQueuesDrained = this.#watchQueuedCommands();
    this.#isCoolingDown = true;
    this.#schedule(Math.max(MIN_COOLDOWN_MS, heldMs * COOLDOWN_SHARE), () => {
      this.#isCoolingDown = false;
      this.#deps.wake();
    });
    this.#deps.wake();
  }

  #schedule(ms: number, work: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#deps.platform.clock.setTimer(ms, () => {
      this.#timer = null;
      work();
    });
  }
}

function splitIntoDrafts(envelope: SessionCommand): EntryDraft[] {
  const size = Math.ceil(envelope.command.length / SPLIT_ENTRIES);
  return Array.from({ length: SPLIT_ENTRIES }, (_, part) => {
    const command = envelope.command.subarray(part * size, (part + 1) * size);
    const payload = encodeEnvelope({ ...envelope, part, of: SPLIT_ENTRIES, isSplit: true, command });
    return { kind: EntryKind.command, payload };
  });
}
