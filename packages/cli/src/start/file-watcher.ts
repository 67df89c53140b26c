import type { Clock } from '@smalti/core';
import { type ImportedFile, stampOf } from '../local-cluster/import-reports.ts';

/** The files are checked at this interval. An edit is complete after one interval without a change. */
const POLL_INTERVAL_MS = 100;

/**
 * Waits for one edit of a growing set of files. It compares their stamps instead of using `fs.watch`, which
 * cannot report an edit from before a file was added, loses a file or folder that is replaced, and gets no
 * events on some mounts of containers.
 */
export class FileWatcher {
  /** Resolves with the changed paths, once the files have stopped changing. */
  readonly edited: Promise<string[]>;
  readonly #stamps = new Map<string, string>();
  readonly #changedPaths = new Set<string>();
  #timer: { cancel(): void } | undefined;

  constructor(clock: Clock, readStamp = stampOf) {
    this.edited = new Promise((resolve) => {
      const poll = (): void => {
        if (!this.#findChanges(readStamp) && this.hasChanges) resolve([...this.#changedPaths]);
        else this.#timer = clock.setTimer(POLL_INTERVAL_MS, poll);
      };
      poll();
    });
  }

  /** True once an edit has begun. */
  get hasChanges(): boolean {
    return this.#changedPaths.size > 0;
  }

  /**
   * Adds a file. Its first stamp counts, because the process that reported it may have the oldest content.
   */
  add({ path, stamp }: ImportedFile): void {
    if (!this.#stamps.has(path)) this.#stamps.set(path, stamp);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #findChanges(readStamp: typeof stampOf): boolean {
    let isChanging = false;
    for (const [path, before] of this.#stamps) {
      const stamp = readStamp(path);
      if (stamp === before) continue;
      this.#stamps.set(path, stamp);
      this.#changedPaths.add(path);
      isChanging = true;
    }
    return isChanging;
  }
}
