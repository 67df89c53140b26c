import type { Bond, GroupId, Transport, TransportGroup } from '@smalti/core';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import type { Oracle } from '../observe/oracle.ts';
import type { MessageCorrupter } from './message-corrupter.ts';
import type { MessageReorderer } from './message-reorderer.ts';
import { type Tap, tappedGroup } from './tapped-group.ts';

/** The hooks and settings of an observed transport, other than `oracle`. */
export interface TransportHooks {
  /** The group that is observed. */
  readonly groupId: GroupId;
  readonly oracle: Oracle;
  alive(): boolean;
  /** Called before a message is sent. Returns true if the process crashes here. */
  crashesAtSend(): boolean;
  /** Called when a message arrives on the bulk lane. */
  syncDataArrived(): void;
  readonly reorderer: MessageReorderer;
  /** The node's source of impossible messages. */
  readonly corrupter: MessageCorrupter;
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

/** Wraps a node's transport and reports every outgoing message to `oracle`. */
export function observedTransport(
  transport: Transport,
  node: string,
  watch: TransportHooks,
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
      if (!credentials.groups().includes(watch.groupId)) return transport.attach(credentials, events);
      const group = tappedGroup(
        (tapped) => transport.attach(credentials, tapped),
        events,
        createTap(node, watch),
      );
      groups.add(group);
      return group;
    },
    close: () => transport.close(),
  };
}

function createTap(node: string, watch: TransportHooks): Tap {
  const { oracle, reorderer, corrupter } = watch;
  const ended = new WeakSet<Bond>();
  return {
    send(bond, lane, bytes, topic) {
      if (!watch.alive() || watch.crashesAtSend()) return false;
      for (const wrong of corrupter.messagesBefore(bytes)) bond.send(lane, wrong);
      const sent = bond.send(lane, bytes, topic);
      const queued = bond.queued(lane);
      if (sent)
        oracle.sent({
          from: node,
          to: bond.peer.id,
          lane,
          body: decodeMessage(bytes).body,
          bytes: bytes.length,
          queued,
        });
      else if (queued > 0) oracle.laneOverflows += 1;
      return sent;
    },
    arrive(bond, lane, bytes, deliver) {
      if (lane === 'bulk') watch.syncDataArrived();
      if (lane !== 'control' || !reorderer.active) return deliver(bytes);
      reorderer.arrived(node, bytes, (copy) => {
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
