import type { Endpoint } from '../load/load-task.ts';
import { type Child, until } from './child.ts';
import type { StartLog } from './start-log.ts';

/**
 * A cluster under comparison. The benchmark observes one follower or new member, called the watched member.
 */
export interface Members {
  /** The endpoint at which the leader accepts commands. */
  readonly endpoint: Endpoint;
  readonly pids: readonly number[];
  /** The last entry that the leader has applied. */
  leaderApplied(): Promise<number>;
  /**
   * The last entry that the watched member has applied.
   * @throws Error while that member is not serving.
   */
  applied(): Promise<number>;
  readonly leading: Child;
  /** The watched member. */
  readonly watched: Child;
  /** The log of the last join or restart, or null if there was none. */
  readonly startLog: StartLog | null;
  /**
   * The time from the watched member's first sync session until it was online. Null or absent if it is
   * unknown.
   */
  readonly transferMs?: number | null;
  /**
   * Returns true if the watched member, which has just caught up, has waited for a timeout since its start.
   */
  wasStartDelayed?(): boolean;
  /** Suspends the watched member's process. */
  pause(): void;
  resume(): void;
  /** Kills the watched member's process, as in a crash. */
  crash(): Promise<void>;
  /** Restarts the watched member with its existing data. */
  restart(): void;
  /** Takes a checkpoint now. Absent if the system takes checkpoints only on its own schedule. */
  checkpoint?(): Promise<void>;
  /** Makes all members compact their logs, so that a new member needs a snapshot. */
  compactLogs(): Promise<void>;
  /** Waits until no background work is running, polling all members every `lookMs`. */
  untilIdle(lookMs?: number): Promise<void>;
  /** Announces a new member to the group, if the system requires that. */
  announceJoiner(): Promise<void>;
  /** Starts an empty member, which becomes the watched one. */
  join(): void;
  /** Kills the member that joined last, and removes it from the group. */
  removeJoiner(): Promise<void>;
  close(): Promise<void>;
}

const WAIT_TIMEOUT_MS = 600_000;
const POLL_INTERVAL_MS = 10;

/**
 * Waits until the watched member has applied `target`, and calls `onEnd` at that moment. A starting member
 * gets no request until it logs that it serves clients. If its status then shows that it still lags, it is
 * polled, and `onEnd` is called again.
 */
export async function untilCaughtUp(
  members: Pick<Members, 'watched' | 'startLog' | 'applied'>,
  target: number,
  onEnd: () => void = () => {},
): Promise<void> {
  const { watched, startLog } = members;
  const hasApplied = async (): Promise<boolean> => (await members.applied()) >= target;
  if (startLog !== null) {
    await startLog.ended;
    onEnd();
    if (await hasApplied().catch(() => false)) return;
  }
  await until(
    'a member catches up',
    async () => watched.hasEnded || hasApplied(),
    POLL_INTERVAL_MS,
    WAIT_TIMEOUT_MS,
  );
  if (watched.hasEnded) throw new Error(`the member has exited: ${watched.outputTail}`);
  onEnd();
}
