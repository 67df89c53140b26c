import type { StoreCallback } from '../../../contracts/storage/log-store.ts';
import type { SmaltiError } from '../../../errors/smalti-error.ts';
import type { Scheduler } from '../../../ports/clock.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import type { LogChange, LogMedium } from './log-medium.ts';
import { closedError, closeQuietly, storageErrorOf } from './medium-errors.ts';

/** A submitted operation, which is already visible but not yet durable. */
export interface SubmittedOperation {
  /** Empty if the operation only waits for earlier ones to complete. */
  readonly changes: readonly LogChange[];
  /** Rolls back the visible state if the operation fails. Later operations are rolled back first. */
  readonly undo?: () => void;
  readonly done: StoreCallback;
}

interface QueuedCall {
  readonly method: keyof LogMedium;
  readonly ask: () => Promise<unknown>;
  readonly done: StoreCallback<never>;
}

/** The result of a call to the storage backend (medium). */
interface CallResult<T> {
  readonly error: SmaltiError | null;
  readonly value: T;
}

/** The maximum bytes of entries in one commit, unless a single write is larger. */
const BATCH_BYTES = 8 * 1024 * 1024;

/**
 * The queue of changes and reads for a storage backend (medium). The queue implements group commit:
 * everything that arrives while the medium is busy forms the next batch.
 */
export class MediumQueue {
  readonly medium: LogMedium;
  readonly #scheduler: Pick<Scheduler, 'endOfTurn'>;
  #changes: SubmittedOperation[] = [];
  #calls: QueuedCall[] = [];
  #isDraining = false;
  /**
   * The error for all further calls once the medium has failed or been closed. The medium is not called after
   * that.
   */
  #terminalError: SmaltiError | null = null;
  #closePromise: Promise<void> | null = null;

  constructor(medium: LogMedium, scheduler: Pick<Scheduler, 'endOfTurn'>) {
    this.medium = medium;
    this.#scheduler = scheduler;
  }

  submit(change: SubmittedOperation): void {
    this.#changes.push(change);
    this.#wake();
  }

  /**
   * Queues a call to the storage backend (medium). The call runs before all changes that are still queued,
   * and before any that are submitted later.
   */
  enqueueCall<T>(method: keyof LogMedium, ask: () => Promise<T>, done: StoreCallback<T>): void {
    this.#calls.push({ method, ask, done });
    this.#wake();
  }

  /**
   * Calls `done` asynchronously with a value that needs no call to the medium, or with the error if the
   * medium has failed.
   */
  deferResult<T>(value: T, done: StoreCallback<T>): void {
    this.defer(() => {
      if (this.#terminalError === null) done(null, value);
      else done(this.#terminalError, undefined as T);
    });
  }

  /** Runs `work` asynchronously, at the end of the event loop turn. */
  defer(work: () => void): void {
    this.#scheduler.endOfTurn(work);
  }

  /** Closes the medium after all submitted operations have completed. */
  close(done: StoreCallback): void {
    const close = (): void => {
      this.#terminalError ??= closedError(`the store at ${this.medium.location}`);
      this.#closePromise ??= closeQuietly(this.medium);
      void this.#closePromise.then(() => this.defer(() => done(null)));
    };
    this.submit({ changes: [], done: close });
  }

  #wake(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    this.defer(() => void this.#drain());
  }

  async #drain(): Promise<void> {
    while (this.#calls.length + this.#changes.length > 0) {
      const questions = this.#calls.splice(0);
      const batch = this.#changes.splice(0, this.#batchSize());
      for (const question of questions) await this.#runQueuedCall(question);
      if (batch.length > 0) await this.#commit(batch);
    }
    this.#isDraining = false;
  }

  async #runQueuedCall({ method, ask, done }: QueuedCall): Promise<void> {
    const { error, value } = await this.#call(method, ask);
    await this.#atEndOfTurn(() => done(error, value as never));
  }

  async #commit(batch: readonly SubmittedOperation[]): Promise<void> {
    const changes = withoutSupersededStates(batch.flatMap((submitted) => submitted.changes));
    const { error } = await this.#call('commit', async () => {
      if (changes.length > 0) await this.medium.commit(changes);
    });
    await this.#atEndOfTurn(() => {
      // A failed batch also fails every operation submitted after it.
      const completed = error === null ? batch : [...batch, ...this.#changes.splice(0)];
      if (error !== null) for (const { undo } of completed.toReversed()) undo?.();
      for (const { done } of completed) done(error);
    });
  }

  async #call<T>(method: keyof LogMedium, call: () => Promise<T>): Promise<CallResult<T>> {
    let error = this.#terminalError;
    try {
      if (error === null) return { error, value: await call() };
    } catch (thrown) {
      error = storageErrorOf(thrown, this.medium.location, method);
      if (error.code !== 'STORAGE_FULL') this.#terminalError = error;
    }
    return { error, value: undefined as T };
  }

  /** Runs `work` at the end of the event loop turn, and resolves even if it throws. */
  #atEndOfTurn(work: () => void): Promise<void> {
    return new Promise((resolve) => {
      this.defer(() => {
        resolve();
        work();
      });
    });
  }

  #batchSize(): number {
    let bytes = 0;
    const end = this.#changes.findIndex(({ changes }, i) => {
      for (const change of changes) bytes += appendedBytes(change);
      return i > 0 && bytes > BATCH_BYTES;
    });
    return end === -1 ? this.#changes.length : end;
  }
}

function appendedBytes(change: LogChange): number {
  return change.kind === 'append' ? change.entries.reduce((sum, { frame }) => sum + frame.length, 0) : 0;
}

/**
 * Drops all but each group's last hard state. The batch is atomic, so the intermediate hard states could
 * never be observed.
 */
function withoutSupersededStates(changes: readonly LogChange[]): readonly LogChange[] {
  const last = new Map<GroupId, LogChange>();
  for (const change of changes) if (change.kind === 'hard-state') last.set(change.group, change);
  return changes.filter((change) => change.kind !== 'hard-state' || last.get(change.group) === change);
}
