import { createHash } from 'node:crypto';
import { type AnyStateMachine, isSnapshotStateMachine, SmaltiError, type Snapshot } from '@smalti/core';
import { type AnyGroup, isKeyspace, type NodeService } from '@smalti/node/internal';
import { clearTimeout, nextTurn, performance, setTimeout } from '@smalti/platform-node/internal';

/** A digest of the whole state after the entry at that index was applied. */
export interface Digest {
  readonly index: number;
  readonly sha256: string;
}

/** A digest that callers wait for, or that is being computed. */
interface PendingDigest {
  callers: number;
  /** The running computation. It is set from the moment the index is applied until the digest is known. */
  work: Promise<Digest> | null;
}

/** The maximum numbers of cached digests and of pending indices. */
const MAX_CACHED_DIGESTS = 256;
const MAX_PENDING = 256;
/** Digests that are requested without an index use at most 1/`TIME_SHARE_DIVISOR` of the time. */
const TIME_SHARE_DIVISOR = 10;

/**
 * A custom state machine's snapshot is hashed in batches of this many items, and in time slices of this
 * length.
 */
const BATCH_ITEMS = 64;
const SLICE_MS = 4;

/** Computes digests of the state, one at a time and once per index. */
export class Digests {
  readonly #service: NodeService;
  readonly #cache = new Map<number, Digest>();
  readonly #pending = new Map<number, PendingDigest>();
  #digestInProgress: Promise<Digest | null> | null = null;
  #newestDigest: Digest | null = null;
  /** The earliest start time for the next digest that was requested without an index. */
  #nextStartAt = 0;
  #workQueue: Promise<unknown> = Promise.resolve();

  constructor(service: NodeService) {
    this.#service = service;
  }

  /**
   * Returns a digest of the current state, or null if there is no group or the state machine has no
   * snapshots. If digests take long, the result may be for a slightly older state, which its `index`
   * identifies.
   */
  latest(): Promise<Digest | null> {
    this.#digestInProgress ??= this.#digestCurrentState().finally(() => {
      this.#digestInProgress = null;
    });
    return this.#digestInProgress;
  }

  /**
   * Waits until `index` is applied, and returns the digest at exactly that index. A caller that times out can
   * retry: a computation that has started, or that other callers wait for, continues.
   *
   * @throws SmaltiError `INDEX_PASSED`, `TIMEOUT`, `OVERLOADED`, `GROUP_CLOSED`; `BAD_OPTION` if the state
   * machine has no snapshots.
   */
  async at(group: AnyGroup, index: number, timeoutMs: number): Promise<Digest> {
    const known = this.#cache.get(index);
    if (known !== undefined) return known;
    if (this.#pending.size >= MAX_PENDING && !this.#pending.has(index)) {
      throw new SmaltiError(
        'OVERLOADED',
        `too many digest requests: ${MAX_PENDING} other indices are already pending`,
      );
    }
    const until = performance.now() + timeoutMs;
    const pending = this.#getOrCreatePending(index);
    pending.callers += 1;
    try {
      // The first caller starts the computation for all callers. After that, the state machine may move past
      // the index.
      const begin = () => ({ work: this.#startDigest(index) });
      const work = pending.work ?? (await group.at(index, begin, { timeoutMs })).work;
      return await withTimeout(
        work,
        until,
        `timed out after ${timeoutMs} ms waiting for the digest at index ${index}`,
      );
    } catch (error) {
      throw error instanceof SmaltiError ? withTrouble(error, group) : error;
    } finally {
      pending.callers -= 1;
      this.#dropIfUnused(index, pending);
    }
  }

  async #digestCurrentState(): Promise<Digest | null> {
    for (;;) {
      const { group } = this.#service;
      if (group === null || !isSnapshotStateMachine(this.#service.machine)) return null;
      const index = group.status().applied.index;
      const known = this.#cache.get(index);
      if (known !== undefined) return known;
      if (this.#newestDigest !== null && performance.now() < this.#nextStartAt) return this.#newestDigest;
      try {
        return await group.at(index, () => this.#startDigest(index));
      } catch (error) {
        if (!(error instanceof SmaltiError)) throw error;
        // Another entry was applied in between, so retry at the new index.
        if (error.code !== 'INDEX_PASSED') throw withTrouble(error, group);
      }
    }
  }

  #getOrCreatePending(index: number): PendingDigest {
    const pending = this.#pending.get(index) ?? { callers: 0, work: null };
    this.#pending.set(index, pending);
    return pending;
  }

  #dropIfUnused(index: number, { callers, work }: PendingDigest): void {
    if (callers === 0 && work === null) this.#pending.delete(index);
  }

  /**
   * Takes a snapshot of the state and queues the computation of its digest. The state machine must be at
   * exactly `index`.
   */
  #startDigest(index: number): Promise<Digest> {
    const pending = this.#getOrCreatePending(index);
    if (pending.work !== null) return pending.work;
    const capture = takeSnapshot(this.#service);
    pending.work = this.#enqueue(async () => ({ index, sha256: await capture.digest() }))
      .then((digest) => this.#addToCache(digest))
      .finally(() => {
        capture.release();
        pending.work = null;
        this.#dropIfUnused(index, pending);
      });
    return pending.work;
  }

  /** Runs computations one at a time, because concurrent ones would only block the event loop longer. */
  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#workQueue.then(async () => {
      const began = performance.now();
      try {
        return await work();
      } finally {
        const ended = performance.now();
        this.#nextStartAt = ended + (TIME_SHARE_DIVISOR - 1) * (ended - began);
      }
    });
    this.#workQueue = result.catch(() => {});
    return result;
  }

  #addToCache(digest: Digest): Digest {
    this.#cache.set(digest.index, digest);
    if (this.#newestDigest === null || digest.index > this.#newestDigest.index) this.#newestDigest = digest;
    for (const oldest of this.#cache.keys()) {
      if (this.#cache.size <= MAX_CACHED_DIGESTS) break;
      this.#cache.delete(oldest);
    }
    return digest;
  }
}

/** Takes a snapshot of a node's state machine in O(1). */
function takeSnapshot(service: NodeService): { digest(): Promise<string>; release(): void } {
  if (isKeyspace(service.machine)) return service.machine.capture();
  const machine: AnyStateMachine = service.checkedMachine;
  if (!isSnapshotStateMachine(machine)) {
    const text = `the state machine ${machine.descriptor.name} has no snapshots, so its state has no digest`;
    throw new SmaltiError('BAD_OPTION', text);
  }
  const snapshot = machine.createSnapshot(service.group?.status().machineVersion.inForce ?? 1);
  return { digest: () => computeDigest(snapshot), release: () => snapshot.release() };
}

async function computeDigest(snapshot: Snapshot): Promise<string> {
  const hash = createHash('sha256');
  let sliceEnd = performance.now() + SLICE_MS;
  for (let at = 0; at < snapshot.length; at += BATCH_ITEMS) {
    for (const { key, value } of snapshot.items(at, Math.min(at + BATCH_ITEMS, snapshot.length)))
      hash.update(`${key.length} ${value.length} `).update(key).update(value);
    if (performance.now() < sliceEnd) continue;
    await nextTurn();
    sliceEnd = performance.now() + SLICE_MS;
  }
  return hash.digest('hex');
}

/** @throws SmaltiError `TIMEOUT` if `performance.now()` reaches `until` first. */
function withTimeout<T>(work: Promise<T>, until: number, text: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = (): void => reject(new SmaltiError('TIMEOUT', text));
    const timer = setTimeout(late, Math.max(until - performance.now(), 0));
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/**
 * The error takes the place of the whole status, so it must carry `trouble`, which names a failed entry, or
 * explains why a repair is waiting.
 */
function withTrouble(error: SmaltiError, group: AnyGroup): SmaltiError {
  const { code, message, retryable, outcome } = error;
  if (code !== 'DIVERGED' && code !== 'MACHINE_FAILED') return error;
  return new SmaltiError(code, group.status().trouble ?? message, { retryable, outcome });
}
