import type { Deadline } from './deadline.ts';

/**
 * A first-in, first-out queue of callers in this process. It is a linked list, so that any caller can leave
 * in O(1).
 */
export class WaitQueue<Value, Shared> {
  /** State that lasts as long as the queue is not empty. */
  readonly shared: Shared;
  size = 0;
  #first: ListNode<Value> | null = null;
  #last: ListNode<Value> | null = null;
  readonly #onEmpty: () => void;

  constructor(shared: Shared, emptied: () => void) {
    this.shared = shared;
    this.#onEmpty = emptied;
  }

  join(value: Value): Place<Value, Shared> {
    const link: ListNode<Value> = { value, before: this.#last, after: null, wake: null, hasLeft: false };
    if (this.#last === null) this.#first = link;
    else this.#last.after = link;
    this.#last = link;
    this.size++;
    const isFirst = (): boolean => this.#first === link;
    return {
      queue: this,
      isFirst,
      next: () => link.after?.value,
      leave: () => this.#remove(link),
      async untilFirst(deadline) {
        while (!isFirst()) {
          await deadline.wait(Number.POSITIVE_INFINITY, (wake) => {
            link.wake = wake;
            return () => {};
          });
        }
      },
    };
  }

  #remove(link: ListNode<Value>): void {
    if (link.hasLeft) return;
    const { before, after } = link;
    Object.assign(link, { hasLeft: true, before: null, after: null });
    if (before === null) this.#first = after;
    else before.after = after;
    if (after === null) this.#last = before;
    else after.before = before;
    if (--this.size === 0) this.#onEmpty();
    else if (before === null) after?.wake?.();
  }
}

interface ListNode<Value> {
  readonly value: Value;
  before: ListNode<Value> | null;
  after: ListNode<Value> | null;
  wake: (() => void) | null;
  hasLeft: boolean;
}

/** A caller's place in a wait queue. The caller must eventually call `leave`. */
export interface Place<Value, Shared> {
  readonly queue: WaitQueue<Value, Shared>;
  isFirst(): boolean;
  /** Returns the value of the next caller in the queue. */
  next(): Value | undefined;
  /**
   * Resolves when all earlier callers have left.
   * @throws SmaltiError `ABORTED`, `TIMEOUT`
   */
  untilFirst(deadline: Deadline): Promise<void>;
  /** Leaves the queue. Calling it again has no effect. */
  leave(): void;
}

/** Wait queues by name. An empty queue takes no memory. */
export class WaitQueues<Value, Shared> {
  readonly #waitQueues = new Map<string, WaitQueue<Value, Shared>>();
  readonly #makeShared: () => Shared;

  constructor(makeShared: () => Shared) {
    this.#makeShared = makeShared;
  }

  has(name: string): boolean {
    return this.#waitQueues.has(name);
  }

  join(name: string, value: Value): Place<Value, Shared> {
    const queue =
      this.#waitQueues.get(name) ??
      new WaitQueue<Value, Shared>(this.#makeShared(), () => void this.#waitQueues.delete(name));
    this.#waitQueues.set(name, queue);
    return queue.join(value);
  }
}
