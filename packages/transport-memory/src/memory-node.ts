import type {
  BondCredentials,
  BondEvents,
  BondLimits,
  Lane,
  PluginDescriptor,
  SwitchboardDeps,
  Transport,
  TransportGroup,
} from '@smalti/core';
import { Switchboard } from '@smalti/core';
import type { MemoryHub } from './memory-hub.ts';

/**
 * The time allowed for a handshake if the hub has a network model (`medium`), in milliseconds. The next
 * constant applies without one.
 */
const MEDIUM_HANDSHAKE_MS = 1_000;
const DIRECT_HANDSHAKE_MS = 50;

/** One node's {@link Transport} on a hub. */
export class MemoryNode implements Transport {
  readonly descriptor: PluginDescriptor = Object.freeze({
    name: '@smalti/transport-memory',
    version: '0.10.0-dev',
    contract: 'transport',
    contractVersion: 1,
  });
  readonly address: string;
  readonly maxMessageBytes: number;
  readonly reachedWithinMs: number;
  /** The queue limit of each lane, in bytes. */
  readonly bounds: Readonly<Record<Lane, number>>;
  readonly board: Switchboard;
  readonly #hub: MemoryHub;

  constructor(
    hub: MemoryHub,
    address: string,
    ports: Omit<SwitchboardDeps, 'limits' | 'connect'>,
    limits: BondLimits,
  ) {
    this.#hub = hub;
    this.address = address;
    this.maxMessageBytes = limits.maxMessageBytes;
    // Without a network model (`medium`), a dial to an absent node fails at once instead of timing out.
    this.reachedWithinMs =
      limits.redialMaxMs + (hub.mayLose ? limits.handshakeMs + MEDIUM_HANDSHAKE_MS : DIRECT_HANDSHAKE_MS);
    this.bounds = { control: limits.controlQueueBytes, bulk: limits.bulkQueueBytes };
    const connect: SwitchboardDeps['connect'] = (to, events) => hub.connect(this, to, events);
    this.board = new Switchboard({ ...ports, limits, connect });
  }

  attach(credentials: BondCredentials, events: BondEvents): TransportGroup {
    return this.board.attach(credentials, events);
  }

  hasMovedFrom(listed: string): boolean {
    return listed !== this.address;
  }

  async close(): Promise<void> {
    this.#hub.leave(this);
    this.board.close();
  }
}
