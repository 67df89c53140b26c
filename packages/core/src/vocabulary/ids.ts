/** The name of a node, chosen by its operator: 1 to 64 characters of `A-Z a-z 0-9 . _ -`, e.g. `n1`. */
export type PeerId = string & { readonly __brand: 'PeerId' };

/**
 * The name of a network. Nodes of different networks never connect. It has 1 to 64 characters, like a
 * {@link PeerId}.
 */
export type NetworkId = string & { readonly __brand: 'NetworkId' };

/** The id of a group: 64 hex digits, derived at bootstrap and stored in entry 1. */
export type GroupId = string & { readonly __brand: 'GroupId' };

/**
 * A random id generated when a group is bootstrapped: 32 hex digits. Every bootstrap gets a different one.
 */
export type ClusterId = string & { readonly __brand: 'ClusterId' };

/**
 * The random, permanent id of a data directory: 32 hex digits. Consensus identifies a member by (id,
 * incarnation). A node that lost its disk returns under its old id as a new incarnation, and does not inherit
 * the old incarnation's votes and acknowledgements.
 */
export type Incarnation = string & { readonly __brand: 'Incarnation' };

/**
 * A random id for one start of a process: 16 hex digits. Peers use it to distinguish a restart of the process
 * from a reconnection.
 */
export type BootNonce = string & { readonly __brand: 'BootNonce' };

/** A node id and incarnation as one string, e.g. `n1@0f…`. Consensus identifies members by this key. */
export type MemberKey = string & { readonly __brand: 'MemberKey' };

const NAME = /^[A-Za-z0-9._-]{1,64}$/;

function hexPattern(digits: number): RegExp {
  return new RegExp(`^[0-9a-f]{${digits}}$`);
}
const HEX64 = hexPattern(64);
const HEX32 = hexPattern(32);
const HEX16 = hexPattern(16);

function checkFormat(value: string, form: RegExp, what: string, rule: string): string {
  // A pattern would test the text of any other value, and `undefined` is a valid name.
  if (typeof value !== 'string')
    throw new RangeError(
      `${what} must be a string of ${rule}, but got ${value === null ? 'null' : typeof value}`,
    );
  if (!form.test(value)) {
    throw new RangeError(`${what} must be ${rule}, but got ${JSON.stringify(value.slice(0, 80))}`);
  }
  return value;
}

/**
 * Validates the text, and returns it as a node id.
 *
 * @throws RangeError if the text is not 1 to 64 characters of `A-Z a-z 0-9 . _ -`.
 */
export function toPeerId(text: string): PeerId {
  return checkFormat(text, NAME, 'a node id', '1 to 64 characters of A-Z a-z 0-9 . _ -') as PeerId;
}

/**
 * Validates the text, and returns it as the name of a network.
 *
 * @throws RangeError if the text is not 1 to 64 characters of `A-Z a-z 0-9 . _ -`.
 */
export function toNetworkId(text: string): NetworkId {
  return checkFormat(text, NAME, 'a network id', '1 to 64 characters of A-Z a-z 0-9 . _ -') as NetworkId;
}

/**
 * Validates the text, and returns it as a group id.
 *
 * @throws RangeError if the text is not 64 lower-case hex digits.
 */
export function toGroupId(text: string): GroupId {
  return checkFormat(text, HEX64, 'a group id', '64 hex digits') as GroupId;
}

/**
 * Validates the text, and returns it as a cluster id.
 *
 * @throws RangeError if the text is not 32 lower-case hex digits.
 */
export function toClusterId(text: string): ClusterId {
  return checkFormat(text, HEX32, 'a cluster id', '32 hex digits') as ClusterId;
}

/**
 * Validates the text, and returns it as the id of a data directory.
 *
 * @throws RangeError if the text is not 32 lower-case hex digits.
 */
export function toIncarnation(text: string): Incarnation {
  return checkFormat(text, HEX32, 'an incarnation', '32 hex digits') as Incarnation;
}

/**
 * Validates the text, and returns it as the id of one start of a process.
 *
 * @throws RangeError if the text is not 16 lower-case hex digits.
 */
export function toBootNonce(text: string): BootNonce {
  return checkFormat(text, HEX16, 'a boot nonce', '16 hex digits') as BootNonce;
}

/** Returns the key by which consensus identifies a node. */
export function memberKey(id: PeerId, incarnation: Incarnation): MemberKey {
  return `${id}@${incarnation}` as MemberKey;
}

/** The node id within a member key. */
export function memberId(key: MemberKey): PeerId {
  return key.slice(0, key.indexOf('@')) as PeerId;
}

/** The incarnation within a member key. */
export function memberIncarnation(key: MemberKey): Incarnation {
  return key.slice(key.indexOf('@') + 1) as Incarnation;
}
