import {
  type Bond,
  type BondCredentials,
  type BondEvents,
  type Lane,
  type Refusal,
  type TransportGroup,
  toBootNonce,
  toGroupId,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { onTestFinished } from 'vitest';
import { type WsTransport, type WsTransportOptions, wsTransport } from '../src/index.ts';

const waiting = new Set<() => void>();

/** Makes all pending `until` calls check their conditions. */
export function wakeWaiters(): void {
  for (const check of [...waiting]) check();
}

/**
 * Waits until the condition holds, checking it after each event, so that a state that polling would miss is
 * seen.
 */
export function until(what: string, holds: () => boolean, deadlineMs = 8000): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (settle: () => void): void => {
      clearTimeout(timer);
      waiting.delete(check);
      settle();
    };
    const check = (): void => {
      if (holds()) end(resolve);
    };
    const timer = setTimeout(
      () => end(() => reject(new Error(`not within ${deadlineMs} ms: ${what}`))),
      deadlineMs,
    );
    waiting.add(check);
    check();
  });
}

/** An identity distinguishes a test's node. */
export interface Identity {
  readonly key?: number;
  readonly boot?: number;
}

/** Returns credentials for the single group that these tests use. */
export function credentials(name: string, address: string, options: Identity = {}): BondCredentials {
  const local = {
    id: toPeerId(name),
    incarnation: toIncarnation(Buffer.from(name.padEnd(16)).toString('hex')),
    boot: toBootNonce(String(options.boot ?? 1).padStart(16, '0')),
    cluster: null,
    bootstrapping: false,
    address,
    protocol: { min: 1, max: 6 },
  };
  return {
    network: toNetworkId('test'),
    groups: () => [toGroupId('ab'.repeat(32))],
    keys: () => [new Uint8Array(32).fill(options.key ?? 1)],
    local: () => local,
  };
}

/** A node with one group that records its events. It is closed when the test ends. */
export class Node implements BondEvents {
  readonly name: string;
  readonly transport: WsTransport;
  readonly group: TransportGroup;
  readonly messages: { bond: Bond; lane: Lane; bytes: Uint8Array }[] = [];
  readonly writables: Lane[] = [];
  readonly arrivals: Lane[] = [];
  readonly ended: Refusal[] = [];
  readonly refusals: Refusal[] = [];

  private constructor(name: string, transport: WsTransport, options: Identity) {
    this.name = name;
    this.transport = transport;
    this.group = transport.attach(credentials(name, transport.address, options), this);
  }

  static async start(name: string, options: Partial<WsTransportOptions> & Identity = {}): Promise<Node> {
    const transport = await wsTransport({ listen: '127.0.0.1:0', ...nodePlatform(), ...options });
    onTestFinished(() => transport.close());
    return new Node(name, transport, options);
  }

  get address(): string {
    return this.transport.address;
  }

  get port(): number {
    return Number(this.address.split(':').at(-1));
  }

  get peers(): string[] {
    return this.group.bonds.map(({ peer }) => peer.id as string).sort();
  }

  codes(): string[] {
    return this.refusals.map(({ code }) => code);
  }

  bonded(): void {
    wakeWaiters();
  }

  message(bond: Bond, lane: Lane, bytes: Uint8Array): void {
    this.messages.push({ bond, lane, bytes });
    wakeWaiters();
  }

  arriving(_bond: Bond, lane: Lane): void {
    this.arrivals.push(lane);
    wakeWaiters();
  }

  writable(_bond: Bond, lane: Lane): void {
    this.writables.push(lane);
    wakeWaiters();
  }

  unbonded(_bond: Bond, reason: Refusal): void {
    this.ended.push(reason);
    wakeWaiters();
  }

  refused(refusal: Refusal): void {
    this.refusals.push(refusal);
    wakeWaiters();
  }
}

/** Establishes a bond (peer connection) between two nodes. */
export async function bond(a: Node, b: Node): Promise<void> {
  a.group.dial(b.address);
  await until('a bond', () => a.peers.includes(b.name) && b.peers.includes(a.name));
}
