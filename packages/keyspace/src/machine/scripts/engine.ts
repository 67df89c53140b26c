import { brand } from '@smalti/core/internal';
import type { KvResult } from '../../operation/result.ts';
import type { KvMachine } from '../machine.ts';
import type { KvStep } from '../types.ts';

/**
 * Thrown to stop a script. The whole command then has no effect, and `message` is the error that the client
 * receives.
 */
export class ScriptAborted extends Error {
  static {
    brand(ScriptAborted, 'ScriptAborted');
  }
}

/** The limits that are higher for a slow script. */
export const SCRIPT_LIMITS = ['time', 'work', 'size', 'memory'] as const;

/** Thrown when a script exceeds one of {@link SCRIPT_LIMITS}. */
export class ScriptOverLimit extends ScriptAborted {
  static {
    brand(ScriptOverLimit, 'ScriptOverLimit');
  }

  readonly limit: (typeof SCRIPT_LIMITS)[number];

  constructor(limit: ScriptOverLimit['limit'], reason: string) {
    super(`ERR the script was stopped and has no effect: ${reason}`);
    this.limit = limit;
  }
}

/** A script with the arguments of one call. */
export interface Script {
  readonly sha: string;
  readonly source: string;
  readonly keys: readonly string[];
  readonly args: readonly string[];
  /** The selected database. */
  readonly db: number;
  /** True for the `_RO` commands. */
  readonly readOnly: boolean;
}

/** A message that a script publishes. */
export interface ScriptMessage {
  readonly kind: 'channel' | 'shard';
  readonly channel: string;
  readonly payload: string;
}

/**
 * The state on which a script runs. Its methods throw {@link ScriptAborted}, which the engine must not let
 * the script catch.
 */
export interface ScriptHost {
  /** The leader's fork (its copy of the machine), for reads that do not go through `run`. */
  readonly machine: KvMachine;
  /** True if the group has no memory left for growth. */
  readonly isFull: boolean;
  /** The time limit of the command, in milliseconds. */
  readonly maxMs: number;
  /** Returns true while a command may go on with work that it could also leave to a later call. */
  hasSpareTime?(): boolean;
  /** Runs a command or a query. */
  run(step: KvStep): KvResult;
  /** Adds a message to the script's effects, and returns the number of its receivers. Nothing is sent yet. */
  publish(message: ScriptMessage): number;
  /** Throws if the time limit has passed. */
  checkTime(): void;
  /**
   * Returns the calendar time in microseconds. Unlike the machine's time it advances while scripts run, and
   * no two calls return the same.
   */
  microseconds?(): number;
  /** Calls `release` when the fork is dropped, even if the script is stopped or abandoned before. */
  atClose?(release: () => void): void;
}

/** Runs scripts on the leader. An engine need not be deterministic. Replies are latin1 strings in RESP3. */
export interface ScriptEngine {
  /** Returns an error reply if the script does not compile, and otherwise null. */
  compile(script: Script, host: ScriptHost): string | null;
  /** Runs a script for which `compile` has just returned null, and returns its reply. */
  run(script: Script, host: ScriptHost): string;
  /**
   * Returns a new engine for the scripts of one slow command. A script pauses soon after `isSliceOver` has
   * returned true.
   */
  pausable?(isSliceOver: () => boolean): PausableEngine;
}

/**
 * Runs scripts in time slices. It is dropped after one command, so a script that was stopped leaves nothing
 * behind.
 */
export interface PausableEngine extends Pick<ScriptEngine, 'compile'> {
  /** Like {@link ScriptEngine.run}, but yields at each pause. */
  run(script: Script, host: ScriptHost): Generator<void, string>;
}
