import type { Anchor, Entry, Index, SmaltiError, StoreCallback } from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';
import { MAX_APPEND_BYTES, MAX_APPENDS } from './bounds.ts';
import { refusedError } from './errors.ts';
import type { EngineSession } from './port.ts';
import type { SessionWrites } from './session-writes.ts';
import type { StrategyInstance } from './strategy-instance.ts';

/** Notifications about a session's requests. */
export interface RequestHooks {
  /** Called with the number of entries that have become durable. */
  durable(entries: number): void;
  /** Called with true when an install starts and whenever it makes progress, and with false when it ends. */
  installing(isInFlight: boolean): void;
  /** Called after the strategy has received a full-disk error, to end the session. */
  full(error: SmaltiError): void;
}

type ResultCallback = (error: SmaltiError | null) => void;

/** Entries that are being written. */
interface PendingAppend {
  readonly last: Index;
  readonly entries: number;
  readonly bytes: number;
  /** The callbacks of this append, and of later appends that held only duplicates. */
  readonly answers: ResultCallback[];
}

/**
 * Tracks a session's pending writes and delivers their results: appends in order, and one install at a time.
 */
export class SessionRequests {
  readonly #instance: StrategyInstance;
  readonly #engineSession: EngineSession;
  readonly #writeValidator: SessionWrites;
  readonly #hooks: RequestHooks;
  /** The number of unanswered appends. */
  #unansweredAppends = 0;
  #pendingAppends: PendingAppend[] = [];
  #isInstalling = false;

  constructor(
    instance: StrategyInstance,
    engineSession: EngineSession,
    writes: SessionWrites,
    hooks: RequestHooks,
  ) {
    this.#instance = instance;
    this.#engineSession = engineSession;
    this.#writeValidator = writes;
    this.#hooks = hooks;
  }

  /** @throws SmaltiError `SYNC_REFUSED` if too many appends are unanswered. */
  append(entries: readonly Entry[], done: StoreCallback): void {
    const instance = this.#instance;
    const { strategy } = instance;
    if (typeof done !== 'function') throw new TypeError(`${strategy}: append needs a callback`);
    if (this.#unansweredAppends >= MAX_APPENDS)
      throw refusedError(strategy, `${MAX_APPENDS} appends are already pending`);
    this.#unansweredAppends += 1;
    const answer: ResultCallback = (error) => {
      instance.post(() => {
        this.#unansweredAppends -= 1;
        instance.call('the callback of append', () => done(error));
      });
    };
    try {
      this.#writeEntries(this.#writeValidator.checkAndTrimRun(entries), answer);
    } catch (error) {
      answer(error as SmaltiError);
    }
  }

  #writeEntries(entries: readonly Entry[], answer: ResultCallback): void {
    const last = entries.at(-1);
    if (last === undefined) {
      // All entries are duplicates, so they are durable once the earlier appends are.
      const before = this.#pendingAppends.at(-1);
      if (before === undefined) answer(null);
      else before.answers.push(answer);
      return;
    }
    let bytes = 0;
    for (const { frame } of entries) bytes += frame.length;
    const inFlight = this.#pendingAppends.reduce((sum, run) => sum + run.bytes, 0);
    const { strategy } = this.#instance;
    if (inFlight > 0 && inFlight + bytes > MAX_APPEND_BYTES) {
      throw refusedError(strategy, `${inFlight} bytes are being written: wait until some are durable`);
    }
    const why = this.#engineSession.append(entries);
    if (why !== null) {
      throw refusedError(strategy, why, {
        epoch: this.#engineSession.sessionNumber,
        index: entries[0]?.index,
      });
    }
    this.#pendingAppends.push({ last: last.index, entries: entries.length, bytes, answers: [answer] });
  }

  /**
   * Answers the appends that have become durable. Called at the end of an event loop turn, never during an
   * engine step.
   */
  notifyDurableAppends(): void {
    while (
      this.#pendingAppends[0] !== undefined &&
      this.#engineSession.isDurable(this.#pendingAppends[0].last)
    ) {
      const { entries, answers } = this.#pendingAppends.shift() as PendingAppend;
      this.#hooks.durable(entries);
      for (const answer of answers) answer(null);
    }
  }

  install(given: Anchor, done: StoreCallback): void {
    const instance = this.#instance;
    const { strategy } = instance;
    if (typeof done !== 'function') throw new TypeError(`${strategy}: install needs a callback`);
    const onInstalled = (error: SmaltiError | null): void => {
      instance.call('the callback of install', () => done(error));
    };
    const why = this.#install(given, onInstalled);
    if (why === null) return;
    const error =
      typeof why === 'string'
        ? refusedError(strategy, why, { epoch: this.#engineSession.sessionNumber })
        : why;
    instance.post(() => onInstalled(error));
  }

  /** Returns the reason for a refusal, or null. */
  #install(given: Anchor, onInstalled: ResultCallback): string | SmaltiError | null {
    if (this.#isInstalling) return 'an install is already in progress';
    let anchor: Anchor;
    try {
      anchor = {
        at: this.#writeValidator.checkCursor(given?.at, 'install'),
        root: toChunkName(String(given?.root)),
      };
    } catch (error) {
      return error instanceof RangeError ? error.message : (error as SmaltiError);
    }
    const done: ResultCallback = (error) => {
      this.#instance.post(() => {
        this.#isInstalling = false;
        this.#hooks.installing(false);
        onInstalled(error);
        if (error?.code === 'STORAGE_FULL') this.#hooks.full(error);
      });
    };
    const why = this.#engineSession.install(anchor, done, () => this.#hooks.installing(true));
    if (why !== null) return why;
    this.#isInstalling = true;
    this.#hooks.installing(true);
    return null;
  }
}
