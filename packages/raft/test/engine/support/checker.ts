import type { Configuration, Entry, HardState, MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import type { Effect, Input } from '../../../src/engine/io.ts';
import { decodeEntryConfiguration } from '../../../src/engine/log/log.ts';
import type { Message } from '../../../src/engine/messages.ts';
import type { StalenessBound } from '../../../src/engine/state/substates.ts';
import { checkActiveConfiguration, checkChange, wasVoter } from './configuration-checks.ts';
import { majorityOfEach } from './quorum-oracle.ts';
import { checkSession, checkVerified } from './session-checks.ts';
import type { Write } from './test-disk.ts';
import type { TestNode } from './test-node.ts';
import { must } from './violation.ts';

/**
 * Checks the safety properties (Raft figure 3) after every step. It reads only effects, disks and the
 * engines' public views.
 */
export class Checker {
  readonly #leaderByTerm = new Map<number, MemberKey>();
  /**
   * For each (index, term), the only entry seen there and the term of the preceding entry. If both are
   * unique, all logs match by induction (Raft §5.3).
   */
  readonly #seenEntries = new Map<string, { frame: Uint8Array; before: number }>();
  /** Entry `i` is at `i - 1`. */
  readonly committed: Entry[] = [];
  /** The term in which each entry was committed. */
  readonly #commitTerms: number[] = [];
  readonly #nodes: ReadonlyMap<string, TestNode>;
  readonly #readsAskedAt = new Map<string, number>();
  /**
   * For each boot of a node, and each time on that node's clock: how many entries were committed anywhere
   * when the clock first showed that time.
   */
  readonly #commitCountsByTime = new Map<string, Map<number, number>>();
  readonly #stalenessBounds = new Map<TestNode, StalenessBound>();
  /** The number of times that an engine reported a staleness bound. */
  stalenessBoundCount = 0;
  /**
   * The granted votes, by candidate and term. The value is true if the voter was not recovering from possible
   * log loss.
   */
  readonly #votes = new Map<string, Map<MemberKey, boolean>>();
  /**
   * Nodes that have rejected a pre-vote. A node that rejected a candidate with missing entries may lead
   * briefly, even as a non-voter.
   */
  readonly #preVoteRejecters = new Set<MemberKey>();
  /**
   * The node's active configuration before the current step. This configuration decides the quorum for
   * commits in that step.
   */
  #activeConfiguration: Configuration | null = null;
  /** True if the step changes the node's configuration. */
  #changesConfiguration = false;

  constructor(nodes: ReadonlyMap<string, TestNode>) {
    this.#nodes = nodes;
    // Entry 1 is committed at bootstrap, before any election.
    const [first] = nodes.values();
    const genesis = first?.disk.durable[0];
    if (genesis === undefined) return;
    this.committed.push(genesis);
    this.#commitTerms.push(0);
  }

  beforeStep(node: TestNode, input: Input): void {
    const life = `${node.key}/${node.boot}`;
    const seen = this.#commitCountsByTime.get(life) ?? new Map<number, number>();
    this.#commitCountsByTime.set(life, seen);
    if (!seen.has(node.clock)) seen.set(node.clock, this.committed.length);
    this.#activeConfiguration = node.engine.view.configuration;
    this.#changesConfiguration = false;
    if (input.type === 'read')
      this.#readsAskedAt.set(`${node.key}/${node.boot}/${input.id}`, this.committed.length);
  }

  /** Checks an effect before it is carried out. */
  checkEffect(node: TestNode, effect: Effect): void {
    switch (effect.type) {
      case 'persist':
        this.#checkPersist(node, effect);
        return;
      case 'reset':
        this.#checkReset(node, effect);
        return;
      case 'send':
        this.#checkSend(node, effect.to, effect.message);
        return;
      case 'commit':
        this.#checkCommit(node, effect.index);
        return;
      case 'role':
        if (effect.role === 'leader') this.#checkNewLeader(node, effect.term);
        return;
      case 'read-ready': {
        const asked = this.#readsAskedAt.get(`${node.key}/${node.boot}/${effect.id}`);
        must(asked !== undefined, `read ${effect.id} at ${node.name} was asked`);
        must(
          effect.index >= asked,
          `a read at ${node.name} of ${effect.index} misses what was committed: ${asked}`,
        );
        return;
      }
      default:
    }
  }

  afterStep(node: TestNode): void {
    const { view } = node.engine;
    must(view.commit <= view.durable, `${node.name} commits ${view.commit}, on its disk is ${view.durable}`);
    must(
      view.durable <= node.disk.durable.length,
      `${node.name} takes ${view.durable} for durable: it is not`,
    );
    const { visible } = node.disk;
    must(
      view.last.index === visible.length && view.last.term === (visible.at(-1)?.term ?? 0),
      `${node.name} has a log to ${view.last.index}.${view.last.term}, on its disk it ends at ${visible.length}`,
    );
    checkVerified(node, (key) => this.#nodes.get(key.slice(0, key.indexOf('@'))), this.committed);
    checkSession(node, this.committed);
    if (this.#changesConfiguration) checkActiveConfiguration(node);
    this.#checkStalenessBound(node);
  }

  #checkStalenessBound(node: TestNode): void {
    const { stalenessBound } = node.engine;
    if (stalenessBound === null || stalenessBound === this.#stalenessBounds.get(node)) return;
    this.#stalenessBounds.set(node, stalenessBound);
    this.stalenessBoundCount += 1;
    const committed = this.#commitCountsByTime.get(`${node.key}/${node.boot}`)?.get(stalenessBound.at);
    must(
      committed !== undefined,
      `${node.name} counts freshness from ${stalenessBound.at}, when it did nothing`,
    );
    must(
      stalenessBound.index >= committed,
      `${node.name} takes ${stalenessBound.index} for all as of ${stalenessBound.at}: ${committed} was committed`,
    );
  }

  #checkPersist(node: TestNode, write: Extract<Effect, { type: 'persist' }>): void {
    must(
      write.truncateFrom === null || write.truncateFrom > node.committed,
      `${node.name} cuts what is committed`,
    );
    must(write.truncateFrom === null || node.engine.role !== 'leader', `${node.name} leads and cuts its log`);
    this.#changesConfiguration ||= write.truncateFrom !== null;
    for (const entry of write.entries) {
      if (decodeEntryConfiguration(entry) !== null) this.#changesConfiguration = true;
      const before = node.engine.termAt((entry.index - 1) as Entry['index']) ?? -1;
      const name = `${entry.index}.${entry.term}`;
      const known = this.#seenEntries.get(name);
      if (known === undefined) this.#seenEntries.set(name, { frame: entry.frame, before });
      else {
        must(
          known.before === before,
          `what precedes ${name} at ${node.name}: ${before}, elsewhere ${known.before}`,
        );
        must(sameBytes(known.frame, entry.frame), `${name} is two entries`);
      }
    }
    this.#checkHardStateWrite(node, write.hardState);
  }

  /** Checks a reset of the log to a checkpoint: the node must lose no committed entry and no vote. */
  #checkReset(
    node: TestNode,
    { cursor, hardState, configuration }: Extract<Effect, { type: 'reset' }>,
  ): void {
    const { index, term } = cursor;
    const output = `${node.name} installs ${index}.${term}`;
    must(this.committed[index - 1]?.term === term, `${output}, which is not committed`);
    const holds = index >= node.disk.base && node.disk.visible[index - 1]?.term === term;
    must(holds || index > node.committed, `${output}, and has applied ${node.committed}`);
    must(node.engine.role !== 'leader', `${output}, and leads`);
    const { anchor } = node.disk;
    must(anchor !== null && anchor.at.index >= index, `${output}, which is not whole on its disk`);
    must(configuration.index <= index, `${output} under a configuration of ${configuration.index}`);
    must(hardState.commit >= index, `${output}, and forgets that it is committed`);
    this.#changesConfiguration = true;
    this.#checkHardStateWrite(node, hardState);
  }

  #checkHardStateWrite(node: TestNode, hardState: HardState | null): void {
    const there =
      node.disk.pending.findLast((earlier) => earlier.hardState !== null)?.hardState ?? node.disk.hardState;
    if (hardState === null) return;
    must(hardState.term >= there.term, `${node.name} goes back from term ${there.term} to ${hardState.term}`);
    const revoked = hardState.term === there.term && there.vote !== null && hardState.vote !== there.vote;
    must(!revoked, `${node.name} votes for ${hardState.vote} after ${there.vote} in term ${there.term}`);
  }

  /**
   * The term and vote must be durable before a message of that term is sent, and an entry before it is
   * acknowledged.
   */
  #checkSend(node: TestNode, to: MemberKey, message: Message): void {
    const { hardState, durable } = node.disk;
    if (message.type === 'pre-vote-reply' && !message.granted) this.#preVoteRejecters.add(node.key);
    const preVote = message.type === 'pre-vote' || (message.type === 'pre-vote-reply' && message.granted);
    if (preVote) return;
    const output = `${node.name} sends a ${message.type} of term ${message.term}`;
    must(hardState.term >= message.term, `${output}, on its disk is term ${hardState.term}`);
    if (hardState.term > message.term) return;
    if (message.type === 'vote')
      must(hardState.vote === node.key, `${output}, on its disk it votes ${hardState.vote}`);
    if (message.type === 'vote-reply' && message.granted) {
      must(hardState.vote === to, `${output} for ${to}, on its disk it votes ${hardState.vote}`);
      this.#votesFor(to, message.term).set(node.key, !message.doubtful);
    }
    if (message.type === 'append-reply' || message.type === 'heartbeat-reply') {
      must(message.match <= durable.length, `${output}: ${message.match}, on its disk are ${durable.length}`);
      const holder = this.#nodes.get(to.slice(0, to.indexOf('@')));
      // Compare with the leader's log, if that node is alive and still leads in the term of the reply.
      if (
        holder?.alive !== true ||
        holder.engine.role !== 'leader' ||
        holder.engine.view.term !== message.term
      )
        return;
      const { match } = message;
      const term = durable[match - 1]?.term ?? 0;
      const pruned = match < holder.engine.base.index;
      must(
        (pruned ? (this.committed[match - 1]?.term ?? 0) : holder.engine.termAt(match)) === term,
        `${output}: at ${message.match} it holds another entry`,
      );
    }
  }

  #checkCommit(node: TestNode, index: number): void {
    must(index > node.committed, `${node.name} goes back to commit ${index} from ${node.committed}`);
    for (let i = node.committed + 1; i <= index; i++) {
      const entry = node.disk.durable[i - 1];
      must(entry !== undefined, `${node.name} commits ${i}, which is not on its disk`);
      const known = this.committed[i - 1];
      if (known !== undefined) {
        must(
          known.term === entry.term,
          `${i} was committed of term ${known.term}, at ${node.name} of ${entry.term}`,
        );
        continue;
      }
      // Count the copies of the entry at the commit index: a disk that holds it also holds the earlier
      // entries.
      const counted = node.disk.durable[index - 1] ?? entry;
      const held =
        this.#activeConfiguration !== null &&
        majorityOfEach(this.#activeConfiguration, (key) => this.#hasOnDisk(key, counted));
      must(held, `${node.name} commits ${i}.${entry.term}, which no majority has on disk`);
      this.committed.push(entry);
      this.#commitTerms.push(node.engine.view.term);
    }
  }

  /** Checks the entries that a leader has just appended. The write is already reflected in its log. */
  checkAppended(node: TestNode, write: Write): void {
    if (node.engine.role !== 'leader' || write.type === 'reset') return;
    for (const entry of write.entries) {
      const own = entry.term === node.engine.view.term && entry.index > 1;
      if (own && decodeEntryConfiguration(entry) !== null)
        checkChange(node, entry, (key, of) => this.#hasOnDisk(key, of));
    }
  }

  #votesFor(candidate: MemberKey, term: number): Map<MemberKey, boolean> {
    const name = `${candidate} ${term}`;
    const votes = this.#votes.get(name) ?? new Map<MemberKey, boolean>();
    this.#votes.set(name, votes);
    return votes;
  }

  #hasOnDisk(key: MemberKey, entry: Entry): boolean {
    for (const node of this.#nodes.values()) {
      if (node.key === key) return node.disk.durable[entry.index - 1]?.term === entry.term;
    }
    return false;
  }

  #checkNewLeader(node: TestNode, term: number): void {
    const other = this.#leaderByTerm.get(term);
    must(other === undefined || other === node.key, `${other} and ${node.key} lead term ${term}`);
    this.#leaderByTerm.set(term, node.key);
    const { configuration } = node.engine.view;
    const voters = [...configuration.voters, ...configuration.outgoing].map(keyOf);
    must(wasVoter(node) || this.#preVoteRejecters.has(node.key), `${node.key} leads and is no voter`);
    const votes = this.#votesFor(node.key, term);
    votes.set(node.key, !node.disk.hardState.doubt);
    const won = majorityOfEach(configuration, (key) => votes.get(key) === true);
    const byAll = voters.every((key) => votes.has(key));
    must(
      won || byAll,
      `${node.key} leads term ${term} with the votes of ${[...votes.keys()].join(', ')} alone`,
    );
    for (const entry of this.committed.slice(node.engine.base.index)) {
      // Raft §5.4.3. A node may win an older term after the leader of a newer term has already committed.
      if ((this.#commitTerms[entry.index - 1] ?? 0) >= term) continue;
      const here = node.engine.termAt(entry.index);
      must(
        here === entry.term,
        `${node.name} leads term ${term} without ${entry.index}.${entry.term}: it has ${here}`,
      );
    }
  }
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a === b || (a.length === b.length && a.every((byte, i) => byte === b[i]));
}
