import type { KvInteger } from '../storage/values/integer.ts';
import type { EventClass } from './event-flags.ts';
import type { KvResult } from './result.ts';

/* The helpers for the `events` of a command's row. Events have the names and the order that Redis uses. */

/** The state of a key before or after a command. */
export interface KeyState {
  /** The group time at which the key expires: null for never, undefined if the key is absent. */
  readonly expiry: KvInteger | null | undefined;
  /** The number of entries, if the key holds a stream. */
  readonly entries: number;
  /** True if the stream has the consumer that the command names. */
  readonly hasConsumer: boolean;
}

/** The effect of a command on one key. */
export interface KeyWrite {
  readonly isWritten: boolean;
  readonly before: KeyState;
  readonly after: KeyState;
  emit(eventClass: EventClass, event: string): void;
}

/**
 * Emits the events of a command that has succeeded. `at` returns the command's effect on a key, by default in
 * the command's database.
 */
export type EventRule<Command> = (
  command: Command,
  at: (key: string, db?: number) => KeyWrite,
  result?: KvResult,
) => void;

export const keyExists = ({ expiry }: KeyState): boolean => expiry !== undefined;

function emitIfNew(write: KeyWrite): void {
  if (!keyExists(write.before) && keyExists(write.after)) write.emit('n', 'new');
}

/**
 * Emits an event if the key was written. The event is preceded by `new` if the write created the key, and
 * followed by `del` if the write emptied the key.
 */
export function emitChange(write: KeyWrite, eventClass: EventClass, event: string): void {
  if (!write.isWritten) return;
  emitIfNew(write);
  write.emit(eventClass, event);
  if (!keyExists(write.after)) write.emit('g', 'del');
}

/** Emits the event of a command that replaces a key. An empty result deletes the key instead. */
export function emitStore(write: KeyWrite, eventClass: EventClass, event: string): void {
  if (keyExists(write.after)) emitChange(write, eventClass, event);
  else if (keyExists(write.before)) write.emit('g', 'del');
}

export function emitSet(write: KeyWrite, setsExpiry: boolean): void {
  if (!write.isWritten) return;
  if (!keyExists(write.before)) write.emit('n', 'new');
  write.emit('$', 'set');
  if (setsExpiry) write.emit('g', 'expire');
  if (!keyExists(write.after)) write.emit('x', 'expired');
}

/** Emits `del`, `persist` or `expire`, depending on the key's state after the command. */
export function emitExpiry({ isWritten, after: { expiry }, emit }: KeyWrite): void {
  if (isWritten) emit('g', expiry === undefined ? 'del' : expiry === null ? 'persist' : 'expire');
}

/**
 * Emits the events of a key that is renamed, moved or copied. Redis emits `new` even if the key replaces an
 * existing one.
 */
export function emitMove(from: KeyWrite | null, to: KeyWrite, verb: string): void {
  if (!to.isWritten) return;
  to.emit('n', 'new');
  from?.emit('g', `${verb}_from`);
  to.emit('g', `${verb}_to`);
}

export function emitNewConsumer({ before, after, emit }: KeyWrite): void {
  if (!before.hasConsumer && after.hasConsumer) emit('t', 'xgroup-createconsumer');
}

/** Returns the rule of a command that emits one event for its field `key`. */
export function emitsOnKey(eventClass: EventClass, event: string): EventRule<{ readonly key: string }> {
  return ({ key }, at) => emitChange(at(key), eventClass, event);
}

export const emitsExpiry: EventRule<{ readonly key: string }> = ({ key }, at) => emitExpiry(at(key));
export const emitsNewConsumer: EventRule<{ readonly key: string }> = ({ key }, at) =>
  emitNewConsumer(at(key));
