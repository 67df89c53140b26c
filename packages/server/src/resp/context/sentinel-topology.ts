import type { PeerId } from '@smalti/core';
import {
  type ClusterView,
  hostOf,
  isLoopback,
  isWildcard,
  type KvService,
  splitAddress,
  whyNotServing,
} from '@smalti/node/internal';
import type { GroupStatus } from '@smalti/raft';

type Member = GroupStatus['members'][number];

/** A node as Sentinel clients see it. */
export interface SentinelNode {
  readonly id: PeerId;
  readonly incarnation: string;
  readonly host: string;
  readonly port: number;
}

/** The nodes that a client can use now. */
export interface Topology {
  readonly self: SentinelNode;
  /**
   * A node that can serve, preferably the leader. During an election it is this node, which holds commands
   * until there is a leader.
   */
  readonly master: SentinelNode;
  /** The reachable nodes, including this node. Each of them is a Sentinel. */
  readonly sentinels: readonly SentinelNode[];
  /** The reachable nodes that are not stalled. */
  readonly nodes: readonly SentinelNode[];
  /** The nodes other than the master that can serve. */
  readonly replicas: readonly SentinelNode[];
  readonly quorum: number;
  readonly term: number;
}

/** Derives the topology from this node's status and its peers' reports. */
export class TopologySource {
  readonly #service: KvService;
  /** The last report of each member, so that one late answer does not hide a node. */
  #reports = new Map<string, ClusterView['members'][number]['report'] | undefined>();

  constructor(service: KvService) {
    this.#service = service;
  }

  /** Asks the peers for their reports. */
  async refresh(): Promise<void> {
    const text = await this.#service.overview.look();
    if (text == null) return;
    const { members } = JSON.parse(text) as ClusterView;
    this.#reports = new Map(members.map(({ id, report }) => [id, report ?? this.#reports.get(id)]));
  }

  /**
   * Returns the topology for a client that has reached this node at `localHost`; null if this node knows no
   * master.
   */
  at(localHost: string): Topology | null {
    const { group, node } = this.#service;
    if (group === null) return null;
    const status = group.status();
    const { id, members, leader, term } = status;
    const locate = (matches: (member: Member) => boolean): SentinelNode[] =>
      members.filter(matches).flatMap((member) => {
        const resp = member.id === id ? node.resp : this.#reports.get(member.id)?.resp;
        const address = member.heard && resp ? reachableAddress(resp, member.address, localHost) : null;
        return address === null ? [] : [{ id: member.id, incarnation: member.incarnation, ...address }];
      });
    const [self] = locate((member) => member.id === id);
    if (self === undefined || !isMajority(status, ({ heard }) => heard)) return null;
    const serving = locate((member) => this.#isServing(member, status));
    const master =
      serving.find((each) => each.id === leader) ??
      serving.find((each) => each.id === id) ??
      serving[0] ??
      // If all voters are stalled, no other node is better, and this one still serves subscriptions and weak
      // reads.
      (this.#awaitsElection(status) || members.every(({ role, stalled }) => stalled || role === 'learner')
        ? self
        : undefined);
    if (master === undefined) return null;
    return {
      self,
      master,
      sentinels: locate(() => true),
      nodes: locate(({ stalled }) => stalled !== true),
      replicas: serving.filter((each) => each !== master),
      quorum: quorumOf(status),
      term,
    };
  }

  /**
   * Returns true if a peer with a Redis port can serve, or if a majority may be running behind a partition.
   */
  hasAlternative(status: GroupStatus): boolean {
    const isAlternative = (member: Member): boolean =>
      member.id !== status.id &&
      this.#isServing(member, status) &&
      Boolean(this.#reports.get(member.id)?.resp);
    return (
      status.members.some(isAlternative) ||
      isMajority(status, (member) => !member.heard && !isKnownDown(member, status))
    );
  }

  #isServing({ id, heard, stalled }: Member, status: GroupStatus): boolean {
    if (id === status.id) return whyNotServing(this.#service.online, status.stall) === null;
    // The status is newer than a report, which may date from before the election or the end of a stall.
    return heard && stalled !== true && (id === status.leader || this.#reports.get(id)?.online === true);
  }

  /** Returns true if this node lacks nothing but a leader, and no peer has one. */
  #awaitsElection({ id, members, stall, machineFailure, checkpoints }: GroupStatus): boolean {
    if (stall != null || machineFailure != null || checkpoints?.diverged != null) return false;
    return !members.some((peer) => peer.id !== id && peer.heard && this.#reports.get(peer.id)?.online);
  }
}

function quorumOf({ members }: GroupStatus): number {
  return Math.floor(members.filter(({ role }) => role !== 'learner').length / 2) + 1;
}

function isMajority(status: GroupStatus, matches: (voter: Member) => boolean): boolean {
  return status.members.filter((each) => each.role !== 'learner' && matches(each)).length >= quorumOf(status);
}

/**
 * Returns true if the member has shut down, or if its host has refused the last connection. Any other silence
 * may be a partition.
 */
function isKnownDown(member: Member, { refusals }: GroupStatus): boolean {
  const last = refusals.findLast(
    ({ address, claimed }) => address === member.address || claimed === member.id,
  );
  return last !== undefined && (last.code === 'DEPARTED' || last.detail.includes('connection refused'));
}

/**
 * Returns the address of a member's Redis port, for a client that has reached this node at `localHost`.
 * Returns null if that client cannot reach the port.
 */
function reachableAddress(
  resp: string,
  peerAddress: string,
  localHost: string,
): Pick<SentinelNode, 'host' | 'port'> | null {
  const { host, port } = splitAddress(resp);
  const peerHost = hostOf(peerAddress.replace(/^.*\/\/([^/]*).*/, '$1'));
  const isHere = peerHost === '' || peerHost === 'localhost' || isLoopback(peerHost);
  if (isWildcard(resp)) return { host: isHere ? localHost : peerHost, port };
  return isLoopback(host) && !isLoopback(localHost) ? null : { host, port };
}
