import type { Bond, MemberKey, SnapshotStore } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import { GROUP_PROTOCOL, OLDEST_GROUP_PROTOCOL, type Presence } from '@smalti/wire';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';

/**
 * The first group protocol version that supports presence messages. From this version on, nodes can also
 * decode the extension field of a configuration.
 */
const MIN_EXTENSION_PROTOCOL = 3;

/** The first group protocol version whose nodes can read checkpoint format 2. */
export const MIN_FORMAT_2_PROTOCOL = 4;

/** The first group protocol version whose leaders log the epochs that the archive's layout 2 needs. */
export const MIN_LAYOUT_2_PROTOCOL = 5;

/** The state of a node's process. */
export type PresenceState = Omit<Presence, 'type'>;

const INITIAL_PRESENCE: PresenceState = { leaving: false, discovered: [], permitted: false, observer: false };

/** The facts about a peer that do not change while it is connected. */
interface PeerProcess {
  readonly protocol: number;
  readonly ephemeral: boolean;
  /** True if the connection has ended because the peer stopped cleanly. */
  readonly departed: boolean;
  /** True if the peer had stopped cleanly before this connection. */
  readonly hasReturned: boolean;
}

/** Tracks what is known about each peer's process outside the log, and announces this node's own state. */
export class Presences {
  readonly #context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'send'>;
  readonly #bonds: Pick<Bonds, 'entries' | 'get'>;
  readonly #retry: Retry;
  readonly #checkpointStore: Pick<SnapshotStore, 'manifests'> | undefined;
  /**
   * The states of connected peers. A state is dropped when the peer disconnects, so a restarted peer no
   * longer counts as leaving.
   */
  readonly #states = new Map<MemberKey, PresenceState>();
  /** The {@link PeerProcess} of each connected peer, and the last known one of each disconnected member. */
  readonly #processes = new Map<MemberKey, PeerProcess>();
  #ownPresence = INITIAL_PRESENCE;
  #markerVersion = 0;
  #logHasEpochs = false;
  #activation = 0;

  constructor(
    context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'send'>,
    bonds: Pick<Bonds, 'entries' | 'get'>,
    retryMs: number,
    checkpointStore?: Pick<SnapshotStore, 'manifests'>,
  ) {
    this.#checkpointStore = checkpointStore;
    this.#context = context;
    this.#bonds = bonds;
    this.#retry = new Retry(context.platform.clock, retryMs, () => this.#broadcast());
  }

  get own(): PresenceState {
    return this.#ownPresence;
  }

  /** Changes this node's state, and sends it to all peers if it differs. */
  announce(change: Partial<PresenceState>): void {
    const next = { ...this.#ownPresence, ...change };
    if (JSON.stringify(next) === JSON.stringify(this.#ownPresence)) return;
    this.#ownPresence = next;
    this.#broadcast();
  }

  /** Returns the process state of a peer or of this node. */
  stateOf(key: MemberKey): PresenceState {
    return key === this.#context.self ? this.#ownPresence : (this.#states.get(key) ?? INITIAL_PRESENCE);
  }

  isConnected(key: MemberKey): boolean {
    return key === this.#context.self || this.#bonds.get(key) !== undefined;
  }

  /**
   * Returns whether a peer was started as ephemeral, or undefined if it has not been connected to this
   * process.
   */
  isEphemeral(key: MemberKey): boolean | undefined {
    return this.#processes.get(key)?.ephemeral;
  }

  /** Returns true if a member's last connection to this process ended because the member stopped cleanly. */
  hasDeparted(key: MemberKey): boolean {
    return this.#processes.get(key)?.departed ?? false;
  }

  /** Returns true if a member has stopped cleanly, and has not loaded its state again since. */
  isAbsenceAnnounced(key: MemberKey): boolean {
    const { departed = false, hasReturned = false } = this.#processes.get(key) ?? {};
    return departed || (hasReturned && this.stateOf(key).loading === true);
  }

  /**
   * Returns true if a peer may be too old to decode a configuration's extension. A peer whose protocol
   * version is unknown counts as too old.
   */
  mayRunOlderRelease(key: MemberKey): boolean {
    return key !== this.#context.self && (this.#processes.get(key)?.protocol ?? 0) < MIN_EXTENSION_PROTOCOL;
  }

  /**
   * True if a member last spoke group protocol 1, as release 0.1.0 does, or has never been connected to this
   * process.
   */
  get mayHaveProtocol1Member(): boolean {
    const { self, consensus } = this.#context;
    return membersOf(consensus.configuration)
      .map(keyOf)
      .some((key) => key !== self && (this.#processes.get(key)?.protocol ?? 1) === 1);
  }

  bonded(bond: Bond, ephemeral: boolean): void {
    const key = keyOfBond(bond);
    this.#states.delete(key);
    const hasReturned = this.hasDeparted(key);
    this.#processes.set(key, { protocol: bond.protocol, ephemeral, departed: false, hasReturned });
    if (this.#ownPresence !== INITIAL_PRESENCE) this.#send(key, bond);
    this.closeIfTooOld(bond);
  }

  received(bond: Bond, state: PresenceState): void {
    const key = keyOfBond(bond);
    if (this.#bonds.get(key) === bond) this.#states.set(key, state);
  }

  unbonded(key: MemberKey, departed: boolean): void {
    const program = this.#processes.get(key);
    if (program !== undefined) this.#processes.set(key, { ...program, departed });
    this.#states.delete(key);
    this.#forgetNonMembers();
  }

  /** Handles a new configuration. */
  onConfiguration(): void {
    this.#forgetNonMembers();
    if (this.#context.consensus.configuration.extension !== undefined) this.closeOlderBonds();
  }

  /**
   * Records the checkpoint format version of the newest marker. A marker counts before it is committed: an
   * older node that became a voter meanwhile would be refused later, which could cost the quorum.
   */
  setMarkerVersion(version: number): void {
    if (version === this.#markerVersion) return;
    this.#markerVersion = version;
    for (const [, bond] of this.#bonds.entries()) this.closeIfTooOld(bond);
  }

  /**
   * Records whether the group has switched to the archive's layout 2. Like a marker, the switch counts before
   * it is committed.
   */
  setLogHasEpochs(hasEpochs: boolean): void {
    if (hasEpochs === this.#logHasEpochs) return;
    this.#logHasEpochs = hasEpochs;
    for (const [, bond] of this.#bonds.entries()) this.closeIfTooOld(bond);
  }

  /** Records the activation in this node's log or checkpoint. It too counts before it is committed. */
  setActivation(activation: number): void {
    if (activation === this.#activation) return;
    this.#activation = activation;
    for (const [, bond] of this.#bonds.entries()) this.closeIfTooOld(bond);
  }

  /** The oldest group protocol version whose nodes can decode this node's log and checkpoints. */
  get minPeerProtocol(): number {
    if (/* mark: activation-gate */ this.#activation > 0) return Math.min(this.#activation, GROUP_PROTOCOL);
    if (this.#logHasEpochs) return MIN_LAYOUT_2_PROTOCOL;
    const stored = this.#checkpointStore?.manifests().findLast(({ agreed }) => agreed)?.format ?? 0;
    if (Math.max(this.#markerVersion, stored) >= 2) return MIN_FORMAT_2_PROTOCOL;
    const isExtended = this.#context.consensus.configuration.extension !== undefined;
    return isExtended ? MIN_EXTENSION_PROTOCOL : OLDEST_GROUP_PROTOCOL;
  }

  /**
   * Closes the peer connection if the peer cannot decode this node's log or checkpoints. Returns true in that
   * case.
   */
  closeIfTooOld(bond: Bond): boolean {
    return closeIfOlderThan(bond, this.minPeerProtocol);
  }

  /** Disconnects the peers that cannot decode a configuration's extension. */
  closeOlderBonds(): void {
    for (const [, bond] of this.#bonds.entries()) closeIfOlderThan(bond, MIN_EXTENSION_PROTOCOL);
  }

  close(): void {
    this.#retry.close();
  }

  #forgetNonMembers(): void {
    const members = new Set(membersOf(this.#context.consensus.configuration).map(keyOf));
    for (const key of this.#processes.keys()) {
      if (!members.has(key) && !this.isConnected(key)) this.#processes.delete(key);
    }
  }

  #broadcast(): void {
    for (const [key, bond] of this.#bonds.entries()) this.#send(key, bond);
  }

  #send(key: MemberKey, bond: Bond): void {
    if (bond.protocol < MIN_EXTENSION_PROTOCOL) return;
    if (!this.#context.send(key, { type: 'presence', ...this.#ownPresence })) this.#retry.schedule();
  }
}

function closeIfOlderThan(bond: Bond, minProtocol: number): boolean {
  if (bond.protocol >= /* mark: accepted-protocol */ minProtocol) return false;
  bond.close('VERSION_MISMATCH', describeMismatch(bond.peer.id, minProtocol));
  return true;
}

function describeMismatch(id: string, minProtocol: number): string {
  if (minProtocol > MIN_LAYOUT_2_PROTOCOL)
    return `this group has activated the rules of peer protocol ${minProtocol}, which ${id} lacks: upgrade that node to a release after 0.8.0`;
  if (minProtocol === MIN_LAYOUT_2_PROTOCOL)
    return `this group's archive has layout 2, which ${id} cannot write: upgrade that node to a release after 0.6.0`;
  return minProtocol === MIN_FORMAT_2_PROTOCOL
    ? `this group's checkpoints have format 2, which ${id} cannot read: upgrade that node to a release after 0.5.0`
    : `this group uses the option voters or ephemeral, which ${id} does not support: upgrade that node to a release after 0.2.0`;
}
