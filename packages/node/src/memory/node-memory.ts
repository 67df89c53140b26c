import type { Clock, Logger, Timer } from '@smalti/core';
import type { KvMachine } from '@smalti/keyspace';
import type { MemoryUse } from '@smalti/raft';
import type { KvGroup, KvMemory } from '../service/index.ts';
import type { Heap } from './heap.ts';
import { HeapMeter } from './heap-meter.ts';

/**
 * The part of a limit that may be used. From 80 % of its heap on V8 ends a process that collects more than it works, and
 * what was begun before the limit still has to find its place.
 */
const SHARE = 3 / 4;
/** How often the group is told, in milliseconds. */
const EVERY_MS = 200;
/** How soon V8 is asked to collect again while there is none left, at first and at most, in milliseconds. */
const ASK_MS = 5_000;
const MOST_ASK_MS = 60_000;
/** How often it is said that writes are refused, in milliseconds. */
const SAY_EVERY_MS = 60_000;
const MIB = 1024 * 1024;
/** Of the heap, what the state may use to be written faster during checkpoints: this part, and at most so many bytes. */
const SPARE_SHARE = 1 / 16;
const MOST_SPARE_BYTES = 40 * MIB;

/** What {@link NodeMemory} looks at. */
export interface NodeMemoryParts {
  readonly heap: Heap;
  /** Says how much memory it takes, in the heap and outside. */
  readonly state: Pick<KvMachine, 'memory' | 'allowHeap'>;
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly logger: Logger;
  /** What the operator lets the node use, in bytes; null for what there is. */
  readonly limit: number | null;
}

/** Tells the group how much memory this node has, and whoever writes whether a member has none left. */
export class NodeMemory implements KvMemory {
  readonly #parts: NodeMemoryParts;
  readonly #meter: HeapMeter;
  readonly #stop: () => void;
  #group: KvGroup | null = null;
  #timer: Timer;
  #wasFull = false;
  #askAt = 0;
  #askMs = ASK_MS;
  #saidAt = Number.NEGATIVE_INFINITY;

  constructor(parts: NodeMemoryParts) {
    this.#parts = parts;
    this.#meter = new HeapMeter(parts.heap, parts.state);
    parts.state.allowHeap(Math.min(this.#heapLimit * SPARE_SHARE, MOST_SPARE_BYTES));
    this.#stop = parts.heap.collected(() => {
      this.#meter.collected();
      this.#tell();
    });
    this.#timer = this.#later();
  }

  /** From now on that group is told. */
  serve(group: KvGroup): void {
    this.#group = group;
    this.#tell();
  }

  /**
   * Strings of more than a megabyte are not in the heap: what the state takes counts by itself too, against the memory that
   * the machine has. What is closer to its limit is told.
   */
  get use(): MemoryUse {
    const { heap, state, limit } = this.#parts;
    const most = limit ?? Number.MAX_SAFE_INTEGER;
    const inHeap = { used: this.#meter.needed, limit: this.#heapLimit };
    const inAll = { used: state.memory, limit: Math.min(most, heap.machine * SHARE) };
    const { used, limit: of } = inHeap.used / inHeap.limit >= inAll.used / inAll.limit ? inHeap : inAll;
    return { used: Math.round(used), limit: Math.floor(of) };
  }

  get #heapLimit(): number {
    const { heap, limit } = this.#parts;
    return Math.min(limit ?? Number.MAX_SAFE_INTEGER, heap.limit * SHARE);
  }

  get full(): readonly string[] {
    const { used, limit } = this.use;
    // The others may know a moment later, and this node need not.
    if (used >= limit !== this.#wasFull) this.#tell();
    return this.#group?.memory.full ?? [];
  }

  close(): void {
    this.#timer.cancel();
    this.#stop();
  }

  #later(): Timer {
    return this.#parts.clock.setTimer(EVERY_MS, () => {
      this.#meter.look();
      this.#ask();
      this.#tell();
      this.#timer = this.#later();
    });
  }

  /**
   * What filled the heap may be gone, as buffers of clients are. Nobody would know: where writes are refused, there is little
   * that makes V8 collect.
   */
  #ask(): void {
    const { clock, heap } = this.#parts;
    const now = clock.now();
    if (this.#meter.needed < this.#heapLimit) {
      this.#askMs = ASK_MS;
      this.#askAt = now;
    } else if (now >= this.#askAt) {
      heap.collect();
      this.#askAt = now + this.#askMs;
      this.#askMs = Math.min(MOST_ASK_MS, 2 * this.#askMs);
    }
  }

  #tell(): void {
    const { use } = this;
    this.#wasFull = use.used >= use.limit;
    this.#group?.memory.report(use);
    if (this.#wasFull) this.#say(use);
  }

  #say({ used, limit }: MemoryUse): void {
    const { clock, logger } = this.#parts;
    if (clock.now() - this.#saidAt < SAY_EVERY_MS) return;
    this.#saidAt = clock.now();
    logger.warn(
      'no memory is left for a larger state: the group refuses writes that need some, if this node votes. Delete keys, or ' +
        'give the node more (--max-old-space-size of Node.js, or --max-memory)',
      { usedMiB: Math.round(used / MIB), limitMiB: Math.round(limit / MIB) },
    );
  }
}
