import {
  type Anchor,
  type BondPulse,
  type Clock,
  type Configuration,
  type Cursor,
  type Entry,
  type GroupLog,
  type Index,
  InvariantError,
  type LogWrite,
  type MemberKey,
  SmaltiError,
  type StoreCallback,
  type Term,
  type Timer,
} from '@smalti/core';
import type { EntryDraft, Framer } from '@smalti/core/internal';
import type { ClockStatus } from '../api/status.ts';
import { Retry } from '../async/retry.ts';
import type { Consensus } from '../context/context.ts';
import { Engine } from '../engine/engine.ts';
import type { Effect, EngineRole, Input, LogMetadata, ProposalPosition } from '../engine/io.ts';
import { decodeEntryConfiguration } from '../engine/log/log.ts';
import type { ChangeRefusal, ConfigurationChange } from '../engine/membership/membership.ts';
import type { Message } from '../engine/messages.ts';
import type { ClockUse, EngineOptions } from '../engine/state/core.ts';
import type { StalenessBound } from '../engine/state/substates.ts';
import type { CalendarLeadChange } from '../engine/time/calendar.ts';
import type { EngineView, PeerView, SessionView } from '../engine/view.ts';
import { Keepalives } from './keepalives.ts';

/** Even an idle group is checked at least once in this multiple of the maximum election timeout. */
const MAX_IDLE_TIMEOUTS = 4;

/**
 * The interval at which a full disk is probed for free space, and the number of bytes that each probe
 * requests.
 */
const DISK_PROBE_INTERVAL_MS = 1_000;
const DISK_PROBE_BYTES = 64 * 1024;

const STOPPED_REASON = 'the node has stopped';

/** An event of a sync session. */
export type SyncSessionEvent = Extract<
  Effect,
  { type: 'session-opened' | 'session-moved' | 'session-buffered' | 'session-over' }
>;

/** Reports the newest configuration in the log. */
export type ConfigurationEvent = Extract<Effect, { type: 'configuration' }>;

/** A request from a sync session. */
export type SyncSessionRequest = Extract<
  Input,
  { type: 'session-append' | 'session-commit' | 'session-finish' | 'session-install' | 'repair' }
>;

/** An engine effect or a log change that the driver passes on to the group. */
export type DriverEvent =
  | SyncSessionEvent
  | ConfigurationEvent
  | Extract<Effect, { type: 'commit' | 'read-ready' | 'read-failed' | 'role' | 'removed' | 'sure' | 'note' }>
  /** Entries were appended to the log, and are being written. */
  | { readonly type: 'written'; readonly entries: readonly Entry[] }
  /** The end of the log has moved. */
  | { readonly type: 'end'; readonly at: Cursor };

/** The driver's interface to its group. */
export interface DriverPort {
  /**
   * Called during an engine step. Anything that needs another step must wait for the end of the event loop
   * turn.
   */
  emit(event: DriverEvent): void;
  send(to: MemberKey, message: Message): void;
  /** Returns the keepalive of the connection to this peer, or null. */
  keepaliveOf(peer: MemberKey): BondPulse | null;
  /** Returns the replica's calendar time. */
  calendar?(): {
    /** The applied calendar offset, or null if it is unknown. */
    readonly leadMs: number | null;
    readonly visibleCalendarOffsetMs: number;
    readonly clockUse: ClockUse;
    readonly machineLacksCalendarOffset: boolean;
    readonly isClockStepDue: boolean;
  };
  /** Called when the disk is too full for the log, and after each probe that finds it still full. */
  onDiskFull?(): void;
  /** Stops the node with a fatal error. */
  fail(error: SmaltiError): void;
  /** Schedules the group's end-of-turn work. */
  wake(): void;
}

/** Converts a stored log's metadata into the engine's form. */
export function readLogMetadata(log: GroupLog): LogMetadata {
  const configurations = log.configurations.flatMap((entry) => {
    const configuration = decodeEntryConfiguration(entry);
    return configuration === null ? [] : [{ index: entry.index, configuration }];
  });
  return { base: log.base, last: log.last, terms: log.terms, configurations };
}

/**
 * Executes an engine's effects: writes, messages and timers. It feeds completed writes back as inputs, and
 * makes no consensus decisions.
 */
export class Driver implements Consensus {
  readonly #engine: Engine;
  readonly #self: MemberKey;
  readonly #log: GroupLog;
  readonly #clock: Clock;
  readonly #port: DriverPort;
  readonly #keepalives: Keepalives;
  #timer: Timer | null = null;
  #timerAt = Number.POSITIVE_INFINITY;
  /** Probes a full disk for free space. */
  readonly #diskProbeTimer: Retry;
  #proposalWrites = 0;
  #pendingWrites = 0;
  #finishedWrites = 0;
  /** True if the current timer tick has had no effect except extending the keepalives. */
  #isIdleTick = false;
  /** The engine's answer to the request in the current step. */
  #stepAnswer: unknown = null;
  /** The callback for the current step's log reset, called once the reset is durable. */
  #onResetDurable: StoreCallback | null = null;
  #lastCursor: Cursor;
  #closed = false;

  constructor(
    options: Omit<EngineOptions, 'framer'> & { readonly framer: Framer },
    log: GroupLog,
    lastStamp: number,
    clock: Clock,
    port: DriverPort,
  ) {
    this.#self = options.self;
    this.#log = log;
    this.#clock = clock;
    this.#port = port;
    this.#lastCursor = log.last;
    this.#diskProbeTimer = new Retry(clock, DISK_PROBE_INTERVAL_MS, () => {
      log.probe(DISK_PROBE_BYTES, (error) => this.#onDiskProbed(error));
    });
    const keepaliveOf = (peer: MemberKey): BondPulse | null => port.keepaliveOf(peer);
    this.#keepalives = new Keepalives(clock, options, MAX_IDLE_TIMEOUTS * options.electionMaxMs, keepaliveOf);
    const recovered = { hardState: log.hardState, shape: readLogMetadata(log), lastStamp };
    this.#engine = new Engine(options, recovered, clock.now());
    this.armTimer();
  }

  get view(): EngineView {
    return this.#engine.view;
  }

  get leads(): boolean {
    return this.#engine.role === 'leader';
  }

  get role(): EngineRole {
    return this.#engine.role;
  }

  get leader(): MemberKey | null {
    const { leader } = this.#engine;
    return leader === this.#self ? null : leader;
  }

  get term(): Term {
    return this.#engine.term;
  }

  get configuration(): Configuration {
    return this.#engine.configuration;
  }

  get changing(): boolean {
    return this.#engine.view.changing;
  }

  peerOf(key: MemberKey): PeerView | null {
    return this.#engine.view.peerOf(key);
  }

  /** True while this node may have lost entries that it acknowledged. */
  get doubt(): boolean {
    return this.#engine.doubt;
  }

  /** The newest term that is known to be on disk, and so may be sent to peers. */
  get durableTerm(): Term {
    return this.#engine.durableTerm;
  }

  get commit(): Index {
    return this.#engine.commit;
  }

  /** The end of the log, including entries that are not on disk yet. */
  get last(): Cursor {
    return this.#engine.last;
  }

  /** The newest known bound on staleness, or null. */
  get stalenessBound(): StalenessBound | null {
    return this.#engine.stalenessBound;
  }

  /** The current group time, in milliseconds. On a follower it is an estimate. */
  get groupTime(): number {
    return this.#engine.groupTime(this.#clock.now(), this.#clock.wallNow());
  }

  get clock(): ClockStatus {
    const now = this.#clock.now();
    if (!this.#engine.knowsTime(now)) return { groupTime: null, aheadMs: null };
    const wall = this.#clock.wallNow();
    const groupTime = this.#engine.groupTime(now, wall);
    const leadMs = this.#port.calendar?.().visibleCalendarOffsetMs ?? 0;
    const aheadMs = Math.floor(wall) - (groupTime - leadMs);
    return leadMs === 0 ? { groupTime, aheadMs } : { groupTime, aheadMs, leadMs };
  }

  get keepsCalendar(): boolean {
    return (this.#port.calendar?.().clockUse ?? 'none') !== 'none';
  }

  get dueCalendarOffset(): CalendarLeadChange | null {
    const previousMs = this.leads && this.keepsCalendar ? (this.#port.calendar?.().leadMs ?? null) : null;
    if (previousMs === null) return null;
    const leadMs = this.#engine.dueCalendarOffset(this.#clock.now(), this.#clock.wallNow(), previousMs);
    if (leadMs !== null) return { leadMs, previousMs };
    return this.#port.calendar?.().machineLacksCalendarOffset ? { leadMs: previousMs, previousMs } : null;
  }

  /** True if this node leads, and its next proposal would log a step of the clock. */
  get hasClockStepped(): boolean {
    return this.#engine.hasClockStepped(this.#clock.now(), this.#clock.wallNow());
  }

  /** True while a batch proposed on this node is being written. */
  get proposing(): boolean {
    return this.#proposalWrites > 0;
  }

  /** The number of writes to the log that have not ended. */
  get pendingWrites(): number {
    return this.#pendingWrites;
  }

  /** The number of writes to the log that have succeeded. */
  get finishedWrites(): number {
    return this.#finishedWrites;
  }

  get isDiskFull(): boolean {
    return this.#engine.isDiskFull;
  }

  /** True if this node is catching up, or if its leader has committed more entries. */
  get lacksEntries(): boolean {
    return this.#engine.lacksEntries;
  }

  termAt(index: Index): Term | undefined {
    return this.#engine.termAt(index);
  }

  lastBeforeTerm(term: Term): Cursor | null {
    return this.#engine.lastBeforeTerm(term);
  }

  entriesInMemory(first: Index, last: Index, maxBytes: number): readonly Entry[] | null {
    return this.#engine.entriesInMemory(first, last, maxBytes);
  }

  /** Passes an input to the engine and executes the resulting effects. */
  step(input: Input): void {
    if (this.#closed) return;
    try {
      for (const { peer, at } of this.#keepalives.takeArrivals())
        this.#stepEngine({ type: 'keepalive', peer, at });
      this.#stepEngine(input);
      const { last } = this.#engine;
      if (last.index !== this.#lastCursor.index || last.term !== this.#lastCursor.term) {
        this.#lastCursor = last;
        this.#port.emit({ type: 'end', at: last });
      }
    } catch (error) {
      this.#stopWithError(error);
    }
  }

  #stepEngine(input: Input): void {
    const effects = this.#engine.step(this.#clock.now(), this.#clock.wallNow(), input);
    let under: MemberKey | null = null;
    for (const effect of effects) {
      if (effect.type !== 'send-keepalives') this.#isIdleTick = false;
      // Handle the `rest` (quiescence) effect last, because a `role` effect for a new leader must first end
      // the previous quiescence.
      if (effect.type === 'quiesce') under = effect.under;
      else this.#runEffect(effect);
    }
    if (under !== null) this.#keepalives.acceptFrom(under);
  }

  /**
   * Appends the drafts and returns their entries, or null if this node does not lead.
   *
   * @param writers the other members that wait for the results.
   */
  propose(
    drafts: readonly EntryDraft[],
    writers: readonly MemberKey[] = [],
    position?: ProposalPosition,
  ): readonly Entry[] | null {
    return this.#stepForAnswer<readonly Entry[] | null>({ type: 'propose', drafts, writers, position }, null);
  }

  /**
   * Returns the timestamp for a proposal that carries a `ProposalPosition`, or null if proposals are refused.
   * The call may append a tick entry.
   */
  reserveStamp(): number | null {
    return this.#stepForAnswer<number | null>({ type: 'stamp' }, null);
  }

  /** @param stopped the answer to return if the node has stopped. */
  #stepForAnswer<Answer>(input: Input, stopped: Answer): Answer {
    this.#stepAnswer = stopped;
    this.step(input);
    const answer = this.#stepAnswer as Answer;
    this.#stepAnswer = null;
    return answer;
  }

  /** Adds the time of sending, which may be long after the engine created the message. */
  #withSendTime(message: Message): Message {
    switch (message.type) {
      case 'heartbeat': {
        const time = this.#engine.timeToAnnounce(this.#clock.now(), this.#clock.wallNow());
        return time === null ? message : { ...message, time };
      }
      case 'heartbeat-reply':
      case 'vote-reply': {
        const clock = Math.max(1, Math.floor(this.#clock.wallNow()));
        if (message.type === 'heartbeat-reply') return { ...message, clock };
        return { ...message, clock, ...this.#engine.reportAppended(this.#clock.now()) };
      }
      default:
        return message;
    }
  }

  /** The open sync session, or null. */
  get syncSession(): SessionView | null {
    return this.#engine.session;
  }

  /** Entries up to here are on disk. */
  get durable(): Index {
    return this.#engine.durable;
  }

  /** Passes a sync session's request to the engine. Returns the reason for a refusal, or null. */
  submitSessionRequest(request: SyncSessionRequest): string | null {
    return this.#stepForAnswer<string | null>(request, STOPPED_REASON);
  }

  /** Sets the newest agreed checkpoint on this node's disk, which a leader announces to lagging followers. */
  announceCheckpoint(anchor: Anchor): void {
    this.step({ type: 'anchor', anchor });
  }

  /**
   * Compacts the log up to `through`, but never beyond the commit index or the announced checkpoint. The
   * engine's view of the log shrinks immediately. A full disk fails with `STORAGE_FULL`, after which the call
   * can be retried.
   */
  prune(through: Index, done: StoreCallback): void {
    this.step({ type: 'prune', through });
    this.#log.prunePrefix(this.#engine.base.index, (error) => {
      if (error !== null && error.code !== 'STORAGE_FULL') this.#stopWithError(error);
      done(error);
    });
  }

  /** Returns why the sync session may not install the checkpoint, or null. */
  mayInstall(sessionNumber: number, anchor: Anchor): string | null {
    return this.#closed ? STOPPED_REASON : this.#engine.mayInstall(sessionNumber, anchor);
  }

  /**
   * Resets the log to a checkpoint that is complete and marked as agreed in the store. Returns the reason for
   * a refusal, or null.
   *
   * @param configuration the active configuration entry at the checkpoint.
   * @param stamp the group time at the checkpoint.
   * @param done called when the reset has failed, or is durable and the checkpoint's entry is committed.
   */
  install(
    sessionNumber: number,
    anchor: Anchor,
    configuration: Entry,
    stamp: number,
    done: StoreCallback,
  ): string | null {
    this.#onResetDurable = done;
    const refusal = this.submitSessionRequest({
      type: 'session-install',
      sessionNumber,
      anchor,
      configuration,
      stamp,
    });
    this.#onResetDurable = null;
    return refusal;
  }

  /**
   * Opens a session that repairs the state with this checkpoint or a newer one. Returns the reason for a
   * refusal, or null.
   */
  repair(anchor: Anchor): string | null {
    return this.submitSessionRequest({ type: 'repair', anchor });
  }

  change(changes: readonly ConfigurationChange[], force: boolean, asOf?: Index): ChangeRefusal | Index {
    const input = { type: 'change', changes, force, ...(asOf === undefined ? {} : { asOf }) } as const;
    return this.#stepForAnswer<ChangeRefusal | Index>(input, { reason: 'not-leader', text: STOPPED_REASON });
  }

  transfer(to: string | null): string | null {
    return this.#stepForAnswer<string | null>({ type: 'transfer', to }, STOPPED_REASON);
  }

  /** Sets the timer for the engine's next deadline. Called at the end of each event loop turn. */
  armTimer(): void {
    if (this.#closed) return;
    const deadline = this.#engine.nextDeadline();
    // The wake time is never before the deadline, and computing it reads the clock.
    if (this.#timer !== null && deadline >= this.#timerAt) return;
    const at = this.#keepalives.wakeTime(deadline);
    if (this.#timer !== null && at >= this.#timerAt) return;
    this.#timer?.cancel();
    this.#timerAt = at;
    this.#timer = this.#clock.setTimer(Math.max(0, at - this.#clock.now()), () => {
      this.#timer = null;
      this.#timerAt = Number.POSITIVE_INFINITY;
      this.#isIdleTick = true;
      this.step({ type: 'tick' });
      // A routine check of a quiescent group need not wake the group's other components.
      if (!this.#isIdleTick || this.dueCalendarOffset !== null || this.#port.calendar?.().isClockStepDue)
        this.#port.wake();
      this.armTimer();
    });
  }

  close(): void {
    this.#closed = true;
    this.#keepalives.end();
    this.#timer?.cancel();
    this.#diskProbeTimer.close();
  }

  #runEffect(effect: Exclude<Effect, { type: 'quiesce' }>): void {
    switch (effect.type) {
      case 'persist':
        this.#persist(effect);
        return;
      case 'reset':
        this.#resetLog(effect);
        return;
      case 'send':
        this.#port.send(effect.to, this.#withSendTime(effect.message));
        return;
      case 'proposed':
        this.#stepAnswer = effect.entries;
        return;
      case 'stamp':
        this.#stepAnswer = effect.stamp;
        return;
      case 'refused':
        this.#stepAnswer = null;
        return;
      case 'session-answer':
      case 'transfer-answer':
        this.#stepAnswer = effect.refusal;
        return;
      case 'change-answer':
        this.#stepAnswer = effect.answer;
        return;
      case 'read-log':
        this.#log.read(effect.first, effect.last, effect.maxBytes, (error, entries) => {
          if (error !== null && error.code !== 'STORAGE_RANGE') this.#stopWithError(error);
          this.step({ type: 'log-read', ticket: effect.ticket, entries: error === null ? entries : null });
          this.#port.wake();
        });
        return;
      case 'send-keepalives':
        this.#keepalives.sendTo(effect.to, effect.forMs);
        return;
      case 'role':
        this.#keepalives.end();
        this.#port.emit(effect);
        return;
      default:
        this.#port.emit(effect);
    }
  }

  #persist(effect: Extract<Effect, { type: 'persist' }>): void {
    const { seq, truncateFrom, entries, hardState } = effect;
    const proposal = entries.length > 0 && this.leads;
    if (truncateFrom !== null) this.#reportTruncation((truncateFrom - 1) as Index);
    if (entries.length > 0) this.#port.emit({ type: 'written', entries });
    if (proposal) this.#proposalWrites += 1;
    const write: LogWrite = {
      ...(truncateFrom === null ? {} : { truncateFrom }),
      ...(entries.length === 0 ? {} : { entries }),
      ...(hardState === null ? {} : { hardState }),
    };
    this.#pendingWrites += 1;
    this.#log.write(write, (error) => {
      if (proposal) this.#proposalWrites -= 1;
      this.#onWriteEnded(seq, error);
    });
  }

  #resetLog(effect: Extract<Effect, { type: 'reset' }>): void {
    const { seq, cursor, hardState, configuration } = effect;
    const done = this.#onResetDurable;
    this.#pendingWrites += 1;
    this.#log.resetTo(cursor, hardState, configuration, (error) => {
      this.#onWriteEnded(seq, error);
      done?.(error);
    });
  }

  #onWriteEnded(seq: number, error: SmaltiError | null): void {
    this.#pendingWrites -= 1;
    if (error === null) this.#finishedWrites += 1;
    if (error === null) this.step({ type: 'persisted', seq });
    else if (error.code === 'STORAGE_FULL') this.#onDiskFull(seq);
    else this.#stopWithError(error);
    this.#port.wake();
  }

  /** Reports a truncation, even if the same step appends enough entries to restore the log's length. */
  #reportTruncation(index: Index): void {
    const term = this.#engine.termAt(index);
    if (term === undefined) return;
    this.#lastCursor = { index, term };
    this.#port.emit({ type: 'end', at: this.#lastCursor });
  }

  #onDiskFull(seq: number): void {
    this.step({ type: 'disk-full', seq, shape: readLogMetadata(this.#log) });
    this.#waitForSpace();
  }

  #waitForSpace(): void {
    this.#port.onDiskFull?.();
    this.#diskProbeTimer.schedule();
  }

  #onDiskProbed(error: SmaltiError | null): void {
    if (this.#closed) return;
    if (error?.code === 'STORAGE_FULL') {
      this.#waitForSpace();
      return;
    }
    if (error !== null) this.#stopWithError(error);
    else this.step({ type: 'space-back' });
    this.#port.wake();
  }

  #stopWithError(error: unknown): void {
    if (this.#closed) return;
    this.close();
    if (error instanceof SmaltiError) {
      this.#port.fail(error);
      return;
    }
    const what = error instanceof InvariantError ? error.message : `unexpected: ${String(error)}`;
    this.#port.fail(
      new SmaltiError('STOPPED', `the node is stopping to protect its data: ${what}`, { cause: error }),
    );
  }
}
