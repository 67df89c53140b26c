import { DiskError, type DiskFile, invariant, type StoreIdentity } from '@smalti/core';
import {
  abandon,
  allocate,
  close,
  open,
  run,
  type Steps,
  sync,
  syncDirectory,
  unlink,
  writeAndSync,
} from '@smalti/core/steps';
import { SECTOR_BYTES } from '../format/sector.ts';
import { segmentName, segmentSalt } from '../format/segment-name.ts';
import { segmentBytesOf } from '../options.ts';
import type { Environment } from './environment.ts';

/** An open segment file. */
export interface Segment {
  readonly number: number;
  readonly file: DiskFile;
  readonly salt: number;
  /** The allocated size. */
  bytes: number;
  /** The number of sectors written. */
  sectors: number;
  /** The number of reads in flight. The file stays open until they finish. */
  readers: number;
  /** True once the segment has been removed from the directory. */
  dropped: boolean;
}

/**
 * Segments are allocated and synced in pieces of this size, so that a concurrent log sync need not wait for a
 * whole segment.
 */
const PIECE_BYTES = 1024 * 1024;
/**
 * The pause between allocating two pieces, while no write needs the segment. All nodes of a group preallocate
 * at the same time, and the pause spreads out that I/O.
 */
const PIECE_PAUSE_MS = 100;

/** Preallocates, hands out and removes the segments of a store. */
export class SegmentFiles {
  readonly #env: Environment;
  readonly #segments: Segment[];
  #nextNumber: number;
  #preparedSegment: Segment | null = null;
  #isPreparing = false;
  /** True if a caller is waiting for the segment that is being prepared. */
  #isAwaited = false;
  /** Ends the current pause between two pieces. Null if there is no pause. */
  #endPause: (() => void) | null = null;
  /** Segments queued for removal. The first one is being removed. */
  readonly #removalQueue: Segment[] = [];
  #diskError: DiskError | null = null;
  #isStopped = false;
  #waiters: (() => void)[] = [];

  /** `segments` must be in log order. Numbers from `nextNumber` upwards must never have been used. */
  constructor(env: Environment, segments: readonly Segment[], nextNumber: number) {
    this.#env = env;
    this.#segments = [...segments];
    this.#nextNumber = nextNumber;
  }

  /** The segment that new batches are written to. */
  get current(): Segment {
    const current = this.#segments.at(-1);
    invariant(current !== undefined, 'there is a segment to write');
    return current;
  }

  get oldest(): Segment {
    return this.#segments[0] ?? this.current;
  }

  /** The total size of all segments, excluding the preallocated next one. */
  get bytes(): number {
    return this.#segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get count(): number {
    return this.#segments.length;
  }

  /** True while segments are being created, removed or read. */
  get busy(): boolean {
    return (
      this.#isPreparing || this.#removalQueue.length > 0 || this.#segments.some(({ readers }) => readers > 0)
    );
  }

  get(number: number): Segment {
    const found = this.#segments.find((segment) => segment.number === number);
    invariant(found !== undefined, `segment ${number} is open`);
    return found;
  }

  /**
   * Starts to preallocate the next segment, unless preallocation has already started. Never throws: `take`
   * reports any failure.
   */
  prepare(): void {
    if (this.#preparedSegment !== null || this.#isPreparing || this.#isStopped) return;
    this.#isPreparing = true;
    this.#diskError = null;
    this.#isAwaited = false;
    const number = this.#nextNumber++;
    const nextPiece = (made: number): Steps<number> => this.#nextPiece(made);
    run(
      createSegment(this.#env, number, segmentBytesOf(this.#env.options, number), nextPiece),
      (error, segment) => {
        this.#isPreparing = false;
        if (error instanceof DiskError) this.#diskError = error;
        else if (segment !== undefined) this.#preparedSegment = segment;
        this.#wake();
      },
    );
  }

  /**
   * Returns the size of the next piece when it is due. A waiting write gets the rest at once: each piece
   * takes several event loop turns, and a busy leader would mistake dozens of them for a stalled disk.
   */
  *#nextPiece(made: number): Steps<number> {
    yield* this.#pause(made);
    return this.#isAwaited ? Number.POSITIVE_INFINITY : PIECE_BYTES;
  }

  /**
   * Pauses the preallocation, but only while it is well ahead: the bytes allocated so far (`made`) must
   * exceed twice the bytes written to the current segment. This way the next segment is ready in time.
   */
  *#pause(made: number): Steps<void> {
    if (this.#isAwaited || made <= 2 * this.current.sectors * SECTOR_BYTES) return;
    yield (resume) => {
      const timer = this.#env.clock.setTimer(PIECE_PAUSE_MS, () => this.#endPause?.());
      this.#endPause = () => {
        this.#endPause = null;
        timer.cancel();
        resume(null, undefined);
      };
    };
  }

  /** Has the rest of the next segment allocated at once, because a caller is waiting for it. */
  #stopPausing(): void {
    this.#isAwaited = true;
    this.#endPause?.();
  }

  /**
   * Takes an empty segment of at least `bytes` bytes.
   * @throws DiskError if there is no space for it.
   */
  *take(bytes: number): Steps<Segment> {
    const segment = yield* this.ensureAhead(bytes);
    this.#preparedSegment = null;
    return segment;
  }

  /**
   * Waits until a segment of at least `bytes` bytes is ready.
   * @throws DiskError if there is no space for it.
   */
  *ensureAhead(bytes: number): Steps<Segment> {
    for (;;) {
      this.prepare();
      while (this.#isPreparing) {
        this.#stopPausing();
        yield* this.#waitForChange();
      }
      if (this.#isStopped) throw new DiskError('closed', '', 'the store is closed');
      if (this.#diskError !== null) throw this.#diskError;
      const segment = this.#preparedSegment;
      if (segment !== null && segment.bytes >= bytes) return segment;
      if (segment !== null) yield* this.#extend(segment, bytes);
    }
  }

  /**
   * Grows the prepared segment. Other callers must wait meanwhile, because a caller that took the segment
   * might discard and close it.
   */
  *#extend(segment: Segment, bytes: number): Steps<void> {
    const whole = Math.ceil(bytes / SECTOR_BYTES) * SECTOR_BYTES;
    this.#isPreparing = true;
    try {
      yield* allocate(segment.file, whole);
      yield* this.#syncOrDrop(segment);
      segment.bytes = whole;
    } finally {
      this.#isPreparing = false;
      this.#wake();
    }
  }

  /**
   * Syncs the segment, or discards it on failure: after a failed fsync, no later fsync makes the file's new
   * length durable.
   */
  *#syncOrDrop(segment: Segment): Steps<void> {
    try {
      yield* sync(segment.file);
    } catch (error) {
      this.#preparedSegment = null;
      yield* abandonSegment(this.#env, segment.file, segmentName(segment.number));
      throw error;
    }
  }

  /**
   * Tests for free space by writing `bytes` zeros to the next segment, which is already zero-filled. The test
   * is needed because, on a copy-on-write file system, preallocation does not guarantee that a write
   * succeeds.
   *
   * @throws DiskError if there is no space.
   */
  *probeSpace(bytes: number): Steps<void> {
    const segment = yield* this.ensureAhead(bytes);
    this.#isPreparing = true;
    try {
      yield* writeAndSync(segment.file, 0, new Uint8Array(bytes));
    } finally {
      this.#isPreparing = false;
      this.#wake();
    }
  }

  /** Makes a segment the current one. Its header must already be durable. */
  begin(segment: Segment): void {
    this.#segments.push(segment);
    this.prepare();
  }

  /** Removes a segment that was taken but whose header could not be written. */
  *discard(segment: Segment): Steps<void> {
    yield* close(segment.file);
    yield* unlink(this.#env.disk, segmentName(segment.number));
    yield* syncDirectory(this.#env.disk);
  }

  /**
   * Removes the oldest segment in the background. The segment must hold no live entries of any group's log.
   */
  dropOldest(): void {
    const segment = this.#segments.shift();
    invariant(segment !== undefined && this.#segments.length > 0, 'the current segment stays');
    this.#removalQueue.push(segment);
    if (this.#removalQueue.length === 1) run(this.#removeUnneeded(), () => this.#wake());
  }

  /** Keeps a segment's file open while it is read. */
  hold(segment: Segment): void {
    segment.readers += 1;
  }

  release(segment: Segment): void {
    segment.readers -= 1;
    this.#closeUnused(segment);
    this.#wake();
  }

  /** Stops preparing segments, waits for all I/O in flight, and closes all files. */
  *close(): Steps<void> {
    this.#isStopped = true;
    this.#stopPausing();
    while (this.busy) yield* this.#waitForChange();
    for (const { file } of this.#segments) yield* close(file);
    const ready = this.#preparedSegment;
    this.#preparedSegment = null;
    if (ready !== null) {
      yield* close(ready.file);
      yield* unlink(this.#env.disk, segmentName(ready.number));
    }
  }

  /**
   * Removes segments one at a time: each unlink blocks the disk's thread while space is reclaimed, and log
   * writes need it too.
   */
  *#removeUnneeded(): Steps<void> {
    for (let segment = this.#removalQueue[0]; segment !== undefined; segment = this.#removalQueue[0]) {
      try {
        yield* unlink(this.#env.disk, segmentName(segment.number));
        if (this.#removalQueue.length === 1) yield* syncDirectory(this.#env.disk);
      } catch (error) {
        // A failed removal only wastes space: the next start removes the leftover file.
        this.#env.logger.warn('an old segment could not be removed', { error });
      }
      segment.dropped = true;
      if (segment.readers === 0) yield* abandon(segment.file);
      this.#removalQueue.shift();
    }
  }

  #closeUnused(segment: Segment): void {
    if (segment.dropped && segment.readers === 0) segment.file.close(() => {});
  }

  *#waitForChange(): Steps<void> {
    yield (resume) => this.#waiters.push(() => resume(null, undefined));
  }

  #wake(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) waiter();
  }
}

/**
 * Creates a zero-filled segment, and makes both the file and its directory entry durable.
 *
 * @param nextPiece runs between two pieces, with the number of bytes allocated so far, and returns the size
 * of the next one.
 * @throws DiskError after removing the partial file.
 */
export function* createSegment(
  env: Environment,
  number: number,
  bytes: number,
  nextPiece?: (made: number) => Steps<number>,
): Steps<Segment> {
  const name = segmentName(number);
  const file = yield* open(env.disk, name, 'create');
  try {
    for (let length = 0, piece = PIECE_BYTES; length < bytes;) {
      length = Math.min(bytes, length + piece);
      yield* allocate(file, length);
      yield* sync(file);
      if (nextPiece !== undefined && length < bytes) piece = yield* nextPiece(length);
    }
    yield* syncDirectory(env.disk);
  } catch (error) {
    yield* abandonSegment(env, file, name);
    throw error;
  }
  return toSegment(env, number, file, bytes);
}

/** Creates the `Segment` for an open file. */
export function toSegment(
  env: Pick<Environment, 'hasher'> & { readonly identity: StoreIdentity },
  number: number,
  file: DiskFile,
  bytes: number,
): Segment {
  const salt = segmentSalt(env.identity, number, env.hasher);
  return {
    number,
    file,
    salt,
    bytes: bytes - (bytes % SECTOR_BYTES),
    sectors: 0,
    readers: 0,
    dropped: false,
  };
}

function* abandonSegment(env: Environment, file: DiskFile, name: string): Steps<void> {
  try {
    yield* close(file);
    yield* unlink(env.disk, name);
  } catch (error) {
    env.logger.warn('a partly created file could not be removed', { file: name, error });
  }
}
