import type { VirtualTime } from './virtual-time.ts';

/** The message of an error shows at most this many lines of the timeline. */
const MAX_SHOWN_LINES = 200;
/** Of a longer timeline, the message shows this many routine lines on each side of an event. */
const CONTEXT_LINES = 4;

/** The events of one run of `explore`, with the virtual time since its start. */
export class Timeline {
  readonly lines: string[] = [];
  /** The positions of the lines that `event` has added. */
  readonly #eventLineIndexes: number[] = [];
  readonly #time: VirtualTime;
  readonly #startedAt: number;

  constructor(time: VirtualTime) {
    this.#time = time;
    this.#startedAt = time.now;
  }

  /** Adds a fault, an election or a warning. */
  event(text: string): void {
    this.#eventLineIndexes.push(this.lines.length);
    this.routine(text);
  }

  /** Adds a line of which a run can have thousands: a lock's grant, or a note of the scenario. */
  routine(text: string): void {
    this.lines.push(`${((this.#time.now - this.#startedAt) / 1_000).toFixed(3).padStart(10)} s  ${text}`);
  }

  /**
   * Returns the lines for an error's message. A long timeline is reduced to its end, and to the events with
   * the lines around them.
   */
  excerpt(): string[] {
    const { lines } = this;
    if (lines.length <= MAX_SHOWN_LINES) return [...lines];
    const near = new Set<number>();
    for (const event of [...this.#eventLineIndexes, lines.length - 1]) {
      const last = Math.min(event + CONTEXT_LINES, lines.length - 1);
      for (let at = Math.max(0, event - CONTEXT_LINES); at <= last; at++) near.add(at);
    }
    const shown = [...near].slice(-MAX_SHOWN_LINES);
    return shown.flatMap((at, position) => {
      const hidden = at - (shown[position - 1] ?? -1) - 1;
      const gap = hidden > 0 ? [`(${hidden} more in the error's timeline property)`] : [];
      return [...gap, lines[at] as string];
    });
  }
}
