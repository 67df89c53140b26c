/**
 * The `machine` setting. Validating it calls nothing, because a state machine may hold files, and each
 * command needs at most one.
 */
import { type AnyStateMachine, PluginMismatch } from '@smalti/core';
import { isThenable } from '@smalti/core/internal';
import { checkMachineDescriptor, isMarkedAsService, versionsOf } from '@smalti/core-internal';
import { KvMachine } from '@smalti/keyspace';
import { CheckedMachine, type ClosePorts, machineError } from '@smalti/raft/internal';
import {
  isKeyspace,
  type MachineContext,
  type MachineFactory,
  type MachineOpener,
} from '../machine/node-machine.ts';
import { UsageError } from './usage-error.ts';

const MACHINE_RULE_TEXT =
  'must be the result of defineMachine or defineService, a function that returns a new StateMachine, or { signature, version, oldestVersion, open }';

/**
 * A node replays its log into the state machine, so an instance that is used again would apply commands
 * twice.
 */
const usedMachines = new WeakSet<object>();
const declarationCache = new WeakMap<MachineFactory, Promise<DeclaredMachine>>();

/** The name, signature and versions of a state machine, for a command that does not run it. */
export interface DeclaredMachine extends Pick<MachineOpener, 'signature' | 'version' | 'oldestVersion'> {
  readonly name: string;
}

/** @throws RangeError that states the violated rule. */
export function checkMachineSetting(value: unknown): MachineFactory | MachineOpener {
  if (typeof value === 'function' && !/^class\b/.test(Function.prototype.toString.call(value)))
    return value as MachineFactory;
  const opener: Partial<MachineOpener> = Object(value);
  if (typeof value !== 'object' || typeof opener.open !== 'function' || 'apply' in opener)
    throw new RangeError(`${MACHINE_RULE_TEXT}; for a class or an instance, pass () => new MyMachine()`);
  if (typeof opener.signature !== 'string' || opener.signature === '')
    throw new RangeError(`${MACHINE_RULE_TEXT}: its signature is missing`);
  if (isKeyspace(opener as MachineOpener))
    throw new RangeError(`has the signature of the built-in keyspace: choose another, or omit the setting`);
  versionsOf(opener);
  return value as MachineOpener;
}

/**
 * Calls a `machine` function.
 * @throws UsageError if the result is no new state machine; what the function throws.
 */
export function createMachine(create: MachineFactory): AnyStateMachine {
  const machine = create();
  const flaw = findFlaw(machine);
  if (flaw === null) return markUsed(machine);
  void closeRefusedMachine(machine);
  throw new UsageError('machine', create, `${MACHINE_RULE_TEXT}: ${flaw}`);
}

/** Records that a node runs this state machine, so that no other node accepts it. */
export function markUsed(machine: AnyStateMachine): AnyStateMachine {
  usedMachines.add(machine);
  return machine;
}

/**
 * Calls an opener, and compares the state machine with the declaration, on which the group's id and
 * `smalti restore` rely.
 * @throws SmaltiError `MACHINE_FAILED`, `PLUGIN_MISMATCH`. No machine is left open then.
 */
export async function openMachine(
  opener: MachineOpener,
  context: MachineContext,
  ports?: ClosePorts,
): Promise<AnyStateMachine> {
  const method = `open of the state machine ${opener.signature}`;
  let machine: AnyStateMachine;
  try {
    machine = await opener.open(context);
  } catch (error) {
    throw machineError(method, error);
  }
  try {
    const flaw = findFlaw(machine);
    if (flaw !== null)
      throw new PluginMismatch('PLUGIN_MISMATCH', `${method} must return a new StateMachine: ${flaw}`);
    checkMachineDescriptor(machine.descriptor);
    const [declared, found] = [describe(opener), describe(machine)];
    if (declared === found) return machine;
    const text = `${method} returned a machine with ${found}, but the option machine declares ${declared}: make them equal`;
    throw new PluginMismatch('PLUGIN_MISMATCH', text);
  } catch (error) {
    await closeRefusedMachine(machine, ports);
    throw error;
  }
}

/**
 * Returns the declaration of the configured state machine, or of the keyspace. Only a function is called,
 * once, and its machine is closed.
 */
export function declaredMachine(
  setting: MachineFactory | MachineOpener | undefined,
): Promise<DeclaredMachine> {
  if (typeof setting === 'object') return Promise.resolve(declarationOf(setting, setting.signature));
  const create = setting ?? newKeyspace;
  const declaration = declarationCache.get(create) ?? inspectMachine(create);
  declarationCache.set(create, declaration);
  return declaration;
}

/**
 * Closes a refused machine, unless a node runs it. The reason for the refusal matters more than an error of
 * `close`.
 */
async function closeRefusedMachine(machine: AnyStateMachine, ports?: ClosePorts): Promise<void> {
  if (usedMachines.has(machine) || typeof machine?.close !== 'function') return;
  await CheckedMachine.of(machine)
    .close(ports)
    ?.catch(() => {});
}

function newKeyspace(): AnyStateMachine {
  return new KvMachine();
}

async function inspectMachine(create: MachineFactory): Promise<DeclaredMachine> {
  const machine = createMachine(create);
  try {
    // A declaration needs no hooks, so offline commands also accept a service of another release.
    if (!isMarkedAsService(machine.descriptor)) checkMachineDescriptor(machine.descriptor);
    return declarationOf(machine, machine.descriptor.name);
  } finally {
    await CheckedMachine.of(machine).close();
  }
}

function declarationOf(source: Omit<DeclaredMachine, 'name'>, name: string): DeclaredMachine {
  const { signature, version = 1, oldestVersion = 1 } = source;
  return { name, signature, version, oldestVersion };
}

function describe({ signature, version = 1, oldestVersion = 1 }: Omit<DeclaredMachine, 'name'>): string {
  return `signature ${signature}, version ${version} and oldestVersion ${oldestVersion}`;
}

/** Returns why a value cannot serve as a node's state machine, or null. */
function findFlaw(machine: AnyStateMachine): string | null {
  if (isThenable(machine)) {
    machine.then(undefined, () => {});
    return 'it returned a promise, which only open may do';
  }
  if (typeof machine?.signature !== 'string') return 'its result has no signature';
  return usedMachines.has(machine) ? 'it returns the same object each time' : null;
}
