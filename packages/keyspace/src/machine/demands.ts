import type { Priority, Reserve } from '../operation/operation.ts';
import type { Touches } from '../operation/touches.ts';
import { jobsKey } from '../types/jobs/queue-keys.ts';
import { guardsKey } from '../types/keys/guards.ts';
import { LAST_HOLDERS_KEY, leaseKey } from '../types/locks/lock-keys.ts';
import { isRenewal } from './client-facts.ts';
import { isQueryOpcode, operationOf } from './operations.ts';
import { canGrow } from './requirements.ts';
import type { KvCommand, KvCondition, KvQuery, KvStep, KvTransaction } from './types.ts';

/** The encoding of a number, or of a string's length, takes at most this many bytes. */
const FIELD_BYTES = 10;
/** A new key, or a new member of a collection, takes about this much memory besides its characters. */
const ELEMENT_BYTES = 160;

/** The gateway may add a `limits` field to a command. That field takes at most this many bytes. */
const LIMITS_BYTES = 32;

/** Returns an upper bound of the encoded size of a command or query, without encoding it. */
export function sizeOf(operation: KvCommand | KvQuery): number {
  return estimateBytes(operation) + LIMITS_BYTES;
}

/** The resources that a command needs, estimated from its arguments alone. */
export interface Demands {
  /**
   * An estimate of the memory that the arguments add to the state; 0 if the command cannot grow the state.
   */
  bytes: number;
  /**
   * Set if operations in the command draw on the memory reserve. `bytes` estimates what their arguments add
   * to the state.
   */
  reserve?: { readonly kind: Reserve; readonly bytes: number };
  /** The number of keys, members, conditions and steps. */
  elements: number;
  /** True if the work or the memory also depends on the state, so that the command needs `limits`. */
  dependsOnState: boolean;
  /** True if the command returns fewer items to fit its limits, instead of being refused. */
  shortens: boolean;
  /** True if the command holds a script, which may grow the state whatever its arguments are. */
  hasScript: boolean;
}

/** @throws RangeError if the machine has no such operation. */
export function demandsOf(command: KvCommand): Demands {
  if (command.op === 'set') {
    // The most frequent command skips the walk over its fields.
    const bytes = 2 * (command.key.length + command.value.length + ELEMENT_BYTES);
    return { bytes, elements: 0, dependsOnState: false, shortens: false, hasScript: false };
  }
  const demands = { bytes: 0, elements: 0, dependsOnState: false, shortens: false, hasScript: false };
  if (command.op !== 'transaction') return addDemands(demands, command);
  demands.elements = command.conditions.length + command.steps.length;
  for (const step of command.steps) addDemands(demands, step);
  return demands;
}

function addDemands(demands: Demands, step: KvStep): Demands {
  const operation = operationOf(step.op);
  const grows = canGrow(operation, step);
  const reserve = operation.reserve?.(step) ?? null;
  let size = operation.copiedBytes?.(step) ?? 0;
  let elements = 0;
  for (const name in step) {
    const value: unknown = step[name as keyof KvStep];
    if (grows || reserve !== null) size += estimateBytes(value);
    if (Array.isArray(value)) elements += value.length;
  }
  // Characters count twice, because a sorted set stores them twice.
  const bytes = 2 * size + ELEMENT_BYTES * (1 + elements);
  if (grows) demands.bytes += bytes;
  if (reserve !== null) {
    const kind = demands.reserve?.kind === 'limited' ? 'limited' : reserve;
    demands.reserve = { kind, bytes: bytes + (demands.reserve?.bytes ?? 0) };
  }
  // Replicas replay a script's `effects` command without limits, so only the leader may create that command.
  // Counting it as infinitely many elements makes every gateway reject it from clients.
  demands.elements += step.op === 'effects' ? Number.POSITIVE_INFINITY : elements;
  demands.hasScript ||= step.op === 'eval';
  demands.shortens ||= operation.shortens === true;
  demands.dependsOnState ||= (operation.cost ?? operation.list ?? operation.shortens) !== undefined;
  return demands;
}

/**
 * Returns the priority of a command. A transaction never overtakes other calls: it has the priority
 * `completion` if one of its steps does, and `normal` otherwise.
 */
export function priorityOf(command: KvCommand): Priority {
  if (isRenewal(command)) return 'renewal';
  if (command.op !== 'transaction') return operationOf(command.op).priority?.(command) ?? 'normal';
  return command.steps.some((step) => priorityOf(step as KvCommand) === 'completion')
    ? 'completion'
    : 'normal';
}

/** Returns true if the command may share a log entry with other commands, as a step of a transaction. */
export function isBatchable(command: KvCommand): command is Exclude<KvCommand, KvTransaction> {
  if (command.op === 'transaction') return false;
  const { batches } = operationOf(command.op);
  return typeof batches === 'function' ? batches(command) : batches === true;
}

/**
 * Returns the names of the keys, locks and queues that a command or query uses, including the steps and
 * conditions of a transaction. An operation whose `touches` function returns no name counts as `all`, so that
 * tickets deny it. The exception is `exists` without keys, which serves as a read barrier.
 */
export function touchesOf(operation: KvCommand | KvQuery): Touches {
  if (operation.op === 'transaction') {
    // Queries come last, so that a denial names `write`, which includes `read`, where both are missing.
    const isQuery = ({ op }: KvStep): number => Number(isQueryOpcode(operationOf(op).number));
    const steps = [...operation.steps].sort((a, b) => isQuery(a) - isQuery(b));
    const parts = [...operation.conditions.map(touchesOfCondition), ...steps.map(touchesOf)];
    return parts.every((part) => part !== 'all') ? parts.flat() : 'all';
  }
  // A ticket's patterns match only the keys of database 0.
  if (operation.db) return 'all';
  const touches = operationOf(operation.op).touches(operation);
  return touches.length > 0 || operation.op === 'exists' ? touches : 'all';
}

/** A condition is a read. A condition on a fencing token refers to a raw key of the system database. */
function touchesOfCondition(condition: KvCondition): Touches {
  const { key, db } = condition;
  if (db) return 'all';
  if (!('token' in condition)) return [['read', key]];
  const name = key.slice(1);
  if (key === leaseKey(name)) return [['lock', name]];
  if (key === LAST_HOLDERS_KEY) return [['lock', condition.member]];
  if (key === jobsKey(name)) return [['work', name]];
  return key === guardsKey(0) ? [['read', condition.member]] : 'all';
}

function estimateBytes(value: unknown): number {
  if (typeof value === 'string') return FIELD_BYTES + value.length;
  // The ID of a stream entry takes 16 bytes.
  let bytes = typeof value === 'bigint' ? 2 * FIELD_BYTES : FIELD_BYTES;
  if (Array.isArray(value)) for (const element of value) bytes += estimateBytes(element);
  else if (typeof value === 'object' && value !== null)
    for (const part of Object.values(value)) bytes += estimateBytes(part);
  return bytes;
}
