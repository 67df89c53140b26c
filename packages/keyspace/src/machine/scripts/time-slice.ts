import { ScriptOverLimit } from './engine.ts';

/** A slow script pauses after this many milliseconds. */
const SLICE_MS = 20;
/**
 * A script that can pause does so within this many checks after its slice has ended, even if the process was
 * suspended for long.
 */
const CHECKS_UNTIL_PAUSE = 4;

/** The current time slice of a slow command. */
export class ScriptTimeSlice {
  readonly #clock: { now(): number };
  #beganAt = 0;
  #lateChecks = 0;

  constructor(clock: { now(): number }) {
    this.#clock = clock;
    this.begin();
  }

  get isOver(): boolean {
    return this.#clock.now() - this.#beganAt >= SLICE_MS;
  }

  begin(): void {
    this.#beganAt = this.#clock.now();
    this.#lateChecks = 0;
  }

  /**
   * Stops work that cannot pause, such as compiling, before it delays heartbeats too much.
   * @throws ScriptOverLimit
   */
  check(maxMs: number): void {
    if (this.#clock.now() - this.#beganAt <= maxMs || ++this.#lateChecks <= CHECKS_UNTIL_PAUSE) return;
    const reason = `one of its steps blocked the leader for more than ${maxMs} ms`;
    throw new ScriptOverLimit('time', `${reason}. Do less in one step, or raise timing.electionMinMs`);
  }
}
