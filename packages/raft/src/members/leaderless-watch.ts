/** The warning is due after this many election timeouts without a leader. */
const LEADERLESS_TIMEOUTS = 10;

/**
 * Warns once if a connected node stays without a leader. A link that drops large packets shows the leader for
 * a moment after each reconnection, so only a new commit or a long pause starts the count again.
 */
export class LeaderlessWatch {
  readonly #spanMs: number;
  readonly #warn: (text: string) => void;
  #lastTimeout = { at: 0, commit: 0 };
  #timeoutCount = 0;

  constructor(electionMs: number, warn: (text: string) => void) {
    this.#spanMs = LEADERLESS_TIMEOUTS * electionMs;
    this.#warn = warn;
  }

  /** Records an election timeout after which this node is connected to a quorum, but knows no leader. */
  record(now: number, commit: number, isSoleVoter: boolean): void {
    if (commit !== this.#lastTimeout.commit || now - this.#lastTimeout.at > this.#spanMs)
      this.#timeoutCount = 0;
    this.#lastTimeout = { at: now, commit };
    if (++this.#timeoutCount !== LEADERLESS_TIMEOUTS) return;
    const advice = isSoleVoter
      ? 'it is the only voter: check its status, its disk, and what else runs in its process'
      : 'it is connected to a majority of the voters: check the status of each node, and that large packets pass between all nodes (MTU)';
    this.#warn(`this node has had no stable leader for ${this.#spanMs} ms, although ${advice}`);
  }
}
