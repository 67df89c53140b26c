import type { AnyStateMachine, StateSync } from '@smalti/core';

/**
 * The behaviours beyond the contract that a strategy can be tested for.
 *
 * - `tolerant`: a session survives peers that crash, send wrong data, do not reply or lack the entries, as
 *   long as one peer serves them. Without this ability, such peers may make a session fail, but a later
 *   session must succeed;
 * - `asks-again`: a lost or damaged message delays a session but does not fail it;
 * - `several`: one session fetches from several peers;
 * - `spares-leader`: a session fetches nothing from the leader while followers can serve it;
 * - `slow-lines`: a session succeeds over links on which the strategy's largest reply takes longer than an
 *   election timeout;
 * - `reports`: a session reports its progress;
 * - `checkpoints`: the strategy installs a checkpoint if the log was compacted, and allows compaction once a
 *   checkpoint exists. A strategy with `installs: true` is tested for this without declaring it.
 */
export type StateSyncAbility =
  'tolerant' | 'asks-again' | 'several' | 'spares-leader' | 'slow-lines' | 'reports' | 'checkpoints';

/**
 * A strategy-specific way for a provider to send wrong data. The function receives each message that the
 * faulty peer sends to the lagging node, together with the peer's earlier messages (oldest first). It returns
 * the messages to send instead.
 */
export type Lie<Message> = (message: Message, earlier: readonly Message[]) => readonly Message[];

/** Creates the strategies that the suite tests. */
export interface StateSyncFactory<Message> {
  /** The optional abilities to test. Cases that need an ability that is not listed here are skipped. */
  readonly abilities: readonly StateSyncAbility[];
  /**
   * Creates the strategy for `node`. It is called each time the node's process starts, and must return a
   * fresh instance that shares nothing with earlier instances, except what real processes on one host would
   * share.
   */
  create(node: string): StateSync<AnyStateMachine, Message>;
  /**
   * The maximum number of bytes that a sync session may have received without making them durable. The
   * default is 1 MiB. The suite fetches four times this amount, so a smaller limit makes the test faster.
   */
  readonly heldBytes?: number;
  /**
   * Extra faults by name. Each fault falsifies a peer's messages, in the strategy's newest message version.
   * The suite has a dozen built-in faults that work for any strategy, because they corrupt, repeat, reorder,
   * truncate and drop the encoded messages.
   */
  readonly lies?: Readonly<Record<string, Lie<Message>>>;
}
