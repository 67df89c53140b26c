import {
  type ArchivedChunks,
  type ChunkArchive,
  type ChunkName,
  type ChunkRead,
  type ClusterId,
  onAbort,
  SmaltiError,
} from '@smalti/core';
import type { ArchiveBackoff } from './archive-backoff.ts';
import type { SessionContext } from './context.ts';
import type { MissingChunks } from './missing-chunks.ts';

const MAX_READS = 8;
const MAX_READ_BYTES = 1024 * 1024;
/**
 * If the archive does not respond for this long, its chunks are requested from peers instead. The timeout is
 * at least two election timeouts.
 */
const MIN_TIMEOUT_MS = 2_000;
/**
 * Requests to peers are held back for at most this long while the archive's index loads, even if the loading
 * makes progress.
 */
const MAX_HOLD_MS = 10_000;
/** An archive that delivers less than this during `RATE_PERIOD_MS` of reading is suspended. */
const MIN_BYTES_PER_SECOND = 1024 * 1024;
const RATE_PERIOD_MS = 5_000;
/**
 * The archive's index grows with the state. So a node that already has a checkpoint loads the index for a
 * state of at least this size only after it has fetched `DEFERRED_SHARE` of the state from peers.
 */
const MIN_DEFERRED_BYTES = 64 * 1024 * 1024;
const DEFERRED_SHARE = 1 / 32;

/** A request to the archive. `outcome` is set when it settles, and handled in the next poll. */
interface Task<T> {
  readonly startedAt: number;
  readonly abort: AbortController;
  outcome: { readonly value: T } | { readonly error: unknown } | null;
}

/**
 * Fetches chunks from the checkpoint archive. It is polled before the `ChunkFetcher` and takes every wanted
 * chunk that the archive has, so peers are asked only for the rest. A chunk that the archive fails to deliver
 * in time is requested from the peers instead.
 */
export class ArchiveFetcher {
  readonly #archive: ChunkArchive;
  readonly #backoff: ArchiveBackoff;
  readonly #bytesPerRead: number;
  /** The checkpoint for which the archive's index was requested. */
  #root: ChunkName | null = null;
  #indexTask: Task<ArchivedChunks> | null = null;
  /**
   * When the loading of the archive's index last made progress, or null if it has made progress since the
   * last poll.
   */
  #indexProgressAt: number | null = null;
  /** True if the session began with the peers. They are then never held back for the index. */
  #wasIndexDeferred = false;
  #archiveIndex: ArchivedChunks | null = null;
  /** The chunks that were taken from the fetch plan, but not requested yet. */
  readonly #queue = new Set<ChunkName>();
  readonly #reads = new Map<ChunkRead, Task<readonly (Uint8Array | null)[]>>();
  /** The chunks that the archive failed to deliver. Only peers are asked for them. */
  readonly #failedChunks = new Set<ChunkName>();
  #deliveredAt = Number.NEGATIVE_INFINITY;
  #polledAt = 0;
  /** For the current rate period: how long reads were in flight, and how many bytes they delivered. */
  #ratePeriod = { ms: 0, bytes: 0 };

  /**
   * @param windowBytes the session's memory limit. The responses in flight, including the unneeded bytes
   * between chunks, use at most a quarter of it.
   */
  constructor(archive: ChunkArchive, backoff: ArchiveBackoff, windowBytes: number) {
    this.#archive = archive;
    this.#backoff = backoff;
    this.#bytesPerRead = Math.min(MAX_READ_BYTES, windowBytes / 4 / MAX_READS);
  }

  /** Returns the milliseconds since the archive last delivered a chunk. */
  idleMs(now: number): number {
    return now - this.#deliveredAt;
  }

  /** @param isServed is true while the peers can deliver the wanted chunks. */
  poll(missingChunks: MissingChunks, isServed: boolean, cx: SessionContext): void {
    const now = cx.clock.now();
    if (this.#root !== missingChunks.anchor.root) {
      this.close();
      this.#root = missingChunks.anchor.root;
      this.#archiveIndex = null;
    }
    this.#finishIndexLoad(missingChunks, cx);
    this.#finishReads(missingChunks, cx);
    // Wait for the checkpoint's root chunk, which comes from a peer and identifies the cluster.
    if (missingChunks.root === null || this.#backoff.isSuspended(now)) return;
    for (const name of this.#failedChunks) if (!missingChunks.needs(name)) this.#failedChunks.delete(name);
    if (this.#archiveIndex !== null) this.#startReads(this.#archiveIndex, missingChunks, cx);
    else if (this.#indexTask === null && isServed && mayLackLittle(missingChunks, cx))
      this.#wasIndexDeferred = true;
    else this.#loadIndex(missingChunks.root.cluster, missingChunks, cx);
  }

  /** Aborts all requests. */
  close(): void {
    for (const task of [this.#indexTask, ...this.#reads.values()]) task?.abort.abort();
    this.#indexTask = null;
    this.#reads.clear();
    this.#queue.clear();
  }

  /**
   * Loads the archive's index. While the loading makes progress, no chunk is requested from peers, unless the
   * load was deferred.
   */
  #loadIndex(cluster: ClusterId, missingChunks: MissingChunks, cx: SessionContext): void {
    const now = cx.clock.now();
    if (this.#indexTask === null) {
      if (missingChunks.wanted === 0) return;
      const { root } = missingChunks.anchor;
      const progress = (): void => {
        this.#indexProgressAt = null;
      };
      progress();
      this.#indexTask = startTask(cx, (signal) => this.#archive.open(cluster, root, signal, progress));
    }
    this.#indexProgressAt ??= now;
    const until = Math.min(this.#indexProgressAt + timeoutMs(cx), this.#indexTask.startedAt + MAX_HOLD_MS);
    if (now < until && !this.#wasIndexDeferred) {
      this.#fillQueue(missingChunks, () => true);
      cx.wakeAfter(until - now);
    } else this.#releaseQueue(missingChunks);
  }

  #finishIndexLoad(missingChunks: MissingChunks, cx: SessionContext): void {
    const outcome = this.#indexTask?.outcome ?? null;
    if (outcome === null) return;
    this.#indexTask = null;
    this.#releaseQueue(missingChunks);
    if ('value' in outcome) this.#archiveIndex = outcome.value;
    else this.#suspend(messageOf(outcome.error), missingChunks, cx);
  }

  #startReads(chunks: ArchivedChunks, missingChunks: MissingChunks, cx: SessionContext): void {
    this.#fillQueue(missingChunks, (name) => !this.#failedChunks.has(name) && chunks.has(name));
    const free = missingChunks.full ? 0 : MAX_READS - this.#reads.size;
    if (free > 0 && this.#queue.size > 0) {
      for (const read of chunks.plan(this.#queue, this.#bytesPerRead).slice(0, free)) {
        for (const name of read.names) this.#queue.delete(name);
        const task = startTask(cx, (signal) => read.run(signal));
        this.#reads.set(read, task);
      }
    }
    const [oldest] = this.#reads.values();
    if (oldest !== undefined) cx.wakeAfter(Math.max(1, oldest.startedAt + timeoutMs(cx) - cx.clock.now()));
  }

  #finishReads(missingChunks: MissingChunks, cx: SessionContext): void {
    const now = cx.clock.now();
    if (this.#reads.size > 0) this.#ratePeriod.ms += now - this.#polledAt;
    this.#polledAt = now;
    for (const [read, { startedAt, abort, outcome }] of this.#reads) {
      if (outcome === null && now - startedAt < timeoutMs(cx)) continue;
      this.#reads.delete(read);
      if (outcome === null) {
        abort.abort();
        this.#fail(read.names, `timed out after ${timeoutMs(cx)} ms`, missingChunks, cx);
      } else if ('error' in outcome) this.#fail(read.names, outcome.error, missingChunks, cx);
      else this.#acceptChunks(read, outcome.value, missingChunks, cx);
    }
    if (this.#ratePeriod.ms < RATE_PERIOD_MS) return;
    const rate = Math.round((1_000 * this.#ratePeriod.bytes) / this.#ratePeriod.ms);
    this.#ratePeriod = { ms: 0, bytes: 0 };
    if (rate < MIN_BYTES_PER_SECOND) this.#suspend(`it delivers only ${rate} bytes/s`, missingChunks, cx);
  }

  #acceptChunks(
    { names }: ChunkRead,
    chunks: readonly (Uint8Array | null)[],
    missingChunks: MissingChunks,
    cx: SessionContext,
  ): void {
    const bad: ChunkName[] = [];
    for (const [i, name] of names.entries()) {
      const bytes = chunks[i] ?? null;
      if (bytes === null || missingChunks.arrived(name, bytes) === 'damaged') bad.push(name);
      else this.#ratePeriod.bytes += bytes.length;
    }
    if (bad.length < names.length) {
      this.#deliveredAt = cx.clock.now();
      this.#backoff.succeeded();
    }
    if (bad.length > 0) this.#fail(bad, `chunk ${bad[0]} is corrupt or missing`, missingChunks, cx);
  }

  #fail(names: readonly ChunkName[], error: unknown, missingChunks: MissingChunks, cx: SessionContext): void {
    for (const name of names) {
      this.#failedChunks.add(name);
      missingChunks.requeue(name);
    }
    const reason = messageOf(error);
    const isPermanent = error instanceof SmaltiError && !error.retryable;
    if (isPermanent || this.#backoff.failed()) this.#suspend(reason, missingChunks, cx);
    else cx.logger.warn('a read from the archive failed: fetching those chunks from peers', { reason });
  }

  #suspend(reason: string, missingChunks: MissingChunks, cx: SessionContext): void {
    const retryAfterMs = this.#backoff.suspend(cx.clock.now());
    cx.logger.warn('the archive is not usable: fetching from peers', { reason, retryAfterMs });
    for (const { names } of this.#reads.keys()) for (const name of names) missingChunks.requeue(name);
    this.#releaseQueue(missingChunks);
    this.#ratePeriod = { ms: 0, bytes: 0 };
    this.close();
  }

  #fillQueue(missingChunks: MissingChunks, may: (name: ChunkName) => boolean): void {
    const all = Number.POSITIVE_INFINITY;
    for (const name of missingChunks.pick(all, all, may)) this.#queue.add(name);
  }

  #releaseQueue(missingChunks: MissingChunks): void {
    for (const name of this.#queue) missingChunks.requeue(name);
    this.#queue.clear();
  }
}

/**
 * Starts a task. The task ends as soon as it is aborted, even if `work` ignores the signal, because the
 * runtime limits a session's pending tasks.
 */
function startTask<T>(cx: SessionContext, work: (signal: AbortSignal) => Promise<T>): Task<T> {
  const task: Task<T> = { startedAt: cx.clock.now(), abort: new AbortController(), outcome: null };
  const { signal } = task.abort;
  const aborted = new Promise<void>((resolve) => onAbort([signal], () => resolve()));
  const run = async (): Promise<void> => {
    try {
      task.outcome = { value: await work(signal) };
    } catch (error) {
      task.outcome = { error };
    }
  };
  cx.start(() => Promise.race([run(), aborted]), 'archive');
  return task;
}

function mayLackLittle({ bytes: { total }, fetchedBytes }: MissingChunks, cx: SessionContext): boolean {
  if (total < MIN_DEFERRED_BYTES || fetchedBytes >= total * DEFERRED_SHARE) return false;
  return cx.snapshots?.manifests().some(({ agreed }) => agreed) === true;
}

function timeoutMs(cx: SessionContext): number {
  return Math.max(MIN_TIMEOUT_MS, 2 * cx.timing.electionMs);
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
