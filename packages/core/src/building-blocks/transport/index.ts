/** The handshake, and bond management on top of links. For authors of transports. */

export type { Connect, EncryptionPolicy, Link, LinkEvents } from '../../contracts/transport/link.ts';
export type {
  Bond,
  BondCredentials,
  BondEvents,
  BondPulse,
  Lane,
  PeerIdentity,
  Refusal,
  Transport,
  TransportGroup,
} from '../../contracts/transport/transport.ts';
export { formatAddress, type HostPort, parseAddress } from './address.ts';
export { type BondLimits, DEFAULT_BOND_LIMITS } from './bonding/limits.ts';
export { Switchboard, type SwitchboardDeps } from './bonding/switchboard.ts';
export { Acceptor, type AcceptorDeps } from './handshake/acceptor.ts';
export {
  decodeHandshake,
  encodeHandshake,
  REFUSAL_CODES,
  readRefusal,
  writeRefusal,
} from './handshake/message-codec.ts';
export {
  type Bonded,
  type Challenge,
  HANDSHAKE_VERSION,
  type HandshakeMessage,
  LARGEST_HANDSHAKE_BYTES,
  MAX_HANDSHAKE_BYTES,
  type Open,
  type Prove,
  type Refuse,
} from './handshake/messages.ts';
export { type HandshakeResult, type HandshakeStep, Opener, type OpenerDeps } from './handshake/opener.ts';
export { BondRefused, type RefusalOptions } from './refusals.ts';
export type { ByteStream } from './stream/stream-link.ts';
export { StreamLinks, type StreamLinksOptions } from './stream/stream-links.ts';
