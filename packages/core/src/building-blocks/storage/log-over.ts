import type { GroupLog, StoreCallback } from '../../contracts/storage/log-store.ts';
import { SmaltiError } from '../../errors/smalti-error.ts';
import type { GroupId } from '../../vocabulary/ids.ts';
import type { LogState } from './log-state.ts';

/**
 * Calls `done` with `value` once all changes so far are durable, in call order and never synchronously. If
 * `error` is set, it is passed to `done`. A failure to persist the changes takes precedence over `error`.
 */
export type SaveLog = <T>(value: T, error: SmaltiError | null, done: StoreCallback<T>) => void;

/**
 * Creates a group's log on top of in-memory state, for stores that keep the whole log in memory. Writes are
 * visible at once, and `save` makes them durable. This log cannot roll back a write that is rejected for lack
 * of space.
 */
export function logOver(group: GroupId, state: LogState, save: SaveLog): GroupLog {
  let closed: SmaltiError | null = null;
  const change = (make: () => void, done: StoreCallback): void => {
    if (closed === null) make();
    save(undefined, closed, done);
  };
  return {
    group,
    get hardState() {
      return state.hardState;
    },
    get base() {
      return state.base;
    },
    get last() {
      return state.last;
    },
    get terms() {
      return state.terms;
    },
    get configurations() {
      return state.configurations;
    },
    get bytes() {
      return state.bytes;
    },
    termAt: (index) => state.termAt(index),
    read: (first, last, maxBytes, done) => save(state.read(first, last, maxBytes), closed, done),
    write(write, done) {
      change(() => {
        state.check(write);
        state.write(write);
      }, done);
    },
    prunePrefix(through, done) {
      const { last } = state;
      if (through <= last.index) {
        change(() => state.prune(through), done);
        return;
      }
      const text = `cannot prune ${group} through ${through}: the log ends at ${last.index}`;
      save(undefined, closed ?? new SmaltiError('STORAGE_RANGE', text), done);
    },
    resetTo(cursor, hardState, configuration, done) {
      change(() => state.reset(cursor, hardState, configuration), done);
    },
    probe: (_bytes, done) => save(undefined, closed, done),
    close(done) {
      save(undefined, closed, done);
      closed ??= new SmaltiError('STORAGE_CLOSED', `the log of ${group} is closed`);
    },
  };
}
