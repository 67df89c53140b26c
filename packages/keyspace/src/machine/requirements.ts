import type { AnyOperation } from '../operation/operation.ts';
import { SINCE } from '../operation/versions.ts';
import { operationOf } from './operations.ts';
import type { KvCommand, KvCondition, KvStep } from './types.ts';

/**
 * Returns true if the command is refused as soon as memory is full. As in Redis, that includes storing a
 * shorter value, but not setting an expiry. A gateway makes an exception for a transaction that frees memory:
 * see `mayFree`.
 */
export function needsMemory(command: KvCommand): boolean {
  const steps = command.op === 'transaction' ? command.steps : [command];
  return steps.some((step) => canGrow(operationOf(step.op), step));
}

/** Returns true if the operation, with the arguments in `step`, can make the state larger. */
export function canGrow({ grows }: AnyOperation, step: KvStep): boolean {
  return grows === true || (grows?.(step) ?? false);
}

/**
 * Returns the machine version that introduced the command. A node that does not know that version cannot
 * decode the command and would stop applying the log, so the command must not be sent before the version is
 * active.
 */
export function needsVersion(command: KvCommand): number {
  let version = command.limits === undefined ? 1 : SINCE.commandLimits;
  if (command.op !== 'transaction') return Math.max(version, stepVersion(command));
  version = Math.max(version, command.whole ? SINCE.wholeTransactions : SINCE.transactions);
  for (const condition of command.conditions) version = Math.max(version, conditionVersion(condition));
  for (const step of command.steps) version = Math.max(version, stepVersion(step));
  return version;
}

/**
 * Replaces each operation that needs memory by its `lighter` form, if it has one. Returns null if none has.
 */
export function lighten(command: KvCommand): KvCommand | null {
  if (command.op !== 'transaction') return lightenStep(command);
  const steps = command.steps.map((step) => lightenStep(step) ?? step);
  return steps.some((step, at) => step !== command.steps[at]) ? { ...command, steps } : null;
}

function lightenStep<Step extends KvStep>(step: Step): Step | null {
  const operation = operationOf(step.op);
  const addsMemory = canGrow(operation, step) || operation.reserve?.(step) != null;
  return addsMemory && operation.lighter !== undefined ? (operation.lighter(step) as Step) : null;
}

function stepVersion({ op, db }: KvStep): number {
  return Math.max(operationOf(op).since, db ? SINCE.databases : 1);
}

function conditionVersion(condition: KvCondition): number {
  if (condition.db) return SINCE.databases;
  return 'member' in condition || 'revision' in condition ? SINCE.collections : SINCE.transactions;
}
