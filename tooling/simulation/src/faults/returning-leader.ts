import type { SimProcess } from '@smalti/simulator';
import type { LeaderContact } from '../observe/truth.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';

const POLL_INTERVAL_MS = 5;
/** A delay that is shorter than any message delay. */
const AT_ONCE_MS = 0.05;
/** Other faults also cut and heal links, so the partition is reapplied at this interval. */
const SPLIT_MS = 100;
/** After this long without progress, the scenario waits for another opportunity. */
const STALL_TIMEOUT_MS = 5_000;

/**
 * A leader is paused just after it writes the entry that ends a joint configuration. Its successor overwrites that entry and is isolated
 * before committing anything. The first leader is then re-elected, and finds itself back in the joint configuration that it had already
 * ended.
 */
export const returningLeader: Fault = {
  name: 'returning leader',
  lasts: [15_000, 30_000],
  draw: () => ({}),
  inject: (world) => {
    // Two instances of this scenario would interfere with each other.
    if (plotted.has(world)) return null;
    plotted.add(world);
    const plot = new Scenario(world);
    return () => {
      plot.end();
      plotted.delete(world);
    };
  },
};

const plotted = new WeakSet<World>();

/** Returns whether two nodes can still reach each other. */
type Lines = (a: string, b: string) => boolean;

class Scenario {
  readonly #world: World;
  readonly #listener = (news: LeaderContact): void => this.#hear(news);
  /** The leader that will return, and the joint configuration that it has left. */
  #first: { readonly id: string; readonly joint: number } | null = null;
  #successor: { readonly id: string; readonly term: number } | null = null;
  #lines: Lines | null = null;
  /** The time of the scenario's most recent step. */
  #since = 0;
  #splitAt = 0;
  #held: SimProcess | null = null;
  /** True once the first leader has its successor's entries. */
  #isBack = false;
  #over = false;

  constructor(world: World) {
    this.#world = world;
    world.truth.listeners.add(this.#listener);
    this.#look();
  }

  end(): void {
    if (this.#over) return;
    this.#over = true;
    this.#world.truth.listeners.delete(this.#listener);
    this.#forget();
  }

  #hear({ node, term, change }: LeaderContact): void {
    const { truth, sim } = this.#world;
    if (this.#first === null) {
      if (change === null || change.configuration.outgoing.length > 0) return;
      const before = truth.mirror(node).configurations.at(-2);
      if (before === undefined || before.configuration.outgoing.length === 0) return;
      this.#first = { id: node, joint: before.index };
      this.#since = sim.now;
      this.#hold(node);
    } else if (this.#successor === null && change === null && node !== this.#first.id) {
      // The successor can reach only the first leader, so it has no majority.
      const { id } = this.#first;
      this.#since = sim.now;
      this.#successor = { id: node, term };
      this.#split((a, b) => (a !== node && b !== node) || a === id || b === id);
      this.#resume();
    }
  }

  /** Pauses the node and drops the messages it has just sent. Its links are restored when it resumes. */
  #hold(node: string): void {
    const { sim, ids } = this.#world;
    this.#held = sim.node(node).process;
    this.#held.pause();
    sim.schedule(AT_ONCE_MS, 'what was sent is lost', () => {
      for (const id of ids) if (id !== node) sim.network.reset(node, id);
    });
  }

  #resume(): void {
    this.#held?.resume();
    this.#held = null;
  }

  #look(): void {
    if (this.#over) return;
    const { truth, sim, losses } = this.#world;
    if (this.#first !== null) {
      const { id, joint } = this.#first;
      const { terms, hard, configurations } = truth.mirror(id);
      const term = this.#successor?.term ?? Number.POSITIVE_INFINITY;
      if (hard.term > term && truth.isLeader(id)) {
        if (configurations.at(-1)?.index === joint) losses['leader back at a joint step'] += 1;
        this.end();
        return;
      }
      // The first leader now has the most up-to-date log, and the others cannot reach each other.
      if (terms.at(-1) === term && !this.#isBack) {
        this.#since = sim.now;
        this.#isBack = true;
        const gone = this.#successor?.id;
        this.#split((a, b) => (a === id || b === id) && a !== gone && b !== gone);
      }
      if (sim.now > this.#since + STALL_TIMEOUT_MS) this.#forget();
      else if (this.#lines !== null && sim.now > this.#splitAt + SPLIT_MS) this.#split(this.#lines);
    }
    sim.schedule(POLL_INTERVAL_MS, 'look who leads', () => this.#look());
  }

  #forget(): void {
    this.#resume();
    if (this.#lines !== null) this.#split(() => true);
    this.#lines = null;
    this.#first = null;
    this.#successor = null;
    this.#isBack = false;
  }

  #split(lines: Lines): void {
    this.#lines = lines;
    const { ids, sim } = this.#world;
    this.#splitAt = sim.now;
    for (const [i, a] of ids.entries()) {
      for (const b of ids.slice(i + 1)) {
        if (lines(a, b)) sim.network.heal(a, b);
        else sim.network.cut(a, b);
      }
    }
  }
}
