import { type Bond, type Entry, type GroupLog, type MemberKey, memberId, type Term } from '@smalti/core';
import type { Greeting, Mark } from '@smalti/wire';
import type { GroupContext } from '../context/context.ts';
import type { Driver } from '../driver/driver.ts';
import { isVoter, votersOf } from '../engine/state/quorum.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';
import type { PeerWire } from '../peers/peer-wire.ts';
import type { DirectoryMark } from './generation-record.ts';
import type { DirectoryMarks, MarkedGroup } from './rollback-detector.ts';

/** The first group protocol version that has rollback-detection marks for data directories. */
const MARKS_SINCE = 2;

/** The dependencies of {@link GroupMarks}. */
export interface GroupMarksPort {
  readonly context: Pick<GroupContext, 'self' | 'consensus' | 'note'>;
  readonly log: GroupLog;
  readonly bonds: Bonds;
  readonly wire: Pick<PeerWire, 'sendControl'>;
  /** Returns null until this node takes part in the group. */
  driver(): Pick<Driver, 'doubt' | 'durableTerm' | 'step'> | null;
  /** Returns true once the group has ended. */
  over(): boolean;
}

/** Exchanges the generation marks of data directories, which detect rollbacks, over one group's peer connections. */
export class GroupMarks implements MarkedGroup {
  readonly #directory: DirectoryMarks;
  readonly #port: GroupMarksPort;
  /** The term that was on disk when the group was opened; 0 if the group was uninitialized. */
  readonly #firstTerm: Term;
  /** The peers that reported a rollback of this directory, with their evidence. */
  readonly #witnesses = new Map<MemberKey, { readonly mark: DirectoryMark; readonly term: Term }>();
  #seen = '';

  constructor(directory: DirectoryMarks, port: GroupMarksPort) {
    this.#directory = directory;
    this.#port = port;
    const { last, hardState } = port.log;
    this.#firstTerm = last.index === 0 ? (0 as Term) : hardState.term;
    this.wasWritten();
    directory.joined(this);
  }

  get id(): GroupLog['group'] {
    return this.#port.log.group;
  }

  get lacks(): 'nothing' | 'something' | 'all' {
    if (this.#port.over()) return 'all';
    const driver = this.#port.driver();
    if (driver === null) return this.#port.log.last.index === 0 ? 'all' : 'something';
    return driver.doubt ? 'something' : 'nothing';
  }

  /**
   * Returns the fields for a greeting (hello message): the newest known rollback-detection mark of the peer's directory, and this node's
   * durable term.
   */
  greeting(bond: Bond): Pick<Greeting, 'known' | 'term'> {
    const known = this.#directory.knownOf(keyOfBond(bond));
    return {
      known,
      term: this.#port.driver()?.durableTerm ?? this.#firstTerm,
    };
  }

  /** Checks a peer's greeting. Called before any other message is exchanged with the peer. */
  greeted(bond: Bond, { known, term }: Greeting): void {
    if (known !== null) this.#judge(keyOfBond(bond), known, term);
  }

  /** Handles a rollback-detection mark from a peer. The mark may belong to the directory of that peer, of a third node or of this node. */
  receive(bond: Bond, { number, nonce, of }: Mark): void {
    const peer = keyOfBond(bond);
    const mark = { number, nonce };
    if (of === this.#port.context.self) this.#judge(peer, mark, 0 as Term);
    else this.#directory.receive(of ?? peer, mark, peer);
  }

  /** Checks whether this directory still has the rollback-detection mark that a peer remembers. */
  #judge(peer: MemberKey, mark: DirectoryMark, term: Term): void {
    if (!this.#directory.lacks(mark) || this.#witnesses.get(peer)?.mark.nonce === mark.nonce) return;
    this.#witnesses.set(peer, { mark, term });
    const text =
      `this directory was rolled back, or its node record was lost: ${memberId(peer)} has seen a later generation of it (mark ` +
      `${mark.number}). Unless that record was damaged, it was restored from a copy, or a copy of it is running elsewhere. This node catches ` +
      'up like a learner, and its votes do not count towards an ordinary quorum until it has all committed ' +
      'entries';
    this.#port.context.note('warn', text);
    this.#testify(peer);
    this.#directory.wentBack(mark);
  }

  /** Puts this group in doubt (it may have lost acknowledged entries), because another group has detected a rollback. */
  distrust(): void {
    const driver = this.#port.driver();
    if (driver !== null && !driver.doubt) driver.step({ type: 'distrust', witness: null, term: 0 as Term });
  }

  /** Called when this node starts to take part in the group, before the engine has sent anything. @param genesisEntry the genesis entry. */
  begin(genesisEntry: Entry): void {
    this.#directory.begun(genesisEntry.frame);
    if (!this.#directory.isSure(this.id)) this.distrust();
    for (const peer of this.#witnesses.keys()) this.#testify(peer);
    for (const [, bond] of this.#port.bonds.entries()) this.#sendPeerMarks(bond);
  }

  /** Called when this node has recovered everything that it may have lost. */
  caughtUp(): void {
    this.#directory.caughtUp(this.id);
  }

  /** Called when the group ends on this node. */
  end(): void {
    this.#directory.left(this);
  }

  /**
   * Sends this directory's newest rollback-detection mark to a newly connected peer, before any vote or acknowledgement. Then sends the
   * known marks of other voters.
   */
  sendMarks(bond: Bond): void {
    const { newest } = this.#directory;
    if (newest !== null && !this.#send(bond, null, newest))
      bond.close('LINK_LOST', 'the send buffer had no space for a mark');
    else this.#sendPeerMarks(bond);
  }

  spread(owner: MemberKey | null, mark: DirectoryMark, notified: Set<MemberKey>): void {
    if (this.#port.over()) return;
    for (const [peer, bond] of this.#port.bonds.entries()) {
      if (notified.has(peer) || (owner !== null && !this.#bothVote(owner, peer))) continue;
      if (this.#send(bond, owner, mark)) notified.add(peer);
    }
  }

  #sendPeerMarks(bond: Bond): void {
    const { configuration } = this.#port.context.consensus;
    const peer = keyOfBond(bond);
    if (!isVoter(configuration, peer)) return;
    for (const voter of votersOf(configuration)) {
      const known = voter === peer ? null : this.#directory.knownOf(voter);
      if (known !== null) this.#send(bond, voter, known);
    }
  }

  #bothVote(owner: MemberKey, peer: MemberKey): boolean {
    const { configuration } = this.#port.context.consensus;
    return isVoter(configuration, owner) && isVoter(configuration, peer);
  }

  #send(bond: Bond, owner: MemberKey | null, { number, nonce }: DirectoryMark): boolean {
    if (bond.protocol < MARKS_SINCE) return true;
    return this.#port.wire.sendControl(bond, { type: 'mark', number, nonce, of: owner });
  }

  wasWritten(): boolean {
    const { last, hardState } = this.#port.log;
    const now = `${last.index} ${last.term} ${hardState.term} ${hardState.vote}`;
    const changed = now !== this.#seen;
    this.#seen = now;
    return changed;
  }

  /** A description of the directory's rollback, while this group has not recovered from it; otherwise null. */
  get trouble(): string | null {
    if (this.#port.driver()?.doubt !== true) return null;
    const names = [...this.#witnesses.keys()].map((peer) => memberId(peer));
    if (names.length === 0) return null;
    return (
      `this directory was rolled back (${names.join(', ')} saw a later generation of it), or its node record was lost: this node catches up ` +
      'like a learner, and its votes do not count towards an ordinary quorum until it has all committed entries'
    );
  }

  #testify(peer: MemberKey): void {
    const term = this.#witnesses.get(peer)?.term ?? (0 as Term);
    // An uninitialized peer has no entry that this node could have helped to commit.
    const witness = term === 0 ? null : peer;
    this.#port.driver()?.step({ type: 'distrust', witness, term });
  }
}
