import type { PeerIdentity, Refusal } from '../../../contracts/transport/transport.ts';
import type { GroupId, NetworkId } from '../../../vocabulary/ids.ts';

/** The version of the handshake itself. The group protocol's versions are agreed inside it. */
export const HANDSHAKE_VERSION = 1;

/** Length of a nonce, in bytes. */
export const NONCE_BYTES = 32;
/** Length of a proof: HMAC-SHA-256. */
export const PROOF_BYTES = 32;
/** Length of a bond's id. */
export const BOND_ID_BYTES = 16;
/**
 * The maximum number of keys that a node accepts at a time. This is also the maximum number of proofs in a
 * message.
 */
export const MAX_KEYS = 8;
/** The shortest group key, in bytes. */
export const MIN_KEY_BYTES = 16;
/**
 * The maximum number of ids by which a node may know one group: the node's current id for the group, and one
 * id derived from each accepted key.
 */
export const MAX_GROUP_IDS = 9;
/** The longest address in an identity, in characters. */
export const MAX_ADDRESS_CHARS = 256;
/** The maximum size of a refusal's detail, in bytes of UTF-8. Longer details are truncated. */
export const MAX_DETAIL_BYTES = 1024;

/** The opener's first message. It claims an identity, which is not authenticated yet. */
export interface Open {
  readonly kind: 'open';
  readonly network: NetworkId;
  /**
   * The ids under which the opener knows the group, starting with the id it uses itself. There are 1 to
   * {@link MAX_GROUP_IDS}, without duplicates.
   */
  readonly groups: readonly GroupId[];
  readonly identity: PeerIdentity;
  readonly nonce: Uint8Array;
}

/** The acceptor's answer to an acceptable {@link Open}. */
export interface Challenge {
  readonly kind: 'challenge';
  /** The group id that both sides use from this message on. */
  readonly group: GroupId;
  readonly identity: PeerIdentity;
  readonly nonce: Uint8Array;
  /** Present if the sender consents to a link that is not encrypted. The proofs cover it. */
  readonly allowsPlaintext?: true;
}

/**
 * The opener's proof. The opener proves first, so that an attacker who dials in gets no proof to attack
 * offline.
 */
export interface Prove {
  readonly kind: 'prove';
  /**
   * The id of the opener's most recent bond with the acceptor that the opener knows to have ended, or zeros
   * if there is none. The id is {@link BOND_ID_BYTES} long. If the acceptor still considers a bond with the
   * opener alive, it replaces that bond only if the bond has this id.
   */
  readonly previous: Uint8Array;
  /**
   * One proof for each key that the opener accepts. There are 1 to {@link MAX_KEYS} proofs, each
   * {@link PROOF_BYTES} long.
   */
  readonly proofs: readonly Uint8Array[];
  /** Present if the sender consents to a link that is not encrypted. The proofs cover it. */
  readonly allowsPlaintext?: true;
}

/**
 * The acceptor's proof, made with the key that matched. This message completes the handshake and establishes
 * the bond.
 */
export interface Bonded {
  readonly kind: 'bonded';
  readonly proof: Uint8Array;
}

/** Ends a handshake, from either side, at any step. */
export interface Refuse {
  readonly kind: 'refuse';
  readonly code: Refusal['code'];
  /** True if the refusal is harmless and need not be reported. */
  readonly quiet: boolean;
  readonly detail: string;
}

/** Any message exchanged before a bond exists. */
export type HandshakeMessage = Open | Challenge | Prove | Bonded | Refuse;

/** The maximum encoded size of each message. Receivers reject longer ones without decoding them. */
export const MAX_HANDSHAKE_BYTES: Readonly<Record<HandshakeMessage['kind'], number>> = Object.freeze({
  open: 1024,
  challenge: 640,
  prove: 320,
  bonded: 64,
  refuse: 1088,
});

/** The maximum encoded size of any handshake message. */
export const LARGEST_HANDSHAKE_BYTES = 1088;
