import type { Codec } from '../../codec/codec.ts';
import type { SmaltiError } from '../../errors/smalti-error.ts';
import type { Entry } from '../../formats/entry.ts';
import type { Cursor, Index } from '../../vocabulary/cursor.ts';
import type { ChunkArchive } from '../archive/chunk-archive.ts';
import type { PluginDescriptor } from '../descriptor.ts';
import type { StateMachine } from '../machine/state-machine.ts';
import type { SyncContext, SyncSessionContext } from './contexts.ts';
import type { SyncProvider } from './provider.ts';
import type { SyncSession } from './session.ts';

/**
 * Any state machine. Use this type as the type parameter bound of a strategy that works with every state
 * machine.
 */
// biome-ignore lint/suspicious/noExplicitAny: a bound for type parameters; nothing is called through it
export type AnyStateMachine = StateMachine<any, any, any>;

/**
 * A sync strategy, which defines how a follower catches up on committed state. The contract is modelled on
 * the state sync of mosaik, a Rust runtime. A strategy is a factory for two objects:
 *
 * | | lifetime | runs on | job |
 * |---|---|---|---|
 * | {@link StateSyncProvider} | that of the group | every node, in every role | serves state to sessions on other nodes |
 * | {@link StateSyncSession} | one catch-up attempt | the lagging follower | fetches, verifies and submits state |
 *
 * Providers and sessions exchange the strategy's own messages, which the group carries without reading them.
 * Every node runs the providers of all the group's strategies. A node's options set only the order in which
 * it tries the strategies for its own sessions.
 *
 * A strategy cannot break consensus. The runtime validates its writes (see {@link SyncSessionContext}), and
 * an error that a session throws only ends that session.
 */
export interface StateSync<Machine extends AnyStateMachine, Message> {
  /** Names the plugin, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /** Names the strategy within a group, e.g. `log-replay`. */
  readonly name: string;
  /**
   * The inclusive range of message versions that the strategy supports. Two peers use the highest version
   * they share.
   */
  readonly wireVersions: { readonly min: number; readonly max: number };
  /**
   * Identifies the meaning of the strategy's messages and of the state it serves. Two nodes use a strategy
   * together only if its name and signature are equal on both. By default the signature is also part of the
   * GroupId. Do not include batch sizes, timeouts or preferences. To change the signature in a running group,
   * change the strategy's name too: the log entries of a strategy carry its name, but not its signature.
   */
  readonly signature: string;
  /**
   * True if a session can catch up from peers whose logs are compacted, by installing a checkpoint. False if
   * the session needs the peers' log entries. A node compacts its log only if it shares, with every member,
   * at least one strategy for which this field is true. A group with such a strategy
   * [needs checkpoints](docs/reference/state-sync.md#strategies-that-need-checkpoints). Default: unknown.
   */
  readonly installs?: boolean;
  /**
   * The strategies that this one combines, as `autoSync` does. A node lists them in its status, and checks
   * its settings against them, but never calls or replaces them. Default: none.
   */
  readonly children?: readonly Pick<
    StateSync<AnyStateMachine, unknown>,
    'descriptor' | 'name' | 'installs' | 'children'
  >[];
  /**
   * Returns the message codec for one of the `wireVersions`. Called once per version. The codec decodes bytes
   * from peers, so it must throw on anything it could not have encoded.
   */
  messages(version: number): Codec<Message>;

  /**
   * Creates the provider. Called exactly once per process on each node, when the node is a member of the
   * group in any role. An error stops the node, because it could not serve its peers as the group expects.
   */
  createProvider(context: SyncContext<Machine, Message>): StateSyncProvider<Machine, Message>;

  /**
   * Creates a session. Called whenever this node lacks committed entries that are too old for the leader to
   * send by normal replication. If every strategy fails, the runtime pauses and calls this method again, for
   * as long as the node lacks those entries. It is never called while this node has another session for the
   * group. An error counts as a failed session.
   *
   * @param position the committed cursor that the session must at least reach. It is never beyond
   * `leaderCommit`.
   * @param leaderCommit the highest index that may be fetched from peers now. `context.ceiling` tracks this
   * limit as it rises.
   * @param entries the entries that the leader sent, starting right after `position`. They are for
   *   information only: the runtime buffers them, and appends them itself when the session is done.
   */
  createSession(
    context: SyncSessionContext<Machine, Message>,
    position: Cursor,
    leaderCommit: Index,
    entries: readonly Entry[],
  ): StateSyncSession<Machine, Message>;

  /**
   * Returns this strategy with a checkpoint archive as an additional source of chunks. A node that has an
   * archive calls it once at startup, on each strategy that a list in its `plugins` has. The result must have
   * the same name, signature and wire versions. A wrapper or a copy of a strategy must define this method
   * itself, and wrap the strategy's result again.
   */
  withArchive?(archive: ChunkArchive): StateSync<Machine, Message>;
}

/** An alias of {@link SyncProvider}, under the name that mosaik's state sync contract uses. */
export type StateSyncProvider<Machine extends AnyStateMachine, Message> = SyncProvider<Machine, Message>;
/** An alias of {@link SyncSession}, under the name that mosaik's state sync contract uses. */
export type StateSyncSession<Machine extends AnyStateMachine, Message> = SyncSession<Machine, Message>;

/** Why a session gave up. Code `CANNOT_SYNC`; the runtime then tries the group's next strategy. */
export type CannotSync = SmaltiError;
