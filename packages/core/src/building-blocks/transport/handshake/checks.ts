import type { BondCredentials, PeerIdentity } from '../../../contracts/transport/transport.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import { BondRefused } from '../refusals.ts';
import { MAX_GROUP_IDS, MAX_KEYS, MIN_KEY_BYTES, type Open } from './messages.ts';

/** Formats a node for a message, e.g. `n1 at 127.0.0.1:9001`. */
export function showPeer(peer: PeerIdentity): string {
  return peer.address === '' ? peer.id : `${peer.id} at ${peer.address}`;
}

/** Formats one process of a node for a message, with its id, incarnation and boot nonce. */
export function showProcess(peer: PeerIdentity): string {
  return `${showPeer(peer)} (directory ${peer.incarnation.slice(0, 8)}, process ${peer.boot.slice(0, 8)})`;
}

/**
 * Returns true if both peers have the same id and incarnation, which makes them the same member for
 * consensus.
 */
export function sameMember(a: PeerIdentity, b: PeerIdentity): boolean {
  return a.id === b.id && a.incarnation === b.incarnation;
}

/** True if both identities belong to the same process. */
export function sameProcess(a: PeerIdentity, b: PeerIdentity): boolean {
  return sameMember(a, b) && a.boot === b.boot;
}

/**
 * Returns the group's keys.
 * @throws RangeError if the number of keys or the length of a key is invalid, which is the caller's mistake.
 */
export function keysOf(credentials: BondCredentials): readonly Uint8Array[] {
  const keys = credentials.keys();
  if (keys.length < 1 || keys.length > MAX_KEYS) {
    throw new RangeError(`a group accepts 1 to ${MAX_KEYS} keys, but got ${keys.length}`);
  }
  for (const key of keys) {
    if (key.length < MIN_KEY_BYTES) {
      throw new RangeError(`a group key needs at least ${MIN_KEY_BYTES} bytes, but has ${key.length}`);
    }
  }
  return keys;
}

/**
 * Returns the ids of a group, without duplicates.
 * @throws RangeError if there is none.
 */
export function groupsOf(credentials: BondCredentials): readonly GroupId[] {
  const groups = [...new Set(credentials.groups())].slice(0, MAX_GROUP_IDS);
  if (groups.length === 0) throw new RangeError('a group needs at least one id');
  return groups;
}

/**
 * Refuses a peer that is this node itself, or a copy of it.
 *
 * @throws BondRefused `ALREADY_BONDED`; quietly if this process dialled itself.
 */
export function refuseOneself(local: PeerIdentity, peer: PeerIdentity): void {
  if (!sameMember(local, peer)) return;
  if (local.boot === peer.boot) {
    throw new BondRefused('ALREADY_BONDED', `${showPeer(local)} connected to itself`, { quiet: true });
  }
  throw new BondRefused(
    'ALREADY_BONDED',
    `two processes have the same identity, ${showProcess(local)} and ${showProcess(peer)}: a data directory ` +
      'was copied or is used twice; stop one of them and give it an empty directory',
  );
}

/**
 * Refuses a peer of another cluster. An uninitialized node has no cluster yet.
 * @throws BondRefused `WRONG_CLUSTER`.
 */
export function refuseForeign(local: PeerIdentity, peer: PeerIdentity): void {
  if (local.cluster === null || peer.cluster === null || local.cluster === peer.cluster) return;
  throw new BondRefused(
    'WRONG_CLUSTER',
    `${showPeer(peer)} belongs to cluster ${peer.cluster}, but ${showPeer(local)} belongs to ${local.cluster}: ` +
      'correct the address, or give the node that should move an empty data directory',
  );
}

/**
 * Returns the highest group protocol version that both peers support.
 * @throws BondRefused `VERSION_MISMATCH` if there is none.
 */
export function commonProtocol(local: PeerIdentity, peer: PeerIdentity): number {
  const highest = Math.min(local.protocol.max, peer.protocol.max);
  if (highest >= Math.max(local.protocol.min, peer.protocol.min)) return highest;
  throw new BondRefused(
    'VERSION_MISMATCH',
    `${showPeer(peer)} supports group protocol ${showRange(peer)}, but ${showPeer(local)} supports ` +
      `${showRange(local)}: upgrade the older one`,
  );
}

function showRange(peer: PeerIdentity): string {
  const { min, max } = peer.protocol;
  return min === max ? `${min}` : `${min} to ${max}`;
}

/**
 * Returns the group id that both sides will use, or null if they share no group. The id of an initialized
 * node wins. If both are uninitialized, the acceptor's order decides.
 */
export function chooseGroup(own: readonly GroupId[], local: PeerIdentity, open: Open): GroupId | null {
  const common = own.find((group) => open.groups.includes(group));
  if (common === undefined) return null;
  const mine = local.cluster === null ? null : (own[0] ?? null);
  const theirs = open.identity.cluster === null ? null : (open.groups[0] ?? null);
  if (mine !== null && theirs !== null) return mine === theirs ? mine : null;
  return mine ?? theirs ?? common;
}
