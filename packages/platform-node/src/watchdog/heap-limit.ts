/*
 * This file limits the memory that one run of handlers may keep. V8 aborts the process at its heap limit, and
 * offers JavaScript no callback before that. So the run is measured at intervals.
 */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { processHeap } from '../heap.ts';
import { performance } from '../real-timers.ts';

// These three sizes are shares of the heap's limit.
/** A run may keep this much even in a crowded heap, as long as that is at most half of the free part. */
const MIN_KEPT_SHARE = 1 / 8;
/** A run forces a collection only after it has allocated this much. */
const MIN_GROWTH_SHARE = 1 / 32;
/** It forces a further full collection only after this much more. */
const MIN_REGROWTH_SHARE = 1 / 128;

/** No code fills the heap faster than this. */
const MAX_BYTES_PER_MS = 4 * 1024 * 1024;
/** Runs share a measurement for this long, so that a short run costs none. */
const SAMPLE_MS = 10;

interface HeapSize {
  /** The pages of the old generation. V8's limit counts their gaps too, which large rows leave. */
  readonly oldBytes: number;
  /** Adds the young objects, because a collection moves the live ones to the old generation. */
  readonly bytes: number;
}

type Collect = (options?: { readonly type: 'minor' }) => void;

let sample = { bytes: 0, at: Number.NEGATIVE_INFINITY };
/** Null if the runtime offers no collector. */
let collector: Collect | null | undefined;

/**
 * A run may keep a third of the heap that was free at its start, because a growing `Map` needs its old table
 * and one of twice that size. Garbage does not count: a collection must confirm each excess.
 */
export class HeapLimit {
  /** Once true, it stays true. */
  isExceeded = false;
  /** The smallest size of the heap that was seen. It includes garbage until the first collection. */
  #baseBytes: number;
  /** The size of the heap after the last forced full collection. */
  #collectedBytes = 0;
  /** The guard's check can interrupt that of a read. */
  #isChecking = false;

  constructor() {
    const now = performance.now();
    if (now - sample.at > SAMPLE_MS) sample = { bytes: measureHeap().bytes, at: now };
    this.#baseBytes = sample.bytes;
  }

  /** The run cannot exceed the limit in less time than this. */
  get safeMs(): number {
    return (this.#suspiciousBytes - this.#baseBytes) / MAX_BYTES_PER_MS;
  }

  /**
   * Measures the heap, and returns {@link isExceeded}. The guard calls this method in the middle of any code,
   * even of a regular expression, so it must use none, and change no state of other files.
   */
  check(): boolean {
    if (this.isExceeded || this.#isChecking) return this.isExceeded;
    this.#isChecking = true;
    try {
      this.isExceeded = this.#confirmExcess();
    } finally {
      this.#isChecking = false;
    }
    return this.isExceeded;
  }

  /**
   * Frees what a stopped run has kept, or the next run would take that garbage for the application's data.
   */
  release(): void {
    if (!this.isExceeded) return;
    collector?.();
    sample.at = Number.NEGATIVE_INFINITY;
  }

  #confirmExcess(): boolean {
    const { bytes, oldBytes } = this.#measure();
    const collect = bytes > this.#suspiciousBytes ? getCollector() : null;
    if (collect === null) return false;
    // A collection that leaves the heap beyond its limit aborts the process.
    if (oldBytes > processHeap.limit) return true;
    collect({ type: 'minor' });
    const survivingBytes = this.#measure().bytes;
    if (survivingBytes <= this.#suspiciousBytes) return false;
    if (survivingBytes > processHeap.limit) return true;
    collect();
    this.#collectedBytes = this.#measure().bytes;
    return this.#collectedBytes > this.#maxBytes;
  }

  /** Beyond this size of the heap, the run has exceeded its limit, unless a collection finds garbage. */
  get #maxBytes(): number {
    const { limit } = processHeap;
    const freeBytes = limit - this.#baseBytes;
    return this.#baseBytes + Math.min(freeBytes / 2, Math.max(freeBytes / 3, MIN_KEPT_SHARE * limit));
  }

  /** Beyond this size, a collection is worth its time. */
  get #suspiciousBytes(): number {
    const { limit } = processHeap;
    const regrownBytes = this.#collectedBytes + MIN_REGROWTH_SHARE * limit;
    return Math.max(this.#maxBytes, this.#baseBytes + MIN_GROWTH_SHARE * limit, regrownBytes);
  }

  #measure(): HeapSize {
    const size = measureHeap();
    this.#baseBytes = Math.min(this.#baseBytes, size.bytes);
    return size;
  }
}

function measureHeap(): HeapSize {
  let [oldBytes, youngBytes] = [0, 0];
  for (const { space_name: name, space_size: size, space_used_size: used } of getHeapSpaceStatistics())
    if (name === 'new_space') youngBytes = used;
    else oldBytes += size;
  return { bytes: oldBytes + youngBytes, oldBytes };
}

/** V8 gives its collector to the contexts that are created under a flag, which is reset at once. */
function getCollector(): Collect | null {
  if (collector !== undefined) return collector;
  try {
    collector = runInNewContext('globalThis.gc');
    if (collector !== undefined) return collector;
    setFlagsFromString('--expose-gc');
    try {
      collector = runInNewContext('globalThis.gc');
    } finally {
      setFlagsFromString('--no-expose-gc');
    }
  } catch {
    // The permission model forbids it, or the runtime is not Node.js.
  }
  collector ??= null;
  return collector;
}
