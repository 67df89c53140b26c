import {
  type ClusterView,
  isLoopback,
  isWildcard,
  type KvService,
  settingOf,
  splitAddress,
} from '@smalti/node/internal';
import type { ClientLink } from './client-link.ts';
import type { Subscriptions } from './subscriptions.ts';

type Link = Pick<ClientLink, 'localAddress'>;

interface Client {
  readonly link: Link;
  readonly subscriptions: Subscriptions | null;
  readonly hasEnded: boolean;
}

/** Events are published for this many of the names that clients have asked for last, besides the configured ones. */
const MAX_ASKED_NAMES = 32;
const SWITCH_CHANNEL = '+switch-master';

/** A node as Sentinel clients see it. */
export interface SentinelNode {
  readonly id: string;
  readonly incarnation: string;
  readonly host: string;
  readonly port: number;
}

/** The nodes that a client can use now. */
export interface Topology {
  readonly self: SentinelNode;
  /** The leader, or this node while no leader is reachable. In that case this node holds commands until a leader is elected. */
  readonly master: SentinelNode;
  /** The reachable nodes, including this node and the master. */
  readonly nodes: readonly SentinelNode[];
  readonly quorum: number;
  readonly term: number;
}

/** A master that this node has reported to a client. */
interface NamedMaster {
  readonly node: SentinelNode;
  readonly localHost: string;
}

/**
 * Directs Sentinel clients to a working node, and publishes Sentinel's events when that node becomes unreachable. A change of leader
 * alone publishes nothing: the old leader still serves, and switching nodes would make a client resend or fail its commands in flight.
 * The exception is a client that follows only events: see `#redirectListeners`.
 */
export class Sentinel {
  readonly #service: KvService;
  readonly #publish: (channel: string, message: string) => void;
  /** The last known Redis address of each member, so that one late answer does not hide a node. */
  #addresses = new Map<string, string>();
  readonly #named = new Map<string, NamedMaster>();
  /** The names by which clients have asked for the master, least recently used first. */
  readonly #askedNames = new Set<string>();
  /** The master to which each connection was last directed, and the connection's name for it. */
  readonly #directed = new Map<Client, { readonly name: string; node: SentinelNode }>();
  #watching: AbortController | null = null;

  /** @param publish delivers a message to this node's subscribers only. */
  constructor(service: KvService, publish: (channel: string, message: string) => void) {
    this.#service = service;
    this.#publish = publish;
  }

  /** The names under which `SENTINEL MASTERS` lists the cluster. */
  get names(): readonly string[] {
    return this.#service.sentinelNames ?? settingOf(this.#service, 'sentinelNames');
  }

  /**
   * Returns null while this node cannot reach a majority, so that the client asks another node.
   * @param name the client's name for the master, which the events repeat; null if it has given none.
   */
  async topology(name: string | null, link: Link): Promise<Topology | null> {
    if (name !== null) this.#remember(name);
    const localHost = splitAddress(link.localAddress).host;
    this.#watch();
    await this.#learnAddresses();
    const topology = this.#topology(localHost);
    if (topology !== null) this.#named.set(topology.master.id, { node: topology.master, localHost });
    return topology;
  }

  /** Called for each subscription. A client may ask one node for the master, and expect the events from every node. */
  subscribed(channel: string, link: Link): void {
    if (channel !== SWITCH_CHANNEL) return;
    this.topology(null, link).catch(() => {});
  }

  /** Records the master that a connection has asked for. */
  directed(client: Client, name: string, node: SentinelNode): void {
    if (!client.hasEnded) this.#directed.set(client, { name, node });
  }

  forget(client: Client): void {
    this.#directed.delete(client);
  }

  close(): void {
    this.#watching?.abort();
  }

  #remember(name: string): void {
    const asked = this.#askedNames;
    asked.delete(name);
    asked.add(name);
    const [oldest = ''] = asked;
    if (asked.size > MAX_ASKED_NAMES) asked.delete(oldest);
  }

  async #learnAddresses(): Promise<void> {
    const text = await this.#service.overview?.look();
    if (text == null) return;
    const { members } = JSON.parse(text) as ClusterView;
    this.#addresses = new Map(
      members.map(({ id, report }) => [id, report?.resp ?? this.#addresses.get(id) ?? '']),
    );
  }

  #topology(localHost: string): Topology | null {
    const { group, node } = this.#service;
    if (group === null) return null;
    const { id, members, leader, term } = group.status();
    const voters = members.filter(({ role }) => role !== 'learner');
    const quorum = Math.floor(voters.length / 2) + 1;
    const nodes = members.flatMap((member) => {
      const resp = member.id === id ? node.resp : this.#addresses.get(member.id);
      const address = member.heard && resp ? reachableAt(resp, member.address, localHost) : null;
      return address === null ? [] : [{ id: member.id, incarnation: member.incarnation, ...address }];
    });
    const self = nodes.find((each) => each.id === id);
    if (self === undefined || voters.filter(({ heard }) => heard).length < quorum) return null;
    return { self, master: nodes.find((each) => each.id === leader) ?? self, nodes, quorum, term };
  }

  /** Starts to follow the group's events when the first Sentinel command arrives. */
  #watch(): void {
    const { group } = this.#service;
    if (this.#watching !== null || group === null) return;
    this.#watching = new AbortController();
    const { signal } = this.#watching;
    const follow = async (): Promise<void> => {
      for await (const _ of group.events({ signal })) {
        this.#announceLostMasters();
        this.#redirectListeners();
      }
    };
    // The events end with an error if the group fails, and the node stops then.
    follow().catch(() => {});
  }

  /**
   * Jedis asks for the master once, subscribes on the same connection, and from then on moves only when it gets an event. Only the lost node
   * may know that it has named itself to such a client, so every node keeps these clients on the leader.
   */
  #redirectListeners(): void {
    const leader = this.#service.group?.status().leader;
    for (const [{ subscriptions, link }, directed] of this.#directed) {
      const { name, node } = directed;
      if (node.id === leader || subscriptions?.names('channel').has(SWITCH_CHANNEL) !== true) continue;
      const master = this.#topology(splitAddress(link.localAddress).host)?.master;
      if (master === undefined || master.id !== leader) continue;
      directed.node = master;
      const payload = `${name} ${node.host} ${node.port} ${master.host} ${master.port}`;
      subscriptions.message({
        kind: 'channel',
        pattern: null,
        channel: SWITCH_CHANNEL,
        payload,
        id: undefined,
      });
    }
  }

  #announceLostMasters(): void {
    for (const [id, named] of this.#named) {
      const topology = this.#topology(named.localHost);
      if (topology?.nodes.some((each) => each.id === id)) continue;
      this.#named.delete(id);
      const master = topology?.master;
      if (master !== undefined) this.#named.set(master.id, { ...named, node: master });
      for (const directed of this.#directed.values()) directed.node = master ?? directed.node;
      for (const name of new Set([...this.names, ...this.#askedNames])) {
        const lost = `${name} ${named.node.host} ${named.node.port}`;
        this.#publish('+sdown', `master ${lost}`);
        if (master !== undefined) this.#publish(SWITCH_CHANNEL, `${lost} ${master.host} ${master.port}`);
      }
    }
  }
}

/**
 * Returns the address of a member's Redis port, for a client that has reached this node at `localHost`. Returns null if that client
 * cannot reach the port.
 */
function reachableAt(
  resp: string,
  peerAddress: string,
  localHost: string,
): Pick<SentinelNode, 'host' | 'port'> | null {
  const { host, port } = splitAddress(resp);
  const peerHost = peerAddress.slice(0, peerAddress.lastIndexOf(':')).replace(/^.*\/\/|[[\]]/g, '');
  const isHere = peerHost === '' || peerHost === 'localhost' || isLoopback(peerHost);
  if (isWildcard(resp)) return { host: isHere ? localHost : peerHost, port };
  return isLoopback(host) && !isLoopback(localHost) ? null : { host, port };
}
