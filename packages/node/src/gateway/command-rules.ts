import type { AnyStateMachine, Codec } from '@smalti/core';
import { isBytes, synchronous, wrongResult } from '@smalti/core/internal';
import { checkedCodec, copyOf } from '@smalti/core-internal';
import type { KvCommand } from '@smalti/keyspace';
import {
  type Demands,
  demandsOf,
  KV_BASE_VERSION,
  needsVersion,
  priorityOf,
  sizeOf,
} from '@smalti/keyspace/internal';
import { isKeyspace, type NodeMachine } from '../machine/node-machine.ts';

/**
 * A command of a custom machine is assumed to add twice its encoded size to the state, plus this many bytes.
 */
const ENTRY_OVERHEAD_BYTES = 160;

/** The properties of a machine's commands and queries that the gateway and its queues use. */
export interface CommandRules<Command> {
  /** The machine version at which a new group begins. */
  readonly baseVersion: number;
  /** Names a command in messages. */
  nameOf(command: Command): string;
  /**
   * Returns the machine version that a command needs. It may throw for an invalid command, as may
   * `demandsOf`.
   */
  versionOf(command: Command): number;
  demandsOf(command: Command): Demands;
  priorityOf(command: Command): ReturnType<typeof priorityOf>;
  /** Returns an upper bound of the encoded size. */
  commandBytes(command: Command): number;
  queryBytes(query: unknown): number;
  /**
   * Returns the command in a form that is safe to keep, although its caller may reuse its buffers and
   * objects.
   */
  commandToKeep(command: Command): Command;
  /** Copies a query that consists of bytes. A member's other queries need not survive their codec. */
  queryToKeep(query: unknown): unknown;
}

const KEYSPACE_RULES: CommandRules<KvCommand> = {
  baseVersion: KV_BASE_VERSION,
  nameOf: ({ op }) => op,
  // Senders add limits, merge commands and expect the results of the base version, even for old operations.
  versionOf: (command) => Math.max(KV_BASE_VERSION, needsVersion(command)),
  demandsOf,
  priorityOf,
  commandBytes: sizeOf,
  queryBytes: sizeOf,
  commandToKeep: (command) => command,
  queryToKeep: (query) => query,
};

/**
 * Returns the rules of the keyspace, or derives those of a custom machine from its codecs and optional
 * members.
 */
export function resolveRules<Command>(machine: AnyStateMachine): CommandRules<Command> {
  return isKeyspace(machine) ? (KEYSPACE_RULES as CommandRules<Command>) : customRules(machine);
}

function customRules<Command>(machine: NodeMachine<Command, unknown, unknown>): CommandRules<Command> {
  const [versionFor, grows] = ['versionFor', 'grows'].map(
    (each) => `${each} of the state machine ${machine.signature}`,
  ) as [string, string];
  const commands = checkedCodec(machine.commands, 'commands', machine.signature);
  return {
    baseVersion: machine.oldestVersion ?? 1,
    nameOf: () => 'the command',
    versionOf: (command) => {
      const version = synchronous(machine.versionFor?.(command), versionFor) ?? 1;
      if (Number.isSafeInteger(version)) return version;
      throw wrongResult(versionFor, version, 'a version of the state machine');
    },
    demandsOf: (command) => ({
      bytes:
        synchronous(machine.grows?.(command), grows) === false
          ? 0
          : 2 * encodedBytes(machine.commands, command) + ENTRY_OVERHEAD_BYTES,
      elements: 0,
      dependsOnState: false,
      hasScript: false,
      shortens: false,
    }),
    priorityOf: () => 'normal',
    commandBytes: (command) => encodedBytes(machine.commands, command),
    queryBytes: (query) => encodedBytes(machine.queries, query),
    commandToKeep(command) {
      try {
        return commands.decode(commands.encode(command));
      } catch {
        // The group reports the error when the command is sent.
        return command;
      }
    },
    queryToKeep: (query) => (isBytes(query) ? copyOf(query) : query),
  };
}

/** The group reports a value that the codec rejects, with the error `ENCODING`. */
function encodedBytes<T>(codec: Codec<T>, value: T): number {
  try {
    return synchronous(codec.encode(value), 'encode').length ?? 0;
  } catch {
    return 0;
  }
}
