import { EntryKind, type Index, invariant, type MemberKey, SmaltiError, showCursor } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS, keyOf, memberId, membersOf } from '@smalti/core/internal';
import { callError, skipRefused } from '../api/errors.ts';
import type { MachineFailureStatus, SkipOptions, SkippedCommand } from '../api/skips.ts';
import { resolveImmediately, waitFor } from '../api/wait-for.ts';
import type { GroupContext } from '../context/context.ts';
import {
  type EntryName,
  encodeSkip,
  isSkipReason,
  MAX_SKIP_REASON_BYTES,
  sameEntry,
} from '../formats/skip.ts';
import type { MemberReports } from '../members/member-reports.ts';
import type { MachineFailure } from './applier.ts';
import type { SkipAt, SkipsInLog } from './skips-in-log.ts';

type SkipContext = Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'propose'>;

/** A caller that waits for a skip entry to be committed. */
interface Waiter {
  readonly skip: SkipAt;
  readonly settle: (error: SmaltiError | null) => void;
}

/**
 * Skips commands on request. A replica that applied a skipped command would diverge. The leader therefore
 * writes a skip entry only after every member has reported, over its current connection, that its state
 * machine failed at exactly that entry. An unreachable member may have applied the command, and must be
 * removed first.
 */
export class CommandSkipper {
  readonly #skipsInLog: SkipsInLog;
  readonly #context: SkipContext;
  readonly #applier: { readonly failure: MachineFailure | null };
  readonly #reports: Pick<MemberReports, 'getCurrent'>;
  /** Called when a skip entry is committed. */
  readonly #onSkipped: (skipped: SkippedCommand) => void;
  readonly #waiters = new Set<Waiter>();
  /** The index of the last skip entry that was reported as committed. */
  #lastReportedIndex = 0;
  #closeError: SmaltiError | null = null;

  constructor(
    skipsInLog: SkipsInLog,
    context: SkipContext,
    applier: { readonly failure: MachineFailure | null },
    reports: Pick<MemberReports, 'getCurrent'>,
    onSkipped: (skipped: SkippedCommand) => void,
  ) {
    this.#skipsInLog = skipsInLog;
    this.#context = context;
    this.#applier = applier;
    this.#reports = reports;
    this.#onSkipped = onSkipped;
  }

  /**
   * True while this leader has an uncommitted skip entry. A member that has restarted with a corrected
   * program may not have that entry yet, and could apply the command. So the leader confirms no follower's
   * reads until the skip entry is committed.
   */
  get holdsReads(): boolean {
    return this.#skipsInLog.hasUncommittedSkip && this.#context.consensus.leads;
  }

  /** The commands that are skipped according to the committed entries in this node's log. */
  get skipped(): readonly SkippedCommand[] {
    return this.#skipsInLog.committed.map(toSkippedCommand);
  }

  get failure(): MachineFailureStatus | null {
    const failure = this.#applier.failure;
    if (failure === null) return null;
    const { at, command } = failure;
    const skip = this.#skipsInLog.committed.find((each) => each.skip.entry.index === at.index);
    return { at, skippable: command !== null, skippedBy: skip?.at ?? null };
  }

  /** Reports the skip entries committed up to `index`, and settles their waiters. */
  committed(index: Index): void {
    for (const each of this.#skipsInLog.committed) {
      if (each.at.index <= this.#lastReportedIndex) continue;
      this.#lastReportedIndex = each.at.index;
      this.#onSkipped(toSkippedCommand(each));
    }
    for (const { skip, settle } of [...this.#waiters]) {
      if (skip.at.index > index) continue;
      const isIn = this.#context.consensus.termAt(skip.at.index) === skip.at.term;
      settle(isIn ? null : skipRefused('overtaken', 'the leader changed before it was committed: try again'));
    }
  }

  /** Implements {@link Group.skip}. */
  skip(number: number, options: SkipOptions): Promise<SkippedCommand> {
    const { reason, timeoutMs = DEFAULT_CALL_TIMEOUT_MS } = options;
    const late = (): SmaltiError => {
      const text = `timed out waiting for the skip of entry ${number} to commit: it is in the log, and may still commit`;
      return callError('TIMEOUT', text, 'unknown');
    };
    const { clock } = this.#context.platform;
    return waitFor(
      clock,
      { ...options, timeoutMs },
      { outcome: 'unknown', timeoutError: late },
      (resolve, reject) => {
        if (this.#closeError !== null) throw this.#closeError;
        if (!Number.isSafeInteger(number) || number < 1) throw badOption(`no entry has the index ${number}`);
        if (typeof reason !== 'string' || !isSkipReason(reason)) {
          throw badOption(`a reason must have 1 to ${MAX_SKIP_REASON_BYTES} bytes`);
        }
        const index = number as Index;
        const refusal =
          this.#skipsInLog.firstSkipFor(index) === null ? this.#proposeSkip(index, reason) : null;
        if (refusal !== null) throw refusal;
        const skip = this.#skipsInLog.firstSkipFor(index);
        invariant(skip !== null, `the skip of entry ${index} is in the log`);
        if (this.#skipsInLog.committed.includes(skip))
          return resolveImmediately(resolve, toSkippedCommand(skip));
        const settle = (error: SmaltiError | null): void =>
          error === null ? resolve(toSkippedCommand(skip)) : reject(error);
        const waiter = { skip, settle };
        this.#waiters.add(waiter);
        return () => this.#waiters.delete(waiter);
      },
    );
  }

  close(why: SmaltiError): void {
    this.#closeError = why;
    for (const { settle } of [...this.#waiters]) settle(why);
  }

  /** Proposes the skip entry. Returns the reason for a refusal, or null. */
  #proposeSkip(index: Index, reason: string): SmaltiError | null {
    const entry = this.#checkSkippable(index);
    if (entry instanceof SmaltiError) return entry;
    const payload = encodeSkip({ entry, by: memberId(this.#context.self), reason });
    if (this.#context.propose([{ kind: EntryKind.skip, payload }]) !== null) return null;
    return skipRefused(
      'not-leader',
      'this node is transferring leadership, or running a slow command: try again',
    );
  }

  /** Returns the entry if it may be skipped, and otherwise the refusal. */
  #checkSkippable(index: Index): EntryName | SmaltiError {
    const { consensus } = this.#context;
    if (!consensus.leads) {
      const { leader } = consensus;
      const who =
        leader === null ? 'and no leader is known' : `so send the request to the leader, ${memberId(leader)}`;
      return skipRefused('not-leader', `this node is not the leader, ${who}`);
    }
    const { failure } = this.#applier;
    if (failure?.at.index !== index) {
      const where = failure === null ? 'not failed' : `failed at entry ${failure.at.index}`;
      return skipRefused(
        'not-failed',
        `the state machine of this node did not fail at entry ${index}: it has ${where}`,
      );
    }
    const { command } = failure;
    if (command === null) {
      const text = `entry ${index} did not cause the failure, holds no command, or holds the writes of a service, on which later entries depend: restart the nodes with a program that can apply the entry`;
      return skipRefused('not-a-command', text);
    }
    if (consensus.changing) {
      return skipRefused('changing', 'a membership change is in progress: try again when it is done');
    }
    const marker = this.#skipsInLog.agreedFrom(index);
    if (marker !== null) {
      const text = `a majority has applied entry ${index}, because it agreed on a checkpoint at entry ${marker}`;
      return skipRefused('applied', text);
    }
    return this.#refuseUnlessAllFailed(command) ?? command;
  }

  /**
   * Returns a refusal that lists the members which may have applied the command or may still do so; or null.
   */
  #refuseUnlessAllFailed(command: EntryName): SmaltiError | null {
    const missing = membersOf(this.#context.consensus.configuration)
      .map((member) => keyOf(member))
      .filter((key) => key !== this.#context.self && !this.#hasFailedAt(key, command));
    if (missing.length === 0) return null;
    const names = missing.map((key) => memberId(key)).sort();
    const text =
      `${names.join(', ')}: not known to have failed at ${showCursor(command)}, so the command may be applied ` +
      'there. Start the node and wait until its state machine fails too, or remove it if it is gone for good. ' +
      'If it can apply the command, restart the others with its program';
    return skipRefused('not-all-failed', text, { members: names });
  }

  #hasFailedAt(key: MemberKey, command: EntryName): boolean {
    const failed = this.#reports.getCurrent(key)?.failed ?? null;
    return (
      failed !== null &&
      sameEntry(failed, command) &&
      this.#context.consensus.peerOf(key)?.responsive === true
    );
  }
}

function toSkippedCommand({ at, skip: { entry, by, reason } }: SkipAt): SkippedCommand {
  return { entry: { index: entry.index, term: entry.term }, at, by, reason };
}

function badOption(text: string): SmaltiError {
  return callError('BAD_OPTION', text, 'none');
}
