import type { Endpoint } from '../load/load-task.ts';
import { type Child, until } from './child.ts';

/** A group of processes that is compared. One of its followers, or a newcomer, is watched. */
export interface Members {
  /** Where the leader takes commands. */
  readonly endpoint: Endpoint;
  readonly pids: readonly number[];
  /** The last entry that the leader has applied. */
  reached(): Promise<number>;
  /** The last entry that the member that is watched has applied. @throws Error while that one serves nobody. */
  applied(): Promise<number>;
  readonly leading: Child;
  /** The member that is watched. */
  readonly watched: Child;
  /** Stops the member that is watched in its tracks. */
  pause(): void;
  resume(): void;
  /** Ends that member's process as a crash does. */
  crash(): Promise<void>;
  /** Starts it again, with what it has on its disk. */
  restart(): void;
  /** Has the group take a checkpoint of its state now. It is not there if a group takes them when it likes. */
  checkpoint?(): Promise<void>;
  /** Has all members cut their logs: whoever comes then needs the state. */
  forgetLogs(): Promise<void>;
  /** Waits until nothing goes on that nobody asked for. All members are asked every `lookMs`. */
  rest(lookMs?: number): Promise<void>;
  /** Has the group expect a new member, if it wants to be told. */
  expect(): Promise<void>;
  /** Starts a member that has nothing. It is watched from now on. */
  join(): void;
  close(): Promise<void>;
}

const PATIENCE_MS = 600_000;
/** Seldom enough to be nothing beside what is measured. */
const LOOK_MS = 10;

/** Resolves when the member that is watched has applied that entry. It is asked every `lookMs`. */
export async function caughtUp(members: Members, target: number, lookMs = LOOK_MS): Promise<void> {
  const { watched } = members;
  const there = async (): Promise<boolean> => watched.hasEnded || (await members.applied()) >= target;
  await until('a member catches up', there, lookMs, PATIENCE_MS);
  if (watched.hasEnded) throw new Error(`the member has ended: ${watched.lastWords}`);
}
