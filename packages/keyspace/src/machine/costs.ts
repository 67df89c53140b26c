import type { Priority } from './operation.ts';
import { operationOf } from './operations.ts';
import type { KvCommand, KvQuery } from './types.ts';

/** The encoding of a number, or of a string's length, takes at most this many bytes. */
const FIELD_BYTES = 10;
/** A new key, or a new member of a collection, takes about this much memory besides its characters. */
const ELEMENT_BYTES = 160;

/** Returns an upper bound of the encoded size of a command or query, without encoding it. */
export function sizeOf(operation: KvCommand | KvQuery): number {
  return weigh(operation, 0);
}

/**
 * Estimates the bytes of memory that a command's arguments add to the state, or returns 0 if the command cannot grow the state. Characters
 * count twice, because a sorted set stores them twice.
 */
export function growthOf(command: KvCommand): number {
  if (command.op === 'transaction') {
    let bytes = 0;
    for (const step of command.steps) bytes += growthOf(step as KvCommand);
    return bytes;
  }
  return operationOf(command.op).grows ? 2 * weigh(command, ELEMENT_BYTES / 2) + ELEMENT_BYTES : 0;
}

/** Returns the priority of a command. A transaction never overtakes, and is a completion if one of its steps is. */
export function priorityOf(command: KvCommand): Priority {
  if (command.op !== 'transaction') return operationOf(command.op).priority?.(command) ?? 'normal';
  return command.steps.some((step) => priorityOf(step as KvCommand) === 'completion')
    ? 'completion'
    : 'normal';
}

function weigh(value: unknown, elementBytes: number): number {
  if (typeof value === 'string') return FIELD_BYTES + value.length;
  if (typeof value !== 'object' || value === null) return FIELD_BYTES;
  let bytes = 0;
  if (Array.isArray(value)) {
    // The parts of a tuple, such as a field and its value, are one element.
    for (const element of value) bytes += elementBytes + weigh(element, 0);
    return FIELD_BYTES + bytes;
  }
  for (const name in value) bytes += weigh((value as Record<string, unknown>)[name], elementBytes);
  return bytes;
}
