import * as fs from 'node:fs';

/** After so many writes it is worth a descriptor: most files are written and synced once or twice. */
const WORTH = 4;

/**
 * Writes that are on the disk when they end: by a second descriptor of the same file, opened with `O_DSYNC`. That is one call of the
 * system, and one way to the thread pool and back, where `write` and `fdatasync` are two. It syncs what it writes, and nothing
 * else. On Linux alone: elsewhere the flag promises less, or is not there.
 */
export class SyncedWriter {
  readonly #of: number;
  #writes = 0;
  #descriptor: number | null = null;
  #opening = false;
  #whenOpened: (() => void) | null = null;

  constructor(descriptor: number) {
    this.#of = descriptor;
  }

  /** False if it cannot be done so, now or at all, and nothing was done. The error may be of the write or of the sync. */
  write(offset: number, bytes: Uint8Array, done: (error: Error | null) => void): boolean {
    const descriptor = this.#descriptor;
    if (descriptor === null) {
      this.#writes += 1;
      if (this.#writes === WORTH && process.platform === 'linux') this.#open();
      return false;
    }
    const write = (at: number): void => {
      fs.write(descriptor, bytes, at, bytes.length - at, offset + at, (error, count) => {
        if (error) done(error);
        else if (at + count === bytes.length) done(null);
        else if (count === 0) done(new Error('nothing could be written'));
        else write(at + count);
      });
    };
    write(0);
    return true;
  }

  /** What is under way must have ended. */
  close(done: () => void): void {
    if (this.#opening) {
      this.#whenOpened = () => this.close(done);
      return;
    }
    const descriptor = this.#descriptor;
    this.#descriptor = null;
    if (descriptor === null) done();
    else fs.close(descriptor, () => done());
  }

  /** By the descriptor, as the file may have another name by now. Where that is not possible, writes go on in two calls. */
  #open(): void {
    this.#opening = true;
    fs.open(
      `/proc/self/fd/${this.#of}`,
      fs.constants.O_WRONLY | fs.constants.O_DSYNC,
      (error, descriptor) => {
        this.#opening = false;
        if (!error) this.#descriptor = descriptor;
        this.#whenOpened?.();
      },
    );
  }
}
