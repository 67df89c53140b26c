import type { Lane, Refusal } from './transport.ts';

/**
 * The rule of a transport that encrypts its links, but can also make unencrypted ones. A link counts as
 * encrypted if its channel binding is not empty. An unencrypted link is accepted if either side allows it, or
 * if the peer's group protocol is older than 6. The proofs of the handshake cover both facts.
 */
export interface EncryptionPolicy {
  /** True if this node's operator has allowed unencrypted links. */
  readonly allowsPlaintext: boolean;
  /** Ends the message of a refusal that a proxy may have caused. It should name the transport's option. */
  readonly advice: string;
}

/**
 * A connection between two nodes, which a transport provides to a {@link Switchboard}. It carries whole
 * frames on two lanes. Each lane delivers in order and at most once until the link ends. A link need not
 * authenticate its peer.
 */
export interface Link {
  /** The dialled address, or the remote address of an incoming connection. Used in messages. */
  readonly address: string;
  /**
   * Returns the channel binding: bytes known only to the two ends, such as a TLS exporter value, or empty.
   * Called after `opened`.
   */
  binding(): Uint8Array;
  /**
   * Makes the handshake refuse this link if it should be encrypted and is not. By default, any link passes.
   */
  readonly encryption?: EncryptionPolicy | undefined;
  /**
   * Queues a frame made of `head` and `body`, which the caller does not modify afterwards. It must not reject
   * a frame, throw, or emit an event synchronously: the switchboard enforces the limits through `queued`.
   * Does nothing after the link has ended.
   *
   * If this method throws while it sends a group's message, the node stops with `PLUGIN_MISMATCH`. If it
   * throws during a handshake or a keepalive, the node only logs `PLUGIN_MISMATCH` and ends the link.
   *
   * If the method was passed to `declareBorrower`, a `body` in the bulk lane may be a pooled array.
   *
   * @param topic marks a frame that supersedes earlier frames with the same topic and lane, which may be
   *   dropped if they are still queued. The frame may be sent after frames that were queued later.
   */
  send(lane: Lane, head: Uint8Array, body: Uint8Array, topic?: string): void;
  /** Returns the bytes queued in the lane that have not left this process. */
  queued(lane: Lane): number;
  /**
   * Returns a counter that grows whenever bytes arrive on the control lane, even part of a frame. If each
   * lane has its own connection, bulk traffic must not count: a transfer would hide a dead control lane for
   * as long as it lasts.
   */
  received(): number;
  /**
   * Called for each bond that is authenticated on this link. Restrictions on unauthenticated peers can be
   * lifted. Only the two ends know `secret`, and both use the same `channel` number for the bond.
   * `protocol` is the version of the group protocol on which they have agreed, which a switchboard always
   * passes.
   */
  proven(channel: number, secret: Uint8Array, protocol?: number): void;
  /** Called when the bond on that channel has ended. Its secret must no longer be accepted. */
  forgotten(channel: number): void;
  /**
   * Ends the link once queued frames are sent, or after a short timeout. `LinkEvents.closed` follows
   * asynchronously.
   */
  close(code: Refusal['code'], detail: string): void;
}

/** The events that a link emits. It must never emit one from inside a call to the link. */
export interface LinkEvents {
  /** An outgoing link has connected. Not called for incoming links. */
  opened(): void;
  /** A whole frame has arrived, with head and body in one array. The receiver owns the bytes. */
  frame(lane: Lane, bytes: Uint8Array): void;
  /**
   * Bytes have arrived, which may be only part of a frame. Call this before `frame` for the frames that they
   * complete. If a link never calls it, a frame that takes long to arrive counts as silence, and its request
   * times out.
   */
  arriving?(lane: Lane): void;
  /** The lane's queue has fallen below half of its limit, or to zero. Spurious calls are allowed. */
  drained(lane: Lane): void;
  /** The link has ended or failed to connect. This is the last event. */
  closed(code: Refusal['code'], detail: string): void;
}

/**
 * Starts a connection and returns immediately. It reports success or failure through `events`, and never
 * throws.
 */
export type Connect = (address: string, events: LinkEvents) => Link;
