import type { Clock, DiskCallback, DiskFile, Logger, Timer } from '@smalti/core';
import { forwardingTo } from '@smalti/core/internal';

const SAMPLE_EVERY_MS = 1_000;
/** Samples are counted instead of time, so that a pause of the process does not look like a hung disk. */
const MAX_IDLE_SAMPLES = 10;

/**
 * Notices that a start waits for its data directory without progress, and warns once. After the start, the
 * group detects stalls.
 */
export class StartWatch {
  readonly #directory: string;
  readonly #logger: Logger;
  #clock: Pick<Clock, 'setTimer'> | null;
  #timer: Timer | null = null;
  #pendingCount = 0;
  #idleSamples = 0;
  #hasWarned = false;

  /** @param clock is null for a node on virtual time, which is not watched. */
  constructor(directory: string, clock: Pick<Clock, 'setTimer'> | null, logger: Logger) {
    this.#directory = directory;
    this.#clock = directory === '' ? null : clock;
    this.#logger = logger;
  }

  get isStalled(): boolean {
    return this.#idleSamples >= MAX_IDLE_SAMPLES;
  }

  recordProgress(): void {
    this.#idleSamples = 0;
  }

  /** Watches work that waits only for the directory. Returns the same promise. */
  during<T>(work: Promise<T>): Promise<T> {
    if (this.#clock === null) return work;
    this.#beginOperation();
    const end = (): void => this.#endOperation();
    work.then(end, end);
    return work;
  }

  /** Watches one call of a disk. Pass the result to that call instead of `done`. */
  track<T>(done: DiskCallback<T>): DiskCallback<T> {
    if (this.#clock === null) return done;
    this.#beginOperation();
    return (error, value) => {
      this.#endOperation();
      done(error, value);
    };
  }

  /** Returns a file whose calls are watched until the start ends. */
  trackFile(file: DiskFile): DiskFile {
    if (this.#clock === null) return file;
    const readAt = forwardingTo<DiskFile['readAt']>([file.readAt], (offset, length, done, ...target) =>
      file.readAt(offset, length, this.track(done), ...target),
    );
    return {
      get path() {
        return file.path;
      },
      ...(file.readNow && { readNow: file.readNow.bind(file) }),
      ...(file.park && { park: file.park.bind(file) }),
      readAt,
      ...(file.readHashed && {
        readHashedFor: file.readHashedFor === file.readAt ? readAt : undefined,
        readHashed: (offset, length, ranges, hasher, done) =>
          file.readHashed?.(offset, length, ranges, hasher, this.track(done)),
      }),
      writeAt: (offset, bytes, done) => file.writeAt(offset, bytes, this.track(done)),
      writeAndSync: forwardingTo<DiskFile['writeAndSync']>([file.writeAndSync], (offset, bytes, done) =>
        file.writeAndSync(offset, bytes, this.track(done)),
      ),
      sync: (done) => file.sync(this.track(done)),
      allocate: (length, done) => file.allocate(length, this.track(done)),
      truncate: (length, done) => file.truncate(length, this.track(done)),
      size: (done) => file.size(this.track(done)),
      close: (done) => file.close(this.track(done)),
    };
  }

  close(): void {
    this.#clock = null;
    this.#timer?.cancel();
    this.recordProgress();
  }

  #beginOperation(): void {
    if (this.#pendingCount++ === 0) this.#scheduleSample();
  }

  #endOperation(): void {
    this.recordProgress();
    if (--this.#pendingCount === 0) this.#timer?.cancel();
  }

  #scheduleSample(): void {
    this.#timer = this.#clock?.setTimer(SAMPLE_EVERY_MS, () => this.#checkForStall()) ?? null;
  }

  #checkForStall(): void {
    this.#idleSamples++;
    this.#scheduleSample();
    if (!this.isStalled || this.#hasWarned) return;
    this.#hasWarned = true;
    this.#logger.warn(
      `startup is waiting for the data directory ${this.#directory}, and has made no progress for ` +
        `${(MAX_IDLE_SAMPLES * SAMPLE_EVERY_MS) / 1_000} s: check its disk or mount, and whether the application has filled ` +
        "Node's thread pool. Startup continues when the calls complete",
    );
  }
}
