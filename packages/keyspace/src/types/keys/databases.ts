import { bytesAt, FREE } from '../../operation/cost.ts';
import { emitMove } from '../../operation/events.ts';
import { databaseNumber, oneOf, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { NO, OK, YES } from '../../operation/result.ts';

/** Removes all keys of all databases. */
const flushdbs = defineCommand({
  op: 'flushdbs',
  number: 161,
  since: 4,
  touches: () => 'all',
  batches: false,
  fields: {},
  events: null,
  run(database) {
    database.clearAll();
    return OK;
  },
});

/** Exchanges the keys of two databases, in O(1). */
const swapdb = defineCommand({
  op: 'swapdb',
  number: 162,
  since: 4,
  touches: () => 'all',
  batches: false,
  fields: { first: databaseNumber, second: databaseNumber },
  events: null,
  run(database, { first, second }) {
    if (first !== second) database.sibling(first).swapWith(second);
    return OK;
  },
});

/**
 * Moves a key with its expiry to the database `target`, unless the key already exists there. The result is 1,
 * or 0 if nothing was moved.
 */
const move = defineCommand({
  op: 'move',
  number: 163,
  since: 4,
  touches: () => 'all',
  batches: false,
  fields: { key: text, target: databaseNumber },
  events: ({ key, target }, at) => emitMove(at(key), at(key, target), 'move'),
  run(database, { key, target }) {
    if (database.typeOf(key) === null || database.sibling(target).typeOf(key) !== null) return NO;
    database.copy(key, key, target);
    database.remove(key);
    return YES;
  },
});

/** Like `copy`, to a key of the database `target`. */
const copyto = defineCommand({
  op: 'copyto',
  number: 164,
  since: 4,
  touches: () => 'all',
  grows: true,
  batches: false,
  fields: { key: text, to: text, target: databaseNumber, when: oneOf(['always', 'nx']) },
  events: ({ to, target }, at) => emitMove(null, at(to, target), 'copy'),
  cost(database, { key, to, target, when }) {
    const other = database.sibling(target);
    if (when === 'nx' && other.typeOf(to) !== null) return FREE;
    return { work: 0, retainedBytes: Math.max(0, bytesAt(database, key) - bytesAt(other, to)) };
  },
  run(database, { key, to, target, when }) {
    if (database.typeOf(key) === null) return NO;
    if (when === 'nx' && database.sibling(target).typeOf(to) !== null) return NO;
    return database.copy(key, to, target) ?? YES;
  },
});

export const databaseCommands = [flushdbs, swapdb, move, copyto] as const;
