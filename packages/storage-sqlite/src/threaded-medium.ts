import { Worker } from 'node:worker_threads';
import {
  type DiskLock,
  type Entry,
  type GroupId,
  type Index,
  joinFrames,
  type PeerId,
  readFrames,
  SmaltiError,
} from '@smalti/core';
import type { KeptLogs, LogChange, LogMedium } from '@smalti/core/storage';
import type { SentChange, WorkerReply, WorkerRequest } from './thread-protocol.ts';

/** The worker's entry point, which is next to this file in both the sources and the build. */
const WORKER_ENTRY = new URL(
  import.meta.url.endsWith('.ts') ? './sqlite-thread.ts' : './sqlite-thread.js',
  import.meta.url,
);

interface PendingRequest {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

/** Runs the database in a worker thread, so that disk I/O never blocks the node's event loop. */
export class ThreadedMedium implements LogMedium {
  readonly location: string;
  readonly #thread: Worker;
  readonly #lock: DiskLock | null;
  #pendingRequest: PendingRequest | null = null;
  #exitError: Error | null = null;

  /** @param lock is released once the database has closed. */
  constructor(file: string, node: PeerId, lock: DiskLock | null) {
    this.location = file;
    this.#lock = lock;
    // V8 would reserve up to 512 MiB of address space for code, and abort the process if a limit forbids
    // that.
    const resourceLimits = { codeRangeSizeMb: 16 };
    this.#thread = new Worker(WORKER_ENTRY, {
      workerData: { file, node },
      // The application's flags, such as `--input-type`, may not suit the thread.
      execArgv: [],
      resourceLimits,
      name: 'smalti sqlite',
    });
    this.#thread.on('message', (answer: WorkerReply) => this.#onReply(answer));
    this.#thread.on('error', (error: Error) => this.#onExit(error));
    this.#thread.on('exit', () => this.#onExit(new Error('the database thread has exited')));
    this.#thread.unref();
  }

  load(): Promise<KeptLogs | null> {
    return this.#request({ kind: 'load' });
  }

  commit(changes: readonly LogChange[]): Promise<void> {
    const sent = changes.map(
      (change): SentChange =>
        // Copy the frames: transferring a view would transfer the whole underlying buffer.
        change.kind === 'append' ? { ...change, entries: joinFrames(change.entries).slice() } : change,
    );
    const frames = sent.flatMap((change) => (change.kind === 'append' ? [change.entries.buffer] : []));
    return this.#request({ kind: 'commit', changes: sent }, frames);
  }

  async read(group: GroupId, first: Index, last: Index): Promise<readonly Entry[]> {
    return readFrames(await this.#request<Uint8Array>({ kind: 'read', group, first, last }));
  }

  makeRoom(bytes: number): Promise<void> {
    return this.#request({ kind: 'make-room', bytes });
  }

  async close(): Promise<void> {
    const lock = this.#lock;
    try {
      await this.#request({ kind: 'close' });
    } finally {
      if (lock !== null) await new Promise((resolve) => lock.release(resolve));
    }
  }

  #request<T>(question: WorkerRequest, owned: readonly ArrayBuffer[] = []): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#exitError !== null) {
        reject(this.#exitError);
        return;
      }
      this.#pendingRequest = { resolve: resolve as PendingRequest['resolve'], reject };
      // The worker keeps the process alive only while a request is in flight.
      this.#thread.ref();
      this.#thread.postMessage(question, [...owned]);
    });
  }

  #onReply({ refusal, value }: WorkerReply): void {
    const waiting = this.#pendingRequest;
    this.#pendingRequest = null;
    this.#thread.unref();
    if (refusal === null) waiting?.resolve(value);
    else waiting?.reject(new SmaltiError(refusal.code, refusal.message, refusal.facts));
  }

  #onExit(error: Error): void {
    this.#exitError ??= error;
    this.#pendingRequest?.reject(error);
    this.#pendingRequest = null;
  }
}
