import {
  type BondLimits,
  type Clock,
  DEFAULT_BOND_LIMITS,
  type Hasher,
  type Lane,
  type Link,
  type LinkEvents,
  type Logger,
  type Random,
  type Scheduler,
  SmaltiError,
  silentLogger,
  type Transport,
} from '@smalti/core';
import { BulkPacer } from './bulk-pace.ts';
import type { Medium } from './medium.ts';
import { MemoryNode } from './memory-node.ts';
import { MemoryWire } from './memory-wire.ts';

/** The platform ports (injected interfaces such as the clock) that a node's transport uses. */
export interface MemoryPorts {
  /** Provides the time and the timers for timeouts. */
  readonly clock: Clock;
  /** Defers work to the end of this event loop turn, or to the next turn. */
  readonly scheduler: Scheduler;
  /** Provides the randomness for handshakes. */
  readonly random: Random;
  /** Computes the proofs of the group key in handshakes. */
  readonly hasher: Hasher;
  /** By default nothing is logged. */
  readonly logger?: Logger;
}

/** The options of {@link memoryHub}. */
export interface MemoryHubOptions extends MemoryPorts {
  /** The network model. Without one, messages arrive in the next event loop turn. */
  readonly medium?: Medium;
  /** Overrides of `DEFAULT_BOND_LIMITS` for every transport on the hub. */
  readonly limits?: Partial<BondLimits>;
}

/** Connects the transports of several nodes in one process. */
export interface Hub {
  /**
   * Creates the transport for the node at `address`, which is any text without spaces (with a `medium`, it
   * must be the node's name in that network model). `ports` and `limits` apply to this node only, for example
   * the ports of a simulated process.
   *
   * @throws SmaltiError `ADDRESS_IN_USE` if another transport has that address.
   */
  transport(address: string, ports?: Partial<MemoryPorts>, limits?: Partial<BondLimits>): Transport;
  /**
   * Stops the node at `address` as `kill -9` would: its peers lose their connections to it, and the node
   * sends and receives nothing more. The address is free at once. Does nothing if there is no such node.
   */
  kill(address: string): void;
  /** Closes every connection between two nodes at both ends, like a TCP reset. */
  reset(a: string, b: string): void;
}

/** The implementation of {@link Hub}, with the extra methods that its nodes use. */
export class MemoryHub implements Hub {
  readonly #options: MemoryHubOptions;
  readonly #limits: BondLimits;
  readonly #nodes = new Map<string, MemoryNode>();
  readonly #wires = new Set<MemoryWire>();
  readonly #pacers = new Map<string, BulkPacer>();

  constructor(options: MemoryHubOptions) {
    this.#options = options;
    // Without a network model (`medium`), nothing is lost, so keepalive pings are unnecessary.
    this.#limits = { ...DEFAULT_BOND_LIMITS, ...(options.medium ? {} : { pingMs: 0 }), ...options.limits };
    options.medium?.onCut((a, b) => this.reset(a, b));
  }

  transport(address: string, ports: Partial<MemoryPorts> = {}, limits: Partial<BondLimits> = {}): Transport {
    if (this.#nodes.has(address)) {
      throw new SmaltiError(
        'ADDRESS_IN_USE',
        `address "${address}" is already in use: close or kill its transport first`,
      );
    }
    const { clock, scheduler, random, hasher, logger = silentLogger } = { ...this.#options, ...ports };
    const node = new MemoryNode(
      this,
      address,
      { clock, scheduler, random, hasher, logger },
      { ...this.#limits, ...limits },
    );
    this.#nodes.set(address, node);
    return node;
  }

  kill(address: string): void {
    const node = this.#nodes.get(address);
    if (!node) return;
    this.#nodes.delete(address);
    node.board.vanish();
    for (const wire of [...this.#wires]) if (wire.touches(node)) wire.killed(node);
  }

  reset(a: string, b: string): void {
    const why = `the connection between ${a} and ${b} was reset`;
    for (const wire of [...this.#wires]) if (wire.joins(a, b)) wire.reset(why);
  }

  /** True if messages can be lost. */
  get mayLose(): boolean {
    return this.#options.medium !== undefined;
  }

  find(address: string): MemoryNode | undefined {
    return this.#nodes.get(address);
  }

  leave(node: MemoryNode): void {
    if (this.#nodes.get(node.address) === node) this.#nodes.delete(node.address);
  }

  connect(from: MemoryNode, to: string, events: LinkEvents): Link {
    const wire = new MemoryWire(this, from, to, events);
    this.#wires.add(wire);
    wire.dial();
    return wire.near;
  }

  forget(wire: MemoryWire): void {
    this.#wires.delete(wire);
  }

  /** Sends a message. Returns false if it is known that the message will not arrive. */
  carry(
    from: string,
    to: string,
    bytes: number,
    lane: Lane,
    deliver: () => void,
    arriving?: () => void,
  ): boolean {
    const { medium } = this.#options;
    if (medium && from !== to) return medium.carry(from, to, bytes, deliver, lane, arriving);
    if (lane === 'control') this.later(deliver);
    else this.#pacerFor(`${from} ${to}`).push(bytes, deliver);
    return true;
  }

  later(work: () => void): void {
    this.#options.scheduler.nextTurn(work);
  }

  #pacerFor(route: string): BulkPacer {
    const pace = this.#pacers.get(route) ?? new BulkPacer((work) => this.later(work));
    this.#pacers.set(route, pace);
    return pace;
  }
}

/**
 * Creates a hub. Nodes that use its transports connect to each other with the same handshake and rules as
 * over a real network.
 *
 * To use a hub in `openSmalti` or `composeNode`, pass the same one to each node as
 * `plugins: { transport: hub }`.
 *
 * @example
 * ```ts
 * import { nodePlatform } from '@smalti/platform-node';
 * import { memoryHub } from '@smalti/transport-memory';
 *
 * const hub = memoryHub(nodePlatform());
 * const a = hub.transport('n1');
 * const b = hub.transport('n2');
 * ```
 */
export function memoryHub(options: MemoryHubOptions): Hub {
  return new MemoryHub(options);
}
