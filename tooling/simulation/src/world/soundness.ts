import type { Member } from './member.ts';
import type { World } from './world.ts';

/** A moment that has not come. */
const NEVER = Number.POSITIVE_INFINITY;

/** Where all ways to catch up have failed, the pause until they are tried again is as long as they have failed, at most. */
const PAUSE_MS = 6_000;

/**
 * Since when nothing is wrong with machines, their disks and the lines between them: what invariants expect of a node
 * depends on that. Looked at now and then; what ends in between, without the end of a process or of a connection, is short.
 */
export class Soundness {
  readonly #world: World;
  readonly #nodes = new Map<string, { readonly process: object; readonly since: number }>();
  readonly #lines = new Map<string, number>();
  /** When its ways to catch up did wrong last. */
  readonly #unruly = new Map<string, number>();

  constructor(world: World) {
    this.#world = world;
    world.sim.network.onCut((a, b) => {
      this.#lines.delete(lineOf(a, b));
    });
  }

  look(): void {
    const { members, sim } = this.#world;
    const { now } = sim;
    for (const [i, member] of members.entries()) {
      const { id } = member;
      const { process } = member.sim;
      if (!this.#isSound(member)) this.#nodes.delete(id);
      else if (this.#nodes.get(id)?.process !== process) this.#nodes.set(id, { process, since: now });
      for (const { id: other } of members.slice(i + 1)) {
        const line = lineOf(id, other);
        if (!this.#isOpen(id, other) || !this.#isOpen(other, id)) this.#lines.delete(line);
        else if (!this.#lines.has(line)) this.#lines.set(line, now);
      }
    }
  }

  /** Since when that process has run on a machine and a disk that work; infinity if it does not. */
  ofNode(node: string): number {
    return this.#nodes.get(node)?.since ?? NEVER;
  }

  /** Since when the line between two nodes has been healthy; infinity if it is not. */
  ofLine(a: string, b: string): number {
    return this.#lines.get(lineOf(a, b)) ?? NEVER;
  }

  /** Since when the line between two nodes has been as it should, and both of them; infinity if something is wrong. */
  between(a: string, b: string): number {
    return Math.max(this.ofLine(a, b), this.ofNode(a), this.ofNode(b));
  }

  /** True if nobody lies to those who catch up. */
  get isHonest(): boolean {
    return (
      [...this.#world.liars.values()].every(({ lie }) => lie === null) && !this.#world.plugins?.serveBadly
    );
  }

  #isSound({ id, live, sim, hangs }: Member): boolean {
    const { disk } = sim;
    const { now } = this.#world.sim;
    if (this.#world.plugins?.of(id).mood != null) this.#unruly.set(id, now);
    if (now - (this.#unruly.get(id) ?? -PAUSE_MS) < PAUSE_MS) return false;
    const isWhole = disk.capacity === NEVER && disk.plannedFaults === 0;
    return live !== null && !hangs && isWhole && disk.latency === this.#world.latency;
  }

  #isOpen(from: string, to: string): boolean {
    const { settings, sim } = this.#world;
    if (sim.network.isCut(from, to)) return false;
    const { delay, bytesPerMs, loss } = sim.network.conditionsOf(from, to);
    return loss === 0 && delay[1] <= settings.delay[1] && bytesPerMs >= settings.bytesPerMs;
  }
}

function lineOf(a: string, b: string): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}
