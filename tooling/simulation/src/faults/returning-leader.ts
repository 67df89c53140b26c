import type { SimProcess } from '@smalti/simulator';
import type { LeaderNews } from '../observe/truth.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';

const LOOK_MS = 5;
/** Less than any message takes. */
const AT_ONCE_MS = 0.05;
/** Other faults cut and heal as well: who reaches whom is said again so often. */
const SPLIT_MS = 100;
/** After so long without success it waits for another occasion. */
const PATIENCE_MS = 5_000;

/**
 * A leader stands still as soon as it has written the end of a joint configuration. Its successor writes something else in
 * that place, and is cut off in turn before any of it is committed; then the first one leads again, with the joint
 * configuration that it had done with.
 */
export const returningLeader: Fault = {
  name: 'returning leader',
  lasts: [15_000, 30_000],
  draw: () => ({}),
  strike: (world) => {
    // Two would be in each other's way.
    if (plotted.has(world)) return null;
    plotted.add(world);
    const plot = new Plot(world);
    return () => {
      plot.end();
      plotted.delete(world);
    };
  },
};

const plotted = new WeakSet<World>();

/** Who may still reach whom. */
type Lines = (a: string, b: string) => boolean;

class Plot {
  readonly #world: World;
  readonly #listener = (news: LeaderNews): void => this.#hear(news);
  /** The leader that is to return, and the joint configuration that it has done with. */
  #first: { readonly id: string; readonly joint: number } | null = null;
  #successor: { readonly id: string; readonly term: number } | null = null;
  #lines: Lines | null = null;
  /** When the last thing came about. */
  #since = 0;
  #splitAt = 0;
  #held: SimProcess | null = null;
  /** The first leader has what its successor wrote. */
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

  #hear({ node, term, change }: LeaderNews): void {
    const { truth, sim } = this.#world;
    if (this.#first === null) {
      if (change === null || change.configuration.outgoing.length > 0) return;
      const before = truth.mirror(node).configurations.at(-2);
      if (before === undefined || before.configuration.outgoing.length === 0) return;
      this.#first = { id: node, joint: before.index };
      this.#since = sim.now;
      this.#hold(node);
    } else if (this.#successor === null && change === null && node !== this.#first.id) {
      // It has the first leader alone to talk to, and gets no majority.
      const { id } = this.#first;
      this.#since = sim.now;
      this.#successor = { id: node, term };
      this.#split((a, b) => (a !== node && b !== node) || a === id || b === id);
      this.#resume();
    }
  }

  /** It stands still, and nothing that it has just sent arrives: its lines are there again as soon as it goes on. */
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
      // Now it has more than all others, and each of them reaches nobody else.
      if (terms.at(-1) === term && !this.#isBack) {
        this.#since = sim.now;
        this.#isBack = true;
        const gone = this.#successor?.id;
        this.#split((a, b) => (a === id || b === id) && a !== gone && b !== gone);
      }
      if (sim.now > this.#since + PATIENCE_MS) this.#forget();
      else if (this.#lines !== null && sim.now > this.#splitAt + SPLIT_MS) this.#split(this.#lines);
    }
    sim.schedule(LOOK_MS, 'look who leads', () => this.#look());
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
