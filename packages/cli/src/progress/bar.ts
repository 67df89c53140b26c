import { barLine, type Stage } from './bar-line.ts';
import type { LastLine } from './last-line.ts';

/** What takes no longer shows no bar, in milliseconds. */
const SOON_MS = 300;
/** How often a bar moves, in milliseconds. */
const MOVE_MS = 100;
/** The rate is that of so many of the last seconds. */
const RATE_SECONDS = 10;

/** Shows how far something is, in the last line of a terminal. */
export class Bar {
  readonly #line: LastLine;
  readonly #now: () => number;
  #next: number;
  #what = '';
  #marks: { readonly at: number; readonly done: number }[] = [];

  constructor(line: LastLine, now: () => number = () => performance.now()) {
    this.#line = line;
    this.#now = now;
    this.#next = now() + SOON_MS;
  }

  /** Null once it is over: then nothing is left of it. */
  show(stage: Stage | null): void {
    if (stage === null) {
      this.#line.show('');
      return;
    }
    const at = this.#now();
    const perSecond = this.#rate(at, stage);
    if (at < this.#next) return;
    this.#next = at + MOVE_MS;
    this.#line.show(barLine(stage, perSecond, this.#line.width));
  }

  /** How much is done a second, of late; 0 as long as that cannot be told. */
  #rate(at: number, { what, done }: Stage): number {
    if (what !== this.#what) this.#marks = [];
    this.#what = what;
    const marks = this.#marks;
    const newest = marks.at(-1);
    if (newest === undefined || at - newest.at >= 1_000) marks.push({ at, done });
    if (marks.length > RATE_SECONDS) marks.shift();
    const [oldest] = marks;
    // A first moment says little.
    if (oldest === undefined || at - oldest.at < SOON_MS) return 0;
    return Math.max(0, (1_000 * (done - oldest.done)) / (at - oldest.at));
  }
}
