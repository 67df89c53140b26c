import { invariant, type Member, type PeerId, type PeerIdentity, type Preference } from '@smalti/core';

/** An uninitialized node that may bootstrap a cluster. */
export interface Founder {
  readonly id: PeerId;
  readonly incarnation: Member['incarnation'];
  readonly preference: Preference;
  /** True if the node has the `bootstrap` option, and not only a list of peers. */
  readonly bootstrap: boolean;
  /** The initial members, including the node itself, with their addresses. */
  readonly named: ReadonlyMap<PeerId, string>;
}

/** A connected peer. */
export interface ConnectedPeer {
  readonly peer: PeerIdentity;
  /** The sorted ids of the initial members that the peer lists; null if the peer does not report them. */
  readonly founders: readonly string[] | null;
}

/** The bootstrap decision of an uninitialized node. */
export type Founding =
  /** This node must bootstrap a cluster with these members. */
  | { readonly type: 'founds'; readonly members: readonly Member[] }
  /** This node must wait, possibly forever: another node bootstraps, a peer is missing, or the options conflict. */
  | { readonly type: 'waits'; readonly missing: readonly PeerId[]; readonly why: string }
  /** A cluster already exists, so this node does not bootstrap. */
  | { readonly type: 'exists'; readonly why: string };

/**
 * Selects the single node that bootstraps, even if all were started with the same flags. Every peer that the selected node lists must be
 * connected and
 * uninitialized. If exactly one node has `bootstrap`, that node is selected, whatever the others list. If several nodes or none have that
 * option, the nodes must list the same ids, and the lowest id is selected.
 *
 * No agreement protocol is needed. The genesis entry names each member's incarnation, and a node belongs to only one cluster. If changing
 * flags produce two genesis entries for the same nodes, at most one gets a quorum.
 */
export function foundingOf(me: Founder, met: readonly ConnectedPeer[]): Founding {
  const member = met.find(({ peer }) => peer.cluster !== null)?.peer;
  if (member !== undefined) {
    const why = `not bootstrapping: ${member.id} belongs to cluster ${member.cluster}`;
    return { type: 'exists', why };
  }
  const missing = [...me.named.keys()].filter(
    // If two incarnations of one id are connected, one of them is about to disappear.
    (id) => id !== me.id && met.filter(({ peer }) => peer.id === id).length !== 1,
  );
  if (missing.length > 0) {
    const why = `waiting for ${missing.join(', ')} to bootstrap the cluster${strangersAmong(me, met)}`;
    return { type: 'waits', missing, why };
  }
  const mine = { id: me.id, isExplicit: me.bootstrap, founders: [...me.named.keys()].sort() };
  const all = [
    mine,
    ...met.map(({ peer, founders }) => ({ id: peer.id, isExplicit: peer.bootstrapping, founders })),
  ];
  const explicit = all.filter((each) => each.isExplicit);
  const able = explicit.length > 0 ? explicit : all.filter(({ id }) => me.named.has(id));
  if (able.length > 1 && able.includes(mine)) {
    const why = disagreement(mine.founders, able);
    if (why !== null) return { type: 'waits', missing, why };
  }
  const first = able.reduce((lowest, each) => (each.id < lowest.id ? each : lowest));
  if (first === mine) return { type: 'founds', members: membersOf(me, met) };
  return { type: 'waits', missing, why: `waiting for ${first.id}, which bootstraps the cluster` };
}

/** Describes connected peers that want to bootstrap but are not listed. They may be the missing peers under other ids. */
function strangersAmong({ named }: Founder, met: readonly ConnectedPeer[]): string {
  const strangers = met.filter(({ peer, founders }) => !named.has(peer.id) && founders?.length);
  if (strangers.length === 0) return '';
  const ids = strangers.map(({ peer }) => peer.id).join(', ');
  return `; connected to ${ids}, which is not in its peers: list each node under its own id`;
}

/** Returns why these nodes cannot select one to bootstrap, and how to fix that; or null. */
function disagreement(
  mine: readonly string[],
  able: readonly { readonly id: PeerId; readonly founders: readonly string[] | null }[],
): string | null {
  const todo = 'give all of them the same peers, or --bootstrap to only one node';
  for (const { id, founders } of able) {
    if (founders === null) {
      return `not bootstrapping: ${id} runs an older release, which does not report its peers: give --bootstrap to only one node`;
    }
    if (founders.join() === mine.join()) continue;
    const theirs = founders.length === 0 ? 'not set' : founders.join(', ');
    return `not bootstrapping: this node's peers are ${mine.join(', ')}, but those of ${id} are ${theirs}: ${todo}`;
  }
  return null;
}

function membersOf(
  { id: self, incarnation, preference, named }: Founder,
  met: readonly ConnectedPeer[],
): Member[] {
  return [...named].map(([id, address]) => {
    // The initial members all vote. A node configured as an observer asks for that role as soon as there is a leader.
    if (id === self) {
      return { id, incarnation, address, preference: preference === 'observer' ? 'normal' : preference };
    }
    const there = met.find(({ peer }) => peer.id === id);
    invariant(there, `${id} is bonded`);
    return { id, incarnation: there.peer.incarnation, address, preference: 'normal' };
  });
}
