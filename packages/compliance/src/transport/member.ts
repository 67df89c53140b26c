import {
  type Bond,
  type BondCredentials,
  type BondEvents,
  type GroupId,
  type Lane,
  type PeerIdentity,
  type Refusal,
  type Transport,
  type TransportGroup,
  toBootNonce,
  toClusterId,
  toGroupId,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { check } from '../suite/expect.ts';

/** Overrides of a group member's default credentials. */
export interface MemberOptions {
  readonly network?: string;
  /**
   * The groups, each given as a small number that stands for a group id, with the member's own group first.
   * The default is group 1.
   */
  readonly groups?: readonly number[];
  /**
   * The shared keys, each given as a small number that stands for a key, with the preferred key first. The
   * default is key 1.
   */
  readonly keys?: readonly number[];
  /** A small number that stands for the member's cluster id. By default the member belongs to no cluster. */
  readonly cluster?: number;
  /** A small number that stands for the boot id of the member's process. The default is 1. */
  readonly boot?: number;
  /**
   * A small number that stands for the incarnation of the member's data directory. The default is derived
   * from the member's name.
   */
  readonly incarnation?: number;
  readonly protocol?: { readonly min: number; readonly max: number };
}

/** A message received over a bond (peer connection). */
export interface Received {
  readonly bond: Bond;
  readonly lane: Lane;
  readonly bytes: Uint8Array;
}

const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, '0');

/** The id of the group with that number. */
export function testGroupId(number: number): GroupId {
  return toGroupId(hex(number, 64));
}

/**
 * One node's membership of one group. It records all transport events, and checks them against the
 * `Transport` contract.
 */
export class Member implements BondEvents {
  readonly name: string;
  readonly group: TransportGroup;
  readonly received: Received[] = [];
  readonly closedBonds: { readonly bond: Bond; readonly reason: Refusal }[] = [];
  readonly refusals: Refusal[] = [];
  readonly writables: { readonly bond: Bond; readonly lane: Lane }[] = [];
  readonly openedBonds: Bond[] = [];
  readonly local: PeerIdentity;
  readonly #liveBonds = new Set<Bond>();
  readonly #onChange: () => void;
  #isInEvent = false;
  #isInCall = false;
  #closed = false;
  /** The contract violation found in an event, or null. It is reported when the case next waits. */
  violation: string | null = null;
  /** The number of messages for which `send` returned false. */
  unsent = 0;

  constructor(transport: Transport, name: string, options: MemberOptions, changed: () => void) {
    this.name = name;
    this.#onChange = changed;
    const groups = (options.groups ?? [1]).map(testGroupId);
    const keys = (options.keys ?? [1]).map((key) => new Uint8Array(32).fill(key));
    const directory =
      options.incarnation ?? [...name].reduce((sum, letter) => sum * 31 + letter.charCodeAt(0), 7);
    this.local = {
      id: toPeerId(name),
      incarnation: toIncarnation(hex(directory, 32)),
      boot: toBootNonce(hex(options.boot ?? 1, 16)),
      cluster: options.cluster === undefined ? null : toClusterId(hex(options.cluster, 32)),
      bootstrapping: false,
      address: transport.address,
      protocol: options.protocol ?? { min: 1, max: 1 },
    };
    const credentials: BondCredentials = {
      network: toNetworkId(options.network ?? 'compliance'),
      groups: () => groups,
      keys: () => keys,
      local: () => this.local,
    };
    this.group = transport.attach(credentials, this);
  }

  /** The sorted names of the connected peers. */
  get peers(): string[] {
    return this.group.bonds.map(({ peer }) => peer.id as string).sort();
  }

  /**
   * Returns the bond (peer connection) with a node.
   * @throws ComplianceError if there is none.
   */
  bond(name: string): Bond {
    const bond = this.group.bonds.find(({ peer }) => peer.id === name);
    check(bond !== undefined, `${this.name} should have a bond with ${name}`);
    return bond;
  }

  /** Calls the transport, and checks that no event is emitted synchronously. */
  call<T>(work: (group: TransportGroup) => T): T {
    this.#isInCall = true;
    try {
      return work(this.group);
    } finally {
      this.#isInCall = false;
    }
  }

  dial(...addresses: readonly string[]): this {
    for (const address of addresses) this.call((group) => group.dial(address));
    return this;
  }

  send(name: string, lane: Lane, bytes: Uint8Array): boolean {
    const bond = this.bond(name);
    const isSent = this.call(() => bond.send(lane, bytes));
    if (!isSent) this.unsent += 1;
    return isSent;
  }

  close(): void {
    this.call((group) => group.close());
    this.#closed = true;
  }

  bonded(bond: Bond): void {
    this.#recordEvent(() => {
      const { id, incarnation } = bond.peer;
      for (const other of this.#liveBonds) {
        const twice = other.peer.id === id && other.peer.incarnation === incarnation;
        if (twice) this.#recordViolation(`a second bond with ${id}`);
      }
      this.#liveBonds.add(bond);
      this.openedBonds.push(bond);
    });
  }

  message(bond: Bond, lane: Lane, bytes: Uint8Array): void {
    this.#recordEvent(() => {
      if (!this.#liveBonds.has(bond))
        this.#recordViolation(`a message on a bond with ${bond.peer.id} that does not exist`);
      this.received.push({ bond, lane, bytes });
    });
  }

  writable(bond: Bond, lane: Lane): void {
    this.#recordEvent(() => this.writables.push({ bond, lane }));
  }

  unbonded(bond: Bond, reason: Refusal): void {
    this.#recordEvent(() => {
      if (!this.#liveBonds.delete(bond))
        this.#recordViolation(`the end of a bond with ${bond.peer.id} that does not exist`);
      if (this.group.bonds.includes(bond))
        this.#recordViolation('a bond that has ended is still among the bonds');
      if (bond.send('control', new Uint8Array(1)))
        this.#recordViolation('a bond that has ended still accepts messages');
      this.closedBonds.push({ bond, reason });
    });
  }

  refused(refusal: Refusal): void {
    this.#recordEvent(() => this.refusals.push(refusal));
  }

  #recordEvent(event: () => void): void {
    if (this.#closed) this.#recordViolation('an event after the group was closed');
    if (this.#isInEvent) this.#recordViolation('a reentrant event');
    if (this.#isInCall) this.#recordViolation('a synchronous event during a call to the transport');
    this.#isInEvent = true;
    event();
    this.#isInEvent = false;
    this.#onChange();
  }

  #recordViolation(what: string): void {
    this.violation ??= `${this.name} got ${what}`;
  }
}
