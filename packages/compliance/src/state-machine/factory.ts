import type { StateMachine } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';

/**
 * The optional features of a state machine. A state machine must declare exactly the features that it has, so
 * that no feature goes untested.
 *
 * - `rejects`: some of the factory's commands are rejected with `RejectCommand`;
 * - `batches`: it has `applyBatch`;
 * - `group-commit`: it has `beginBatch` or `endBatch`;
 * - `time`: it has `tick` or `nextDeadline`;
 * - `snapshot`: it is a `SnapshotStateMachine`. If it has `openSnapshot`, it is also tested with paging;
 * - `versions`: it supports more than one version, and is compared with `older`.
 */
export type StateMachineAbility = 'rejects' | 'batches' | 'group-commit' | 'time' | 'snapshot' | 'versions';

/** Creates the state machines, commands and queries that the suite uses. */
export interface StateMachineFactory<Command, Query, Result> {
  /** The optional abilities to test. Cases that need an ability that is not listed here are skipped. */
  readonly abilities: readonly StateMachineAbility[];
  /**
   * Creates an empty state machine that shares no state with other instances. The suite calls its `close` at
   * the end of the case.
   */
  create(): StateMachine<Command, Query, Result>;
  /**
   * Generates a command, using only `random`. Use few keys so that commands conflict, and cover every kind of
   * command, including any that are rejected.
   */
  command(random: SimRandom): Command;
  /**
   * Generates a query, using only `random`. States are compared by the results of 100 queries, which together
   * should cover the whole state.
   */
  query(random: SimRandom): Query;
  /**
   * The previous release of the state machine, which supports fewer versions and still runs on other nodes
   * during a rolling upgrade. Required if `abilities` includes `versions`.
   */
  readonly older?: OlderMachine<Command, Query, Result>;
}

/** An older release of the same state machine. */
export interface OlderMachine<Command, Query, Result> {
  /** Returns a new state machine of the older code, in its initial state. */
  create(): StateMachine<Command, Query, Result>;
  /** Generates a command as the older release would, following the same rules as the factory's `command`. */
  command(random: SimRandom): Command;
}
