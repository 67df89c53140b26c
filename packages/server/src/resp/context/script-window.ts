import { performance } from '@smalti/platform-node/internal';

/**
 * Scripts should be answered within this time, which is well below the timeout of a command. In milliseconds.
 */
const TARGET_LATENCY_MS = 1_000;
/** The window starts small, because the cost of the scripts is not known yet. */
const INITIAL_WINDOW = 64;
/**
 * The maximum number of scripts in flight. The leader runs scripts in rounds, and this many fill one round,
 * so more would only wait.
 */
const MAX_WINDOW = 1_024;

/**
 * Limits the scripts that this node's clients have in flight, as a congestion window does. The leader runs
 * scripts one at a time, and their cost is unknown, so deep pipelines would otherwise queue more scripts than
 * the leader can run before they time out.
 */
export class ScriptWindow {
  readonly #now: () => number;
  #size = INITIAL_WINDOW;
  #inFlight = 0;

  constructor(now = (): number => performance.now()) {
    this.#now = now;
  }

  /** True if a connection that has just sent a script must wait for its reply before it sends another. */
  get isFull(): boolean {
    return this.#inFlight >= this.#size;
  }

  /** Counts a script as in flight, until the returned function is called. */
  enter(): () => void {
    const [start, ahead] = [this.#now(), ++this.#inFlight];
    return () => {
      this.#inFlight--;
      const ms = this.#now() - start;
      // After a late reply, the window shrinks to the number of scripts that would have been answered in time
      // at the same rate.
      const limit = ms > TARGET_LATENCY_MS ? Math.ceil((ahead * TARGET_LATENCY_MS) / ms) : MAX_WINDOW;
      this.#size = Math.min(this.#size + 1, limit);
    };
  }
}
