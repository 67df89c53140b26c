import {
  type Anchor,
  type AnyStateMachine,
  type ChunkName,
  type Cursor,
  type Entry,
  type Index,
  type PeerId,
  type Settled,
  SmaltiError,
  type SnapshotWriter,
  type StoreCallback,
  type SyncCloseContext,
  type SyncProgress,
  type SyncSession,
  type SyncSessionContext,
} from '@smalti/core';
import type { AnyStateSync, SyncStatus } from '../api/sync.ts';
import { UNSTORED_PROGRESS_FACTOR } from './bounds.ts';
import { CompressionDemand } from './compression/compression-demand.ts';
import { createContext } from './contexts.ts';
import type { DownloadLeases, HeldLease } from './download-leases.ts';
import { cannotSyncError, errorMessage, revokedError } from './errors.ts';
import type { HostContext } from './host-context.ts';
import type { EngineSession, ExpectedCheckpoint } from './port.ts';
import { checkedReport, growthBySource } from './session-report.ts';
import { SessionRequests } from './session-requests.ts';
import { SessionWrites } from './session-writes.ts';
import { createSessionWriter } from './snapshot-view.ts';
import { StallTimer } from './stall-timer.ts';
import type { StrategyCodecs } from './strategy-codecs.ts';
import { StrategyInstance, silenceIfPromise, THREW } from './strategy-instance.ts';
import type { SyncCounters } from './sync-counters.ts';

/** The result of a session that was not stopped from outside. */
export type SessionEnding =
  { readonly done: Cursor } | { readonly failed: SmaltiError; readonly wasDiskFull: boolean };

/** A session's interface to the catch-up episode that started it. */
export interface SessionHost {
  readonly stallMs: number;
  /** After this time without progress, the session calls `tryFallback`. */
  readonly fallbackMs: number;
  readonly counters: SyncCounters;
  readonly download: DownloadLeases;
  /** True if all strategies have already failed in this episode. */
  readonly lastResort: boolean;
  leader(): PeerId;
  /**
   * Returns true if the leader does not serve this session's strategy, but serves another. The session must
   * then end.
   */
  tryFallback(): boolean;
  /** Called when missing data is being written to disk. */
  progressed(): void;
  /** Called once, unless the session is stopped first. */
  ended(ending: SessionEnding): void;
}

/**
 * Wraps one strategy's session and all calls to it. A fault in the strategy ends only this session, with an
 * error that names the strategy.
 */
export class HostedSession {
  readonly #host: HostContext;
  readonly #codecs: StrategyCodecs;
  readonly #instance: StrategyInstance;
  readonly #engineSession: EngineSession;
  readonly #context: SyncSessionContext<AnyStateMachine, unknown>;
  readonly #requests: SessionRequests;
  readonly #owner: SessionHost;
  readonly #stallTimer: StallTimer;
  /** The timer that ends a sync session that reports progress but stores no missing data. */
  readonly #unstoredProgressTimer: StallTimer;
  /** The timer that ends a stalled sync session early, in favour of a strategy that the leader serves. */
  readonly #fallbackTimer: StallTimer;
  readonly #startedAt: number;
  readonly #arrivingAt = new Map<PeerId, number>();
  /** Null if the platform has no compressor, or does not report idle time. */
  readonly #compressionDemand: CompressionDemand | null;
  readonly #leases = new Set<HeldLease>();
  #session: SyncSession<never, unknown> | null = null;
  /** The checkpoint whose chunks are being fetched. */
  #expectedCheckpoint: ExpectedCheckpoint | null = null;
  #progress: SyncProgress | null = null;
  /** The local chunks whose read has counted as progress, and the time from which the next one counts. */
  readonly #countedReads = new Set<ChunkName>();
  #nextReadSampleAt = 0;
  #chosenStrategy: string | null = null;
  #peakBytes = 0;
  #highestVerified: number;
  /** True if a put has met a full disk. The strategy's own error need not show that. */
  #wasDiskFull = false;
  #isEnded = false;

  constructor(codecs: StrategyCodecs, engineSession: EngineSession, host: HostContext, owner: SessionHost) {
    const { port } = host;
    const { clock, compressor, scheduler } = port.platform;
    const { stallMs, fallbackMs, counters } = owner;
    this.#host = host;
    this.#codecs = codecs;
    this.#engineSession = engineSession;
    this.#owner = owner;
    this.#startedAt = clock.now();
    const idleMs = scheduler.pacer?.idleMs?.bind(scheduler.pacer);
    this.#compressionDemand = compressor && idleMs ? new CompressionDemand(() => clock.now(), idleMs) : null;
    this.#highestVerified = engineSession.view.end.index;
    this.#instance = new StrategyInstance(codecs.name, 'session', host, {
      poll: () => this.#poll(),
      completed: (tag, outcome) => this.#notifyCompleted(tag, outcome),
      threw: (method, error) => this.#handleThrow(method, error),
    });
    const writes = new SessionWrites(codecs.name, engineSession, port.framer, port.log);
    const creditMs = UNSTORED_PROGRESS_FACTOR * stallMs;
    this.#requests = new SessionRequests(this.#instance, engineSession, writes, {
      durable: (entries) => {
        counters.entries += entries;
      },
      installing: (isInFlight) => {
        for (const timer of [this.#stallTimer, this.#unstoredProgressTimer, this.#fallbackTimer]) {
          if (isInFlight) timer.suspend(creditMs);
          else timer.resume();
        }
      },
      full: (error) => this.#fail(error.message, error),
    });
    this.#context = this.#makeContext(writes);
    this.#stallTimer = new StallTimer(clock, stallMs, () => this.#fail(`no progress for ${stallMs} ms`));
    this.#unstoredProgressTimer = new StallTimer(clock, creditMs, () => {
      this.#fail(`reports progress, but has not appended any of the missing entries for ${creditMs} ms`);
    });
    this.#fallbackTimer = new StallTimer(clock, fallbackMs, () => {
      if (owner.tryFallback())
        this.#fail(`no progress for ${fallbackMs} ms, and the leader does not serve this strategy`);
      else this.#fallbackTimer.restart();
    });
  }

  #makeContext(writes: SessionWrites): SyncSessionContext<AnyStateMachine, unknown> {
    const engineSession = this.#engineSession;
    const requests = this.#requests;
    const [{ peers }, { offer }] = [this.#host, this.#codecs];
    return createContext(this.#instance, this.#host, this.#codecs, {
      get bonds() {
        return peers.peersServing(offer);
      },
      snapshots: this.#openSnapshots(),
      leader: () => this.#owner.leader(),
      arrivingAt: (peer: PeerId) => this.#arrivingAt.get(peer) ?? Number.NEGATIVE_INFINITY,
      get position() {
        return engineSession.view.position;
      },
      get ceiling() {
        return engineSession.view.ceiling;
      },
      get verified() {
        return engineSession.view.end;
      },
      get anchor() {
        return engineSession.view.anchor;
      },
      get mustInstall() {
        return engineSession.view.mustInstall;
      },
      verify: (frames: Uint8Array) => writes.verify(frames),
      append: (entries: readonly Entry[], done: StoreCallback) => requests.append(entries, done),
      install: (anchor: Anchor, done: StoreCallback) => requests.install(anchor, done),
      setCommitted: (at: Cursor) => writes.setCommitted(at),
      report: (progress: SyncProgress) => this.#recordProgress(progress),
    });
  }

  /**
   * Checks once per event loop turn whether the verified end of the log has advanced, through appends or an
   * install.
   */
  #checkProgress(): void {
    const { index } = this.#engineSession.view.end;
    // Appending entries that are already present is not progress, and could go on forever.
    if (this.#isEnded || index <= this.#highestVerified) return;
    this.#highestVerified = index;
    this.#onDataStored();
  }

  /**
   * Counts local work as progress. Each chunk counts once, so that a loop still ends. Sampling the reads
   * keeps that record small.
   */
  #onLocalChunkRead(name: ChunkName): void {
    const now = this.#host.port.platform.clock.now();
    this.#engineSession.progressed();
    if (now < this.#nextReadSampleAt || this.#countedReads.has(name)) return;
    this.#countedReads.add(name);
    this.#nextReadSampleAt = now + this.#host.port.timing.heartbeatMs;
    for (const timer of [this.#stallTimer, this.#unstoredProgressTimer, this.#fallbackTimer]) timer.renew();
  }

  /** Resets the timers, because missing data has been stored or is being written. */
  #onDataStored(): void {
    this.#stallTimer.renew();
    this.#unstoredProgressTimer.renew();
    this.#fallbackTimer.renew();
    this.#owner.progressed();
    this.#engineSession.progressed(true);
  }

  /**
   * Returns null if an install would replace a durable log with a volatile checkpoint. The exception is a
   * last-resort session, because the log is useless if no peer has the missing entries. The exception does
   * not cover a session that must install a checkpoint to repair a wrong state, because that node can replay
   * its log after a restart instead.
   */
  #openSnapshots(): SnapshotWriter | null {
    const { port } = this.#host;
    const { mustInstall } = this.#engineSession.view;
    const mayInstall = port.compactsLog || (this.#owner.lastResort && !mustInstall);
    if (port.snapshots === null || !mayInstall) return null;
    let next: Anchor | null = null;
    return createSessionWriter(port.snapshots, this.#instance, port, this.#leases, {
      onLeased: (root) => {
        const { anchor } = this.#engineSession.view;
        if (anchor?.root === root) next = anchor;
      },
      read: (name) => this.#onLocalChunkRead(name),
      putting: (chunks) => {
        if (next !== null) this.#expectedCheckpoint = this.#engineSession.beginEarlyLoad(next);
        next = null;
        this.#expectedCheckpoint?.addChunks(chunks);
      },
      advanced: () => this.#onUnstoredProgress(),
      stored: (fresh) => {
        if (fresh !== null) {
          this.#owner.download.onChunkStored(fresh);
          this.#onDataStored();
        }
        this.#expectedCheckpoint?.stored();
      },
      full: () => {
        this.#wasDiskFull = true;
      },
    });
  }

  /** Creates the strategy's session. Called once, before any other method. */
  begin(strategy: AnyStateSync, position: Cursor, leaderCommit: Index, entries: readonly Entry[]): void {
    const session = this.#instance.call('createSession', () =>
      checkedSession(strategy.createSession(this.#context, position, leaderCommit, entries)),
    );
    if (session === THREW) return;
    this.#session = session;
    // The session may have been stopped during `createSession`.
    if (this.#isEnded) this.#close();
  }

  get status(): SyncStatus['session'] {
    const { sessionNumber: epoch, position, ceiling, end: verified, keptBytes } = this.#engineSession.view;
    const { name: strategy } = this.#codecs;
    const [since, progress] = [this.#startedAt, this.#progress];
    const chosen = this.#chosenStrategy === null ? {} : { chosenStrategy: this.#chosenStrategy };
    return { strategy, ...chosen, epoch, since, position, ceiling, verified, keptBytes, progress };
  }

  get fetched(): NonNullable<SyncStatus['last']> {
    const bytes = this.#progress?.bytesFetched ?? this.#progress?.bytesDone ?? 0;
    return { strategy: this.#chosenStrategy ?? this.strategy, bytes };
  }

  get strategy(): string {
    return this.#codecs.name;
  }

  get hasWork(): boolean {
    return this.#instance.hasWork;
  }

  run(): void {
    this.#instance.run();
    this.#checkProgress();
  }

  /** Notifies the session of appends that have become durable. */
  notifyDurableAppends(): void {
    this.#requests.notifyDurableAppends();
  }

  requestPoll(): void {
    this.#instance.requestPoll();
  }

  /** Returns false if the message queue is full. */
  receive(message: unknown, sender: PeerId, bytes: number): boolean {
    return this.#instance.postMessage(() => {
      this.#call('receive', (session, cx) => session.receive(message, sender, cx));
    }, bytes);
  }

  /**
   * Decides on compression as soon as a message arrives, so that the decision applies to the requests that
   * the message causes.
   */
  recordMessage(plainBytes: number, wireBytes: number): void {
    if (this.#isEnded || this.#compressionDemand === null) return;
    this.#compressionDemand.recordMessage(plainBytes, wireBytes);
    this.#host.peers.setWantsCompression(this.#compressionDemand.isWanted);
  }

  /** Counts the bytes of a slow message as progress. */
  onBytesArriving(peer: PeerId): void {
    if (this.#isEnded) return;
    this.#arrivingAt.set(peer, this.#host.port.platform.clock.now());
    this.#onUnstoredProgress();
  }

  onUnreadableMessage(sender: PeerId): void {
    this.#instance.postMessage(() => {
      this.#call('unreadable', (session, cx) => session.unreadable?.(sender, cx));
    }, 0);
  }

  buffered(position: Cursor, count: number, bytes: number): void {
    this.#instance.postMessage(() => {
      this.#call('buffer', (session, cx) => session.buffer?.(position, count, bytes, cx));
    }, 0);
  }

  /** Stops the session unconditionally. */
  stop(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#stallTimer.stop();
    this.#unstoredProgressTimer.stop();
    this.#fallbackTimer.stop();
    this.#instance.end();
    this.#host.peers.setWantsCompression(true);
    this.#expectedCheckpoint?.stop();
    if (this.#session !== null) this.#close();
    this.#owner.download.keep(this.#leases);
  }

  #poll(): boolean {
    const answer = this.#call('poll', (session, cx) => {
      const result = checkPollResult(session.poll(cx));
      if (typeof session.chosenStrategy === 'string') this.#chosenStrategy = session.chosenStrategy;
      return result;
    });
    if (this.#isEnded || answer === THREW || answer === 'pending') return false;
    if (answer === 'again') return true;
    if ('done' in answer) this.#finish(answer.done);
    else this.#fail(errorMessage(answer.failed), answer.failed);
    return false;
  }

  #finish(at: Cursor): void {
    const why = this.#host.guard.call(() => this.#engineSession.finish(at));
    if (this.#isEnded) return;
    if (why !== null) {
      this.#fail(`it reported done at ${at.index} (term ${at.term}), but has not finished: ${why}`);
      return;
    }
    this.stop();
    this.#owner.ended({ done: at });
  }

  #notifyCompleted(tag: string, outcome: Settled): void {
    this.#call('completed', (session, cx) => {
      if (outcome.ok || session.completed !== undefined) return session.completed?.(tag, outcome, cx);
      const { name } = this.#codecs;
      const text = `${name}: the task ${tag} of its session failed: ${errorMessage(outcome.error)}`;
      this.#host.warnings.warn(`${name} session start`, text, { strategy: name });
    });
  }

  #recordProgress(progress: SyncProgress): void {
    const report = checkedReport(this.#codecs.name, progress);
    for (const [peer, more] of growthBySource(this.#progress, report))
      this.#owner.counters.addFromSource(peer, more);
    this.#progress = report;
    if (report.bytesDone <= this.#peakBytes) return;
    this.#owner.counters.bytes += report.bytesDone - this.#peakBytes;
    this.#peakBytes = report.bytesDone;
    this.#onUnstoredProgress();
  }

  /** Records progress that has stored nothing yet, and so leaves the credit timer running. */
  #onUnstoredProgress(): void {
    this.#stallTimer.renew();
    this.#fallbackTimer.renew();
    this.#engineSession.progressed();
  }

  #handleThrow(method: string, error: unknown): void {
    if (!this.#isEnded) {
      this.#fail(`${method} threw: ${errorMessage(error)}`, error);
      return;
    }
    const text = `${this.#codecs.name}: ${method} of a session that has ended threw: ${errorMessage(error)}`;
    this.#host.warnings.warn(`${this.#codecs.name} ended ${method}`, text, { strategy: this.#codecs.name });
  }

  #fail(why: string, cause?: unknown): void {
    if (this.#isEnded) return;
    // Progress made in this event loop turn still resets the backoff.
    this.#checkProgress();
    const failed = cannotSyncError(this.#codecs.name, this.#engineSession.sessionNumber, why, cause);
    const wasDiskFull = this.#wasDiskFull || (cause instanceof SmaltiError && cause.code === 'STORAGE_FULL');
    this.stop();
    this.#owner.ended({ failed, wasDiskFull });
  }

  #call<T>(method: string, work: (session: SyncSession<never, unknown>, cx: never) => T): T | typeof THREW {
    const session = this.#session;
    if (session === null || this.#isEnded) return THREW;
    return this.#instance.call(method, () => work(session, this.#context as never));
  }

  #close(): void {
    const session = this.#session;
    const { guard, peers } = this.#host;
    let isValid = true;
    const closeContext: SyncCloseContext<unknown> = Object.freeze({
      sendTo: (peer: PeerId, message: unknown) => {
        if (!isValid) throw revokedError(this.#codecs.name, 'session', 'sendTo');
        return guard.runContextCall(() => peers.send(this.#codecs, peer, message, 'session'));
      },
    });
    guard.whenFree(() => {
      this.#instance.call('close', () => session?.close?.(closeContext));
      isValid = false;
    });
  }
}

/**
 * Validates the result of `createSession`. A promise is passed through, for `StrategyInstance.call` to
 * reject.
 */
function checkedSession(value: SyncSession<never, unknown>): SyncSession<never, unknown> {
  if (silenceIfPromise(value)) return value;
  if (typeof value?.poll === 'function' && typeof value.receive === 'function') return value;
  throw new TypeError('it returned no session');
}

type PollResult = 'pending' | 'again' | { readonly done: Cursor } | { readonly failed: unknown };

/** Validates and copies the result of a poll. */
function checkPollResult(value: unknown): PollResult {
  if (value === 'pending' || value === 'again') return value;
  if (silenceIfPromise(value)) return value as PollResult;
  const { done, failed } = (value ?? {}) as { readonly done?: Partial<Cursor>; readonly failed?: unknown };
  if (failed !== undefined) return { failed };
  const { index, term } = done ?? {};
  if (Number.isSafeInteger(index) && Number.isSafeInteger(term)) return { done: { index, term } as Cursor };
  throw new TypeError(
    'it returned an invalid result: expected pending, again, done with a cursor, or failed',
  );
}
