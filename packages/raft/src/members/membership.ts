import type { ClusterId, Index, Member, MemberKey, SmaltiError, Term, TransportGroup } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import type { CallOptions } from '../api/options.ts';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import type { ConfigurationEvent } from '../driver/driver.ts';
import { hasQuorum } from '../engine/state/quorum.ts';
import { membershipRetryMs, refusalDeliveryMs } from '../engine/timing.ts';
import type { Bonds } from '../peers/bonds.ts';
import { ChangePlanner } from './change-planner.ts';
import { Departure } from './departure.ts';
import { DepartureQueue } from './departure-queue.ts';
import { Dialer } from './dialer.ts';
import { Joiner } from './joiner.ts';
import { LeaderlessWatch } from './leaderless-watch.ts';
import type { MemberMemory } from './member-memory.ts';
import { type MemberAddresses, MemberRequests } from './member-requests.ts';
import { GroupMembers, isListableAddress } from './members.ts';
import { type MemberFacts, PolicyRunner } from './policy-runner.ts';
import type { Presences } from './presences.ts';
import { Readiness } from './readiness.ts';

/** The dependencies of {@link Membership}, besides its options and the group context. */
export interface MembershipDeps {
  readonly bonds: Bonds;
  readonly memory: MemberMemory;
  readonly presences: Presences;
  init(options: CallOptions): Promise<ClusterId>;
  /** Called once, when it has become safe to stop another node. */
  safe(): void;
  /** Ends the group, because the configuration at `at` has removed this node at its own request. */
  left(at: Index): void;
  /** Returns why the group rejects calls, or null. */
  refusal(): SmaltiError | null;
  /**
   * Called if this node was a member and the configuration at `at` has removed it, even if no configuration
   * in this node's own log ever listed the node.
   */
  removed(at: Index): void;
}

/**
 * Connects the membership components on this node: requests, joining, leaving, readiness, the policy and the
 * dialer.
 */
export class Membership {
  readonly members: GroupMembers;
  readonly departure: Departure;
  readonly readiness: Readiness;
  readonly #requests: MemberRequests;
  readonly #planner: ChangePlanner;
  readonly #presences: Presences;
  readonly #context: GroupContext;
  readonly #options: RuntimeOptions;
  readonly #bonds: Bonds;
  readonly #joiner: Joiner;
  /**
   * Periodically asks for member addresses while there is no leader, because all known addresses may have
   * changed.
   */
  readonly #addressQueryTimer: Retry;
  readonly #policyRunner: PolicyRunner | null;
  #dialer: Dialer | null = null;
  #isUnknownToGroup = false;
  #term = 0 as Term;

  constructor(options: RuntimeOptions, context: GroupContext, deps: MembershipDeps) {
    const { timing, platform, transport, policy } = options;
    const { bonds, memory, presences } = deps;
    const everyMs = membershipRetryMs(timing);
    const unknown = (): void => {
      this.#isUnknownToGroup = true;
    };
    this.#context = context;
    this.#options = options;
    this.#bonds = bonds;
    const places: MemberAddresses = {
      bonded: () => bonds.entries().map(([key]) => key),
      addresses: () => this.#knownAddresses(),
      found: (addresses) => this.#dialer?.addLearned(addresses),
      isPlace: (address) => isListableAddress(transport, address),
      unknown,
    };
    const facts: MemberFacts = {
      isFull: (key) => memory.isAtLimit(key),
      isStalled: (key) => presences.stateOf(key).stalled === true,
      isLeaving: (key) => presences.stateOf(key).leaving,
      isEphemeral: (key) => {
        if (key === context.self) return options.ephemeral;
        const stored = context.consensus.configuration.extension?.ephemeral ?? [];
        return presences.isEphemeral(key) ?? stored.includes(key);
      },
      hasDeparted: (key) => presences.hasDeparted(key),
      isAbsenceAnnounced: (key) => presences.isAbsenceAnnounced(key),
      isDemoted: (key) => this.#planner.isDemoted(key),
      targetVoters: () => context.consensus.configuration.extension?.targetVoters ?? options.voters,
    };
    this.#presences = presences;
    this.#planner = new ChangePlanner(options, context, presences, facts, everyMs);
    const departures = new DepartureQueue(context, this.#planner, facts, refusalDeliveryMs(timing));
    this.#requests = new MemberRequests(context, everyMs, places, this.#planner, departures, options);
    this.departure = new Departure(options, context, this.#requests, { ...deps, facts });
    this.readiness = new Readiness(options, context, this.#requests, () => deps.safe());
    this.members = new GroupMembers(
      this.#requests,
      context,
      transport,
      () => deps.refusal(),
      options.ordered,
      { leave: (call) => this.departure.leave(call), init: (call) => deps.init(call) },
    );
    const joining = { unknown, removed: (at: Index) => deps.removed(at) };
    this.#joiner = new Joiner(options, context, this.#requests, everyMs, joining);
    const leaderless = new LeaderlessWatch(timing.electionMaxMs, (text) => context.note('warn', text));
    const isConnected = (key: MemberKey): boolean => key === context.self || bonds.get(key) !== undefined;
    this.#addressQueryTimer = new Retry(platform.clock, timing.electionMaxMs, () => {
      if (!this.#isLeaderless()) return;
      const { configuration, view } = context.consensus;
      const isSoleVoter = hasQuorum(configuration, (key) => key === context.self);
      if (hasQuorum(configuration, isConnected))
        leaderless.record(platform.clock.now(), view?.commit ?? 0, isSoleVoter);
      this.#requests.queryAddresses();
      this.#queryAddressesIfLeaderless();
    });
    this.#policyRunner =
      policy === null
        ? null
        : new PolicyRunner(context, policy, timing.electionMinMs, facts, options.ordered);
  }

  /** Returns true while this node knows no leader. */
  #isLeaderless(): boolean {
    const { view } = this.#context.consensus;
    return view !== null && view.leader === null && !view.removed;
  }

  #queryAddressesIfLeaderless(): void {
    if (this.#isLeaderless()) this.#addressQueryTimer.schedule();
  }

  /**
   * True if a leader last reported that the group has no member with this node's id, and this node is not
   * configured to join.
   */
  get isUnknown(): boolean {
    return this.#isUnknownToGroup && !this.#options.mayJoin;
  }

  /** The reason why the group refused this node's request to join, or null. */
  get refusal(): string | null {
    return this.#joiner.refusal;
  }

  /** Starts dialling, once the group is attached to its transport. */
  open(transportGroup: TransportGroup): void {
    const { configuredPeers, joinAddresses, identity, transport } = this.#options;
    const others = [...configuredPeers].filter(([id]) => id !== identity.node).map(([, address]) => address);
    const fixed = [...others, ...joinAddresses];
    this.#dialer = new Dialer(transportGroup, identity.node, () => transport.address, fixed);
  }

  /** Replaces the dialled addresses that come from discovery. */
  discovered(addresses: readonly string[]): void {
    this.#dialer?.setDiscovered(addresses);
  }

  /**
   * Asks the leader to add a learner, unless the membership of its id has changed since the configuration at
   * `asOf`.
   */
  invite(member: Member, asOf: Index): Promise<Index> {
    const address = isListableAddress(this.#options.transport, member.address) ? member.address : '';
    const changes = [{ type: 'add', member: { ...member, address } }] as const;
    return this.#requests.ask({ type: 'change', changes, force: false, asOf });
  }

  /**
   * Returns the voter that should lead next if another voter is leaving; otherwise null, which leaves the
   * choice to the engine.
   */
  successor(): MemberKey | null {
    return this.#planner.successor();
  }

  /** Handles this node's removal. Returns true if this node requested the removal itself. */
  removed(at: Index): boolean {
    return this.#requests.removed(at) || this.#presences.own.leaving;
  }

  /** Called when this node belongs to a cluster. */
  begin(): void {
    this.#presences.onConfiguration();
    this.readiness.onConfiguration();
    this.#dialer?.updateMembers(this.#context.consensus.configuration);
    this.#joiner.begin();
    this.#queryAddressesIfLeaderless();
  }

  /** Handles a new peer connection. */
  bonded(peer: MemberKey): void {
    this.#requests.rebonded(peer);
    // The handshake may have revealed this node's own address.
    this.#joiner.changed();
    this.#planner.storeSettings();
  }

  /** Handles the end of a peer connection. */
  unbonded(): void {
    this.#policyRunner?.checkNow();
  }

  /** Handles a configuration change. Called after the engine step in which it happened. */
  onConfiguration({ configuration, index, committed }: ConfigurationEvent): void {
    this.#dialer?.updateMembers(configuration);
    this.#requests.onConfiguration(configuration, index, committed);
    this.#joiner.changed();
    this.#presences.onConfiguration();
    this.readiness.onConfiguration();
    this.#planner.onConfiguration(configuration, committed);
  }

  /** Handles a change of role, leader or term. */
  onRoleChanged(term: Term): void {
    const { leads, leader } = this.#context.consensus;
    this.#policyRunner?.onLeadershipChanged(leads);
    // A change that began in an earlier term may have been truncated.
    if (!leads || term !== this.#term) this.#requests.onLeaderChanged();
    this.#term = term;
    this.#planner.storeSettings();
    // A leader replicates to this node only if the leader knows this node's id.
    if (leads || leader !== null) this.#isUnknownToGroup = false;
    this.#joiner.changed();
    this.#queryAddressesIfLeaderless();
  }

  /** @throws DecodeError if the message is malformed. */
  received(from: MemberKey, body: Extract<GroupMessage, { type: 'member-request' | 'member-reply' }>): void {
    if (body.type === 'member-request') this.#requests.received(from, body);
    else this.#requests.handleReply(body);
  }

  close(make: () => SmaltiError): void {
    this.#policyRunner?.close();
    this.#planner.close();
    this.#joiner.close();
    this.#addressQueryTimer.close();
    this.#requests.close(make);
  }

  /**
   * Returns the addresses that connected members advertise, and then those in the log, which may be outdated.
   */
  #knownAddresses(): readonly string[] {
    const members = membersOf(this.#context.consensus.configuration);
    const bonded = members.map((member) => this.#bonds.get(keyOf(member))?.peer.address ?? '');
    const places = new Set([...bonded, ...members.map(({ address }) => address)]);
    return [...places].filter(
      (address) => address !== '' && isListableAddress(this.#options.transport, address),
    );
  }
}
