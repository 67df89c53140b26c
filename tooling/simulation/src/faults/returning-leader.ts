import type { SimProcess } from '@smalti/simulator';
import type { LeaderEvent } from '../observe/oracle.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';

const POLL_INTERVAL_MS = 5;
/** A delay that is shorter than any message delay. */
const AT_ONCE_MS = 0.05;
/** Other faults also cut and heal links, so the partition is reapplied at this interval. */
const REPARTITION_MS = 100;
/** After this long without progress, the scenario waits for another opportunity. */
const STALL_TIMEOUT_MS = 5_000;

/**
 * A leader is paused just after it writes the entry that ends a joint configuration. Its successor overwrites
 * that entry and is isolated before committing anything. The first leader is then re-elected, and finds
 * itself back in the joint configuration that it had already ended.
 */
export const returningLeader: Fault = {
  name: 'returning leader',
  durationMs: [15_000, 30_000],
  draw: () => ({}),
  inject: (world) => {
    // Two instances of this scenario would interfere with each other.
    if (stagedWorlds.has(world)) return null;
    stagedWorlds.add(world);
    const plot = new Scenario(world);
    return () => {
      plot.end();
      stagedWorlds.delete(world);
    };
  },
};

const stagedWorlds = new WeakSet<World>();

/** Returns whether two nodes can still reach each other. */
type CanReach = (a: string, b: string) => boolean;

class Scenario {
  readonly #world: World;
  readonly #listener = (news: LeaderEvent): void => this.#onLeaderEvent(news);
  /** The leader that will return, and the joint configuration that it has left. */
  #firstLeader: { readonly id: string; readonly joint: number } | null = null;
  #successor: { readonly id: string; readonly term: number } | null = null;
  #canReach: CanReach | null = null;
  /** The time of the scenario's most recent step. */
  #lastStepAt = 0;
  #partitionedAt = 0;
  #pausedProcess: SimProcess | null = null;
  /** True once the first leader has its successor's entries. */
  #hasLeaderCaughtUp = false;
  #isOver = false;

  constructor(world: World) {
    this.#world = world;
    world.oracle.leaderListeners.add(this.#listener);
    this.#poll();
  }

  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#world.oracle.leaderListeners.delete(this.#listener);
    this.#reset();
  }

  #onLeaderEvent({ node, term, change }: LeaderEvent): void {
    const { oracle, sim } = this.#world;
    if (this.#firstLeader === null) {
      if (change === null || change.configuration.outgoing.length > 0) return;
      const before = oracle.mirror(node).configurations.at(-2);
      if (before === undefined || before.configuration.outgoing.length === 0) return;
      this.#firstLeader = { id: node, joint: before.index };
      this.#lastStepAt = sim.now;
      this.#pause(node);
    } else if (this.#successor === null && change === null && node !== this.#firstLeader.id) {
      // The successor can reach only the first leader, so it has no majority.
      const { id } = this.#firstLeader;
      this.#lastStepAt = sim.now;
      this.#successor = { id: node, term };
      this.#partition((a, b) => (a !== node && b !== node) || a === id || b === id);
      this.#resume();
    }
  }

  /** Pauses the node and drops the messages it has just sent. Its links are restored when it resumes. */
  #pause(node: string): void {
    const { sim, ids } = this.#world;
    this.#pausedProcess = sim.node(node).process;
    this.#pausedProcess.pause();
    sim.schedule(AT_ONCE_MS, 'what was sent is lost', () => {
      for (const id of ids) if (id !== node) sim.network.reset(node, id);
    });
  }

  #resume(): void {
    this.#pausedProcess?.resume();
    this.#pausedProcess = null;
  }

  #poll(): void {
    if (this.#isOver) return;
    const { oracle, sim, faultEffects } = this.#world;
    if (this.#firstLeader !== null) {
      const { id, joint } = this.#firstLeader;
      const { terms, hard, configurations } = oracle.mirror(id);
      const term = this.#successor?.term ?? Number.POSITIVE_INFINITY;
      if (hard.term > term && oracle.isLeader(id)) {
        if (configurations.at(-1)?.index === joint) faultEffects['leader back at a joint step'] += 1;
        this.end();
        return;
      }
      // The first leader now has the most up-to-date log, and the others cannot reach each other.
      if (terms.at(-1) === term && !this.#hasLeaderCaughtUp) {
        this.#lastStepAt = sim.now;
        this.#hasLeaderCaughtUp = true;
        const gone = this.#successor?.id;
        this.#partition((a, b) => (a === id || b === id) && a !== gone && b !== gone);
      }
      if (sim.now > this.#lastStepAt + STALL_TIMEOUT_MS) this.#reset();
      else if (this.#canReach !== null && sim.now > this.#partitionedAt + REPARTITION_MS)
        this.#partition(this.#canReach);
    }
    sim.schedule(POLL_INTERVAL_MS, 'look who leads', () => this.#poll());
  }

  #reset(): void {
    this.#resume();
    if (this.#canReach !== null) this.#partition(() => true);
    this.#canReach = null;
    this.#firstLeader = null;
    this.#successor = null;
    this.#hasLeaderCaughtUp = false;
  }

  #partition(lines: CanReach): void {
    this.#canReach = lines;
    const { ids, sim } = this.#world;
    this.#partitionedAt = sim.now;
    for (const [i, a] of ids.entries()) {
      for (const b of ids.slice(i + 1)) {
        if (lines(a, b)) sim.network.heal(a, b);
        else sim.network.cut(a, b);
      }
    }
  }
}
