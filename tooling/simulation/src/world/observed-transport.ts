import type { Bond, BondEvents, GroupId, Lane, Transport, TransportGroup } from '@smalti/core';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import type { Truth } from '../observe/truth.ts';
import type { Confusion } from './confusion.ts';
import type { Disorder } from './disorder.ts';

/** The hooks and settings of an observed transport, other than `truth`. */
export interface TransportWatch {
  /** The group that is observed. */
  readonly of: GroupId;
  readonly truth: Truth;
  alive(): boolean;
  /** Called before a message is sent. Returns true if the process crashes here. */
  leaving(): boolean;
  readonly disorder: Disorder;
  /** The node's source of impossible messages. */
  readonly confusion: Confusion;
}

/** The Raft messages, which are designed to tolerate reordering and duplication. */
const REORDERABLE_TYPES: ReadonlySet<GroupMessage['type']> = new Set<GroupMessage['type']>([
  'append',
  'append-reply',
  'heartbeat',
  'heartbeat-reply',
  'pre-vote',
  'pre-vote-reply',
  'vote',
  'vote-reply',
]);

/** A transport that exposes the bytes queued on its bonds (peer connections). */
export interface ObservedTransport extends Transport {
  readonly queued: number;
}

/** Wraps a node's transport and reports every outgoing message to `truth`. */
export function observedTransport(
  transport: Transport,
  node: string,
  watch: TransportWatch,
): ObservedTransport {
  const groups = new Set<TransportGroup>();
  return {
    get queued() {
      const bonds = [...groups].flatMap((group) => group.bonds);
      return bonds.reduce((sum, bond) => sum + bond.queued('control') + bond.queued('bulk'), 0);
    },
    descriptor: transport.descriptor,
    address: transport.address,
    maxMessageBytes: transport.maxMessageBytes,
    hasMovedFrom: (listed) => transport.hasMovedFrom?.(listed) ?? false,
    ...(transport.reachedWithinMs === undefined ? {} : { reachedWithinMs: transport.reachedWithinMs }),
    attach: (credentials, events): TransportGroup => {
      if (!credentials.groups().includes(watch.of)) return transport.attach(credentials, events);
      const bonds = new Map<Bond, ObservedBond>();
      const group = transport.attach(credentials, observedEvents(events, node, bonds, watch));
      groups.add(group);
      return {
        get bonds() {
          return group.bonds.map((bond) => bonds.get(bond) ?? bond);
        },
        dial: (address) => group.dial(address),
        undial: (address) => group.undial(address),
        close: () => {
          groups.delete(group);
          group.close();
        },
      };
    },
    close: () => transport.close(),
  };
}

function observedEvents(
  events: BondEvents,
  node: string,
  bonds: Map<Bond, ObservedBond>,
  watch: TransportWatch,
): BondEvents {
  const known = (bond: Bond): ObservedBond => {
    const seen = bonds.get(bond);
    if (seen !== undefined) return seen;
    const observed = new ObservedBond(bond, node, watch);
    bonds.set(bond, observed);
    return observed;
  };
  return {
    bonded: (bond) => events.bonded(known(bond)),
    message: (bond, lane, bytes) => {
      const observed = known(bond);
      const deliver = (copy: Uint8Array): void => {
        if (bonds.has(bond)) events.message(observed, lane, copy);
      };
      if (lane === 'control' && watch.disorder.active) watch.disorder.arrived(node, bytes, deliver);
      else deliver(bytes);
    },
    writable: (bond, lane) => events.writable(known(bond), lane),
    objected: (bond) => events.objected?.(known(bond)),
    unbonded: (bond, reason) => {
      const observed = known(bond);
      bonds.delete(bond);
      events.unbonded(observed, reason);
    },
    refused: (refusal) => events.refused(refusal),
  };
}

/** True if a message may arrive twice, or after one that was sent later. */
export function isReorderable(bytes: Uint8Array): boolean {
  return REORDERABLE_TYPES.has(decodeMessage(bytes).body.type);
}

class ObservedBond implements Bond {
  readonly peer: Bond['peer'];
  readonly group: Bond['group'];
  readonly protocol: Bond['protocol'];
  readonly pulse: Bond['pulse'];
  readonly #bond: Bond;
  readonly #node: string;
  readonly #watch: TransportWatch;

  constructor(bond: Bond, node: string, watch: TransportWatch) {
    this.peer = bond.peer;
    this.group = bond.group;
    this.protocol = bond.protocol;
    this.pulse = bond.pulse;
    this.#bond = bond;
    this.#node = node;
    this.#watch = watch;
  }

  send(lane: Lane, bytes: Uint8Array, topic?: string): boolean {
    if (!this.#watch.alive() || this.#watch.leaving()) return false;
    for (const wrong of this.#watch.confusion.before(bytes)) this.#bond.send(lane, wrong);
    const sent = this.#bond.send(lane, bytes, topic);
    if (!sent) {
      if (this.#bond.queued(lane) > 0) this.#watch.truth.withoutRoom += 1;
      return false;
    }
    const { body } = decodeMessage(bytes);
    const queued = this.#bond.queued(lane);
    this.#watch.truth.sent({ from: this.#node, to: this.peer.id, lane, body, bytes: bytes.length, queued });
    return true;
  }

  queued(lane: Lane): number {
    return this.#bond.queued(lane);
  }

  close(reason: Parameters<Bond['close']>[0], detail: string): void {
    this.#bond.close(reason, detail);
  }
}
