import {
  type Bond,
  type ClusterId,
  type Discovery,
  type Member,
  type MemberKey,
  type Refusal,
  SmaltiError,
} from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS, memberId, memberIncarnation } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import { callError, groupClosedError } from '../api/errors.ts';
import type { CallOptions } from '../api/options.ts';
import { waitFor } from '../api/wait-for.ts';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import type { Presences } from '../members/presences.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';
import { openGenesisEntry } from './bootstrap.ts';
import { runBootstrapCheck } from './bootstrap-check.ts';
import type { BootstrapDecision } from './bootstrap-decision.ts';
import { DiscoveredAddresses } from './discovered-addresses.ts';

type GenesisMessage = Extract<GroupMessage, { type: 'birth' }>;
type Context = Pick<GroupContext, 'self' | 'consensus' | 'note'>;

/** The number of initial voters if the option `voters` is not given. */
const DEFAULT_VOTERS = 3;
const IPV6_ADVICE = '; to be reached at an IPv6 address, a node must listen on [::] instead of 0.0.0.0';

/** The dependencies of {@link DiscoveryBootstrap}, besides the group context. */
export interface DiscoveryDeps {
  readonly bonds: Bonds;
  readonly presences: Presences;
  /** Returns true if this node was restored, and its cluster is still forming. */
  isForming(): boolean;
  nodeAt(address: string): MemberKey | null;
  dial(addresses: readonly string[]): void;
  /** Evaluates `chooseCluster` and `decideBootstrap` again. */
  check(): void;
  /** Joins the cluster of this genesis entry. */
  accept(bond: Bond, body: GenesisMessage): void;
}

/** A call of `init` in progress, which is the operator's permission to bootstrap. */
interface InitPermission {
  /**
   * The set of discovered nodes that this permission applies to; null until the discovered nodes first agree
   * on who they are.
   */
  nodes: string | null;
  /** False until the option `checkBootstrap` has passed. */
  isChecked: boolean;
  /** Aborts when the call has ended. */
  readonly signal: AbortSignal;
  resolve(cluster: ClusterId): void;
  reject(error: SmaltiError): void;
}

/** A genesis entry that a peer has sent. */
interface GenesisOffer {
  readonly body: GenesisMessage;
  readonly cluster: ClusterId;
}

/**
 * Finds an uninitialized node's cluster through discovery, or bootstraps one.
 *
 * Discovery cannot prove that no cluster exists, so bootstrap needs the operator's permission. The node that
 * receives `init` announces the permission in its presence message, together with the nodes that it sees.
 * Only the node that sorts lowest among them writes the genesis entry, however many nodes receive `init`.
 */
export class DiscoveryBootstrap {
  readonly #options: RuntimeOptions;
  readonly #context: Context;
  readonly #deps: DiscoveryDeps;
  readonly discovered: DiscoveredAddresses;
  /**
   * Repeats the checks while this node is uninitialized, because a dial that reaches an already connected
   * node causes no event.
   */
  readonly #recheckTimer: Retry;
  readonly #initPermissions = new Set<InitPermission>();
  readonly #genesisOffers = new Map<Bond, GenesisOffer>();
  /** The discovered addresses whose dial has failed at least once. */
  readonly #failedAddresses = new Set<string>();
  /** The deadline for choosing a cluster while dials are outstanding; null until a peer offers a cluster. */
  #choiceDeadline: number | null = null;
  #hasChosen = false;
  #waitReason = '';

  constructor(discovery: Discovery, options: RuntimeOptions, context: Context, deps: DiscoveryDeps) {
    const { platform, timing } = options;
    this.#options = options;
    this.#context = context;
    this.#deps = deps;
    this.#recheckTimer = new Retry(platform.clock, timing.heartbeatMs, () => deps.check());
    // A node with a leader has the members' addresses in its log. A restored node goes on looking for the old
    // cluster.
    const isNeeded = (): boolean =>
      /* mark: restored-node-looks */ deps.isForming() ||
      !(context.consensus.leads || context.consensus.leader !== null);
    this.discovered = new DiscoveredAddresses(
      discovery,
      context,
      platform.clock,
      timing.electionMinMs,
      isNeeded,
      () => {
        const { addresses } = this.discovered;
        for (const address of this.#failedAddresses)
          if (!addresses.includes(address)) this.#failedAddresses.delete(address);
        deps.dial(addresses);
        deps.check();
      },
    );
  }

  start(): void {
    this.discovered.poll();
  }

  refused({ address }: Refusal): void {
    if (this.discovered.addresses.includes(address)) this.#failedAddresses.add(address);
  }

  /** Handles a genesis entry from a peer. */
  offered(bond: Bond, body: GenesisMessage): void {
    const { clock, hasher } = this.#options.platform;
    try {
      this.#genesisOffers.set(bond, { body, cluster: openGenesisEntry(body.entry, hasher).genesis.cluster });
      this.#choiceDeadline ??= clock.now() + this.#options.timing.electionMaxMs;
    } catch (error) {
      this.#context.note(
        'warn',
        `${bond.peer.id} sent an invalid genesis entry: ${(error as Error).message}`,
      );
    }
  }

  /**
   * Joins the offered cluster once the discovered nodes have had time to answer, unless they belong to
   * different clusters.
   */
  chooseCluster(): void {
    const { bonds, nodeAt } = this.#deps;
    this.#recheckTimer.schedule();
    for (const bond of this.#genesisOffers.keys())
      if (bonds.get(keyOfBond(bond)) !== bond) this.#genesisOffers.delete(bond);
    const [first] = this.#genesisOffers;
    if (first === undefined) this.#choiceDeadline = null;
    if (
      first === undefined ||
      this.#hasChosen ||
      /* mark: discovered-clusters */ this.#peerClusterIds().length > 1
    )
      return;
    const { addresses, problem } = this.discovered;
    const isSettled =
      problem === null && addresses.every((each) => this.#failedAddresses.has(each) || nodeAt(each) !== null);
    if (!isSettled && this.#options.platform.clock.now() < (this.#choiceDeadline ?? 0)) return;
    this.#hasChosen = true;
    this.#deps.accept(first[0], first[1].body);
  }

  /** Returns this node's bootstrap decision, and announces to its peers which nodes it has discovered. */
  decideBootstrap(): BootstrapDecision {
    const nodes = this.#collectDiscoveredNodes();
    const discovered = typeof nodes === 'string' ? [] : [...nodes.keys()].sort();
    const obstacle = typeof nodes === 'string' ? nodes : this.#describeDisagreement(discovered);
    const permitted = this.#isPermitted(discovered.join(), obstacle === null);
    this.#deps.presences.announce({
      discovered,
      permitted,
      observer: this.#options.preference === 'observer',
    });
    const decision =
      obstacle === null && typeof nodes !== 'string' ? this.#decide(nodes) : decideToWait(obstacle ?? '');
    this.#waitReason = decision.type === 'bootstraps' ? 'this node is about to bootstrap' : decision.why;
    return decision;
  }

  /** Implements `Members.init` on an uninitialized node. */
  init(options: CallOptions): Promise<ClusterId> {
    const { cluster, platform } = this.#options;
    if (cluster !== null) {
      const text = `init is refused: this node may only join cluster ${cluster}. To create a new one, start it without cluster (--cluster)`;
      throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
    }
    const { timeoutMs = DEFAULT_CALL_TIMEOUT_MS + this.#options.bootstrapDelayMs } = options;
    const late = () =>
      callError('TIMEOUT', `init timed out after ${timeoutMs} ms: ${this.#waitReason}`, 'unknown');
    return waitFor(
      platform.clock,
      { ...options, timeoutMs },
      { outcome: 'unknown', timeoutError: late },
      (resolve, reject) => {
        const ended = new AbortController();
        const permission = { nodes: null, isChecked: false, signal: ended.signal, resolve, reject };
        this.#initPermissions.add(permission);
        this.#deps.check();
        return () => {
          this.#initPermissions.delete(permission);
          ended.abort();
        };
      },
    );
  }

  /** Called when this node belongs to a cluster. */
  onBootstrapped(cluster: ClusterId): void {
    this.#recheckTimer.close();
    this.#genesisOffers.clear();
    this.#deps.presences.announce({ discovered: [], permitted: false, observer: false });
    for (const permission of [...this.#initPermissions]) permission.resolve(cluster);
  }

  close(): void {
    this.#recheckTimer.close();
    this.discovered.close();
    for (const permission of [...this.#initPermissions]) permission.reject(groupClosedError('unknown'));
  }

  /** Returns the ids of the clusters that connected peers belong to. */
  #peerClusterIds(): ClusterId[] {
    const offered = [...this.#genesisOffers.values()].map(({ cluster }) => cluster);
    return [
      ...new Set([...offered, ...this.#deps.bonds.peers.flatMap(({ cluster }) => cluster ?? [])]),
    ].sort();
  }

  /**
   * Returns the discovered nodes with their addresses if all have answered and are uninitialized; otherwise
   * the reason why not.
   */
  #collectDiscoveredNodes(): Map<MemberKey, string> | string {
    const { addresses, problem } = this.discovered;
    const pinned = this.#options.cluster;
    if (pinned !== null) return problem ?? `waiting to discover a member of cluster ${pinned}`;
    const clusters = this.#peerClusterIds();
    if (clusters.length > 1)
      return `the discovered nodes belong to different clusters, ${clusters.join(' and ')}: choose one with cluster (--cluster)`;
    if (clusters.length === 1) return `joining cluster ${clusters[0]}`;
    if (problem !== null) return problem;
    if (addresses.length === 0) return 'discovery has found no address';
    const nodes = new Map<MemberKey, string>();
    for (const address of addresses) {
      const key = this.#deps.nodeAt(address);
      // The node that does not answer may be the one that already belongs to a cluster.
      if (key === null)
        return `the discovered node at ${address} has not answered, or refuses the connection${address.startsWith('[') ? IPV6_ADVICE : ''}`;
      nodes.set(key, address);
    }
    return nodes.has(this.#context.self)
      ? nodes
      : `discovery does not list this node, only ${addresses.join(', ')}`;
  }

  /** Returns why these nodes cannot bootstrap together, or null. */
  #describeDisagreement(discovered: readonly MemberKey[]): string | null {
    const { self } = this.#context;
    const { presences } = this.#deps;
    if (new Set(discovered.map(memberId)).size < discovered.length)
      return 'two discovered nodes have the same id';
    const other = discovered.find(
      (key) => key !== self && presences.stateOf(key).discovered.join() !== discovered.join(),
    );
    if (other !== undefined) return `${memberId(other)} has not discovered the same nodes`;
    const [count, needed] = [this.#chooseVoters(discovered).length, this.#options.voters ?? DEFAULT_VOTERS];
    return count < needed
      ? `discovery has found ${count} of the ${needed} voters that a new cluster needs`
      : null;
  }

  /**
   * Binds new bootstrap permissions (`init` calls) to the discovered nodes once those nodes agree. Ends the
   * permissions that were bound to a different set of nodes.
   */
  #isPermitted(nodes: string, agree: boolean): boolean {
    // If a connected peer already belongs to a cluster, the `init` calls resolve when this node has joined
    // that cluster.
    if (this.#peerClusterIds().length > 0) {
      for (const permission of this.#initPermissions) permission.nodes ??= '';
      return false;
    }
    for (const permission of [...this.#initPermissions]) {
      if (agree && permission.nodes === null) {
        permission.nodes = nodes;
        this.#checkPermission(permission);
      }
      if (permission.nodes === null || (permission.nodes === nodes && nodes !== '')) continue;
      const text =
        'init was cancelled, because the discovered nodes changed: check that no cluster exists, and run it again';
      permission.reject(callError('ABORTED', text, 'unknown'));
    }
    const isGiven = [...this.#initPermissions].some((each) => each.isChecked && each.nodes === nodes);
    return nodes !== '' && (this.#options.autoInit || isGiven);
  }

  /**
   * The node that bootstraps runs `checkBootstrap` too, and stops if it is refused. This earlier check
   * returns the refusal to the caller of `init` instead, and leaves all nodes running.
   */
  #checkPermission(permission: InitPermission): void {
    const { checkBootstrap } = this.#options;
    if (!checkBootstrap) {
      permission.isChecked = true;
      return;
    }
    void runBootstrapCheck(checkBootstrap, permission.signal).then((refusal) => {
      if (permission.signal.aborted) return;
      if (refusal === null) {
        permission.isChecked = true;
        this.#deps.check();
      } else if (this.#peerClusterIds().length === 0) permission.reject(refusal);
    });
  }

  #decide(nodes: ReadonlyMap<MemberKey, string>): BootstrapDecision {
    const { self } = this.#context;
    const keys = [...nodes.keys()].sort();
    if (!keys.some((key) => this.#deps.presences.stateOf(key).permitted)) {
      const isChecking = [...this.#initPermissions].some((each) => !each.isChecked);
      const next = isChecking
        ? 'checking for the data of an earlier one'
        : 'to create a new one, run smalti init, or call members.init(), once';
      return decideToWait(`found ${keys.length} nodes and no cluster: ${next}`);
    }
    const voters = this.#chooseVoters(keys);
    const [bootstrapper = self] = voters;
    if (bootstrapper !== self)
      return decideToWait(`waiting for ${memberId(bootstrapper)} to bootstrap the cluster`);
    return {
      type: 'bootstraps',
      members: voters.map((key) => this.#createMember(key, nodes.get(key) ?? '')),
    };
  }

  /** Returns the initial voters among these sorted keys. The other nodes join afterwards. */
  #chooseVoters(keys: readonly MemberKey[]): MemberKey[] {
    const { preference, voters } = this.#options;
    const isObserver = (key: MemberKey): boolean =>
      key === this.#context.self ? preference === 'observer' : this.#deps.presences.stateOf(key).observer;
    return keys.filter((key) => !isObserver(key)).slice(0, voters ?? DEFAULT_VOTERS);
  }

  #createMember(key: MemberKey, foundAt: string): Member {
    const { transport, preference } = this.#options;
    const isSelf = key === this.#context.self;
    const advertised = isSelf ? transport.address : this.#deps.bonds.get(key)?.peer.address;
    const identity = { id: memberId(key), incarnation: memberIncarnation(key) };
    return { ...identity, address: advertised || foundAt, preference: isSelf ? preference : 'normal' };
  }
}

function decideToWait(why: string): BootstrapDecision {
  return { type: 'waits', missing: [], why };
}
