import type { ApplyContext } from '@smalti/core';

/**
 * Lets the leader replace a command by its effects before it is logged, so that replicas never run the
 * command itself. This suits commands that are not deterministic or not bounded, such as scripts.
 *
 * The leader waits until it has applied every command in its log, runs the waiting commands in order on a
 * fork of the machine, and appends their effects directly after the last entry of that log. A command that
 * cannot be prepared is appended unchanged: a duplicate, a command sent with `feed`, a command in an atomic
 * run (`executeMany`), or any command on a leader without a preparer. The machine must answer such a command
 * with an error result.
 */
export interface CommandPreparer<Command> {
  /**
   * Returns true if the encoded command must be prepared. It is called for every command, so it should read
   * only the first bytes.
   */
  wants(command: Uint8Array): boolean;
  /**
   * Returns true if {@link fork} may be called. Otherwise the preparer starts loading what it needs, and
   * calls `loaded` when loading has succeeded or failed.
   */
  isReady(loaded: () => void): boolean;
  /** Returns a private copy of the machine's current state. */
  fork(limits: PreparationLimits): MachineFork<Command>;
  /** Enables slow commands. The forks must then have {@link MachineFork.prepareSlowly}. */
  readonly slowCommands?: SlowCommandOptions;
}

/**
 * The leader prepares commands in rounds, and calls a command *slow* if it exceeds the limits of one round.
 * The leader runs a slow command again in time slices, appends nothing else meanwhile, and splits its effects
 * over several entries. While a slow command waits for its turn, the commands of other client sessions
 * overtake it.
 */
export interface SlowCommandOptions {
  /**
   * The first version of the state machine in which commands may run as slow commands. Every release that
   * knows this version must be able to apply split commands.
   */
  readonly since: number;
  /**
   * The maximum duration of a slow command, in milliseconds. Default: 2,000, or a quarter of the minimum
   * election timeout if that is more.
   */
  readonly maxMs?: number | undefined;
}

/** The bounds on preparing one command. */
export interface PreparationLimits {
  /** The maximum encoded size of the prepared command. */
  readonly maxCommandBytes: number;
  /**
   * The maximum duration, in milliseconds. Except for a slow command, it is a quarter of the minimum election
   * timeout.
   */
  readonly maxMs: number;
  /**
   * Set if the group has slow commands. A command that is able to pause should pause before it has run for
   * this many milliseconds.
   */
  readonly inlineMs?: number;
}

/**
 * A throwaway copy of a state machine. After each call, the copy must be in the state that replicas will have
 * after applying the same entry.
 */
export interface MachineFork<Command> {
  /** Applies a command to the fork, without changing the real state. */
  apply(command: Command, context: ApplyContext): void;
  /**
   * Advances the fork to `context.time`, as a tick entry does.
   *
   * @param jumpMs if above 0, the machine's `timeJumped` is called before its `tick`.
   * @param leadMs if given, the machine's `setCalendarLead` is called before its `tick`.
   */
  tick(context: ApplyContext, jumpMs: number, leadMs?: number): void;
  /**
   * Runs a command for which the preparer's `wants` returned true, and returns the command to log in its
   * place.
   */
  prepare(command: Command, context: ApplyContext): Prepared<Command>;
  /**
   * Runs a slow command. Each call of `next` must return within a few milliseconds, and the last one returns
   * the command to log. If the fork was created with a `maxMs` of 0, the command has waited too long: it must
   * not run, and its result should tell the caller to try again.
   */
  prepareSlowly?(command: Command, context: ApplyContext): Iterator<void, Command>;
  /** Releases the copy. Called once. */
  close(): void;
}

/** The outcome of preparing one command. */
export interface Prepared<Command> {
  readonly command: Command;
  /**
   * True if the fork holds changes that applying `command` would not make. The leader then prepares nothing
   * more on this fork.
   */
  readonly diverged: boolean;
  /** True if the command must run again as a slow command. `command` is then not logged. */
  readonly isSlow?: boolean;
}
