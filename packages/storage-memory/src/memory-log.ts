import {
  type Cursor,
  type Entry,
  type GroupId,
  type GroupLog,
  type HardState,
  type Index,
  type LogWrite,
  SmaltiError,
  type StoreCallback,
  type Term,
  type TermStart,
} from '@smalti/core';
import type { LogState } from '@smalti/core/storage';

/** The services that a log receives from its store. */
export interface LogHost {
  /** Queues a change. Changes complete in order, in a later event loop turn. */
  submit(owner: object, keep: () => SmaltiError | null, done: StoreCallback): void;
  /** Runs `work` in a later event loop turn. */
  defer(work: () => void): void;
  /** The error of a store that failed or was closed, or null. */
  fault(): SmaltiError | null;
  /** Returns a `STORAGE_FULL` error if `bytes` more bytes do not fit, and otherwise null. */
  checkSpace(bytes: number): SmaltiError | null;
  closed(log: MemoryLog): void;
}

/** The log of one group. */
export class MemoryLog implements GroupLog {
  readonly group: GroupId;
  readonly #host: LogHost;
  /** The state after all completed changes. It outlives the store. */
  readonly #completedState: LogState;
  /** The state after all submitted changes. */
  #visibleState: LogState;
  #isClosed = false;

  constructor(group: GroupId, kept: LogState, host: LogHost) {
    this.group = group;
    this.#host = host;
    this.#completedState = kept;
    this.#visibleState = kept.clone();
  }

  get hardState(): HardState {
    return this.#visibleState.hardState;
  }

  get base(): Cursor {
    return this.#visibleState.base;
  }

  get last(): Cursor {
    return this.#visibleState.last;
  }

  get terms(): readonly TermStart[] {
    return this.#visibleState.terms;
  }

  get configurations(): readonly Entry[] {
    return this.#visibleState.configurations;
  }

  get bytes(): number {
    return this.#visibleState.bytes;
  }

  termAt(index: Index): Term | undefined {
    return this.#visibleState.termAt(index);
  }

  write(write: LogWrite, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    this.#visibleState.check(write);
    // Copy the array, because the caller may change it before the write completes.
    const entries = [...(write.entries ?? [])];
    const change: LogWrite = { ...write, entries };
    const bytes = entries.reduce((sum, { frame }) => sum + frame.length, 0);
    this.#submit((state) => state.write(change), bytes, done);
  }

  read(first: Index, last: Index, maxBytes: number, done: StoreCallback<readonly Entry[]>): void {
    if (this.#failIfRefused(done)) return;
    const entries = this.#visibleState.read(first, last, maxBytes);
    this.#host.defer(() => done(null, entries));
  }

  prunePrefix(through: Index, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    const { last } = this.#visibleState;
    if (through > last.index) {
      const message = `cannot prune ${this.group} through ${through}: the log ends at ${last.index}`;
      this.#host.defer(() => done(new SmaltiError('STORAGE_RANGE', message)));
      return;
    }
    this.#submit((state) => state.prune(through), 0, done);
  }

  resetTo(cursor: Cursor, hardState: HardState, configuration: Entry | null, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    this.#submit((state) => state.reset(cursor, hardState, configuration), 0, done);
  }

  probe(bytes: number, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    const error = this.#host.checkSpace(bytes);
    this.#host.defer(() => done(error));
  }

  close(done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    this.#isClosed = true;
    const keep = (): null => {
      this.#host.closed(this);
      return null;
    };
    // Submit under a separate owner object, so that closing still succeeds when a full store refuses this
    // log's writes.
    this.#host.submit({}, keep, done);
  }

  /** Reverts the getters to the completed state. The store calls this after refusing pending changes. */
  rollBack(): void {
    this.#visibleState = this.#completedState.clone();
  }

  #submit(change: (state: LogState) => void, bytes: number, done: StoreCallback): void {
    change(this.#visibleState);
    const keep = (): SmaltiError | null => {
      const full = bytes > 0 ? this.#host.checkSpace(bytes) : null;
      if (full === null) change(this.#completedState);
      return full;
    };
    this.#host.submit(this, keep, done);
  }

  #failIfRefused<T>(done: StoreCallback<T>): boolean {
    const closed = this.#isClosed
      ? new SmaltiError('STORAGE_CLOSED', `the log of ${this.group} is closed`)
      : null;
    const error = this.#host.fault() ?? closed;
    if (error !== null) this.#host.defer(() => done(error, undefined as T));
    return error !== null;
  }
}
