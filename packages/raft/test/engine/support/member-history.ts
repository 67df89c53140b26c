import { keyOf, membersOf } from '@smalti/core/internal';
import * as fc from 'fast-check';
import type { MemberChange } from '../../../src/engine/membership/membership.ts';
import { Cluster } from './cluster.ts';
import { configuration, member, TIMING } from './members.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e'] as const;

/** An event in a cluster of five nodes, three of which are initially voters. */
export type HistoryEvent =
  | { readonly type: 'propose' }
  | {
      readonly type: 'change';
      readonly changes: readonly { readonly kind: MemberChange['type']; readonly node: string }[];
      readonly force: boolean;
    }
  | { readonly type: 'transfer'; readonly to: string | null }
  | { readonly type: 'crash'; readonly node: string; readonly landed: number }
  | { readonly type: 'restart'; readonly node: string }
  | { readonly type: 'hold'; readonly node: string }
  | { readonly type: 'pause'; readonly node: string }
  | { readonly type: 'cut'; readonly from: string; readonly to: string }
  | { readonly type: 'partition'; readonly part: readonly string[] }
  | { readonly type: 'checkpoint'; readonly node: string }
  | { readonly type: 'heal' }
  | { readonly type: 'wait'; readonly ms: number };

const arbitraryNode = fc.constantFrom(...NAMES);
const arbitraryChange = fc.record({
  kind: fc.constantFrom<MemberChange['type'][]>('add', 'promote', 'promote', 'demote', 'remove'),
  node: arbitraryNode,
});

const weightedEvents = [
  { weight: 4, arbitrary: fc.record({ type: fc.constant('propose' as const) }) },
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constant('change' as const),
      changes: fc.array(arbitraryChange, { minLength: 1, maxLength: 3 }),
      force: fc.integer({ min: 0, max: 3 }).map((n) => n === 0),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ type: fc.constant('transfer' as const), to: fc.option(arbitraryNode) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('crash' as const),
      node: arbitraryNode,
      landed: fc.nat({ max: 3 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('restart' as const), node: arbitraryNode }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('hold' as const), node: arbitraryNode }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('pause' as const), node: arbitraryNode }) },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('cut' as const), from: arbitraryNode, to: arbitraryNode }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('partition' as const),
      part: fc.uniqueArray(arbitraryNode, { minLength: 1, maxLength: 4 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('heal' as const) }) },
  {
    weight: 10,
    arbitrary: fc.record({
      type: fc.constant('wait' as const),
      ms: fc.oneof(fc.integer({ min: 1, max: 8 }), fc.integer({ min: 1, max: 300 })),
    }),
  },
];

export const arbitraryEvent: fc.Arbitrary<HistoryEvent> = fc.oneof(...weightedEvents);

/**
 * Adds events in which a node takes a checkpoint of all committed entries and prunes its log up to that
 * checkpoint.
 */
export const arbitraryEventWithCheckpoints: fc.Arbitrary<HistoryEvent> = fc.oneof(...weightedEvents, {
  weight: 6,
  arbitrary: fc.record({ type: fc.constant('checkpoint' as const), node: arbitraryNode }),
});

/**
 * Runs the events and then heals all faults. Within ten election timeouts there must be a leader, all members
 * must have the committed entries, and former members must know of their removal. Throws if the checker fails
 * or the cluster makes no progress.
 */
export class MemberHistory {
  readonly cluster = new Cluster({ size: NAMES.length, genesis: configuration(['a', 'b', 'c']) });
  /** Counts the membership changes that began and the leadership transfers that were requested. */
  readonly counts = { changes: 0, transfers: 0 };
  #proposalCount = 0;

  constructor(events: readonly HistoryEvent[]) {
    this.cluster.elect('a');
    for (const each of events) this.#applyEvent(each);
    this.#heal();
    this.#checkConvergence();
  }

  #applyEvent(what: HistoryEvent): void {
    const { cluster } = this;
    const { leader } = cluster;
    switch (what.type) {
      case 'propose':
        if (leader !== undefined) this.#propose(leader.name);
        return;
      case 'change': {
        if (leader === undefined) return;
        const answer = cluster.change(leader.name, what.changes.map(createChange), what.force);
        if (typeof answer === 'number') this.counts.changes += 1;
        return;
      }
      case 'transfer':
        if (leader !== undefined && cluster.transfer(leader.name, what.to) === null)
          this.counts.transfers += 1;
        return;
      case 'crash':
        if (cluster.node(what.node).alive) cluster.crash(what.node, what.landed);
        return;
      case 'restart':
        if (cluster.node(what.node).alive) this.#resumeNode(what.node);
        else cluster.restart(what.node);
        return;
      case 'hold':
        cluster.node(what.node).disk.held = true;
        return;
      case 'pause':
        if (cluster.node(what.node).alive) cluster.pause(what.node);
        return;
      case 'cut':
        if (what.from !== what.to) cluster.cut(what.from, what.to);
        return;
      case 'partition':
        cluster.partition(
          what.part,
          NAMES.filter((name) => !what.part.includes(name)),
        );
        return;
      case 'checkpoint': {
        const { alive, paused, engine } = cluster.node(what.node);
        if (!alive || paused) return;
        const { commit } = engine;
        cluster.checkpoint(what.node, commit);
        cluster.prune(what.node, commit);
        return;
      }
      case 'heal':
        cluster.heal();
        return;
      default:
        cluster.run(what.ms);
    }
  }

  #propose(name: string): void {
    this.#proposalCount += 1;
    this.cluster.propose(name, `command ${this.#proposalCount}`);
  }

  /** Lets a stalled node continue. */
  #resumeNode(name: string): void {
    const { cluster } = this;
    if (cluster.node(name).paused) cluster.resume(name);
    cluster.release(name);
  }

  #heal(): void {
    const { cluster } = this;
    cluster.heal();
    for (const { name, alive } of cluster.nodes.values()) {
      if (!alive) cluster.restart(name);
      this.#resumeNode(name);
    }
  }

  #checkConvergence(): void {
    const { cluster } = this;
    const { length } = cluster.checker.committed;
    const end = cluster.now + 10 * TIMING.electionMaxMs;
    while (!(cluster.checker.committed.length > length && this.#hasConverged())) {
      if (cluster.now >= end) throw new Error(`it does not come to rest: ${this.#describeState()}`);
      if (cluster.leader !== undefined) this.#propose(cluster.leader.name);
      cluster.run(20);
    }
  }

  #hasConverged(): boolean {
    const { leader, nodes } = this.cluster;
    if (leader === undefined || leader.engine.view.changing) return false;
    const { configuration: now, commit, wasEverMember } = leader.engine.view;
    const members = new Set(membersOf(now).map(keyOf));
    return [...nodes.values()].every(({ key, engine: { view } }) =>
      // The entry that added a node can be lost together with the nodes that stored the entry. The added node
      // is then not notified, and may ask again.
      members.has(key)
        ? view.commit >= commit
        : view.removed || !(wasEverMember(key) && view.wasEverMember(key)),
    );
  }

  #describeState(): string {
    return [...this.cluster.nodes.values()]
      .map(({ name, engine: { view } }) => {
        const { voters, outgoing, learners } = view.configuration;
        const [by, and, also] = [voters, outgoing, learners].map((list) => list.map(({ id }) => id).join(''));
        return `${name} ${view.role} t${view.term} c${view.commit}/${view.last.index} ${by}/${and}/${also}@${view.configurationIndex}${view.removed ? ' removed' : ''}`;
      })
      .join(', ');
  }
}

function createChange({ kind, node: name }: { readonly kind: MemberChange['type']; readonly node: string }) {
  return kind === 'add'
    ? ({ type: 'add', member: member(name) } as const)
    : ({ type: kind, node: name } as const);
}
