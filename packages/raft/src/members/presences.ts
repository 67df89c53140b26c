import type { Bond, MemberKey } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import { GROUP_PROTOCOL, OLDEST_GROUP_PROTOCOL, type Presence } from '@smalti/wire/internal';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';

/** The state of a node's process. */
export type PresenceState = Omit<Presence, 'type'>;

const INITIAL_PRESENCE: PresenceState = { leaving: false, discovered: [], permitted: false, observer: false };

/** The facts about a peer that do not change while it is connected. */
interface PeerProcess {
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
  /**
   * The states of connected peers. A state is dropped when the peer disconnects, so a restarted peer no
   * longer counts as leaving.
   */
  readonly #states = new Map<MemberKey, PresenceState>();
  /** The {@link PeerProcess} of each connected peer, and the last known one of each disconnected member. */
  readonly #processes = new Map<MemberKey, PeerProcess>();
  #ownPresence = INITIAL_PRESENCE;
  #activation = 0;

  constructor(
    context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'send'>,
    bonds: Pick<Bonds, 'entries' | 'get'>,
    retryMs: number,
  ) {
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

  bonded(bond: Bond, ephemeral: boolean): void {
    const key = keyOfBond(bond);
    this.#states.delete(key);
    const hasReturned = this.hasDeparted(key);
    this.#processes.set(key, { ephemeral, departed: false, hasReturned });
    if (this.#ownPresence !== INITIAL_PRESENCE) this.#send(key);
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
  }

  /**
   * Records the activation in this node's log or checkpoint. It counts before it is committed: an older node
   * that became a voter meanwhile would be refused later, which could cost the quorum.
   */
  setActivation(activation: number): void {
    if (activation === this.#activation) return;
    this.#activation = activation;
    for (const [, bond] of this.#bonds.entries()) this.closeIfTooOld(bond);
  }

  /** The oldest group protocol version whose nodes can decode this node's log and checkpoints. */
  get minPeerProtocol(): number {
    const needed = Math.min(/* mark: activation-gate */ this.#activation, GROUP_PROTOCOL);
    return Math.max(needed, OLDEST_GROUP_PROTOCOL);
  }

  /**
   * Closes the peer connection if the peer cannot decode this node's log or checkpoints. Returns true in that
   * case.
   */
  closeIfTooOld(bond: Bond): boolean {
    const { minPeerProtocol } = this;
    if (bond.protocol >= minPeerProtocol) return false;
    const text = `this group needs peer protocol ${minPeerProtocol}, which ${bond.peer.id} lacks: upgrade that node`;
    bond.close('VERSION_MISMATCH', text);
    return true;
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
    for (const [key] of this.#bonds.entries()) this.#send(key);
  }

  #send(key: MemberKey): void {
    if (!this.#context.send(key, { type: 'presence', ...this.#ownPresence })) this.#retry.schedule();
  }
}
