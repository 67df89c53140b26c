import type { ErrorCode } from '../../errors/smalti-error.ts';
import type {
  BootNonce,
  ClusterId,
  GroupId,
  Incarnation,
  MemberKey,
  NetworkId,
  PeerId,
} from '../../vocabulary/ids.ts';
import type { PluginDescriptor } from '../descriptor.ts';

/**
 * A lane of a link: `control` for consensus, or `bulk` for state sync and published messages, so that a
 * transfer never delays a heartbeat.
 */
export type Lane = 'control' | 'bulk';

/** A node's identity, which it sends in the handshake and authenticates with the group key. */
export interface PeerIdentity {
  readonly id: PeerId;
  readonly incarnation: Incarnation;
  readonly boot: BootNonce;
  /** The node's cluster, or null while it is uninitialized. */
  readonly cluster: ClusterId | null;
  /** True if the node was started to bootstrap a cluster and has no genesis entry yet. */
  readonly bootstrapping: boolean;
  /** The advertised address, or empty if the node cannot be dialled. */
  readonly address: string;
  /** The inclusive range of group protocol versions that the node supports. */
  readonly protocol: { readonly min: number; readonly max: number };
}

/**
 * A group's credentials. The transport reads them at each handshake, because bootstrap and key rotation
 * change them.
 */
export interface BondCredentials {
  /** The id of the network, which both sides must share. */
  readonly network: NetworkId;
  /**
   * Returns the ids under which this node knows the group: its current id first, then those derived from its
   * other accepted keys. In a handshake, an accepting node that belongs to a cluster answers with its first
   * id. A node that belongs to no cluster yet adopts the id that the accepting node sent.
   */
  groups(): readonly GroupId[];
  /**
   * Returns the accepted keys, the preferred one first. There are at most 8, and each is at least 16 bytes
   * long.
   */
  keys(): readonly Uint8Array[];
  /** Returns the identity that this node presents in a handshake. */
  local(): PeerIdentity;
}

/** The reason why a bond was refused or has ended. `detail` is for the operator, and says what to do. */
export interface Refusal {
  readonly code: Extract<
    ErrorCode,
    | 'BAD_HANDSHAKE'
    | 'UNKNOWN_GROUP'
    | 'BAD_PROOF'
    | 'HANDSHAKE_TIMEOUT'
    | 'ALREADY_BONDED'
    | 'WRONG_CLUSTER'
    | 'WRONG_NETWORK'
    | 'VERSION_MISMATCH'
    | 'TOO_MANY'
    | 'FRAME_TOO_LARGE'
    | 'BAD_MESSAGE'
    | 'LINK_LOST'
    | 'DEPARTED'
  >;
  readonly detail: string;
  /** The dialled address, or the remote address of the socket. */
  readonly address: string;
  /** The id that the peer claimed, if the handshake got that far. It is not authenticated. */
  readonly claimed: PeerId | null;
}

/**
 * Coalesced heartbeats for an idle bond. One periodic frame, the pulse, signals "nothing has changed" for all
 * such bonds between two nodes. One side sends pulses (`beat`) and the other confirms them (`confirm`). The
 * two sides agree on what a pulse means through messages on the bond's control lane, which are ordered with
 * pulses and their answers.
 *
 * The effects of `beat` and `confirm` both expire unless the group calls them again, so a group never looks
 * alive just because its process is alive.
 */
export interface BondPulse {
  /** Lists this bond in outgoing pulses, about every `everyMs`, until `untilMs` on the monotonic clock. */
  beat(everyMs: number, untilMs: number): void;
  /** Stops listing this bond in outgoing pulses. */
  still(): void;
  /** Accepts and confirms the peer's pulses for this bond until `untilMs` on the monotonic clock. */
  confirm(untilMs: number): void;
  /** Stops confirming the peer's pulses for this bond, so that the peer gets an `objected` event. */
  object(): void;
  /**
   * When this side last confirmed a pulse (coalesced heartbeat) of the peer for this bond, or minus infinity.
   */
  readonly heardAt: number;
  /**
   * When the peer last confirmed one of this side's pulses (coalesced heartbeats) for this bond, or minus
   * infinity.
   */
  readonly answeredAt: number;
}

/**
 * One group's authenticated channel to another node. Within a lane, messages arrive whole, unchanged, at most
 * once and in order until the bond ends. Messages with a topic are exempt from the ordering, and there is no
 * ordering between lanes.
 */
export interface Bond {
  /** The authenticated peer. */
  readonly peer: PeerIdentity;
  /** The group that both sides agreed on. */
  readonly group: GroupId;
  /** The group protocol version to speak: the highest that both nodes support. */
  readonly protocol: number;
  /**
   * Queues a message. Returns false, and drops the message, if the lane's queue is full or the bond has
   * ended. Consensus tolerates dropped messages, and bulk senders wait for `writable`. This method never
   * throws or emits an event synchronously. The caller must not modify the bytes afterwards.
   *
   * @param topic marks a message that supersedes earlier messages with the same topic. The transport may drop
   *   those earlier messages if they are still queued in the lane. Later messages may overtake a message that
   *   has a topic. A transport may ignore the topic and send every message in order.
   */
  send(lane: Lane, bytes: Uint8Array, topic?: string): boolean;
  /** Returns the bytes queued in the lane. */
  queued(lane: Lane): number;
  /** Present if the transport supports coalesced heartbeats. */
  readonly pulse?: BondPulse | undefined;
  /** Ends the bond, and sends the reason to the peer if it is still reachable. */
  close(reason: Refusal['code'], detail: string): void;
}

/**
 * The events of a group's bonds. The transport emits them one at a time, and never from inside a call to the
 * transport.
 */
export interface BondEvents {
  /** A bond was established. There is at most one bond per peer (id and incarnation) at a time. */
  bonded(bond: Bond): void;
  /** A whole message has arrived. The receiver owns the bytes. */
  message(bond: Bond, lane: Lane, bytes: Uint8Array): void;
  /**
   * Another part of a slow message has arrived. A message is slow once it has occupied the lane for 50 ms.
   * The message may belong to another bond of the same link. A transport that supports this event repeats it
   * about every 50 ms, for as long as bytes of that message arrive.
   */
  arriving?(bond: Bond, lane: Lane): void;
  /** A lane that rejected a message has capacity again. */
  writable(bond: Bond, lane: Lane): void;
  /**
   * The peer did not confirm a pulse (coalesced heartbeat) for this bond. Outgoing pulses no longer list the
   * bond.
   */
  objected?(bond: Bond): void;
  /**
   * A bond has ended, after its last message. `ALREADY_BONDED` means that the peer is bonded with another
   * live process that has this node's identity. This node then runs on a copied data directory, and must not
   * take part in the group.
   */
  unbonded(bond: Bond, reason: Refusal): void;
  /** A connection or handshake failed. This is for logs and status only: the transport keeps redialling. */
  refused(refusal: Refusal): void;
}

/** One group on a transport. */
export interface TransportGroup {
  /** The group's current bonds. */
  readonly bonds: readonly Bond[];
  /**
   * Maintains a bond with the node at that address, redialling with backoff and jitter whenever there is
   * none. An address that leads to this node, or to a peer that is already bonded, is detected and causes no
   * error. Idempotent.
   *
   * @param options set `mayBeAbsent` if the node comes and goes, so that failing to reach it logs no warning.
   */
  dial(
    address: string,
    options?: {
      /** If true, a failure to reach the address logs no warning. Default false. */
      readonly mayBeAbsent?: boolean;
    },
  ): void;
  /** Stops dialling `address`. An existing bond stays open. */
  undial(address: string): void;
  /**
   * Returns the node that answers at a dialled address: a bonded peer or this node itself. Returns null if
   * the node is not known. If a transport omits this method, a node is taken to answer only at the address
   * that it advertises.
   */
  nodeAt?(address: string): MemberKey | null;
  /** Notifies every peer that this node is closing the group, and stops. No events follow. */
  close(): void;
}

/**
 * Carries messages between nodes. A link is the connection that two nodes share. A bond is one group's
 * channel on a link, authenticated separately with that group's key. A transport must trust nothing from an
 * unauthenticated peer, and must bound the bytes, time and sockets that such a peer can consume.
 */
export interface Transport {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /**
   * The address at which peers can dial this node. It is empty if the node does not listen, or does not know
   * its address yet. The address may change.
   */
  readonly address: string;
  /**
   * Returns false if the address does not identify one host, like the wildcard `0.0.0.0:9001`. The group's
   * configuration never lists a member at such an address. By default every address is accepted.
   */
  isPlace?(address: string): boolean;
  /**
   * Returns true if this node is reachable at `address` but not at `listed`, which is its address in the
   * group's configuration. The node then requests that the configuration be corrected. Default: false, so the
   * listed address stays until it is changed explicitly.
   */
  hasMovedFrom?(listed: string): boolean;
  /**
   * The longest time that a peer which keeps dialling `address` needs to reach this node, in milliseconds. It
   * is counted from when this node starts listening. A node with an empty directory waits this long before it
   * bootstraps a cluster. Default: 8,000.
   */
  readonly reachedWithinMs?: number;
  /** The largest message that a bond carries, in bytes. */
  readonly maxMessageBytes: number;
  /**
   * Attaches a group. Called once per group.
   * @throws RangeError if its keys or ids are invalid.
   */
  attach(credentials: BondCredentials, events: BondEvents): TransportGroup;
  /** Ends all bonds and links, and stops listening. */
  close(): Promise<void>;
}
