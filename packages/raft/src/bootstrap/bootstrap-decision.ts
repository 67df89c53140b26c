import { invariant, type Member, type PeerId, type PeerIdentity, type Preference } from '@smalti/core';

/** An uninitialized node that may bootstrap a cluster. */
export interface BootstrapCandidate {
  readonly id: PeerId;
  readonly incarnation: Member['incarnation'];
  readonly preference: Preference;
  /** True if the node has the `bootstrap` option, and not only a list of peers. */
  readonly bootstrap: boolean;
  /** The initial members, including the node itself, with their addresses. */
  readonly configuredPeers: ReadonlyMap<PeerId, string>;
}

/** A connected peer. */
export interface ConnectedPeer {
  readonly peer: PeerIdentity;
  /** The sorted ids of the initial members that the peer lists. */
  readonly initialMembers: readonly string[];
}

/** The bootstrap decision of an uninitialized node. */
export type BootstrapDecision =
  /** This node must bootstrap a cluster with these members. */
  | { readonly type: 'bootstraps'; readonly members: readonly Member[] }
  /**
   * This node must wait, possibly forever: another node bootstraps, a peer is missing, or the options
   * conflict.
   */
  | { readonly type: 'waits'; readonly missing: readonly PeerId[]; readonly why: string }
  /** A cluster already exists, so this node does not bootstrap. */
  | { readonly type: 'exists'; readonly why: string };

/**
 * Selects the single node that bootstraps, even if all were started with the same flags. Every peer that the
 * selected node lists must be connected and uninitialized. If exactly one node has `bootstrap`, that node is
 * selected, whatever the others list. If several nodes or none have that option, the nodes must list the same
 * ids, and the lowest id is selected.
 *
 * No agreement protocol is needed. The genesis entry names each member's incarnation, and a node belongs to
 * only one cluster. If changing flags produce two genesis entries for the same nodes, at most one gets a
 * quorum.
 */
export function decideBootstrap(
  me: BootstrapCandidate,
  connected: readonly ConnectedPeer[],
): BootstrapDecision {
  const member = connected.find(({ peer }) => peer.cluster !== null)?.peer;
  if (member !== undefined) {
    const why = `not bootstrapping: ${member.id} belongs to cluster ${member.cluster}`;
    return { type: 'exists', why };
  }
  const missing = [...me.configuredPeers.keys()].filter(
    // If two incarnations of one id are connected, one of them is about to disappear.
    (id) => id !== me.id && connected.filter(({ peer }) => peer.id === id).length !== 1,
  );
  if (missing.length > 0) {
    const why = `waiting for ${missing.join(', ')} to bootstrap the cluster${describeUnlistedPeers(me, connected)}`;
    return { type: 'waits', missing, why };
  }
  const mine = { id: me.id, isExplicit: me.bootstrap, initialMembers: [...me.configuredPeers.keys()].sort() };
  const all = [
    mine,
    ...connected.map(({ peer, initialMembers }) => ({
      id: peer.id,
      isExplicit: peer.bootstrapping,
      initialMembers,
    })),
  ];
  const explicit = all.filter((each) => each.isExplicit);
  const eligible = explicit.length > 0 ? explicit : all.filter(({ id }) => me.configuredPeers.has(id));
  if (eligible.length > 1 && eligible.includes(mine)) {
    const why = describeDisagreement(mine.initialMembers, eligible);
    if (why !== null) return { type: 'waits', missing, why };
  }
  const first = eligible.reduce((lowest, each) => (each.id < lowest.id ? each : lowest));
  if (first === mine) return { type: 'bootstraps', members: createInitialMembers(me, connected) };
  return { type: 'waits', missing, why: `waiting for ${first.id}, which bootstraps the cluster` };
}

/**
 * Describes connected peers that want to bootstrap but are not listed. They may be the missing peers under
 * other ids.
 */
function describeUnlistedPeers(
  { configuredPeers }: BootstrapCandidate,
  connected: readonly ConnectedPeer[],
): string {
  const strangers = connected.filter(
    ({ peer, initialMembers }) => !configuredPeers.has(peer.id) && initialMembers.length > 0,
  );
  if (strangers.length === 0) return '';
  const ids = strangers.map(({ peer }) => peer.id).join(', ');
  return `; connected to ${ids}, which is not in its peers: list each node under its own id`;
}

/** Returns why these nodes cannot select one to bootstrap, and how to fix that; or null. */
function describeDisagreement(
  mine: readonly string[],
  eligible: readonly { readonly id: PeerId; readonly initialMembers: readonly string[] }[],
): string | null {
  const todo = 'give all of them the same peers, or --bootstrap to only one node';
  for (const { id, initialMembers } of eligible) {
    if (initialMembers.join() === mine.join()) continue;
    const theirs = initialMembers.length === 0 ? 'not set' : initialMembers.join(', ');
    return `not bootstrapping: this node's peers are ${mine.join(', ')}, but those of ${id} are ${theirs}: ${todo}`;
  }
  return null;
}

function createInitialMembers(
  { id: self, incarnation, preference, configuredPeers }: BootstrapCandidate,
  connected: readonly ConnectedPeer[],
): Member[] {
  return [...configuredPeers].map(([id, address]) => {
    // The initial members all vote. A node configured as an observer asks for that role as soon as there is a
    // leader.
    if (id === self) {
      return { id, incarnation, address, preference: preference === 'observer' ? 'normal' : preference };
    }
    const there = connected.find(({ peer }) => peer.id === id);
    invariant(there, `${id} is bonded`);
    return { id, incarnation: there.peer.incarnation, address, preference: 'normal' };
  });
}
