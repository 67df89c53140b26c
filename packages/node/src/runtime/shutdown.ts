import type { LeaveOptions } from '@smalti/raft';
import type { AnyGroup } from '../machine/node-machine.ts';
import type { Readiness } from './readiness.ts';

/** How long a stopping leader waits for another node to take over. */
const HAND_OVER_MS = 2_000;
/** How long a stopping node waits for the requests in flight, after the leadership transfer. */
const DRAIN_MS = 1_000;
/** The requester that is recorded when a stopping node transfers leadership. */
export const SHUTDOWN_REQUESTER = 'this node, which is shutting down';

/** The members of a node that its shutdown uses. */
interface StoppingNode {
  readonly group: AnyGroup | null;
  readonly calls: { isClosing: boolean; flush(): Promise<void> } | null;
  close(): Promise<void>;
}

/** Stops a node in the order that loses no request, and then releases its resources. */
export class Shutdown {
  /** Cleanup functions, which run in reverse order of creation. */
  readonly closers: (() => Promise<void>)[] = [];
  /** Settles when the node has closed; null until it starts to. */
  closing: Promise<void> | null = null;
  isLeaving = false;
  readonly #node: StoppingNode;
  readonly #readiness: Readiness;
  readonly #drainClients: (maxMs: number) => Promise<void> | undefined;

  constructor(
    node: StoppingNode,
    readiness: Readiness,
    drainClients: (maxMs: number) => Promise<void> | undefined,
  ) {
    this.#node = node;
    this.#readiness = readiness;
    this.#drainClients = drainClients;
  }

  close(): Promise<void> {
    this.closing ??= this.#close();
    return this.closing;
  }

  async leave(options: LeaveOptions): Promise<void> {
    const { group } = this.#node;
    if (group === null || group.status().removed) return this.#node.close();
    let isDraining = false;
    const drain = async (): Promise<void> => {
      await options.drain?.();
      isDraining = true;
      await this.#node.calls?.flush();
      await this.#drainClients(DRAIN_MS);
      await this.#flushMessages();
    };
    this.isLeaving = true;
    try {
      await group.members.leave({ ...options, drain });
    } finally {
      this.isLeaving = isDraining;
      if (isDraining) await this.#node.close();
    }
  }

  async #close(): Promise<void> {
    const { calls, group } = this.#node;
    // Actions may call this member, so they end before it refuses calls.
    const draining = group?.drainActions() ?? null;
    if (draining !== null) await draining;
    if (calls !== null) calls.isClosing = true;
    this.#readiness.releaseCallers();
    await calls?.flush();
    await this.#handOver();
    await this.#drainClients(DRAIN_MS);
    await this.#flushMessages();
    const failures: unknown[] = [];
    for (let close = this.closers.pop(); close !== undefined; close = this.closers.pop()) {
      await close().catch((error: unknown) => failures.push(error));
    }
    if (failures.length > 0) throw failures[0];
  }

  /**
   * The leadership transfer runs while clients are still served, so their requests are forwarded to the next
   * leader.
   */
  async #handOver(): Promise<void> {
    const { group } = this.#node;
    if (group?.status().role !== 'leader') return;
    // If no other node can lead, the transfer fails without waiting.
    await group.members
      .transfer(undefined, { timeoutMs: HAND_OVER_MS, by: SHUTDOWN_REQUESTER })
      .catch(() => {});
  }

  /** Gives the messages that were published here time to reach the other members. */
  #flushMessages(): Promise<void> {
    const topics = this.#node.group?.topics;
    return new Promise((resolve) =>
      topics === undefined ? resolve() : topics.whenFlushed(DRAIN_MS, () => resolve()),
    );
  }
}
