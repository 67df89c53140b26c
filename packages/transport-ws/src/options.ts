import type { Clock, Hasher, Logger, Random, Scheduler, Transport } from '@smalti/core';
import { type BondLimits, DEFAULT_BOND_LIMITS } from '@smalti/core';

/** The limits of a WebSocket transport. */
export interface WsLimits extends BondLimits {
  /** The bytes that a connection may send before its peer has authenticated for a group. */
  readonly strangerBytes: number;
  /** The maximum number of unauthenticated connections from one remote address. */
  readonly maxStrangersPerAddress: number;
  /** The maximum number of unauthenticated connections in total. */
  readonly maxStrangers: number;
  /** The time in milliseconds that a closing link has to flush its messages. */
  readonly closeMs: number;
}

/** The default limits. */
export const DEFAULT_WS_LIMITS: WsLimits = Object.freeze({
  ...DEFAULT_BOND_LIMITS,
  strangerBytes: 16 * 1024,
  maxStrangersPerAddress: 32,
  maxStrangers: 256,
  closeMs: 1000,
});

/** A node's TLS certificate and private key, in PEM format. */
export interface WsCertificate {
  /** This node's certificate, followed by its chain. */
  readonly cert: string | Uint8Array;
  /** The certificate's private key, in PEM format. */
  readonly key: string | Uint8Array;
}

/** TLS settings for both incoming and outgoing connections. */
export interface WsTlsOptions extends WsCertificate {
  /** The certificate authorities to trust instead of the system's. */
  readonly ca?: string | Uint8Array;
  /**
   * Requires a client certificate on incoming connections. The default is false, because the group key proves
   * membership.
   */
  readonly requestCert?: boolean;
  /** The name to expect in peers' certificates, if it differs from the dialled host. */
  readonly servername?: string;
  /**
   * Set to false to skip verifying the certificates of dialled peers, which may then be expired or name
   * another host. A man in the middle is still detected, because the proof of the group key is bound to the
   * TLS connection. The default is true.
   */
  readonly verify?: boolean;
}

/** The options of {@link wsTransport}. */
export interface WsTransportOptions {
  /**
   * The `host:port` to listen on. Port 0 picks a free port, and null makes a transport that only dials.
   * `0.0.0.0` and `[::]` listen on all local addresses; the node then advertises the local address of its
   * first connection with an authenticated peer.
   */
  readonly listen: string | null;
  /**
   * The `host:port` at which peers reach this node. Set it if that address differs from `listen`, or if peers
   * must use a host name.
   */
  readonly advertise?: string;
  /**
   * This node's `host:port` in a preconfigured member list. It is advertised to peers, unless `advertise`
   * gives an address. Since the list was written, the group may have recorded another address for this node.
   * `namedAt` replaces that address only if the node listens at `namedAt` and not at the recorded address.
   */
  readonly namedAt?: string;
  /**
   * This node's own certificate. With it, the node accepts and dials only TLS. Without it, links are
   * encrypted too: the node makes a certificate in memory and verifies none, and the group key authenticates
   * the peer.
   */
  readonly tls?: WsTlsOptions;
  /**
   * Set to true to dial peers without encryption, and to accept such links. Anyone on the network can then
   * read and modify the traffic. It is meant for a proxy that reads WebSockets; set it on all nodes. It
   * cannot be combined with `tls`. The default is false.
   */
  readonly plaintext?: boolean;
  /** Dials peers with TLS even without `tls`, which the transport always does. False is refused. */
  readonly followTls?: true;
  /** Provides the time and the timers for timeouts. */
  readonly clock: Clock;
  /** Defers work to the end of this event loop turn, or to the next turn. */
  readonly scheduler: Scheduler;
  /** Provides the randomness for handshakes. */
  readonly random: Random;
  /** Computes the proofs of the group key in handshakes. */
  readonly hasher: Hasher;
  /** Receives the transport's log messages, such as refused connections. */
  readonly logger: Logger;
  /** Overrides the transport's limits. A field that is left out has its default. */
  readonly limits?: Partial<WsLimits>;
}

/** The transport that {@link wsTransport} returns. */
export interface WsTransport extends Transport {
  /**
   * Uses a new certificate for future connections. Existing connections are not affected.
   *
   * @throws SmaltiError `BAD_OPTION` if the key does not match the certificate, or this transport was created
   * without `tls`. The previous certificate then stays in use.
   */
  renewCertificate(certificate: WsCertificate): void;
  /**
   * Simulates a pulled network cable, for fault injection. With true, all links are dropped without notice
   * and no new ones are established. With false, the node can connect again.
   */
  cutOff(isCutOff: boolean): void;
}
