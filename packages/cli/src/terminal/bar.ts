import { barLine, type Stage } from './bar-line.ts';
import type { StatusLine } from './status-line.ts';

/** Tasks that finish within this time show no bar. */
const SHOW_AFTER_MS = 300;
/** How often the bar is redrawn. */
const REDRAW_MS = 100;
/** The rate is averaged over this many seconds. */
const RATE_WINDOW_SECONDS = 10;

/** A progress bar in the status line of a terminal. */
export class Bar {
  readonly #line: StatusLine;
  readonly #now: () => number;
  #nextDrawAt: number;
  #label = '';
  #samples: { readonly at: number; readonly done: number }[] = [];

  constructor(line: StatusLine, now: () => number = () => performance.now()) {
    this.#line = line;
    this.#now = now;
    this.#nextDrawAt = now() + SHOW_AFTER_MS;
  }

  /** Updates the bar. Null removes it. */
  show(stage: Stage | null): void {
    if (stage === null) {
      this.#line.show('');
      return;
    }
    const at = this.#now();
    const perSecond = this.#rate(at, stage);
    if (at < this.#nextDrawAt) return;
    this.#nextDrawAt = at + REDRAW_MS;
    this.#line.show(barLine(stage, perSecond, this.#line.width));
  }

  /** Returns the recent rate per second; 0 until it can be estimated. */
  #rate(at: number, { what, done }: Stage): number {
    if (what !== this.#label) this.#samples = [];
    this.#label = what;
    const samples = this.#samples;
    const newest = samples.at(-1);
    if (newest === undefined || at - newest.at >= 1_000) samples.push({ at, done });
    if (samples.length > RATE_WINDOW_SECONDS) samples.shift();
    const [oldest] = samples;
    // The first moments give no reliable rate.
    if (oldest === undefined || at - oldest.at < SHOW_AFTER_MS) return 0;
    return Math.max(0, (1_000 * (done - oldest.done)) / (at - oldest.at));
  }
}
