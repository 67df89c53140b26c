import { type ChunkName, DiskError, isBorrower } from '@smalti/core';
import { cacheAsVerified, isNameOf } from '@smalti/core/checkpoint';
import { run as runSteps, type Steps, TimeSlice } from '@smalti/core/steps';
import type { ChunkIndex, ChunkLocation } from '../chunk-index.ts';
import { type Environment, TURN_MS } from './environment.ts';
import type { IndexFiles } from './index-files.ts';

/**
 * Chunks at most this many bytes apart are read together, because reading the gap costs less than another
 * read.
 */
const MAX_GAP = 16 * 1024;
/** The maximum bytes in one read, unless a single chunk is larger. */
const MAX_RUN = 512 * 1024;

/** A response to a peer. Its chunks are read into its own buffers, which no other request shares. */
export interface PeerResponse {
  readonly allocate: (length: number) => Uint8Array;
}

/** A pending request for a chunk. */
interface ChunkRequest extends ChunkLocation {
  readonly name: ChunkName;
  readonly response: PeerResponse | undefined;
  readonly done: (bytes: Uint8Array | null) => void;
}

/** The bytes that were read, and their offset in the pack. */
interface ReadResult {
  readonly bytes: Uint8Array;
  readonly at: number;
  /** The hashes of the first chunks, if the disk has computed them. */
  readonly hashes: readonly string[] | undefined;
  readonly kept: (chunk: Uint8Array) => Uint8Array;
}

/**
 * Reads chunks, and verifies each against its name. Requests made in the same turn of the event loop are
 * coalesced if the chunks are close together in a pack: chunks are small, and neighbours are usually
 * requested together.
 */
export class ChunkReads {
  readonly #env: Environment;
  readonly #index: ChunkIndex;
  readonly #indexFiles: IndexFiles;
  #requests: ChunkRequest[] = [];
  #missingCallbacks: (() => void)[] = [];
  #isScheduled = false;

  constructor(env: Environment, index: ChunkIndex, indexFiles: IndexFiles) {
    this.#env = env;
    this.#index = index;
    this.#indexFiles = indexFiles;
  }

  /**
   * Reads a chunk. `done` receives null if the chunk is missing, damaged or unreadable. Only a damaged chunk
   * is removed from the index.
   */
  get(name: ChunkName, done: (bytes: Uint8Array | null) => void, response?: PeerResponse): void {
    const place = this.#index.get(name);
    if (place === null) {
      this.#missingCallbacks.push(() => done(null));
    } else {
      const { pack, at, length } = place;
      // Keep the file until this read has finished.
      pack.reading += 1;
      this.#requests.push({ name, pack, at, length, response, done });
    }
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#env.scheduler.endOfTurn(() => this.#startReads());
  }

  /**
   * Reads a chunk as {@link get} does, but synchronously. The index always points to a durable copy in an
   * open pack, because a chunk that is moved keeps its old location until the new copy is written. A failed
   * read is repeated once, because null makes the caller repair its state.
   */
  getNow(name: ChunkName): Uint8Array | null {
    const place = this.#index.get(name);
    const readNow = place?.pack.file.readNow?.bind(place.pack.file, place.at, place.length);
    if (place === null || readNow === undefined) return null;
    let bytes: Uint8Array;
    try {
      bytes = retryOnce(readNow);
    } catch (error) {
      this.#onReadFailed(name, place, error);
      return null;
    }
    if (this.#verify(name, place, bytes)) return bytes;
    this.#onReadFailed(name, place, null);
    return null;
  }

  #startReads(): void {
    const wanted = this.#requests;
    const missing = this.#missingCallbacks;
    this.#requests = [];
    this.#missingCallbacks = [];
    this.#isScheduled = false;
    for (const response of new Set(wanted.map((request) => request.response)))
      for (const run of groupIntoRuns(wanted.filter((request) => request.response === response)))
        this.#read(run);
    for (const notify of missing) notify();
  }

  #read(run: readonly ChunkRequest[]): void {
    const [{ pack, at, response }] = run as readonly [ChunkRequest];
    const length = endOf(run) - at;
    const isSparse = 2 * run.reduce((sum, chunk) => sum + chunk.length, 0) < length;
    const onRead = (error: DiskError | null, bytes: Uint8Array, hashes?: readonly string[]): void => {
      if (error !== null && run.length > 1) {
        // Retry each chunk separately, so that one unreadable sector does not lose the neighbouring chunks.
        for (const one of run) this.#read([one]);
        return;
      }
      pack.reading -= run.length;
      // Return views of the buffer, or copies if views would keep a mostly unused buffer alive.
      const kept = (chunk: Uint8Array): Uint8Array => (isSparse ? chunk.slice() : chunk);
      runSteps(this.#deliver(run, error === null ? { bytes, at, hashes, kept } : null, error), (thrown) => {
        // An exception from a caller's callback is a bug, and must not be swallowed.
        if (thrown !== null) throw thrown;
      });
    };
    const { hasher } = this.#env;
    const isOwnRead = pack.file.readHashedFor === pack.file.readAt;
    // A chunk for a peer seldom needs a hash: see `#verify`.
    if (response === undefined && pack.file.readHashed !== undefined && isOwnRead) {
      const ranges = run.map((chunk) => [chunk.at - at, chunk.at - at + chunk.length] as const);
      pack.file.readHashed(at, length, ranges, hasher, (error, found) =>
        onRead(error, found?.bytes, found?.hashes),
      );
      return;
    }
    const { crc32, sha256, sha256Hex = sha256 } = hasher;
    const mayLend = [pack.file.readAt, crc32, sha256Hex].every(isBorrower);
    // The chunks of a sparse run are copied, so the response need not keep a buffer for it.
    if (response === undefined || isSparse || !mayLend) pack.file.readAt(at, length, onRead);
    else pack.file.readAt(at, length, onRead, response.allocate(length));
  }

  /**
   * Verifies and delivers the chunks of one read. There can be hundreds, so the work is spread over several
   * event loop turns. The time is charged as background work, but this method never waits for the pacer: the
   * callers do that before they request more chunks.
   */
  *#deliver(run: readonly ChunkRequest[], found: ReadResult | null, error: Error | null): Steps<void> {
    const { clock, scheduler } = this.#env;
    const timeSlice = new TimeSlice(clock, scheduler, { ms: TURN_MS, most: MAX_RUN });
    for (const [i, one] of run.entries()) {
      const from = one.at - (found?.at ?? 0);
      const chunk = found?.kept(found.bytes.subarray(from, from + one.length)) ?? null;
      if (chunk !== null && found?.hashes?.[i] === one.name) cacheAsVerified(one.name, chunk);
      const isGood = chunk !== null && this.#verify(one.name, one, chunk, one.response !== undefined);
      if (!isGood) this.#onReadFailed(one.name, one, error);
      one.done(isGood ? chunk : null);
      if (!timeSlice.did(one.length)) continue;
      scheduler.pacer?.worked(timeSlice.elapsedMs);
      yield* timeSlice.rest();
    }
    scheduler.pacer?.worked(timeSlice.elapsedMs);
  }

  /**
   * A peer verifies the SHA-256 itself. To notice damage on this disk, the CRC of bytes that were verified
   * before is enough.
   */
  #verify(name: ChunkName, { length }: ChunkLocation, bytes: Uint8Array, isForPeer = false): boolean {
    if (bytes.length !== length) return false;
    const { hasher } = this.#env;
    const crc = isForPeer ? hasher.crc32(bytes) : undefined;
    const isGood = (crc !== undefined && this.#index.hasCrc(name, crc)) || isNameOf(name, bytes, hasher);
    if (isGood) this.#index.markVerified(name, crc);
    return isGood;
  }

  /**
   * Handles wrong bytes (`error` is null) or a failed read. An I/O error may pass, so it is no evidence of
   * damage.
   */
  #onReadFailed(name: ChunkName, place: ChunkLocation, error: unknown): void {
    const { logger, meter, disk } = this.#env;
    const fields = { file: `${disk.location}/${place.pack.file.path}`, offset: place.at, part: name, error };
    const isPackLost = error instanceof DiskError && error.code === 'missing';
    const isDamage = error === null || isPackLost;
    if (!(/* mark: read-error-is-no-damage */ isDamage)) {
      if (this.#index.setUnreadable(name, place))
        logger.warn('a checkpoint chunk cannot be read at the moment', fields);
      return;
    }
    this.#index.removeDamaged(name, place, isPackLost);
    this.#indexFiles.distrust(place.pack);
    meter.count('chunks.damaged_parts');
    logger.warn('a checkpoint chunk is damaged, and must be fetched again', fields);
  }
}

function retryOnce(read: () => Uint8Array): Uint8Array {
  try {
    return read();
  } catch {
    return read();
  }
}

/** Groups requests into runs that can be read together, in disk order. */
function groupIntoRuns(wanted: readonly ChunkRequest[]): readonly (readonly ChunkRequest[])[] {
  const inOrder = [...wanted].sort((a, b) => a.pack.number - b.pack.number || a.at - b.at);
  const runs: ChunkRequest[][] = [];
  let run: ChunkRequest[] = [];
  let end = 0;
  for (const one of inOrder) {
    const [first] = run;
    const together =
      first !== undefined &&
      first.pack === one.pack &&
      one.at - end <= MAX_GAP &&
      one.at + one.length - first.at <= MAX_RUN;
    if (!together) {
      run = [];
      runs.push(run);
      end = 0;
    }
    run.push(one);
    end = Math.max(end, one.at + one.length);
  }
  return runs;
}

function endOf(run: readonly ChunkRequest[]): number {
  return run.reduce((end, { at, length }) => Math.max(end, at + length), 0);
}
