import type { Bond, GroupId, Transport, TransportGroup } from '@smalti/core';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import type { Truth } from '../observe/truth.ts';
import type { Confusion } from './confusion.ts';
import type { Disorder } from './disorder.ts';
import { type Tap, tappedGroup } from './tapped-group.ts';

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
      const group = tappedGroup(
        (tapped) => transport.attach(credentials, tapped),
        events,
        tapOf(node, watch),
      );
      groups.add(group);
      return group;
    },
    close: () => transport.close(),
  };
}

function tapOf(node: string, watch: TransportWatch): Tap {
  const { truth, disorder, confusion } = watch;
  const ended = new WeakSet<Bond>();
  return {
    send(bond, lane, bytes, topic) {
      if (!watch.alive() || watch.leaving()) return false;
      for (const wrong of confusion.before(bytes)) bond.send(lane, wrong);
      const sent = bond.send(lane, bytes, topic);
      const queued = bond.queued(lane);
      if (sent)
        truth.sent({
          from: node,
          to: bond.peer.id,
          lane,
          body: decodeMessage(bytes).body,
          bytes: bytes.length,
          queued,
        });
      else if (queued > 0) truth.withoutRoom += 1;
      return sent;
    },
    arrive(bond, lane, bytes, deliver) {
      if (lane !== 'control' || !disorder.active) return deliver(bytes);
      disorder.arrived(node, bytes, (copy) => {
        if (!ended.has(bond)) deliver(copy);
      });
    },
    unbonded: (bond) => ended.add(bond),
  };
}

/** True if a message may arrive twice, or after one that was sent later. */
export function isReorderable(bytes: Uint8Array): boolean {
  return REORDERABLE_TYPES.has(decodeMessage(bytes).body.type);
}
