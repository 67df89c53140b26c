import type { AnyStateMachine, StateMachine } from '@smalti/core';
import type { KvMachine } from '@smalti/keyspace';
import type { Group } from '@smalti/raft';
import type { GroupInternals } from '@smalti/raft/internal';

/**
 * A state machine that a node runs in place of the keyspace. The node consults the optional properties below
 * before it sends a command.
 */
export interface NodeMachine<Command, Query, Result> extends StateMachine<Command, Query, Result> {
  /**
   * An estimate of the state's memory use, in bytes. Without an estimate, the node measures only its heap and
   * its process memory. It does the same, and logs an error, while the value is invalid or its getter throws.
   */
  readonly memory?: number;
  /**
   * Returns the machine version that a command needs. The node holds the command back until that version is
   * active.
   */
  versionFor?(command: Command): number;
  /**
   * Returns false if the command cannot enlarge the state. While memory is full, only commands for which it
   * returns false are accepted.
   */
  grows?(command: Command): boolean;
}

/**
 * Creates an empty state machine. A node calls it once. The result of `defineService` or `defineMachine` is
 * such a function.
 */
export type MachineFactory = () => AnyStateMachine;

/** The argument of {@link MachineOpener.open}. */
export interface MachineContext {
  /** The id of the node. */
  readonly id: string;
  /**
   * The folder `machine-state` in the data directory. The folder already exists, and only the state machine
   * changes it. The node keeps its content across restarts, but backups do not include it. A node without
   * `data` passes a temporary directory, which is removed when the node closes.
   */
  readonly directory: string;
}

/**
 * Opens a state machine that holds resources, such as a database. The signature and the versions must equal
 * those of the opened machine, or the start fails with `PLUGIN_MISMATCH`. They are declared here because the
 * node needs them before it opens its directory, and `smalti restore` never calls `open`.
 */
export interface MachineOpener<Machine extends AnyStateMachine = AnyStateMachine> {
  /** The {@link StateMachine.signature} of the machine. */
  readonly signature: string;
  /** Default: 1. */
  readonly version?: number;
  /** Default: 1. */
  readonly oldestVersion?: number;
  /**
   * Returns the state machine in its initial state. It must clear any state that an earlier process left in
   * the directory, because the node then installs a checkpoint or replays the log. A machine with
   * `needsPaging` may keep that state, because the node always installs a checkpoint into such a machine
   * first. The node calls `open` once, while it holds the lock of its data directory.
   */
  open(context: MachineContext): Machine | Promise<Machine>;
}

/**
 * `StateMachine` is listed because TypeScript would otherwise choose the keyspace's overloads for a machine
 * with that declared type.
 */
type EitherMachine<Command, Query, Result> =
  NodeMachine<Command, Query, Result> | StateMachine<Command, Query, Result>;

/**
 * The `machine` option for a hand-written state machine.
 *
 * A node calls the function once, before it locks its directory. `smalti start`, `restore` and `recover` also
 * call it once, to read the signature, and close the machine that it returns. So a machine with files needs a
 * {@link MachineOpener}, which only a node opens.
 *
 * The node calls the machine's `close` when the node closes or fails to start, and unlocks the directory
 * after `close` has finished.
 */
export type HandWrittenMachine<Command, Query, Result> =
  (() => EitherMachine<Command, Query, Result>) | MachineOpener<EitherMachine<Command, Query, Result>>;

/** A group that runs the given machine. */
export type GroupOf<Machine> =
  Machine extends StateMachine<infer Command, infer Query, infer Result>
    ? Group<Command, Query, Result>
    : never;

/** A node's own view of its group. */
export type NodeGroup<Machine> = GroupOf<Machine> & GroupInternals;

/** The group of a node that runs any machine. */
export type AnyGroup = NodeGroup<AnyStateMachine>;

export const KEYSPACE_SIGNATURE: KvMachine['signature'] = 'smalti/kv/2';

/**
 * Returns true if the machine is the built-in keyspace, which collections, Redis and the `/kv` routes need.
 */
export function isKeyspace(machine: Pick<AnyStateMachine, 'signature'>): machine is KvMachine {
  return machine.signature === KEYSPACE_SIGNATURE;
}
