// Handles are `AsyncDisposable`. This reference provides that type to consumers without @types/node.
/// <reference lib="esnext.disposable" preserve="true" />
import type {
  AnyStateMachine,
  BootNonce,
  ClusterId,
  CommittedLog,
  Cursor,
  Discovery,
  GroupId,
  Incarnation,
  Index,
  LogStore,
  Meter,
  NetworkId,
  PeerId,
  Platform,
  Preference,
  SmaltiError,
  SnapshotStore,
  StateMachine,
  Term,
  Transport,
} from '@smalti/core';
import type { ClientSessionId, CommandId } from '@smalti/core-internal';
import type { AdminOperation } from './admin-operations.ts';
import type { CheckpointOptions, CheckpointOwner } from './checkpoint-options.ts';
import type { Checkpoints, LoadProgress } from './checkpoints.ts';
import type { EventOptions, GroupEvent } from './events.ts';
import type { Members } from './members.ts';
import type { MembershipPolicy } from './membership-policy.ts';
import type { GroupMemory } from './memory.ts';
import type { CallOptions, Limits, ReadOptions, Timing } from './options.ts';
import type { CommandPreparer } from './preparer.ts';
import type { GroupQuestions } from './questions.ts';
import type { RestoreRecord } from './restore-record.ts';
import type { SkipOptions, SkippedCommand } from './skips.ts';
import type { GroupStatus } from './status.ts';
import type { AnyStateSync } from './sync.ts';
import type { GroupTopics } from './topics.ts';
import type { When } from './when.ts';

/** A metrics port that can also observe groups, so that it can read their status on demand. */
export interface GroupMeter extends Meter {
  /** Called once for each group that this node joins, before `join` resolves. It must not throw. */
  joined?(group: GroupStatusSource): void;
}

/** The part of a group that a {@link GroupMeter} may use. Its events end when the group ends. */
export type GroupStatusSource = Pick<Group<never, never, never>, 'status' | 'events' | 'when'>;

/** Options for `createNode`. */
export interface NodeOptions {
  /** The name of the network, from `toNetworkId`. Nodes of different networks never connect. */
  readonly network: NetworkId;
  /** The clock, timers, randomness, logger and other ports of the host, such as `nodePlatform()`. */
  readonly platform: Platform & { readonly meter: GroupMeter };
  /** The open log store, which also provides the node's identity. Closing the node closes the store. */
  readonly store: LogStore;
  /** The transport to the peers. Closing the node closes the transport. */
  readonly transport: Transport;
  /** A random id for this start of the process. By default it comes from `platform.random`. */
  readonly boot?: BootNonce;
  /**
   * How often the node stores a new generation number in its data directory while writing to it, in
   * milliseconds. If the directory is restored from an older copy, peers detect the rollback by the missing
   * generations. The interval must be above 0, or `BAD_OPTION` is thrown. Default 60,000.
   */
  readonly markEveryMs?: number;
}

/** The join options from which a group's id is derived. */
export interface GroupNames {
  /** The same keys as {@link JoinOptions.keys}. */
  readonly keys: readonly Uint8Array[];
  /** The same value as {@link JoinOptions.group}. */
  readonly group?: GroupId;
  /** The state machine, of which only the signature is read. */
  readonly machine: Pick<AnyStateMachine, 'signature'>;
  /** The same strategies as {@link JoinOptions.sync}. */
  readonly sync: readonly Pick<AnyStateSync, 'signature'>[];
  /** The same strategies as {@link JoinOptions.namedBy}. */
  readonly namedBy?: readonly Pick<AnyStateSync, 'signature'>[];
  /** The same signatures as {@link JoinOptions.validators}. */
  readonly validators?: readonly string[];
}

/**
 * These options describe the group that {@link SmaltiNode.join} starts on a node. Only `keys`, `machine` and
 * `sync` are required. The group id is derived from these three, the network and any `validators`. All nodes
 * therefore need the same key, and a machine, strategies and validators with the same signatures.
 *
 * To create a cluster, give every node the same `peers`. To add a node to a running cluster, give it `join`.
 */
export interface JoinOptions<Command, Query, Result> {
  /**
   * Up to 8 group keys of at least 16 bytes each. The first is preferred, and is used at bootstrap. The
   * others are also accepted, which allows key rotation.
   */
  readonly keys: readonly Uint8Array[];
  /**
   * The group's id, from `Group.id`. The id is derived from the key used at bootstrap, so this option is
   * required once that key has been removed from `keys`. If the option is missing then, the node cannot find
   * its log.
   */
  readonly group?: GroupId;
  /**
   * This node's replica, in its initial state. For a service or a defined machine, call the definition, as in
   * `machine: bank()`. Its signature is part of the group id. The group closes the machine, unless `join`
   * rejects.
   */
  readonly machine: StateMachine<Command, Query, Result>;
  /**
   * While this node is the leader, runs certain commands in advance and logs their effects instead of the
   * commands. Default: none.
   */
  readonly preparer?: CommandPreparer<Command>;
  /**
   * The strategies by which a lagging node catches up; at least one. The node serves its peers with every
   * strategy. When the node lags, it tries the strategies in this order, starting with those that a connected
   * peer also serves. Their signatures are part of the group id, unless `namedBy` is given.
   */
  readonly sync: readonly AnyStateSync[];
  /**
   * The strategies whose signatures the group id is derived from. Default: `sync`. To change `sync` by a
   * rolling restart, set this option on all nodes to the strategies that the group was bootstrapped with.
   *
   * For example, `{ sync: [mirror(), logReplay()], namedBy: [logReplay()] }` adds a strategy. Without this
   * option, a node whose `sync` has changed fails with `STORAGE_FOREIGN`.
   *
   * A node with a compacted log must keep a strategy that can install checkpoints. No node compacts its log
   * while it knows of a member without such a strategy.
   */
  readonly namedBy?: readonly Pick<AnyStateSync, 'signature'>[];
  /** The signatures of the validators that decide who may join. They are part of the group id. */
  readonly validators?: readonly string[];
  /**
   * The ids and addresses of a new cluster's members, including this node. After bootstrap these are only
   * extra addresses to dial, and the log alone determines membership. A node that joins an existing cluster
   * needs none. Default none.
   */
  readonly peers?: Readonly<Record<string, string>>;
  /**
   * Addresses of members of an existing cluster to join; one reachable address is enough. The node becomes a
   * learner, catches up, and votes once the group's policy promotes it. Ignored once the node is a member.
   * Together with {@link bootstrap}, it is refused with `BAD_OPTION`.
   */
  readonly join?: readonly string[];
  /**
   * Finds the other nodes, in place of `peers` and `join`. An uninitialized node joins the cluster that a
   * discovered node belongs to. It bootstraps a new cluster only after `members.init()`.
   */
  readonly discovery?: Discovery;
  /**
   * With `discovery`, bootstraps without `members.init()`. Use it only in development: if all members are
   * missing from discovery, new nodes create a second, empty cluster. Default false.
   */
  readonly autoInit?: boolean;
  /**
   * The odd number of voters that the group aims for. This option applies only if the group has no target
   * yet; use `members.setVoters` to change an existing target. Default: no target, so the group grows up to
   * the policy's maximum and a voter can leave only with a replacement.
   */
  readonly voters?: number;
  /**
   * True if this node's data directory does not outlive its process. `close()` then removes the node from the
   * group. If the node stops responding, the autopilot soon replaces and removes it. The autopilot prefers
   * other members as voters. Default false.
   */
  readonly ephemeral?: boolean;
  /**
   * How long the leader of a service waits for its running actions before it closes or hands over, in
   * milliseconds. Default: 4,000.
   */
  readonly actionDrainTimeoutMs?: number | undefined;
  /**
   * True to keep the state that a replay of a machine from `defineMachine` gives, even if it
   * [differs](docs/reference/machines.md#a-replay-that-differs) from the state that this node had. Default
   * false.
   */
  readonly acceptReplayedState?: boolean | undefined;
  /** The credential that this node sends with its request to join, for the leader's `checkJoiner`. */
  readonly ticket?: string;
  /**
   * Authorizes joins. While this node leads, it grants a non-member's request to add members only if this
   * callback resolves. If the callback rejects, the requester receives the error message and keeps asking. A
   * callback that resolves with false refuses the request too. Members are never checked again, and may add
   * any node. Default: no check.
   *
   * @param ticket the requester's option `ticket`, or an empty string.
   */
  readonly checkJoiner?: (id: PeerId, ticket: string) => Promise<void>;
  /**
   * The role that this node prefers, which is recorded in the configuration: `normal` may vote and lead,
   * `reluctant` votes but is the last choice as leader, and `observer` stays a learner. Default `normal`.
   *
   * An observer with {@link bootstrap} is refused with `BAD_OPTION`. An observer among the `peers` of a new
   * cluster starts as a voter, and asks to become an observer once there is a leader.
   */
  readonly preference?: Preference;
  /**
   * The policy by which this node changes the membership automatically while it leads, or null for none. All
   * nodes should use the same policy. Default `autopilot()`.
   */
  readonly policy?: MembershipPolicy | null;
  /**
   * An audit callback. It receives each membership change, leadership transfer and command skip that was
   * requested on this node, with its result. On the leader it also receives changes made by the policy, and
   * changes that nodes request for themselves, such as joining. It is called once per operation, even if this
   * node has been removed by then, and must not throw.
   */
  readonly ordered?: (order: AdminOperation) => void;
  /**
   * Makes this node create a cluster with its `peers`, which must then list this node too. Without `peers`,
   * it creates a cluster of one, at its transport's address, but `peers: undefined` is refused. Without this
   * option, nodes that list the same peers bootstrap together. The option has no effect once a cluster has
   * this node as a member, even if the node's directory is empty.
   *
   * Joining the group always fails with `BAD_OPTION` if this option is combined with addresses in `join`,
   * with `discovery`, or with `preference: 'observer'`.
   */
  readonly bootstrap?: boolean;
  /**
   * Decides whether this node may create an empty cluster. Reject if an earlier cluster has left data, such
   * as backups. The node calls it just before it would bootstrap, and waits for it. A node that joins or
   * restarts never calls it. Default: none.
   *
   * After a rejection, the group fails with that error if it is a `SmaltiError`, and otherwise with
   * `ALREADY_BORN`. If the node that receives `members.init` is refused, only that call fails. `signal`
   * aborts when the answer is no longer needed, for example because a member of an existing cluster has made
   * contact.
   */
  readonly checkBootstrap?: (signal: AbortSignal) => Promise<void>;
  /**
   * Marks this node as the first one of a cluster from `bootstrapFromCheckpoint` or `bootstrapFromSurvivor`,
   * so that its `peers` join it. Default: none; `composeNode` reads the record that `smalti restore` has
   * left.
   */
  readonly restored?: RestoreRecord;
  /**
   * Lets a restarted node campaign without waiting for an election timeout. This applies if its log lists it
   * as the only member, and it has no other `peers` and no `join`. Set this option only if no peer can reach
   * the node, or if the store is known not to be an old copy: a copy may predate members that joined later,
   * and the node would then commit a diverging history. Default false.
   */
  readonly leadAloneAtOnce?: boolean;
  /**
   * Declares that the holders of all leases in the stored state, such as locks and taken jobs, have stopped,
   * because only this node's previous process could hold them. If the node is the only member, those leases
   * then keep expiring during its downtime: the runtime does not call `timeJumped` to extend them. Never set
   * this option if a client can outlive the node, because a wrong clock would end that client's lease early.
   * Default false.
   */
  readonly leasesAreOrphaned?: boolean;
  /**
   * Receives the progress of a [deferred load](docs/reference/members.md#loading-members) when it begins, and
   * then once in each heartbeat interval, until `join` settles. It must not throw.
   */
  readonly onLoadProgress?: (progress: LoadProgress) => void;
  /**
   * Ends a deferred load. The group then closes, and `join` rejects with `ABORTED`. The signal has no effect
   * on any other part of `join`, or after it.
   */
  readonly signal?: AbortSignal;
  /**
   * The id of the cluster that this node must belong to: 32 hex digits, from `status().cluster`. The node
   * then rejects a log of another cluster with `STORAGE_FOREIGN`, ignores another cluster's genesis entry,
   * and never bootstraps. Default: the cluster of its log, or the first one that an uninitialized node learns
   * of.
   */
  readonly cluster?: string;
  /** Sets the heartbeat interval and the election timeouts. A field that is left out has its default. */
  readonly timing?: Partial<Timing>;
  /**
   * Chooses how strong reads are confirmed. By default they wait for a round of heartbeats. `{ lease: {} }`
   * avoids that round, and is safe under the conditions of {@link LeaseOptions}.
   */
  readonly reads?: ReadOptions;
  /**
   * Limits the size of commands, the pending calls and the replication buffers. A field that is left out has
   * its default.
   */
  readonly limits?: Partial<Limits>;
  /**
   * Enables checkpoints. By default there are none, so the whole log is kept and replayed at each start.
   * Strategies such as `snapshotSync`
   * [need them](docs/reference/state-sync.md#strategies-that-need-checkpoints).
   */
  readonly checkpoints?: CheckpointOptions;
  /**
   * [Backs the group up](docs/toolkit/embedding.md#back-up-a-composed-group) to an archive while this node
   * leads. Pass the result of `archiveBackup`. The group needs checkpoints, and closes the writer. Default:
   * none.
   */
  readonly backup?: GroupBackup | undefined;
}

/**
 * The continuous backup of one group, which `archiveBackup` of `smalti/toolkit` returns. Programs only pass
 * it to `join`, and must not implement it or call its method.
 */
export interface GroupBackup {
  /**
   * Checks the archive before the group starts. If it rejects, so does `join`.
   * @param cluster the cluster of the stored log, or null if that is empty.
   * @param mayLead false for an observer, which never writes to the archive.
   */
  open(platform: Platform, cluster: ClusterId | null, mayLead: boolean): Promise<BackupWriter>;
}

/** The writer of a {@link GroupBackup}, which its group starts and closes. */
export interface BackupWriter {
  /** Rejects if the archive has backups of an earlier cluster. It runs before the option `checkBootstrap`. */
  checkBootstrap(signal: AbortSignal): Promise<void>;
  /** Backs up the group whenever this node leads it. */
  start(group: Group<unknown, unknown, unknown>, store: SnapshotStore): void;
  /**
   * Uploads the last entries while the log is still open. It also follows a failed join, and never rejects.
   */
  close(): Promise<void>;
}

/** Options for `ask`, the callback form of a query. */
export interface AskOptions extends CallOptions {
  /**
   * Decides how fresh the answer must be: `strong`, `weak` or `{ maxAgeMs }`. The default is `strong`, which
   * is linearizable.
   */
  readonly consistency?: Consistency;
}

/** Options for a command. */
export interface CommandOptions extends CallOptions {
  /**
   * The command's id in a client session from `Group.openSession`. The caller assigns the sequence numbers,
   * for example on behalf of its own client. A command resent under the same id, on any node, is applied once
   * and returns the same result. An earlier strong query on this handle may see the command's effect, because
   * the command may first have been sent long before. Default: the next sequence number of the handle's own
   * session.
   */
  readonly as?: CommandId;
  /**
   * With `as`, allows the session to drop its stored results up to and including this sequence number. It
   * must be below the command's own sequence number, or the call fails with `BAD_OPTION`. Default 0.
   */
  readonly through?: number;
  /**
   * With `as`, true is the caller's promise that no command with that id has been sent before, on any node.
   * Earlier strong queries on this handle then do not see the command.
   */
  readonly first?: boolean;
  /**
   * Allows a single command of up to four times `maxCommandBytes`, provided that it fits in one message of
   * the transport. A leader whose preparer has `slowCommands` splits it over several entries.
   */
  readonly large?: boolean;
}

/** Options for `openSession`. */
export interface SessionOptions extends CallOptions {
  /**
   * The id of the new session. It must be unpredictable, and must never have been opened before. Default: a
   * random id.
   */
  readonly id?: ClientSessionId;
}

/**
 * The resolved outcome of a command. Its sequence number is now consumed, so a command that was not applied
 * never will be. An atomic run of commands (`executeMany`) has several results.
 */
export type CommandOutcome<Result> =
  | { readonly applied: false }
  | { readonly applied: true; readonly results: readonly Result[]; readonly at: Cursor };

/** Options for `ready`. */
export interface ReadyOptions {
  /** Ends the wait with `ABORTED`. */
  readonly signal?: AbortSignal;
  /**
   * The timeout in milliseconds. It must be finite and at least 0, or the call fails with `BAD_OPTION`.
   * Default: no timeout.
   */
  readonly timeoutMs?: number;
  /**
   * The size of the encoded command, in bytes. It must be at least 0, or the call fails with `BAD_OPTION`.
   * Default 0.
   */
  readonly bytes?: number;
}

/** The result of a command that is committed, and applied on this node. */
export interface Executed<Result> {
  /** The value that the state machine's `apply` returned. */
  readonly result: Result;
  /** The log position of the command. */
  readonly at: Cursor;
}

/** The results of an atomic run of commands. */
export interface ExecutedMany<Result> {
  /** One result for each command, in their order. */
  readonly results: readonly Result[];
  /** The run occupies the indices `first` to `last`, all in one term. */
  readonly first: Index;
  readonly last: Index;
  readonly term: Term;
}

/**
 * The log positions assigned to commands sent with `feed` or `feedMany`. The commands may never be committed.
 */
export interface Fed {
  readonly first: Index;
  readonly last: Index;
  readonly term: Term;
}

/** The maximum staleness of an answer, in milliseconds; at least 0. */
export interface MaxAge {
  /** The maximum staleness, in milliseconds. */
  readonly maxAgeMs: number;
}

/**
 * The consistency of a query.
 *
 * - `strong`: linearizable. The answer reflects every command that was acknowledged anywhere before the call.
 * - `weak`: reads this node's state immediately, however stale it is.
 * - `{ maxAgeMs }`: reads this node's state if it is known to be no older than that, and otherwise behaves as
 *   `strong`.
 */
export type Consistency = 'strong' | 'weak' | MaxAge;

/** The result of a query on the state after the entry `at` was applied. */
export interface Answer<Result> {
  /** The value that the state machine's `query` returned. */
  readonly result: Result;
  /** The last entry that was applied when the query ran. */
  readonly at: Cursor;
  /**
   * An upper bound on the answer's staleness, in milliseconds: the answer reflects every command acknowledged
   * more than `ageMs` ago. The age is measured only by this node's monotonic clock. That clock must not
   * pause, which can happen while the host is suspended. Null if unknown: this node has not heard from a
   * confirmed leader since it started, or has not yet applied that leader's commits.
   */
  readonly ageMs: number | null;
}

/** A callback that is called exactly once, with either an error or a value. The other argument is null. */
export type Done<T> = (error: SmaltiError | null, value: T | null) => void;

/**
 * Sends commands and queries to a group. A handle's commands take effect in call order, and a strong query is
 * answered after the handle's earlier commands. Handles are cheap, so a server can use one per connection.
 *
 * Each handle has a replicated client session. If the leader fails, a command is resent to the next one as
 * often as necessary, and is applied only once. A call ends with the command's result or at its timeout.
 *
 * A command's error has an `outcome` of `not-applied` or `unknown`. If the outcome is `unknown`, pass
 * `details.id` to `Group.outcome`. The codes are:
 *
 * - `REJECTED`: the state machine rejected the command; `cause` is the `RejectCommand`.
 * - `COMMAND_SKIPPED`: see `Group.skip`.
 * - `DIVERGED`: this node's state differs from the majority's; use another node.
 * - `SESSION_UNKNOWN`: the session was evicted by other clients while the command was in flight.
 * - `OVERTAKEN`: a command sent with `feed` was lost with its leader, or the outcome of a command with `as`
 *   was requested before it arrived.
 * - `OUT_OF_ORDER`, `REPLY_GONE` and `BAD_OPTION`, for commands with `as`.
 * - `OFFLINE`, `COMMAND_TOO_LARGE`, `ENCODING`, `OVERLOADED`, `MACHINE_FAILED`, `GROUP_CLOSED`, `STOPPED`,
 *   `UNKNOWN_OUTCOME`, `ABORTED`.
 *
 * A query fails with `TIMEOUT`, `OVERLOADED`, `MACHINE_FAILED`, `DIVERGED`, `GROUP_CLOSED`, `STOPPED` or
 * `ABORTED`. An error thrown by the state machine's `query` is passed on unchanged.
 */
export interface GroupHandle<Command, Query, Result> extends AsyncDisposable {
  /**
   * Sends a command, and resolves with `{ result, at }` once it is committed and applied on this node.
   * `result` is the value that `apply` returned, and `at` is the command's log position.
   *
   * At its timeout, by default after 10 seconds, the call rejects with `OFFLINE` if it was still waiting for
   * a leader, and with `UNKNOWN_OUTCOME` if the command may have been applied. {@link GroupHandle} lists the
   * other errors.
   *
   * @example
   * ```ts
   * import type { GroupHandle } from 'smalti/types';
   *
   * declare const handle: GroupHandle<string, string, string>;
   * const { result, at } = await handle.execute('set a 1', { timeoutMs: 2_000 });
   * console.log(result, at.index);
   * ```
   */
  execute(command: Command, options?: CommandOptions): Promise<Executed<Result>>;
  /**
   * Executes an atomic run: either all commands reach the state machine, consecutively, or none does. There
   * is no rollback: if the machine rejects some, the others still take effect, and the call rejects with the
   * reason of the first rejected command. `details.refused` then lists the zero-based positions of the
   * rejected commands in `commands`, and `outcome` is `not-applied` only if all were rejected.
   *
   * The call resolves with the `results` in order, and the log indices `first` and `last`. It fails like
   * {@link execute}, and with `BAD_OPTION` if the group runs a service.
   */
  executeMany(commands: readonly Command[], options?: CommandOptions): Promise<ExecutedMany<Result>>;
  /**
   * Sends a command, and resolves with its position in the leader's log, `{ first, last, term }`, without
   * waiting for the commit. A command sent with `feed` is outside the client session: it is not resent if the
   * leader fails, and takes effect at most once. If it takes effect, it keeps its order among the handle's
   * commands.
   *
   * The call rejects with `BAD_OPTION` if the group runs a service. {@link GroupHandle} lists the other
   * errors.
   */
  feed(command: Command, options?: CallOptions): Promise<Fed>;
  /**
   * Sends an atomic run of commands in the manner of {@link feed}, and resolves with the range of their log
   * indices.
   */
  feedMany(commands: readonly Command[], options?: CallOptions): Promise<Fed>;
  /**
   * Queries the state machine. `consistency` defaults to `strong`; an invalid value rejects with
   * `BAD_OPTION`.
   *
   * It resolves with the `result`, the log position `at` that was read, and the staleness bound `ageMs`. A
   * query that is an object is not copied, so it must not change until it is answered.
   *
   * A strong query that is not answered in time, by default within 10 seconds, rejects with `TIMEOUT`.
   * {@link GroupHandle} lists the other errors.
   *
   * @example
   * ```ts
   * import type { GroupHandle } from 'smalti/types';
   *
   * declare const handle: GroupHandle<string, string, string>;
   * const linearizable = await handle.query('get a');
   * const recent = await handle.query('get a', { maxAgeMs: 500 });
   * console.log(linearizable.result, recent.ageMs);
   * ```
   */
  query(query: Query, consistency?: Consistency, options?: CallOptions): Promise<Answer<Result>>;
  /**
   * Resolves with the applied position once this node has applied every command that was acknowledged
   * anywhere before the call. It is a strong query that does not call the state machine, and fails like one.
   * Every group and handle of this package implements this method.
   */
  readBarrier?(options?: CallOptions): Promise<Cursor>;
  /**
   * Sends a command like {@link execute}, but without a promise, for servers. `done` receives the error or
   * the result, and is never called synchronously.
   */
  submit(command: Command, done: Done<Executed<Result>>, options?: CommandOptions): void;
  /**
   * Runs a query like {@link query}, but without a promise, for servers. The default consistency is `strong`.
   * `done` receives the error or the answer, and is never called synchronously.
   */
  ask(query: Query, done: Done<Answer<Result>>, options?: AskOptions): void;
  /**
   * Closes the handle, so that further commands and strong queries fail with `GROUP_CLOSED`. Resolves when
   * its pending commands have ended. The handle's client session is then closed if a leader is reachable, and
   * otherwise expires after an idle hour.
   */
  close(): Promise<void>;
  /**
   * Resolves when this handle has capacity for another command, for backpressure. Waiters are served in
   * order. No capacity is reserved, so a command can still fail with `OVERLOADED` if another handle was
   * faster. Rejects with `ABORTED`, `TIMEOUT`, `GROUP_CLOSED`, `MACHINE_FAILED` or `STOPPED`.
   */
  ready(options?: ReadyOptions): Promise<void>;
  /**
   * Returns false if a call made right now would be refused with `OVERLOADED`. Unlike {@link ready} it is
   * synchronous, so a caller that queues its calls can keep them in order.
   *
   * @param bytes the size of the encoded command, or null for a strong query.
   * @param timeoutMs the timeout that the call will have. Default 10,000.
   */
  hasRoom?(bytes: number | null, timeoutMs?: number): boolean;
}

/**
 * A Raft group on this node. Joining the same group twice returns the same object.
 *
 * A group is itself a {@link GroupHandle}: send commands with {@link GroupHandle.execute}, and read with
 * {@link GroupHandle.query}. [Compose a node](docs/toolkit/embedding.md) has a complete program.
 *
 * An idle group costs little. With a thousand idle groups on three nodes, each node used 4 % of a core, and
 * each group 210 KiB of memory (`pnpm --filter @smalti/benchmarks bench:idle-groups`, on a two-core machine).
 */
export interface Group<Command, Query, Result> extends GroupHandle<Command, Query, Result> {
  /**
   * The group id. It is derived from the join options until bootstrap, and comes from the genesis entry
   * afterwards.
   */
  readonly id: GroupId;
  /**
   * Waits for conditions, as in `await group.when.online()`, and streams changes of the leader, the role and
   * the log.
   */
  readonly when: When;
  /** Lists and changes the members. */
  readonly members: Members;
  /** Tracks the members' memory use, and which of them have reached their limit. */
  readonly memory: GroupMemory;
  /** Exchanges application-defined requests between members, outside the log. */
  readonly questions: GroupQuestions;
  /** Carries published messages between members, outside the log. */
  readonly topics: GroupTopics;
  /** Lists this node's checkpoints and takes new ones. */
  readonly checkpoints: Checkpoints;
  /** Reads this node's committed entries, for example to archive them. */
  readonly log: CommittedLog;
  /**
   * Returns a new handle, for example for one client of your server. Its commands take effect in call order,
   * and it can use only its own share of the group's capacity: {@link Limits.maxHandlePending} and
   * {@link Limits.maxHandleBytes}. Close it when that client leaves.
   */
  handle(): GroupHandle<Command, Query, Result>;
  /**
   * Determines the unknown outcome of a command that was sent on any node. `id` is the `details.id` of that
   * command's error. The call resolves with `{ applied: true, results, at }`, or with `{ applied: false }` if
   * the command was not applied and never will be. If the command was rejected or skipped, this call rejects
   * as the original call would have. Remember the answer, whether it is a result or a rejection, because the
   * group may drop its stored copy once it has answered.
   *
   * If this call times out, call it again. The reference lists
   * [its other errors](docs/reference/errors.md#errors-of-groupoutcome).
   */
  outcome(id: CommandId, options?: CallOptions): Promise<CommandOutcome<Result>>;
  /**
   * Opens a client session, and resolves with its id. The caller numbers the session's commands from 1, as in
   * `execute(command, { as: { session, sequence } })`. The session works on every node, and expires after an
   * idle hour. The call fails like {@link GroupHandle.execute}.
   */
  openSession(options?: SessionOptions): Promise<ClientSessionId>;
  /**
   * Frees a session before it expires, without waiting for the commit. Call it only on the node that opened
   * the session, and only if all its commands were sent through that node and have settled. Otherwise delayed
   * messages could reopen the session and apply a command twice.
   */
  closeSession(session: ClientSessionId): void;
  /**
   * Makes all replicas permanently skip the command at `index`, after the state machine of every replica has
   * failed on it. The state does not change, and the command's client gets `COMMAND_SKIPPED`. Call this on
   * the leader. The call resolves when the skip entry is committed, or immediately if the command is already
   * skipped. A failed node continues once it restarts or rejoins with a new state machine instance.
   *
   * If the call rejects with `SKIP_REFUSED`, nothing is skipped, and `details.reason` has
   * [the reason](docs/reference/errors.md#refused-skips). For `not-all-failed`, `details.members` lists the
   * members that may have applied the entry, or may still do so.
   *
   * After `TIMEOUT` or `ABORTED` the skip may still be committed. Other errors are `BAD_OPTION`,
   * `GROUP_CLOSED`, `STOPPED` and `REMOVED`.
   */
  skip(index: number, options: SkipOptions): Promise<SkippedCommand>;
  /**
   * Returns this node's current view of the group, such as its role, the leader and its log positions,
   * without asking another node. [Status and events](docs/reference/status.md) explains the fields.
   */
  status(): GroupStatus;
  /**
   * The current group time, in milliseconds since 1970. A command sent now is stamped with about this time.
   * Null while this node does not know it. On a follower it is an estimate, which can go back when the leader
   * corrects it; the times of entries never do.
   */
  readonly time: number | null;
  /**
   * Streams operational events from this call on, until the group ends or the signal is aborted. If this node
   * stops or is removed, even before the call, the last event is `stopped` or `removed` and has the reason.
   * Invalid options throw `BAD_OPTION`.
   */
  events(options?: EventOptions): AsyncIterable<GroupEvent>;
  /**
   * Calls `read` with the state machine when exactly `index` has been applied, before any later entry is
   * applied. If `index` is the current position, the call is immediate. Rejects with `INDEX_PASSED` if a
   * later entry has been applied. `read` must not modify the state machine.
   *
   * The call resolves with the result of `read`, or rejects with its exception. It has no default timeout,
   * and rejects with `TIMEOUT` after a given `timeoutMs`.
   */
  at<T>(
    index: number,
    read: (machine: StateMachine<Command, Query, Result>, at: Cursor) => T,
    options?: CallOptions,
  ): Promise<T>;
  /**
   * Closes the group on this node, and fails pending calls with `GROUP_CLOSED`. The node keeps its data and,
   * unless it is ephemeral, its membership. Under the {@link autopilot}, a durable (not ephemeral) voter
   * first swaps roles with a caught-up durable learner, if there is one. An ephemeral voter swaps roles with
   * any caught-up learner. If there is none, it leaves anyway, and the group has one voter fewer. The node
   * waits for that membership change as long as the group makes progress, but for 60 times `electionMinMs` at
   * most. It logs a warning if it gives up while it is still a voter.
   *
   * A leader transfers leadership if another voter is ready, and waits at most `electionMinMs` for the
   * transfer. The leader of a service first waits for its running actions, for up to `actionDrainTimeoutMs`.
   */
  close(): Promise<void>;
}

/** A node: one log store and one transport, shared by any number of groups. */
export interface SmaltiNode extends AsyncDisposable {
  /** The node's name, which its log store records. */
  readonly id: PeerId;
  /**
   * The random id of the node's stored data. It survives restarts, and changes only if the node starts again
   * without that data.
   */
  readonly incarnation: Incarnation;
  /** The random id of this start of the process. */
  readonly boot: BootNonce;
  /**
   * Returns the owner of a group's checkpoints on this node. A snapshot store such as `openChunks` needs it
   * before the group is joined. Pass the same options as to `join`.
   *
   * @throws SmaltiError `BAD_OPTION` if `keys`, `group` or `namedBy` is invalid.
   */
  ownerOf(options: GroupNames): CheckpointOwner;
  /**
   * Opens the group's log and starts taking part. Resolves with the group once the log is open and a stored
   * checkpoint is loaded, possibly before the cluster is bootstrapped. To wait for a leader, await
   * `group.when.online()`.
   *
   * Rejects with `PLUGIN_MISMATCH`, `BAD_OPTION` or a `STORAGE_*` code, such as `STORAGE_FOREIGN` if the log
   * belongs to another cluster. A closed node rejects with `GROUP_CLOSED`, and so does one that closes during
   * a [deferred load](docs/reference/members.md#loading-members). After a rejection, the caller must close a
   * checkpoint store that it has opened.
   */
  join<Command, Query, Result>(
    options: JoinOptions<Command, Query, Result>,
  ): Promise<Group<Command, Query, Result>>;
  /** Resolves with the fatal error that stopped the node. It never resolves if the node is closed first. */
  readonly failed: Promise<SmaltiError>;
  /**
   * Closes all groups, the transport and the store, even if some of them fail to close. Rejects with the
   * first error.
   */
  close(): Promise<void>;
}
