import type { StateMachine } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';

/**
 * The optional features of a state machine. A machine must declare exactly those it has, so that none goes untested.
 *
 * - `rejects`: some of the factory's commands are rejected with `RejectCommand`;
 * - `batches`: it has `applyBatch`;
 * - `time`: it has `tick` or `nextDeadline`;
 * - `snapshot`: it is a `SnapshotStateMachine`;
 * - `versions`: it supports more than one version, and is compared with `older`.
 */
export type StateMachineAbility = 'rejects' | 'batches' | 'time' | 'snapshot' | 'versions';

/** Creates the machines, commands and queries that the suite uses. */
export interface StateMachineFactory<Command, Query, Result> {
  readonly abilities: readonly StateMachineAbility[];
  /** Creates an empty machine that shares no state with others. */
  create(): StateMachine<Command, Query, Result>;
  /**
   * Generates a command, using only `random`. Use few keys so that commands conflict, and cover every kind of command, including
   * any that are rejected.
   */
  command(random: SimRandom): Command;
  /**
   * Generates a query in the same way. States are compared by the results of 100 queries, which together should cover the whole
   * state.
   */
  query(random: SimRandom): Query;
  /**
   * The previous release of the machine, which supports fewer versions and still runs on other nodes during a rolling upgrade.
   * Required with `versions`.
   */
  readonly older?: OlderMachine<Command, Query, Result>;
}

/** An older release of the same machine. */
export interface OlderMachine<Command, Query, Result> {
  create(): StateMachine<Command, Query, Result>;
  /** Generates a command as the older release would, following the same rules as the factory's `command`. */
  command(random: SimRandom): Command;
}
