import type { Cursor, Index } from '../../vocabulary/cursor.ts';
import type { PeerId } from '../../vocabulary/ids.ts';
import type { Snapshot } from '../machine/state-machine.ts';
import type { SyncProviderContext } from './contexts.ts';
import type { AnyStateMachine } from './state-sync.ts';

/**
 * The result of a provider's `poll`. `pending` waits for the next event. `again` requests another poll,
 * within the budget of this event loop turn.
 */
export type ProviderPoll = 'pending' | 'again';

/**
 * Serves state to sessions on other nodes. Every node runs one provider per strategy for as long as the group
 * is open.
 *
 * All methods are synchronous. The runtime calls them one at a time, and never from inside a call that the
 * provider makes on its context. They must not block: run longer work through `context.start`.
 *
 * A provider has no durable state, and is created again after a restart. If a method throws, the runtime logs
 * the error with the strategy's name and treats the call as not made. The runtime does the same if a method
 * returns a promise, or a result of the wrong shape. Consensus is unaffected.
 */
export interface SyncProvider<Machine extends AnyStateMachine, Message> {
  /**
   * Does pending work. The runtime calls it before any other method. It calls it again after any other method
   * or context callback, when `context.wakeAfter` expires, and when the leader, peer connections or send
   * capacity change. An idle provider is not polled, so periodic work needs `wakeAfter`. Each event loop turn
   * allows a fixed number of `again` results and a fixed amount of time.
   */
  poll?(context: SyncProviderContext<Machine, Message>): ProviderPoll;

  /**
   * Handles a decoded message from a connected peer. Called once per message. Return false to pass the
   * message to this node's session, if there is one.
   *
   * At most 64 MiB of messages are queued for a strategy, and further ones are dropped.
   */
  receive(message: Message, sender: PeerId, context: SyncProviderContext<Machine, Message>): boolean;

  /**
   * Returns the index of the last log entry that this strategy allows compaction to remove, or null to
   * abstain. The index must not exceed the commit index. The runtime calls this method before each
   * compaction, and never compacts further than any strategy allows. A provider without this method abstains.
   * If all providers abstain, nothing is compacted. Nothing is compacted either if this method returns 0 or
   * throws.
   */
  safeToPrunePrefix?(context: SyncProviderContext<Machine, Message>): Index | null;

  /**
   * Called after the commit index has advanced, with the newest committed cursor. The state machine may be
   * far behind `at`: a snapshot that is taken now has the state at `context.applied`.
   */
  committed?(at: Cursor, context: SyncProviderContext<Machine, Message>): void;

  /**
   * Called when one of this strategy's own marker entries is applied. The strategy proposes such entries with
   * `feedCommand({ bytes })`. The call happens at the same log position on every node. `snapshot` is the
   * state at that position, or null if the state machine has no snapshots. The runtime releases the snapshot
   * when the strategy's next entry is applied or the group closes.
   *
   * Strategies can be added and removed while the group runs. So a provider may miss markers, and no such
   * entries are proposed while the leader lacks the strategy.
   */
  marker?(
    bytes: Uint8Array,
    at: Cursor,
    snapshot: Snapshot | null,
    context: SyncProviderContext<Machine, Message>,
  ): void;

  /** Called once for each task passed to `context.start`, in the order in which they settle. */
  completed?(tag: string, outcome: Settled, context: SyncProviderContext<Machine, Message>): void;

  /** Called once, when the node leaves the group. The context is revoked afterwards. */
  close?(): void;
}

/** The result of a task passed to `context.start`. */
export type Settled =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly error: unknown };
