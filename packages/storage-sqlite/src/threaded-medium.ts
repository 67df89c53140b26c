import { Worker } from 'node:worker_threads';
import {
  type Entry,
  type GroupId,
  type Index,
  joinFrames,
  type PeerId,
  readFrames,
  SmaltiError,
} from '@smalti/core';
import type { KeptLogs, LogChange, LogMedium } from '@smalti/core/storage';
import type { Answer, Question, SentChange } from './thread-protocol.ts';

/** The files of this package lie beside each other, as sources and as they are built. */
const THREAD = new URL(
  import.meta.url.endsWith('.ts') ? './sqlite-thread.ts' : './sqlite-thread.js',
  import.meta.url,
);

interface Waiting {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

/** The database in a thread of its own: whatever the disk does, the event loop of the node goes on. */
export class ThreadedMedium implements LogMedium {
  readonly location: string;
  readonly #thread: Worker;
  #waiting: Waiting | null = null;
  #dead: Error | null = null;

  constructor(file: string, node: PeerId) {
    this.location = file;
    // Older versions of Node.js warn that the interface of node:sqlite may change. That is our matter, and not the user's.
    const execArgv = ['--disable-warning=ExperimentalWarning'];
    this.#thread = new Worker(THREAD, { workerData: { file, node }, execArgv, name: 'smalti sqlite' });
    this.#thread.on('message', (answer: Answer) => this.#hear(answer));
    this.#thread.on('error', (error) => this.#end(error));
    this.#thread.on('exit', () => this.#end(new Error('the thread of the database has ended')));
    this.#thread.unref();
  }

  load(): Promise<KeptLogs | null> {
    return this.#ask({ kind: 'load' });
  }

  commit(changes: readonly LogChange[]): Promise<void> {
    const sent = changes.map(
      (change): SentChange =>
        // A copy: what lies in a larger buffer would take all of that along.
        change.kind === 'append' ? { ...change, entries: joinFrames(change.entries).slice() } : change,
    );
    const frames = sent.flatMap((change) => (change.kind === 'append' ? [change.entries.buffer] : []));
    return this.#ask({ kind: 'commit', changes: sent }, frames);
  }

  async read(group: GroupId, first: Index, last: Index): Promise<readonly Entry[]> {
    return readFrames(await this.#ask<Uint8Array>({ kind: 'read', group, first, last }));
  }

  makeRoom(bytes: number): Promise<void> {
    return this.#ask({ kind: 'make-room', bytes });
  }

  async close(): Promise<void> {
    await this.#ask({ kind: 'close' });
  }

  #ask<T>(question: Question, owned: readonly ArrayBuffer[] = []): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#dead !== null) {
        reject(this.#dead);
        return;
      }
      this.#waiting = { resolve: resolve as Waiting['resolve'], reject };
      // A process goes on as long as it waits for its disk, and not longer.
      this.#thread.ref();
      this.#thread.postMessage(question, [...owned]);
    });
  }

  #hear({ refusal, value }: Answer): void {
    const waiting = this.#waiting;
    this.#waiting = null;
    this.#thread.unref();
    if (refusal === null) waiting?.resolve(value);
    else waiting?.reject(new SmaltiError(refusal.code, refusal.message, refusal.facts));
  }

  #end(error: Error): void {
    this.#dead ??= error;
    this.#waiting?.reject(error);
    this.#waiting = null;
  }
}
