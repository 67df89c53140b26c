import { type AnyStateMachine, checkDescriptor, type StateMachine } from '@smalti/core';
import { KvMachine } from '@smalti/keyspace';
import type { Group } from '@smalti/raft';

/** A state machine that a node runs in place of the keyspace. The node's gateway uses the optional properties below. */
export interface NodeMachine<Command, Query, Result> extends StateMachine<Command, Query, Result> {
  /** An estimate of the state's memory use, in bytes. Without an estimate, the node measures only its heap and its process memory. */
  readonly memory?: number;
  /** Returns the machine version that a command needs. The node holds the command back until that version is active. */
  versionFor?(command: Command): number;
  /** Returns false if the command cannot enlarge the state. Only such commands are accepted while memory is full. */
  grows?(command: Command): boolean;
}

/** Creates an empty state machine. The result of `defineMachine` is such a function. */
export type MachineFactory = () => AnyStateMachine;

/** A group that runs the given machine. */
export type GroupOf<Machine> =
  Machine extends StateMachine<infer Command, infer Query, infer Result>
    ? Group<Command, Query, Result>
    : never;

/** A group that runs any machine. */
export type AnyGroup = GroupOf<AnyStateMachine>;

export const KEYSPACE_SIGNATURE: KvMachine['signature'] = 'smalti/kv/2';

/** Returns true if the machine is the built-in keyspace, which collections, Redis and the `/kv` routes need. */
export function isKeyspace(machine: Pick<AnyStateMachine, 'signature'>): machine is KvMachine {
  return machine.signature === KEYSPACE_SIGNATURE;
}

/** Creates the machine that the `machine` setting names, or the keyspace. */
export function createMachine({
  machine,
}: {
  readonly machine?: MachineFactory | undefined;
}): AnyStateMachine {
  return machine === undefined ? new KvMachine() : machine();
}

/** Validates the `machine` setting, before a node touches its directory. @throws RangeError that states the violated rule. */
export function checkMachineFactory(value: unknown): MachineFactory {
  const rule = 'must be the result of defineMachine, or a function that returns a new StateMachine';
  if (typeof value !== 'function' || /^class\b/.test(Function.prototype.toString.call(value)))
    throw new RangeError(`${rule}, such as () => new MyMachine()`);
  const machine: Partial<AnyStateMachine> | undefined = value();
  if (typeof machine?.signature !== 'string') throw new RangeError(`${rule}: its result has no signature`);
  checkDescriptor(machine.descriptor, 'state-machine');
  // A node replays its log into the state machine, so a reused instance would apply commands twice.
  if (machine === value()) throw new RangeError(`${rule}: it returns the same object each time`);
  return value as MachineFactory;
}
