import {
  type Index,
  keyOf,
  type MemberKey,
  membersOf,
  type SmaltiError,
  type Term,
  type TransportGroup,
} from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';
import type { Bonds } from '../group/bonds.ts';
import type { GroupContext } from '../group/context.ts';
import type { ConfigurationEvent } from '../group/driver.ts';
import { Retry } from '../group/retry.ts';
import type { RuntimeOptions } from '../group/runtime-options.ts';
import { Dialer } from './dialer.ts';
import { Joiner } from './joiner.ts';
import type { MemberMemory } from './member-memory.ts';
import { type MemberPlaces, MemberRequests } from './member-requests.ts';
import { GroupMembers, isPlace } from './members.ts';
import { PolicyRunner } from './policy-runner.ts';

/** The other dependencies of {@link Membership}. */
export interface MembershipDeps {
  readonly bonds: Bonds;
  readonly memory: MemberMemory;
  /** Returns why the group rejects calls, or null. */
  refusal(): SmaltiError | null;
  /** Called if this node was a member and the configuration at `at` has removed it, even if its own log never included it. */
  removed(at: Index): void;
}

/** Connects the membership components on this node: requests, the joiner, the policy and the dialer. */
export class Membership {
  readonly members: GroupMembers;
  readonly #requests: MemberRequests;
  readonly #context: GroupContext;
  readonly #options: RuntimeOptions;
  readonly #bonds: Bonds;
  readonly #joiner: Joiner;
  /** Periodically asks for member addresses while there is no leader, because all known ones may have changed. */
  readonly #search: Retry;
  readonly #policyRunner: PolicyRunner | null;
  #dialer: Dialer | null = null;
  #isUnknown = false;
  #term = 0 as Term;

  constructor(options: RuntimeOptions, context: GroupContext, parts: MembershipDeps) {
    const { timing, platform, transport, policy } = options;
    const { bonds, memory } = parts;
    const everyMs = Math.max(timing.heartbeatMs, timing.electionMinMs / 4);
    const unknown = (): void => {
      this.#isUnknown = true;
    };
    this.#context = context;
    this.#options = options;
    this.#bonds = bonds;
    const places: MemberPlaces = {
      bonded: () => bonds.entries().map(([key]) => key),
      places: () => this.#places(),
      found: (addresses) => this.#dialer?.found(addresses),
      isPlace: (address) => isPlace(transport, address),
      unknown,
    };
    this.#requests = new MemberRequests(context, everyMs, places, options.ordered);
    this.members = new GroupMembers(
      this.#requests,
      context,
      transport,
      () => parts.refusal(),
      options.ordered,
    );
    const joining = { unknown, removed: (at: Index) => parts.removed(at) };
    this.#joiner = new Joiner(options, context, this.#requests, everyMs, joining);
    this.#search = new Retry(platform.clock, timing.electionMaxMs, () => {
      if (this.#isLost()) this.#requests.search();
      this.#look();
    });
    this.#policyRunner =
      policy === null
        ? null
        : new PolicyRunner(
            context,
            policy,
            timing.electionMinMs,
            (key) => memory.useOf(key),
            options.ordered,
          );
  }

  /** Returns true while this node knows no leader. */
  #isLost(): boolean {
    const { view } = this.#context.consensus;
    return view !== null && view.leader === null && !view.removed;
  }

  #look(): void {
    if (this.#isLost()) this.#search.later();
  }

  /** True if a leader last reported that the group has no member with this node's id, and this node is not configured to join. */
  get isUnknown(): boolean {
    return this.#isUnknown && !this.#options.joins;
  }

  /** The reason why the group refused this node's request to join, or null. */
  get refusal(): string | null {
    return this.#joiner.refusal;
  }

  /** Starts dialling, once the group is attached to its transport. */
  open(transportGroup: TransportGroup): void {
    const { named, contacts, identity, transport } = this.#options;
    const others = [...named].filter(([id]) => id !== identity.node).map(([, address]) => address);
    const fixed = [...others, ...contacts];
    this.#dialer = new Dialer(transportGroup, identity.node, () => transport.address, fixed);
  }

  /** Called when this node belongs to a cluster. */
  begin(): void {
    this.#dialer?.follow(this.#context.consensus.configuration);
    this.#joiner.begin();
    this.#look();
  }

  /** Handles a new bond. */
  bonded(peer: MemberKey): void {
    this.#requests.rebonded(peer);
    // The handshake may have revealed this node's own address.
    this.#joiner.changed();
  }

  /** Handles a configuration change. Called after the engine step in which it happened. */
  changed({ configuration, index, committed }: ConfigurationEvent): void {
    this.#dialer?.follow(configuration);
    this.#requests.changed(configuration, index, committed);
    this.#joiner.changed();
  }

  /** Handles a change of role, leader or term. */
  role(term: Term): void {
    const { leads, leader } = this.#context.consensus;
    this.#policyRunner?.led(leads);
    // A change that began in an earlier term may have been truncated.
    if (!leads || term !== this.#term) this.#requests.deposed();
    this.#term = term;
    // A leader replicates to this node only if it knows its id.
    if (leads || leader !== null) this.#isUnknown = false;
    this.#joiner.changed();
    this.#look();
  }

  /** @throws DecodeError if the message is malformed. */
  received(from: MemberKey, body: Extract<GroupMessage, { type: 'member-request' | 'member-reply' }>): void {
    if (body.type === 'member-request') this.#requests.received(from, body);
    else this.#requests.answered(body);
  }

  close(make: () => SmaltiError): void {
    this.#policyRunner?.close();
    this.#joiner.close();
    this.#search.close();
    this.#requests.close(make);
  }

  /** Returns the addresses that connected members advertise, and then those in the log, which may be outdated. */
  #places(): readonly string[] {
    const members = membersOf(this.#context.consensus.configuration);
    const bonded = members.map((member) => this.#bonds.get(keyOf(member))?.peer.address ?? '');
    const places = new Set([...bonded, ...members.map(({ address }) => address)]);
    return [...places].filter((address) => address !== '' && isPlace(this.#options.transport, address));
  }
}
