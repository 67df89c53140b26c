import type { ApplyContext } from './apply-context.ts';

/** The optional methods with which a state machine applies several commands together. */
export interface BatchingMachine<Command, Result> {
  /**
   * Applies the commands of one `executeMany`, or the one command of an `execute`, and returns one result for
   * each, which may be a `RejectCommand`. If this method exists, the runtime calls it instead of `apply`.
   * `contexts[i]` belongs to `commands[i]`. Every replica gets the same commands in one call, because the
   * stored results could differ if replicas grouped the commands differently. To commit the commands of
   * several callers at once, use `beginBatch` and `endBatch`.
   */
  applyBatch?(commands: readonly Command[], contexts: readonly ApplyContext[]): (Result | Error)[];

  /**
   * Called before entries that are applied together, for example to begin a database transaction. Until
   * `endBatch`, the runtime calls only the codecs, `apply`, `applyBatch`, `tick`, `timeJumped` and
   * `setCalendarLead`. Replicas divide the entries into batches differently, so results and the state must
   * not depend on where a batch begins or ends. An error stops applying on this node.
   *
   * One batch can hold the commands of several callers. The runtime also uses batches when it replays the
   * log. A read that the machine starts in `apply` runs after the command.
   */
  beginBatch?(): void;

  /**
   * Ends the batch that `beginBatch` began. The runtime calls it before a query, a snapshot or an install,
   * before the runtime yields to the event loop, and after an error in the batch. An error stops applying on
   * this node.
   */
  endBatch?(): void;
}
