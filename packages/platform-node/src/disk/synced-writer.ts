import * as fs from 'node:fs';

/**
 * The number of writes after which a second descriptor pays off. Most files are written and synced only once
 * or twice.
 */
const MIN_WRITES_FOR_DSYNC = 4;

/**
 * Makes durable writes through a second descriptor of the file, opened with `O_DSYNC`. Such a write takes one
 * system call and one round trip to the thread pool, where `write` and `fdatasync` take two. Such a write
 * syncs only its own bytes. This class is used only on Linux, because elsewhere the flag is weaker or
 * missing.
 */
export class SyncedWriter {
  readonly #mainDescriptor: number;
  #writeCount = 0;
  #dsyncDescriptor: number | null = null;
  #isOpening = false;
  #whenOpened: (() => void) | null = null;

  constructor(descriptor: number) {
    this.#mainDescriptor = descriptor;
  }

  /**
   * Starts a synced write, or returns false without writing if that is not possible. An error may come from
   * the write or the sync.
   */
  write(offset: number, bytes: Uint8Array, done: (error: Error | null) => void): boolean {
    const descriptor = this.#dsyncDescriptor;
    if (descriptor === null) {
      this.#writeCount += 1;
      if (this.#writeCount === MIN_WRITES_FOR_DSYNC && process.platform === 'linux') this.#open();
      return false;
    }
    const write = (at: number): void => {
      fs.write(descriptor, bytes, at, bytes.length - at, offset + at, (error, count) => {
        if (error) done(error);
        else if (at + count === bytes.length) done(null);
        else if (count === 0) done(new Error('no bytes could be written'));
        else write(at + count);
      });
    };
    write(0);
    return true;
  }

  /** Closes the second descriptor. No write may be in flight. */
  close(done: () => void): void {
    if (this.#isOpening) {
      this.#whenOpened = () => this.close(done);
      return;
    }
    const descriptor = this.#dsyncDescriptor;
    this.#dsyncDescriptor = null;
    if (descriptor === null) done();
    else fs.close(descriptor, () => done());
  }

  /**
   * Reopens the file through its descriptor, because the file may have been renamed. On failure, writes keep
   * using `write` and `fdatasync`.
   */
  #open(): void {
    this.#isOpening = true;
    fs.open(
      `/proc/self/fd/${this.#mainDescriptor}`,
      fs.constants.O_WRONLY | fs.constants.O_DSYNC,
      (error, descriptor) => {
        this.#isOpening = false;
        if (!error) this.#dsyncDescriptor = descriptor;
        this.#whenOpened?.();
      },
    );
  }
}
