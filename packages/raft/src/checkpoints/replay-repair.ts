import type { Anchor, Cursor, Index } from '@smalti/core';
import { replayMismatchError } from '../api/errors.ts';
import type { GroupContext } from '../context/context.ts';
import type { CheckpointsInLog } from './checkpoints-in-log.ts';

/**
 * Decides which checkpoint can repair a node whose replay has given another state than it had. From a
 * checkpoint within its own log, the node would run the same commands with the same handlers again. So it
 * requests a new one, and stops if the other voters do not agree on it.
 */
export class ReplayRepair {
  /** The lowest index of a checkpoint that repairs the state. */
  fromIndex: Index;
  readonly #context: Pick<GroupContext, 'consensus' | 'applied' | 'fail'>;
  readonly #at: Cursor;
  readonly #timeoutMs: number;
  /** Null while the repair is making progress. */
  #deadline: number | null = null;

  /**
   * @param at the entry at which the state has differed.
   * @param timeoutMs how long to wait for a leader that begins a checkpoint.
   */
  constructor(
    context: Pick<GroupContext, 'consensus' | 'applied' | 'fail'>,
    at: Cursor,
    logEnd: Index,
    timeoutMs: number,
  ) {
    this.#context = context;
    this.#at = at;
    this.#timeoutMs = timeoutMs;
    this.fromIndex = (logEnd + 1) as Index;
  }

  /** Returns the checkpoint if it repairs the state, and otherwise null. */
  filter(agreed: Anchor | null): Anchor | null {
    const isLateEnough = (agreed?.at.index ?? 0) >= this.fromIndex;
    return /* mark: repair-follows-replay */ isLateEnough ? agreed : null;
  }

  /** Stops the node if no repair is in sight. Returns the milliseconds until the next check is needed. */
  poll(
    now: number,
    logEnd: Index,
    agreed: Anchor | null,
    { openMarker, markerIndex }: CheckpointsInLog,
  ): number {
    const { consensus } = this.#context;
    // A new leader may have truncated the log.
    this.fromIndex = Math.min(this.fromIndex, logEnd + 1) as Index;
    const hasLeader = consensus.leads || consensus.leader !== null;
    const isReplaying = this.#context.applied().index < consensus.commit;
    if (this.filter(agreed) !== null || isReplaying || (hasLeader && openMarker !== null)) {
      this.#deadline = null;
      return Number.POSITIVE_INFINITY;
    }
    this.#deadline ??= now + this.#timeoutMs;
    const isCaughtUp = consensus.commit >= (consensus.view?.leaderCommit ?? 0);
    const hasFailed = isCaughtUp && markerIndex >= this.fromIndex && openMarker === null;
    if (!hasFailed && now < this.#deadline) return this.#deadline - now;
    this.#context.fail(replayMismatchError(this.#at, 'no majority of the voters has supplied that state'));
    return Number.POSITIVE_INFINITY;
  }
}
