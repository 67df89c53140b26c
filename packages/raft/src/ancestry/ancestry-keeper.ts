import { type ClusterId, type Entry, EntryKind, SmaltiError } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { Ancestry, AncestryPort } from '@smalti/core-internal';
import { waitFor } from '../api/wait-for.ts';
import type { Retry } from '../async/retry.ts';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';
import type { GroupContext } from '../context/context.ts';
import type { Driver } from '../driver/driver.ts';
import { draftRecord, RECORD_RANDOM_BYTES } from '../engine/log/records.ts';
import type { ClockUse, LeaderIdentity } from '../engine/state/core.ts';
import type { Applier } from '../machine/applier.ts';
import type { SkipsInLog } from '../machine/skips-in-log.ts';
import type { Ticker } from '../machine/ticker.ts';
import { AncestryInLog, MAX_EPOCHS } from './ancestry-in-log.ts';

/** A table keeps this many epochs even if the archive has them, so that the leader can replace lost ones. */
const MIN_TABLE_EPOCHS = 64;
/** An epoch takes fewer bytes than this in a table. */
const MAX_EPOCH_BYTES = 128;

export interface AncestryKeeperDeps {
  readonly context: Pick<GroupContext, 'platform' | 'limits' | 'consensus' | 'propose' | 'note' | 'wake'>;
  readonly cluster: ClusterId;
  readonly identity: LeaderIdentity;
  readonly machine: Pick<AnyCheckedMachine, 'calendarLead' | 'checkReads'>;
  /** Returns true if an archive or a repeating task uses calendar time. */
  readonly needsDates: () => boolean;
  /** Returns true while the state machine has no state yet. */
  readonly isLoading: () => boolean;
  readonly driver: Pick<Driver, 'hasClockStepped'>;
  readonly applier: Pick<Applier, 'at' | 'version' | 'stopped' | 'fail'>;
  readonly ticker: Pick<Ticker, 'isChangingCalendarOffset'>;
  readonly skipsInLog: Pick<SkipsInLog, 'lastEpochsIndex'>;
  readonly retry: Pick<Retry, 'schedule'>;
}

/** A call of `switchLayout` or `appendEntry` that waits until its entry is applied. */
interface PendingCall {
  readonly term: number;
  /** Proposes what is still missing, and returns true once the call has succeeded. */
  advance(): boolean;
  resolve(): void;
  reject(error: unknown): void;
}

/**
 * Provides a replica's ancestry (see {@link AncestryInLog}) and calendar offset to the engine and to the
 * writer of the archive.
 *
 * On a leader, it also creates the log records that the ancestry needs: the `table` that preserves it across
 * a checkpoint, and the `switch` to layout 2 of the archive, which begins the first epoch.
 */
export class AncestryKeeper implements AncestryPort {
  readonly inLog: AncestryInLog;
  readonly #deps: AncestryKeeperDeps;
  readonly #pendingCalls = new Set<PendingCall>();
  /** The archive has every epoch that begins at or before this index. */
  #recordedIndex = 0;
  #hasWarnedOfLimit = false;

  constructor(deps: AncestryKeeperDeps) {
    const { cluster, context } = deps;
    this.#deps = deps;
    this.inLog = new AncestryInLog(cluster, context.platform.hasher, (text) => context.note('warn', text));
  }

  /**
   * The applied calendar offset, or null while the state cannot be read. After a checkpoint of an older
   * release, only the state machine may still have it.
   */
  get leadMs(): number | null {
    const { leadMs, epochs } = this.inLog.state;
    const stored = this.#machineOffsetMs();
    if (stored === undefined) return null;
    return leadMs > 0 || epochs.length > 0 ? leadMs : (stored ?? 0);
  }

  /**
   * The calendar offset that the state machine subtracts from group time. It is 0 for a machine without a
   * calendar.
   */
  get visibleCalendarOffsetMs(): number {
    return this.#machineOffsetMs() ?? 0;
  }

  get clockUse(): ClockUse {
    if (this.#hasSwitched) return 'epochs';
    return this.#deps.machine.calendarLead !== undefined || this.#deps.needsDates() ? 'calendar' : 'none';
  }

  /** True if the calendar offset was logged before the machine version that has a calendar. */
  get machineLacksCalendarOffset(): boolean {
    return this.inLog.state.leadMs > 0 && this.#machineOffsetMs() === 0;
  }

  /** True if the log has epochs, even uncommitted ones. */
  get logHasEpochs(): boolean {
    const { skipsInLog, applier, cluster } = this.#deps;
    return this.#hasSwitched || skipsInLog.lastEpochsIndex(cluster) > applier.at.index;
  }

  /** True if this leader must log a step of the clock now. The next write would log it at the wrong date. */
  get isClockStepDue(): boolean {
    return this.#hasSwitched && this.#deps.driver.hasClockStepped;
  }

  current(): Ancestry | null {
    const { state, time, isComplete } = this.inLog;
    // No outcome follows the checkpoint of a restored cluster until its first leader logs one.
    if (!isComplete && !this.#leadsWithEarlierTermsApplied) return null;
    if (this.#awaitsFirstOffset) return null;
    const leadMs = this.#hasSwitched ? state.leadMs : this.leadMs;
    return leadMs === null ? null : { ...state, index: this.#deps.applier.at.index, time, leadMs };
  }

  switchLayout(signal: AbortSignal): Promise<void> {
    return this.#advanceUntilDone(signal, () => {
      if (!this.#leadsWithEarlierTermsApplied) return false;
      if (!this.logHasEpochs) this.#proposeSwitch();
      return this.#hasSwitched;
    });
  }

  appendEntry(signal: AbortSignal): Promise<void> {
    let entry: Entry | undefined;
    return this.#advanceUntilDone(signal, () => {
      entry ??= this.#propose([{ kind: EntryKind.empty, payload: new Uint8Array(0) }])?.[0];
      return entry !== undefined && entry.index <= this.#deps.applier.at.index;
    });
  }

  noteRecorded(throughEpoch: string): void {
    const epoch = this.inLog.state.epochs.findLast(({ id }) => id === throughEpoch);
    this.#recordedIndex = Math.max(this.#recordedIndex, epoch?.first ?? 0);
  }

  /** Returns the table that must precede a checkpoint's outcome, or nothing if it would be empty. */
  draftTable(): EntryDraft[] {
    const { context, cluster, applier } = this.#deps;
    const { leadMs, origin, epochs: all } = this.inLog.state;
    if (leadMs === 0 && origin === null && all.length === 0) return [];
    const needed = all.filter(
      ({ first }, i) => first > this.#recordedIndex || i >= all.length - MIN_TABLE_EPOCHS,
    );
    const limit = Math.min(MAX_EPOCHS, Math.floor(context.limits.carriedBytes / MAX_EPOCH_BYTES));
    if (needed.length >= limit && !this.#hasWarnedOfLimit) {
      const text = `no archive has recorded the last ${limit} elections and clock steps, so the log forgets earlier ones: later backups will form a separate history. If this group has an archive, check why its backups fail`;
      context.note('warn', text);
    }
    this.#hasWarnedOfLimit = needed.length >= limit;
    const epochs = needed.slice(-limit);
    return [draftRecord({ type: 'table', cluster, origin, leadMs, asOf: applier.at.index, epochs })];
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    // The engine logs the step ahead of any proposal, even an empty one.
    if (this.isClockStepDue) this.#propose([]);
    if (this.#pendingCalls.size === 0) return;
    for (const call of this.#pendingCalls) {
      try {
        this.#checkIsLeader(call.term);
        if (call.advance()) call.resolve();
      } catch (error) {
        call.reject(error);
      }
    }
  }

  close(why: SmaltiError): void {
    for (const call of this.#pendingCalls) call.reject(why);
  }

  get #hasSwitched(): boolean {
    return this.inLog.state.epochs.length > 0;
  }

  /** True if earlier leaders have logged no calendar offset, and the one that is due is not applied yet. */
  get #awaitsFirstOffset(): boolean {
    const { applier, ticker } = this.#deps;
    if (this.#hasSwitched || applier.stopped || applier.at.index !== this.inLog.electionIndex) return false;
    return this.leadMs === 0 && ticker.isChangingCalendarOffset;
  }

  get #leadsWithEarlierTermsApplied(): boolean {
    const { context, applier } = this.#deps;
    return context.consensus.leads && applier.at.term === context.consensus.term;
  }

  /**
   * Returns null for a machine without a calendar, and undefined if it cannot answer. An error must not
   * interrupt the engine's step.
   */
  #machineOffsetMs(): number | null | undefined {
    const { machine, applier } = this.#deps;
    if (machine.calendarLead === undefined) return null;
    if (this.#deps.isLoading()) return undefined;
    let leadMs: number | null | undefined;
    try {
      leadMs = machine.calendarLead(applier.version.current);
      if (leadMs === null) machine.checkReads();
      return leadMs;
    } catch (error) {
      if (leadMs === undefined) applier.fail(error);
      return undefined;
    }
  }

  #proposeSwitch(): void {
    const { context, cluster, identity, ticker } = this.#deps;
    // The record holds the calendar offset at its own index, so no other offset may be in flight.
    const { leadMs } = this;
    if (leadMs === null || ticker.isChangingCalendarOffset || context.consensus.changing) {
      this.#deps.retry.schedule();
      return;
    }
    const leader = { random: identity.randomBytes(RECORD_RANDOM_BYTES), host: identity.host };
    this.#propose([
      draftRecord({ type: 'switch', cluster, origin: this.inLog.state.origin, leadMs, ...leader }),
    ]);
  }

  #propose(drafts: readonly EntryDraft[]): readonly Entry[] | null {
    const entries = this.#deps.context.propose(drafts);
    if (entries === null) this.#deps.retry.schedule();
    return entries;
  }

  #checkIsLeader(term: number): void {
    const { context, applier } = this.#deps;
    if (applier.stopped || !context.consensus.leads || context.consensus.term !== term)
      throw notLeadingError();
  }

  #advanceUntilDone(signal: AbortSignal, advance: () => boolean): Promise<void> {
    const { context } = this.#deps;
    const { term } = context.consensus;
    const facts = { outcome: 'none', timeoutError: notLeadingError } as const;
    return waitFor<void>(context.platform.clock, { signal }, facts, (resolve, reject) => {
      this.#checkIsLeader(term);
      const call = { term, advance, resolve, reject };
      this.#pendingCalls.add(call);
      context.wake();
      return () => this.#pendingCalls.delete(call);
    });
  }
}

/** Returns a port that also works before the node belongs to a cluster, while it has no keeper. */
export function createAncestryPort(keeper: () => AncestryPort | undefined): AncestryPort {
  return {
    current: () => keeper()?.current() ?? null,
    switchLayout: (signal) => keeper()?.switchLayout(signal) ?? Promise.reject(notLeadingError()),
    appendEntry: (signal) => keeper()?.appendEntry(signal) ?? Promise.reject(notLeadingError()),
    noteRecorded: (epoch) => keeper()?.noteRecorded(epoch),
  };
}

function notLeadingError(): SmaltiError {
  return new SmaltiError(
    'OFFLINE',
    'this node cannot log an entry for the archive, because it does not lead or has stopped applying',
  );
}
