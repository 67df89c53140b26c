import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { setImmediate } from '../real-timers.ts';
import { isResourceError } from './disk-errors.ts';
import { retryTemporaryErrors } from './retry.ts';

/** The number of descriptors that one disk keeps for its parked files. */
const MAX_DESCRIPTORS = 128;

/** A file that is only read, and is opened again whenever it has no descriptor. */
export interface ParkedFile {
  /** The absolute path. */
  readonly location: string;
  descriptor: number | null;
  /** The number of asynchronous reads that have started. The descriptor stays open during them. */
  readers: number;
}

type Opened = (error: Error | null, descriptor: number) => void;

/**
 * Keeps the descriptors of the parked files that were read last. At most half as many asynchronous reads run
 * as there are descriptors, so an idle one can always be closed.
 *
 * The pool closes one descriptor and opens the next in one synchronous step, so that a socket cannot take the
 * free number. Under a flood of clients, the pool would otherwise shrink, or move into the high numbers that
 * a server reserves for its log.
 */
export class DescriptorPool {
  readonly #limit: number;
  /** The files that have a descriptor, least recently used first. */
  readonly #openFiles = new Set<ParkedFile>();
  readonly #waitingReads: (() => void)[] = [];
  #runningReads = 0;

  constructor(limit = MAX_DESCRIPTORS) {
    this.#limit = limit;
  }

  /** Takes over a descriptor that has no call in flight. */
  add(location: string, descriptor: number): ParkedFile {
    const file: ParkedFile = { location, descriptor: null, readers: 0 };
    this.#makeRoom();
    this.#keep(file, descriptor);
    return file;
  }

  /** Forgets a file that has no reads, and returns its descriptor for the caller to close. */
  remove(file: ParkedFile): number | null {
    const { descriptor } = file;
    this.#openFiles.delete(file);
    file.descriptor = null;
    return descriptor;
  }

  /**
   * Returns a descriptor that is valid until the next call of the pool.
   * @throws Error if the file cannot be opened.
   */
  acquireNow(file: ParkedFile): number {
    if (file.descriptor === null) this.#makeRoom();
    for (;;) {
      try {
        return this.#keep(file, file.descriptor ?? fs.openSync(file.location, 'r'));
      } catch (error) {
        if (!isResourceError(error as Error) || !this.#closeOldest()) throw openError(error as Error, file);
      }
    }
  }

  /**
   * Gives a descriptor for one read, perhaps synchronously. Call {@link release} afterwards, also after an
   * error.
   */
  acquire(file: ParkedFile, done: Opened): void {
    if (2 * this.#runningReads >= this.#limit) {
      this.#waitingReads.push(() => this.acquire(file, done));
      return;
    }
    this.#runningReads += 1;
    file.readers += 1;
    retryTemporaryErrors<number>((opened) => this.#open(file, opened), done);
  }

  release(file: ParkedFile): void {
    this.#runningReads -= 1;
    file.readers -= 1;
    this.#waitingReads.shift()?.();
  }

  #open(file: ParkedFile, done: Opened): void {
    let descriptor: number;
    try {
      descriptor = this.acquireNow(file);
    } catch (error) {
      setImmediate(() => done(error as Error, -1));
      return;
    }
    done(null, descriptor);
  }

  /** Makes the file the most recently used, and returns its descriptor. */
  #keep(file: ParkedFile, descriptor: number): number {
    file.descriptor = descriptor;
    this.#openFiles.delete(file);
    this.#openFiles.add(file);
    return descriptor;
  }

  #makeRoom(): void {
    if (this.#openFiles.size >= this.#limit) this.#closeOldest();
  }

  /** Returns false if no descriptor is idle. */
  #closeOldest(): boolean {
    for (const file of this.#openFiles) {
      if (file.readers > 0) continue;
      closeQuietly(this.remove(file) as number);
      return true;
    }
    return false;
  }
}

export function closeQuietly(descriptor: number): void {
  try {
    fs.closeSync(descriptor);
  } catch {
    // The system frees the descriptor even then, and the failure says nothing about the file that is being
    // read.
  }
}

/** A directory that was moved or unmounted may come back, so its files do not count as missing. */
function openError(cause: Error, { location }: ParkedFile): Error {
  if ((cause as NodeJS.ErrnoException).code !== 'ENOENT' || fs.existsSync(dirname(location))) return cause;
  return new Error(`the directory of ${location} was not found: move it back, or mount it again`, { cause });
}
