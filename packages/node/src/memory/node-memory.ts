import { backoffMs, type Clock, type Logger, type Timer } from '@smalti/core';
import type { KvMachine } from '@smalti/keyspace';
import type { Heap } from '@smalti/platform-node/internal';
import type { FreeMemory, MemoryUse } from '@smalti/raft';
import { isCrowded, memoryShortageAdvice } from '@smalti/raft/internal';
import type { AnyGroup } from '../machine/node-machine.ts';
import type { Backlog } from './backlog.ts';
import { HeapMeter } from './heap-meter.ts';
import { type KvMemory, UNSHARED_FRACTION } from './kv-memory.ts';
import { ProcessMeter } from './process-meter.ts';
import { RetainedMeter } from './retained-meter.ts';

/**
 * The share of the heap, or of the host's memory, that may be used. Once the heap is 80% full, V8 kills a
 * process that spends more time on garbage collection than on work. Also, commands that were admitted earlier
 * still need memory.
 */
const USABLE_SHARE = 3 / 4;
/** The share of the host's or container's memory that the whole process may use. */
const PROCESS_SHARE = 0.85;
const REPORT_EVERY_MS = 200;
/**
 * The node also reports its free memory at once when the size of its state has changed by this share of the
 * limit.
 */
const REPORT_CHANGE_SHARE = 1 / 128;
/**
 * While the node is out of memory, it asks V8 for a garbage collection at intervals that double between these
 * bounds.
 */
const MIN_GC_INTERVAL_MS = 5_000;
const MAX_GC_INTERVAL_MS = 60_000;
const WARN_EVERY_MS = 60_000;
/**
 * Every refused write mentions any job backlog in its error, so the result of scanning the job queues is
 * reused for this long.
 */
const BACKLOG_CACHE_MS = 2_000;
const MIB = 1024 * 1024;
/** The state machine may use this share of the free memory to speed up loads and writes. */
const SPARE_SHARE = 1 / 16;

export interface NodeMemoryDeps {
  readonly heap: Heap;
  /** The state machine. Its `memory` counts both heap and off-heap bytes. */
  readonly state: Pick<KvMachine, 'memory' | 'writtenBytes' | 'gainedBytes' | 'allowHeap'>;
  /**
   * Returns true if `state.memory` is the size of the whole state. It is not for a paged machine, or for one
   * without a valid estimate.
   */
  readonly knowsStateSize?: () => boolean;
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly logger: Logger;
  /** `maxMemoryBytes`, or null if it is not set. */
  readonly limit: number | null;
  /** The flag or option that sets `limit`, for messages. */
  readonly limitName?: string;
  /** Returns true if the node has caught up with a leader. Default: always. */
  readonly isOnline?: () => boolean;
  /** Scans the job queues; absent for a custom machine. */
  readonly scanBacklog?: (() => Backlog | null) | undefined;
}

/**
 * Measures this node's memory, so that the group refuses writes before any voter crashes for lack of it.
 *
 * Three sizes each have a limit: the V8 heap, the state, and the whole process. The node reports the
 * *tightest* of them, the one with the fewest free bytes, to the group. From the reports of all voters, the
 * gateway learns whether the group is:
 *
 * - *short* of memory: a voter has at most {@link UNSHARED_FRACTION} of its limit left, which ticket holders
 *   may not use;
 * - *full*: a voter has reached its limit. Writes that grow the state are refused, except for a few kinds
 *   that may use a small *reserve* beyond the limit, so that locks and workers keep running.
 *
 * If a checkpoint causes the shortage, the report has *retained* bytes, and writes wait instead.
 */
export class NodeMemory implements KvMemory {
  readonly #deps: NodeMemoryDeps;
  readonly #heapMeter: HeapMeter;
  readonly #processMeter: ProcessMeter;
  readonly #retainedMeter = new RetainedMeter();
  readonly #stopObserving: () => void;
  readonly #closeController = new AbortController();
  #limit: number | null;
  #group: AnyGroup | null = null;
  #onReport: (() => void) | undefined;
  #timer: Timer;
  #nextGcAt = 0;
  /** The number of garbage collections that were requested since the heap or the process became full. */
  #gcAttempts = 0;
  #stateBytesAtGc = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;
  /** The node reports again as soon as the size of its state leaves this range. */
  #reportBelowBytes = 0;
  #reportAboveBytes = 0;
  /**
   * The free memory that the group last reported, and the state size that this report is known to include.
   */
  #lastReport: FreeMemory | null = null;
  #reportedStateBytes = 0;
  /** The size of the state at the last periodic check. */
  #stateBytesAtTick = 0;
  /** The growth of the state while the group is full. Unlike the next two, it does not count transactions. */
  readonly #singleOperationGrowth = new GrowthMeter();
  readonly #growthWhileFull = new GrowthMeter();
  readonly #growthWhileShort = new GrowthMeter();
  #cachedBacklog: { readonly at: number; readonly backlog: Backlog | null } | null = null;

  constructor(deps: NodeMemoryDeps) {
    this.#deps = deps;
    this.#limit = deps.limit;
    this.#heapMeter = new HeapMeter(deps.heap, deps.state);
    this.#processMeter = new ProcessMeter(deps.heap, deps.state);
    deps.state.allowHeap(spareBytesOf(this.#useToReport()));
    this.#stopObserving = deps.heap.collected(() => {
      this.#heapMeter.collected(deps.clock.now(), this.#heapLimit);
      this.#retainedMeter.collected();
      this.#report();
    });
    this.#timer = this.#scheduleTick();
  }

  /**
   * Starts reporting to the group. `onReport` is called after each report: periodically, and when the state
   * has grown.
   */
  serve(group: AnyGroup, onReport?: () => void): void {
    this.#onReport = onReport;
    this.#group = group;
    this.#report();
    // The stream throws when the group fails, which the node reports itself.
    this.#reportAfterApplies(group).catch(() => {});
  }

  /**
   * The memory use that is closest to its limit. The use of the whole process is returned only if the process
   * limit would be the first to stop writes.
   */
  get use(): MemoryUse {
    const uses = this.#usagePerLimit();
    const [heap, state, wholeProcess] = uses;
    if (tightestOf(uses) === wholeProcess) return wholeProcess;
    return heap.used / heap.limit >= state.used / state.limit ? heap : state;
  }

  get full(): readonly string[] {
    this.#reportIfChanged();
    return this.#group?.memory.full ?? [];
  }

  /**
   * The voter with the least free memory. Its report takes time to arrive, and all replicas grow alike. So
   * the growth of this replica since the report is deducted from the free memory.
   */
  get tightest(): FreeMemory | null {
    const reported = this.#group?.memory.tightest ?? null;
    const { memory } = this.#deps.state;
    if (reported !== this.#lastReport) {
      this.#lastReport = reported;
      this.#reportedStateBytes = memory;
    }
    if (reported === null || memory <= this.#reportedStateBytes) return reported;
    return { ...reported, bytes: reported.bytes - (memory - this.#reportedStateBytes) };
  }

  get grownWhileFull(): number {
    this.#measureGrowth();
    return this.#singleOperationGrowth.bytes;
  }

  get grownInAll(): { readonly whileFull: number; readonly whileShort: number } {
    this.#measureGrowth();
    return { whileFull: this.#growthWhileFull.bytes, whileShort: this.#growthWhileShort.bytes };
  }

  /** Measures how much of the reserve has been used. */
  #measureGrowth(): void {
    const { memory, writtenBytes, gainedBytes } = this.#deps.state;
    // `writtenBytes` is the growth by ordinary writes, and is left out. Those that were admitted before the
    // group was full are still applied afterwards, especially on a follower, and must not use up the reserve.
    // `gainedBytes` is the growth by transactions that were admitted because they might free memory.
    const size = memory - writtenBytes;
    const isFull = (this.#group?.memory.full.length ?? 0) > 0;
    const tightest = this.tightest;
    const isShort = isFull || (tightest !== null && tightest.bytes <= tightest.limit * UNSHARED_FRACTION);
    const isOnline = isShort && (this.#deps.isOnline?.() ?? true);
    this.#singleOperationGrowth.update(size - gainedBytes, isFull, isOnline);
    this.#growthWhileFull.update(size, isFull, isOnline);
    this.#growthWhileShort.update(size, isShort, isOnline);
  }

  setLimit(bytes: number | null): void {
    this.#limit = bytes;
    this.#retainedMeter.reset();
    this.#report();
  }

  get backlogAdvice(): string | null {
    return this.#backlog()?.advice ?? null;
  }

  close(): void {
    this.#timer.cancel();
    this.#stopObserving();
    this.#closeController.abort();
  }

  #backlog(): Backlog | null {
    const at = this.#deps.clock.now();
    if (this.#cachedBacklog === null || at - this.#cachedBacklog.at >= BACKLOG_CACHE_MS)
      this.#cachedBacklog = { at, backlog: this.#deps.scanBacklog?.() ?? null };
    return this.#cachedBacklog.backlog;
  }

  get #heapLimit(): number {
    return Math.min(this.#limit ?? Number.MAX_SAFE_INTEGER, this.#deps.heap.limit * USABLE_SHARE);
  }

  /**
   * Returns the use of each of the three limits. The state needs a limit of its own, because it keeps its
   * short strings, and those of more than a megabyte, outside the heap.
   */
  #usagePerLimit(): readonly [heap: MemoryUse, state: MemoryUse, wholeProcess: MemoryUse] {
    const { clock, heap, state } = this.#deps;
    return [
      // The configured limit ignores a sudden rise of the heap until that has lasted. V8's limit cannot,
      // because exceeding it crashes the process.
      tightestOf([
        toMemoryUse(this.#heapMeter.settled(clock.now()), this.#heapLimit),
        toMemoryUse(this.#heapMeter.needed, heap.limit * USABLE_SHARE),
      ]),
      toMemoryUse(
        state.memory,
        Math.min(this.#limit ?? Number.MAX_SAFE_INTEGER, heap.machine * USABLE_SHARE),
      ),
      toMemoryUse(this.#processMeter.needed, heap.machine * PROCESS_SHARE),
    ];
  }

  /** Writes that enter at other nodes can fill this node's memory between two periodic checks. */
  async #reportAfterApplies(group: AnyGroup): Promise<void> {
    for await (const _ of group.when.advances('applied', { signal: this.#closeController.signal }))
      this.#reportIfChanged();
  }

  #scheduleTick(): Timer {
    return this.#deps.clock.setTimer(REPORT_EVERY_MS, () => {
      // A voter that sent no new report for a whole interval had no change to report. So its last report
      // covers the size of the state at the previous tick.
      this.#reportedStateBytes = Math.max(this.#reportedStateBytes, this.#stateBytesAtTick);
      this.#stateBytesAtTick = this.#deps.state.memory;
      this.#report();
      this.#measureGrowth();
      this.#collectGarbageIfFull();
      const now = this.#deps.clock.now();
      if (this.#heapMeter.wantsRecheck(now) || this.#retainedMeter.wantsCollection(now))
        this.#deps.heap.collect();
      this.#timer = this.#scheduleTick();
    });
  }

  /**
   * The node may be out of memory only because of uncollected garbage, and V8 rarely collects while writes
   * are refused.
   */
  #collectGarbageIfFull(): void {
    const { clock, heap } = this.#deps;
    const now = clock.now();
    const [inHeap, , wholeProcess] = this.#usagePerLimit();
    if (inHeap.used < inHeap.limit && wholeProcess.used < wholeProcess.limit) {
      this.#gcAttempts = 0;
      this.#nextGcAt = now;
    } else if (now >= this.#nextGcAt) {
      heap.collect();
      this.#stateBytesAtGc = this.#deps.state.memory;
      this.#nextGcAt = now + backoffMs(MIN_GC_INTERVAL_MS, this.#gcAttempts++, MAX_GC_INTERVAL_MS);
    }
  }

  #reportIfChanged(): void {
    const { memory } = this.#deps.state;
    if (memory >= this.#reportAboveBytes || memory <= this.#reportBelowBytes) this.#report();
  }

  /**
   * Returns the tightest use. But the group may ignore a *crowded* voter, whose memory is filled by its
   * application and not by the state. So a limit that the state itself has filled is reported first.
   */
  #useToReport(): MemoryUse {
    const { state, knowsStateSize } = this.#deps;
    const size = knowsStateSize?.() ? { state: Math.max(0, Math.round(state.memory)) } : {};
    const uses = this.#usagePerLimit().map((use) => ({ ...use, ...size }));
    const filledByState = uses.filter((use) => use.used >= use.limit && !isCrowded(use));
    return tightestOf(filledByState.length > 0 ? filledByState : uses);
  }

  #report(): void {
    this.#heapMeter.capEstimate();
    this.#processMeter.measure();
    const use = this.#useToReport();
    const { memory } = this.#deps.state;
    const free = use.limit - use.used;
    const changeBytes = use.limit * REPORT_CHANGE_SHARE;
    this.#deps.state.allowHeap(spareBytesOf(use));
    // Crossing the limit is always reported, in either direction.
    this.#reportAboveBytes = memory + (free > 0 ? Math.min(changeBytes, free) : changeBytes);
    this.#reportBelowBytes = memory - (free > 0 ? changeBytes : Math.min(changeBytes, 1 - free));
    const activity = this.#group?.checkpointActivity();
    const retained = activity
      ? this.#retainedMeter.measure(this.#deps.clock.now(), use, memory, activity)
      : 0;
    this.#group?.memory.report(retained > 0 ? { ...use, retained } : use);
    this.#onReport?.();
    if (free + retained > 0) return;
    this.#warn(use);
    // Deleted data stays in the process until it is collected, so deletes trigger the next garbage collection
    // early.
    if (memory <= this.#stateBytesAtGc - changeBytes) this.#nextGcAt = 0;
  }

  #warn(use: MemoryUse): void {
    const { clock, logger } = this.#deps;
    if (clock.now() - this.#warnedAt < WARN_EVERY_MS) return;
    this.#warnedAt = clock.now();
    const backlog = this.#backlog();
    const effect = isCrowded(use)
      ? 'this process may crash, and the group refuses writes that grow the state if it needs this node for a quorum'
      : 'if this node is a voter, the group refuses writes that grow the state';
    const advice = memoryShortageAdvice(use, backlog?.advice ?? 'delete keys');
    const limits = `a larger container, --max-old-space-size of Node.js, or ${this.#deps.limitName ?? '--max-memory'}`;
    const queues = backlog === null ? '' : `. The largest queues are ${backlog.largest}`;
    logger.warn(`out of memory: ${effect}: ${advice} (${limits})${queues}`, {
      usedMiB: Math.round(use.used / MIB),
      limitMiB: Math.round(use.limit / MIB),
    });
  }
}

/**
 * Measures how far the state has grown beyond its smallest size during a shortage of memory, which is the
 * used part of the reserve. It is not measured from the limit. Otherwise a lowered limit, or a heap that the
 * application fills, would use up the reserve at once, and stop locks and workers.
 */
class GrowthMeter {
  bytes = 0;
  #smallestBytes: number | null = null;

  /** Records the current size. The measurement ends with the shortage. */
  update(size: number, isShortage: boolean, isOnline: boolean): void {
    if (!isShortage) this.#smallestBytes = null;
    else if (this.#smallestBytes !== null) this.#smallestBytes = Math.min(this.#smallestBytes, size);
    // A node that replays its log or catches up grows, although the group's state does not.
    else if (isOnline) this.#smallestBytes = size;
    this.bytes = size - (this.#smallestBytes ?? size);
  }
}

function toMemoryUse(used: number, limit: number): MemoryUse {
  return { used: Math.round(used), limit: Math.floor(limit) };
}

function tightestOf(uses: readonly MemoryUse[]): MemoryUse {
  return uses.reduce((a, b) => (b.limit - b.used < a.limit - a.used ? b : a));
}

function spareBytesOf({ used, limit }: MemoryUse): number {
  return Math.max(0, limit - used) * SPARE_SHARE;
}
