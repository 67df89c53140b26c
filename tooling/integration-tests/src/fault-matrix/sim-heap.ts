import type { TestNode, TestNodeConfig } from 'smalti/internal';

/** The heap that an empty node needs. */
const BASE_BYTES = 4 * 2 ** 20;
/** The container is this many times as large as the heap. */
const CONTAINER_FACTOR = 4;

type Heap = NonNullable<TestNodeConfig['heap']>;

/**
 * The memory of a simulated process. It holds the node's state and the data of an application, and has no
 * garbage.
 */
export class SimHeap implements Heap {
  readonly limit: number;
  readonly machine: number;
  readonly #node: TestNode;
  #application = { heapBytes: 0, bufferBytes: 0 };
  /** The listener of the newest process. */
  #onCollected: (() => void) | null = null;

  constructor(node: TestNode, limit: number) {
    this.#node = node;
    this.limit = limit;
    this.machine = CONTAINER_FACTOR * limit;
  }

  get used(): number {
    const machine = this.#node.process?.member.machine as { readonly memory: number } | undefined;
    return BASE_BYTES + this.#application.heapBytes + (machine?.memory ?? 0);
  }

  get lasting(): number {
    return this.used;
  }

  get allocated(): number {
    return this.used + this.#application.bufferBytes;
  }

  get resident(): number {
    return this.allocated;
  }

  /** True if a real process would have died. */
  get isExhausted(): boolean {
    return this.used > this.limit || this.resident > this.machine;
  }

  /** Sets what the application holds in the heap and outside it. A full collection follows. */
  setApplication({ heapBytes = 0, bufferBytes = 0 }): void {
    this.#application = { heapBytes: Math.round(heapBytes), bufferBytes: Math.round(bufferBytes) };
    this.collect();
  }

  collected(listener: () => void): () => void {
    this.#onCollected = listener;
    return () => {
      this.#onCollected = null;
    };
  }

  collect(): void {
    if (this.#node.process !== null)
      this.#node.host.process.post(1, 'collection', () => this.#onCollected?.());
  }
}
