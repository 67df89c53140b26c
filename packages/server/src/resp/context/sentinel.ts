import { type KvService, notifyNamedMaster, SETTINGS, splitAddress } from '@smalti/node/internal';
import type { ClientLink } from './client-link.ts';
import { Evacuation, type EvacuationDeps } from './sentinel-evacuation.ts';
import { type SentinelNode, type Topology, TopologySource } from './sentinel-topology.ts';
import type { Subscriptions } from './subscriptions.ts';

type Link = Pick<ClientLink, 'localAddress'>;

interface Client {
  readonly link: Link;
  readonly subscriptions: Subscriptions | null;
  readonly hasEnded: boolean;
}

/**
 * Events are published for this many of the names that clients have asked for last, besides the configured
 * ones.
 */
const MAX_ASKED_NAMES = 32;
const SWITCH_CHANNEL = '+switch-master';

/** A master that this node has reported to a client. */
interface NamedMaster {
  readonly node: SentinelNode;
  readonly localHost: string;
}

/**
 * Directs Sentinel clients to a working node, and publishes Sentinel's events when that node is lost or
 * stalls. A change of leader alone publishes nothing: the old leader still serves, and switching nodes would
 * make a client resend or fail its commands in flight. The exception is a client that follows only events:
 * see `#redirectListeners`.
 */
export class Sentinel {
  readonly #service: KvService;
  readonly #publish: (channel: string, message: string) => void;
  readonly #topologySource: TopologySource;
  readonly #evacuation: Evacuation;
  #hasNamedSelf = false;
  readonly #namedMasters = new Map<string, NamedMaster>();
  /** The names by which clients have asked for the master, least recently used first. */
  readonly #askedNames = new Set<string>();
  /** The master to which each connection was last directed, and the connection's name for it. */
  readonly #masterByClient = new Map<Client, { readonly name: string; node: SentinelNode }>();
  #watchController: AbortController | null = null;

  /**
   * @param publish delivers a message to this node's subscribers only.
   * @param evacuate closes the connections that need a node that can serve.
   */
  constructor(
    service: KvService,
    publish: (channel: string, message: string) => void,
    evacuate: EvacuationDeps['evacuate'],
  ) {
    this.#service = service;
    this.#publish = publish;
    this.#topologySource = new TopologySource(service);
    this.#evacuation = new Evacuation({
      service,
      source: this.#topologySource,
      clock: service.ports.clock,
      wasNamed: () => this.#hasNamedSelf || service.overview.wasNamedMaster,
      evacuate,
    });
  }

  /** Must be called when the server has accepted a connection. */
  accepted(): void {
    this.#evacuation.start();
  }

  /** The names under which `SENTINEL MASTERS` lists the cluster. */
  get names(): readonly string[] {
    return this.#service.sentinelNames ?? SETTINGS.sentinelNames.default;
  }

  /**
   * Returns null while this node cannot reach a majority or knows no node that can serve, so that the client
   * asks another node.
   * @param name the client's name for the master, which the events repeat; null if it has given none.
   */
  async topology(name: string | null, link: Link): Promise<Topology | null> {
    if (name !== null) this.#recordAskedName(name);
    const localHost = splitAddress(link.localAddress).host;
    this.#watchGroupEvents();
    await this.#topologySource.refresh();
    const topology = this.#topologySource.at(localHost);
    if (topology !== null) this.#recordMaster(topology, localHost);
    return topology;
  }

  /**
   * Called for each subscription. A client may ask one node for the master, and expect the events from every
   * node.
   */
  subscribed(channel: string, link: Link): void {
    if (channel !== SWITCH_CHANNEL) return;
    this.topology(null, link).catch(() => {});
  }

  /** Records the master that a connection has asked for. */
  directed(client: Client, name: string, node: SentinelNode): void {
    if (!client.hasEnded) this.#masterByClient.set(client, { name, node });
  }

  forget(client: Client): void {
    this.#masterByClient.delete(client);
  }

  close(): void {
    this.#watchController?.abort();
    this.#evacuation.stop();
  }

  #recordAskedName(name: string): void {
    const asked = this.#askedNames;
    asked.delete(name);
    asked.add(name);
    const [oldest = ''] = asked;
    if (asked.size > MAX_ASKED_NAMES) asked.delete(oldest);
  }

  #recordMaster({ self, master }: Topology, localHost: string): void {
    const { group } = this.#service;
    this.#namedMasters.set(master.id, { node: master, localHost });
    if (master.id === self.id) this.#hasNamedSelf = true;
    else if (group !== null) notifyNamedMaster(group, master.id);
  }

  /** Starts to follow the group's events when the first Sentinel command arrives. */
  #watchGroupEvents(): void {
    const { group } = this.#service;
    if (this.#watchController !== null || group === null) return;
    this.#watchController = new AbortController();
    const { signal } = this.#watchController;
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
   * Jedis asks for the master once, subscribes on the same connection, and from then on moves only when it
   * gets an event. Only the lost node may know that it has named itself to such a client, so every node keeps
   * these clients on the leader.
   */
  #redirectListeners(): void {
    const leader = this.#service.group?.status().leader;
    for (const [{ subscriptions, link }, directed] of this.#masterByClient) {
      const { name, node } = directed;
      if (node.id === leader || subscriptions?.names('channel').has(SWITCH_CHANNEL) !== true) continue;
      const master = this.#topologySource.at(splitAddress(link.localAddress).host)?.master;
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
    for (const [id, named] of this.#namedMasters) {
      const topology = this.#topologySource.at(named.localHost);
      if (topology?.master.id === id || topology?.nodes.some((each) => each.id === id)) continue;
      this.#namedMasters.delete(id);
      const master = topology?.master;
      if (topology !== null) this.#recordMaster(topology, named.localHost);
      for (const directed of this.#masterByClient.values()) directed.node = master ?? directed.node;
      for (const name of new Set([...this.names, ...this.#askedNames])) {
        const lost = `${name} ${named.node.host} ${named.node.port}`;
        this.#publish('+sdown', `master ${lost}`);
        if (master !== undefined) this.#publish(SWITCH_CHANNEL, `${lost} ${master.host} ${master.port}`);
      }
    }
  }
}
