import { payloadOf } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import { type ChangeRefusal, isJoint, sameMembership } from '../../../src/engine/membership/membership.ts';
import { Cluster } from './cluster.ts';
import {
  additionsOf,
  changesOf,
  configurationAfter,
  configurationBefore,
  type MemberCase,
} from './member-cases.ts';
import { TIMING } from './members.ts';
import type { TestNode } from './test-node.ts';
import { must } from './violation.ts';

/** Which node crashes, after how many steps of the change, and what happens to its writes in flight. */
export interface Crash {
  readonly after: number;
  readonly node: string;
  readonly durableWrites: boolean;
}

/** How long a crashed node stays down. It is long enough for an election to begin. */
const DOWN_MS = 130;
const ASK_EVERY_MS = 10;
/** Transient refusals. While one node is down, the others may lack a quorum. */
const TRANSIENT_REFUSALS: readonly ChangeRefusal['reason'][] = [
  'not-ready',
  'pending',
  'transferring',
  'leader-leaves',
  'quorum-at-risk',
];
/** The time in which the cluster must settle: ten election timeouts. */
const LIMIT_MS = 10 * TIMING.electionMaxMs;

/**
 * Runs a membership change, retried until it begins and interrupted by at most one crash. Afterwards,
 * acknowledged entries must survive, either the old or the new configuration must be active, removed nodes
 * must know of their removal, and all members must commit a new command. Throws if the checker or one of
 * these conditions fails.
 */
export class InterruptedChange {
  readonly cluster: Cluster;
  /** The number of steps from the first request until the change was committed everywhere. */
  steps = 0;
  readonly #case: MemberCase;
  readonly #crash: Crash | null;
  readonly #force: boolean;
  #hasBegun = false;
  /** True if the change was refused permanently. */
  #isRefused = false;
  #askAt = 0;
  #crashedNode: { readonly node: string; readonly until: number } | null = null;

  constructor(of: MemberCase, force: boolean, crash: Crash | null) {
    this.#case = of;
    this.#force = force;
    this.#crash = crash;
    this.cluster = new Cluster({ size: of.length, genesis: configurationBefore(of) });
    this.cluster.elect('a');
    const [first] = this.cluster.propose('a', 'before the change');
    this.cluster.run(10);
    must(this.cluster.node('a').committed >= (first?.index ?? 0), 'the first command is acknowledged');
    this.#runChange();
    this.#checkConvergence(first?.index ?? 0);
  }

  /** Steps the cluster from the request to the end of the change. */
  #runChange(): void {
    const { cluster } = this;
    const end = cluster.now + LIMIT_MS;
    while (this.#crashedNode !== null || (cluster.now < end && !this.#isRefused && !this.#isDone())) {
      this.#requestChange();
      this.#restartCrashed();
      if (this.#crash?.after === this.steps && this.#crashedNode === null) {
        const { node, durableWrites } = this.#crash;
        cluster.crash(node, durableWrites ? Number.POSITIVE_INFINITY : 0);
        this.#crashedNode = { node, until: cluster.now + DOWN_MS };
      }
      this.steps += 1;
      if (!cluster.step(cluster.now + 1)) cluster.run(1);
    }
  }

  /** Asks the current leader for the change until it begins. */
  #requestChange(): void {
    const { cluster } = this;
    const { leader } = cluster;
    if (this.#hasBegun || leader === undefined || cluster.now < this.#askAt) return;
    this.#askAt = cluster.now + ASK_EVERY_MS;
    const answer = cluster.change(leader.name, changesOf(this.#case), this.#force);
    if (typeof answer === 'number') this.#hasBegun = true;
    else if (answer.reason === 'not-caught-up') cluster.change(leader.name, additionsOf(this.#case));
    else if (answer.reason === 'no-successor') this.#isRefused = this.#crashedNode === null;
    else must(TRANSIENT_REFUSALS.includes(answer.reason), `the change is refused: ${answer.text}`);
  }

  #restartCrashed(): void {
    if (this.#crashedNode === null || this.cluster.now < this.#crashedNode.until) return;
    this.cluster.restart(this.#crashedNode.node);
    this.#crashedNode = null;
  }

  /** Every member of the new configuration knows that it is committed. */
  #isDone(): boolean {
    const target = configurationAfter(this.#case);
    return membersOf(target).every((each) => {
      const { view } = this.cluster.node(each.id).engine;
      return !view.changing && sameMembership(view.configuration, target);
    });
  }

  #checkConvergence(acknowledged: number): void {
    const { cluster } = this;
    const end = cluster.now + LIMIT_MS;
    const { length } = cluster.checker.committed;
    let asked = 0;
    while (!(cluster.checker.committed.length > length && this.#hasConverged())) {
      if (cluster.now >= end) throw new Error(`it does not come to rest: ${this.#describeState()}`);
      if (cluster.now >= asked && cluster.leader !== undefined) {
        asked = cluster.now + 50;
        cluster.propose(cluster.leader.name, 'after the change');
      }
      cluster.run(2);
    }
    const entry = cluster.checker.committed[acknowledged - 1];
    const text = entry === undefined ? '' : new TextDecoder().decode(payloadOf(entry));
    must(text === 'before the change', `what was acknowledged at ${acknowledged} is ${text}`);
  }

  /**
   * True if one configuration is active, its members have all committed entries, and removed nodes know of
   * their removal.
   */
  #hasConverged(): boolean {
    const { leader, nodes, checker } = this.cluster;
    if (leader === undefined) return false;
    const { view } = leader.engine;
    if (view.changing || isJoint(view.configuration) || !this.#isExpected(leader)) return false;
    const members = new Set(membersOf(view.configuration).map(keyOf));
    return [...nodes.values()].every((node) => {
      const own = node.engine.view;
      if (members.has(node.key)) return own.commit === checker.committed.length;
      return !own.wasEverMember(node.key) || own.removed;
    });
  }

  /** True for the old configuration, the requested one, or the old one with the new nodes as learners. */
  #isExpected({ engine: { view } }: TestNode): boolean {
    const [old, target] = [configurationBefore(this.#case), configurationAfter(this.#case)];
    const known = new Set(membersOf(old).map(keyOf));
    const fresh = membersOf(target).filter((each) => !known.has(keyOf(each)));
    const between = { ...old, learners: [...old.learners, ...fresh] };
    return [old, target, between].some((each) => sameMembership(view.configuration, each));
  }

  #describeState(): string {
    return [...this.cluster.nodes.values()]
      .map(({ name, alive, engine: { view } }) => {
        const ids = (list: typeof view.configuration.voters): string => list.map(({ id }) => id).join('');
        const { voters, outgoing, learners } = view.configuration;
        const by = `${ids(voters)}/${ids(outgoing)}/${ids(learners)}@${view.configurationIndex}`;
        return `${name} ${alive ? view.role : 'down'} t${view.term} c${view.commit}/${view.last.index} ${by}${view.removed ? ' removed' : ''}`;
      })
      .join(', ');
  }
}
