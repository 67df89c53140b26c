import type { Bond, Entry, GroupLog, MemberKey, Term } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { Greeting, Mark } from '@smalti/wire/internal';
import type { GroupContext } from '../context/context.ts';
import type { Driver } from '../driver/driver.ts';
import { isVoter, votersOf } from '../engine/state/quorum.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';
import type { PeerWire } from '../peers/peer-wire.ts';
import type { Generation } from './generation-record.ts';
import type { RollbackDetector, WatchedGroup } from './rollback-detector.ts';

/** The dependencies of {@link GenerationExchange}. */
export interface GenerationExchangeDeps {
  readonly context: Pick<GroupContext, 'self' | 'consensus' | 'note'>;
  readonly log: GroupLog;
  readonly bonds: Bonds;
  readonly wire: Pick<PeerWire, 'sendControl'>;
  /** Returns null until this node takes part in the group. */
  driver(): Pick<Driver, 'doubt' | 'durableTerm' | 'step'> | null;
  /** Returns true once the group has ended. */
  isEnded(): boolean;
}

/**
 * Exchanges the generations of data directories, which detect rollbacks, over one group's peer connections.
 */
export class GenerationExchange implements WatchedGroup {
  readonly #detector: RollbackDetector;
  readonly #deps: GenerationExchangeDeps;
  /** The term that was on disk when the group was opened; 0 if the group was uninitialized. */
  readonly #termAtOpen: Term;
  /** The peers that reported a rollback of this directory, with their evidence. */
  readonly #rollbackReporters = new Map<
    MemberKey,
    { readonly generation: Generation; readonly term: Term }
  >();
  #lastLogState = '';

  constructor(detector: RollbackDetector, port: GenerationExchangeDeps) {
    this.#detector = detector;
    this.#deps = port;
    const { last, hardState } = port.log;
    this.#termAtOpen = last.index === 0 ? (0 as Term) : hardState.term;
    this.wasWritten();
    detector.addGroup(this);
  }

  get id(): GroupLog['group'] {
    return this.#deps.log.group;
  }

  get possibleLoss(): 'nothing' | 'something' | 'all' {
    if (this.#deps.isEnded()) return 'all';
    const driver = this.#deps.driver();
    if (driver === null) return this.#deps.log.last.index === 0 ? 'all' : 'something';
    return driver.doubt ? 'something' : 'nothing';
  }

  /**
   * Returns the fields for a hello message: the newest known generation of the peer's directory, and this
   * node's durable term.
   */
  helloFields(bond: Bond): Pick<Greeting, 'known' | 'term'> {
    const known = this.#detector.newestKnownFor(keyOfBond(bond));
    return {
      known,
      term: this.#deps.driver()?.durableTerm ?? this.#termAtOpen,
    };
  }

  /** Checks a peer's hello message. Called before any other message is exchanged with the peer. */
  checkHello(bond: Bond, { known, term }: Greeting): void {
    if (known !== null) this.#checkForRollback(keyOfBond(bond), known, term);
  }

  /**
   * Handles a generation from a peer. The generation may belong to the directory of that peer, of a third
   * node or of this node.
   */
  receive(bond: Bond, { number, nonce, of }: Mark): void {
    const peer = keyOfBond(bond);
    const generation = { number, nonce };
    if (of === this.#deps.context.self) this.#checkForRollback(peer, generation, 0 as Term);
    else this.#detector.receive(of ?? peer, generation, peer);
  }

  /** Checks whether this directory still has the generation that a peer remembers. */
  #checkForRollback(peer: MemberKey, generation: Generation, term: Term): void {
    if (
      !this.#detector.lacksGeneration(generation) ||
      this.#rollbackReporters.get(peer)?.generation.nonce === generation.nonce
    )
      return;
    this.#rollbackReporters.set(peer, { generation, term });
    const text =
      `this directory was rolled back, or its node record was lost: ${memberId(peer)} has seen a later generation of it (mark ` +
      `${generation.number}). Unless that record was damaged, it was restored from a copy, or a copy of it is running elsewhere. This node catches ` +
      'up like a learner, and its votes do not count towards an ordinary quorum until it has all committed ' +
      'entries';
    this.#deps.context.note('warn', text);
    this.#reportRollbackToEngine(peer);
    this.#detector.recordRollback(generation);
  }

  /**
   * Puts this group in doubt (it may have lost acknowledged entries), because another group has detected a
   * rollback.
   */
  suspectLogLoss(): void {
    const driver = this.#deps.driver();
    if (driver !== null && !driver.doubt)
      driver.step({ type: 'rolled-back', reporter: null, term: 0 as Term });
  }

  /**
   * Called when this node starts to take part in the group, before the engine has sent anything.
   * @param genesisEntry the genesis entry.
   */
  begin(genesisEntry: Entry): void {
    this.#detector.storeGenesisEntry(genesisEntry.frame);
    if (!this.#detector.isLogTrusted(this.id)) this.suspectLogLoss();
    for (const peer of this.#rollbackReporters.keys()) this.#reportRollbackToEngine(peer);
    for (const [, bond] of this.#deps.bonds.entries()) this.#sendPeerGenerations(bond);
  }

  /** Called when this node has recovered everything that it may have lost. */
  caughtUp(): void {
    this.#detector.caughtUp(this.id);
  }

  /** Called when the group ends on this node. */
  end(): void {
    this.#detector.removeGroup(this);
  }

  /**
   * Sends this directory's newest generation to a newly connected peer, before any vote or acknowledgement.
   * Then sends the known generations of other voters.
   */
  sendGenerations(bond: Bond): void {
    const { newest } = this.#detector;
    if (newest !== null && !this.#send(bond, null, newest))
      bond.close('LINK_LOST', 'the send buffer had no space for a mark');
    else this.#sendPeerGenerations(bond);
  }

  broadcastGeneration(owner: MemberKey | null, generation: Generation, notified: Set<MemberKey>): void {
    if (this.#deps.isEnded()) return;
    for (const [peer, bond] of this.#deps.bonds.entries()) {
      if (notified.has(peer) || (owner !== null && !this.#areBothVoters(owner, peer))) continue;
      if (this.#send(bond, owner, generation)) notified.add(peer);
    }
  }

  #sendPeerGenerations(bond: Bond): void {
    const { configuration } = this.#deps.context.consensus;
    const peer = keyOfBond(bond);
    if (!isVoter(configuration, peer)) return;
    for (const voter of votersOf(configuration)) {
      const known = voter === peer ? null : this.#detector.newestKnownFor(voter);
      if (known !== null) this.#send(bond, voter, known);
    }
  }

  #areBothVoters(owner: MemberKey, peer: MemberKey): boolean {
    const { configuration } = this.#deps.context.consensus;
    return isVoter(configuration, owner) && isVoter(configuration, peer);
  }

  #send(bond: Bond, owner: MemberKey | null, { number, nonce }: Generation): boolean {
    return this.#deps.wire.sendControl(bond, { type: 'mark', number, nonce, of: owner });
  }

  wasWritten(): boolean {
    const { last, hardState } = this.#deps.log;
    const now = `${last.index} ${last.term} ${hardState.term} ${hardState.vote}`;
    const changed = now !== this.#lastLogState;
    this.#lastLogState = now;
    return changed;
  }

  /**
   * A description of the directory's rollback, while this group has not recovered from it; otherwise null.
   */
  get rollbackWarning(): string | null {
    if (this.#deps.driver()?.doubt !== true) return null;
    const names = [...this.#rollbackReporters.keys()].map((peer) => memberId(peer));
    if (names.length === 0) return null;
    return (
      `this directory was rolled back (${names.join(', ')} saw a later generation of it), or its node record was lost: this node catches up ` +
      'like a learner, and its votes do not count towards an ordinary quorum until it has all committed entries'
    );
  }

  #reportRollbackToEngine(peer: MemberKey): void {
    const term = this.#rollbackReporters.get(peer)?.term ?? (0 as Term);
    // An uninitialized peer has no entry that this node could have helped to commit.
    const reporter = term === 0 ? null : peer;
    this.#deps.driver()?.step({ type: 'rolled-back', reporter, term });
  }
}
