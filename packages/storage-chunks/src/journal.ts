import { type ChunkName, DiskError, type SmaltiError, type StoreCallback } from '@smalti/core';
import { isCachedAsVerified, isNameOf, nameOfChunk } from '@smalti/core/checkpoint';
import { run, type Steps, TimeSlice } from '@smalti/core/steps';
import type { ChunkIndex } from './chunk-index.ts';
import type { CollectionSchedule } from './collection-schedule.ts';
import { closedError, diskFailedError, fullError, hashMismatch, isDiskFull } from './errors.ts';
import { type Environment, TURN_MS } from './files/environment.ts';
import type { NamedChunk, PackFiles } from './files/pack-files.ts';

interface Callbacks {
  readonly done: StoreCallback;
  readonly onProgress: (() => void) | undefined;
}

interface Put extends Callbacks {
  readonly chunks: ReadonlyMap<ChunkName, Uint8Array>;
  /** The error with which the whole put is refused, or null. */
  refusal: SmaltiError | null;
}

interface Job extends Callbacks {
  readonly work: () => Steps<void>;
}

/** The maximum bytes of chunks verified in one turn of the event loop. */
const TURN_BYTES = 256 * 1024;

/**
 * Serializes all changes to the directory, and batches puts that are queued together. After a disk failure it
 * writes nothing more. A job may run out of space at any step, and must then leave a state from which the
 * same job or another job can continue.
 */
export class Journal {
  readonly #env: Environment;
  readonly #index: ChunkIndex;
  readonly #files: PackFiles;
  readonly #schedule: CollectionSchedule;
  readonly #queue: (Put | Job)[] = [];
  #isWorking = false;
  #fault: SmaltiError | null = null;
  /** The fault listener. Null once it has been called or the store is closing. */
  #onFault: ((error: SmaltiError) => void) | null = null;
  #idleCallbacks: (() => void)[] = [];

  constructor(env: Environment, index: ChunkIndex, files: PackFiles, schedule: CollectionSchedule) {
    this.#env = env;
    this.#index = index;
    this.#files = files;
    this.#schedule = schedule;
    // If the removal fails, the fault listener is called. If the disk is full, every later job tries again.
    const remove = () => files.indexFiles.removeDistrusted();
    files.indexFiles.onDistrust(() => this.submit(remove, () => {}));
  }

  /** The error with which all changes are refused, or null. */
  get fault(): SmaltiError | null {
    return this.#fault;
  }

  /**
   * Sets the listener for a fatal error. The listener is called once, after the callbacks of all pending
   * operations.
   */
  onFault(listener: (error: SmaltiError) => void): void {
    this.#onFault = listener;
    if (this.#fault !== null) this.#env.scheduler.endOfTurn(() => this.#reportFault());
  }

  /** Stores chunks. If any name is not the hash of its bytes, none of the chunks is stored. */
  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback, onProgress?: () => void): void {
    this.#submit({ chunks, done, onProgress, refusal: null });
  }

  /** Runs `work` exclusively, after everything submitted earlier has completed. */
  submit(work: () => Steps<void>, done: StoreCallback, onProgress?: () => void): void {
    this.#submit({ work, done, onProgress });
  }

  /** Refuses new work, and calls `done` when all submitted work has completed. */
  close(done: () => void): void {
    this.#fault ??= closedError(this.#env.disk.location);
    this.#onFault = null;
    if (this.#isWorking) this.#idleCallbacks.push(done);
    else this.#env.scheduler.endOfTurn(done);
  }

  #submit(job: Put | Job): void {
    const fault = this.#fault;
    if (fault !== null) {
      this.#env.scheduler.endOfTurn(() => job.done(fault));
      return;
    }
    this.#queue.push(job);
    if (this.#isWorking) return;
    this.#isWorking = true;
    // Wait until the end of this event loop turn, so that puts submitted meanwhile share a batch.
    this.#env.scheduler.endOfTurn(() => this.#startNextJobs());
  }

  #startNextJobs(): void {
    const jobs = this.#takeJobs();
    if (jobs.length === 0) {
      this.#isWorking = false;
      for (const idle of this.#idleCallbacks.splice(0)) idle();
      return;
    }
    // Queued jobs wait for the running ones, and so advance with them. Reads outside the journal do not
    // count: they would hide a hung write.
    const reportProgress = (): void => {
      for (const job of [...jobs, ...this.#queue]) job.onProgress?.();
    };
    run(withProgress(this.#runJobs(jobs), reportProgress), (error) => {
      const storeError = this.#toStoreError(error);
      if (storeError?.code === 'STORAGE_FULL') this.#schedule.recordDiskFull();
      if (storeError?.code === 'STORAGE_FAILED') {
        this.#fault = storeError;
        jobs.push(...this.#queue.splice(0));
      }
      // The jobs may have finished synchronously. Defer the callbacks so that they never run inside the
      // submitter's call.
      this.#env.scheduler.endOfTurn(() => {
        for (const job of jobs) job.done(storeError ?? ('chunks' in job ? job.refusal : null));
        this.#reportFault();
        this.#startNextJobs();
      });
    });
  }

  /** Maps a disk error to a store error. A full disk is not fatal: the job can be retried from any step. */
  #toStoreError(error: DiskError | SmaltiError | null): SmaltiError | null {
    const { location } = this.#env.disk;
    if (isDiskFull(error)) return fullError(location, error);
    return error instanceof DiskError ? diskFailedError(location, error) : error;
  }

  #reportFault(): void {
    const listener = this.#onFault;
    if (this.#fault === null || listener === null) return;
    this.#onFault = null;
    listener(this.#fault);
  }

  /** Takes the next job, or the next consecutive puts up to `batchBytes`. */
  #takeJobs(): (Put | Job)[] {
    const jobs = this.#queue.splice(0, 1);
    const [first] = jobs;
    if (first === undefined || 'work' in first) return jobs;
    let bytes = sizeOfPut(first);
    for (let next = this.#queue[0]; next !== undefined && 'chunks' in next; next = this.#queue[0]) {
      bytes += sizeOfPut(next);
      if (bytes > this.#env.options.batchBytes) break;
      jobs.push(...this.#queue.splice(0, 1));
    }
    return jobs;
  }

  *#runJobs(jobs: readonly (Put | Job)[]): Steps<void> {
    yield* this.#files.indexFiles.removeDistrusted();
    this.#index.clock += 1;
    const fresh = new Map<ChunkName, Uint8Array>();
    for (const job of jobs) {
      if ('work' in job) yield* job.work();
      else if (yield* this.#verify(job)) {
        // Do not discard good bytes in favour of an unverified copy. The read removes a damaged copy from the
        // index.
        const unread = [...job.chunks.keys()].filter((name) => this.#index.isUnread(name));
        if (unread.length > 0) yield* this.#files.read(unread);
        for (const [name, bytes] of job.chunks) if (!this.#index.touch(name)) fresh.set(name, bytes);
      }
    }
    const chunks: NamedChunk[] = [...fresh];
    if (chunks.length > 0) {
      yield* this.#files.write(chunks);
      this.#schedule.recordPut(sizeOfPut({ chunks: fresh }));
    }
    yield* this.#files.writeIndexFiles();
  }

  /**
   * Returns false if a name is not the hash of its bytes. Hashing a batch takes milliseconds, so it is spread
   * over several event loop turns.
   */
  *#verify(put: Put): Steps<boolean> {
    const { clock, scheduler, hasher } = this.#env;
    const timeSlice = new TimeSlice(clock, scheduler, { ms: TURN_MS, most: TURN_BYTES });
    for (const [name, bytes] of put.chunks) {
      if (isCachedAsVerified(name, bytes)) continue;
      if (!isNameOf(name, bytes, hasher)) {
        put.refusal = hashMismatch(name, nameOfChunk(bytes, hasher));
        return false;
      }
      if (timeSlice.did(bytes.length)) yield* timeSlice.rest();
    }
    return true;
  }
}

/** Runs `steps`, and calls `onProgress` after each disk call or other wait that succeeds. */
function* withProgress(steps: Steps<void>, onProgress: () => void): Steps<void> {
  for (let step = steps.next(); step.done !== true;) {
    let value: unknown;
    try {
      value = yield step.value;
    } catch (error) {
      step = steps.throw(error);
      continue;
    }
    onProgress();
    step = steps.next(value);
  }
}

function sizeOfPut({ chunks }: Pick<Put, 'chunks'>): number {
  let bytes = 0;
  for (const chunk of chunks.values()) bytes += chunk.length;
  return bytes;
}
