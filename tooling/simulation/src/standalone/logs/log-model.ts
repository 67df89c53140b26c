import {
  type Cursor,
  type Entry,
  type GroupLog,
  type HardState,
  type Index,
  type LogWrite,
  NO_HARD_STATE,
  ORIGIN,
  type StoreCallback,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';

/** The contents of a group's log according to the contract. Immutable. */
export interface Content {
  readonly base: Cursor;
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
}

/** A change of one log. */
export type Change =
  | { readonly kind: 'write'; readonly write: LogWrite }
  | { readonly kind: 'prune'; readonly through: Index }
  | { readonly kind: 'reset'; readonly cursor: Cursor; readonly hardState: HardState };

export const EMPTY_LOG: Content = { base: ORIGIN, entries: [], hardState: NO_HARD_STATE };

/** Returns the position of the last entry, or the log's base if the log is empty. */
export function lastOf({ base, entries }: Content): Cursor {
  return entries.at(-1) ?? base;
}

/** Returns the contents after a change. */
export function applyChange(content: Content, change: Change): Content {
  const { base, entries, hardState } = content;
  if (change.kind === 'write') {
    const { truncateFrom = Number.POSITIVE_INFINITY, entries: more = [] } = change.write;
    const kept = entries.filter(({ index }) => index < truncateFrom);
    return { base, entries: [...kept, ...more], hardState: change.write.hardState ?? hardState };
  }
  if (change.kind === 'prune') {
    const at = entries.find(({ index }) => index === change.through);
    if (at === undefined) return content;
    return { base: at, entries: entries.filter(({ index }) => index > at.index), hardState };
  }
  const { cursor } = change;
  const isHere = [base, ...entries].some(({ index, term }) => index === cursor.index && term === cursor.term);
  const kept = isHere ? entries.filter(({ index }) => index > cursor.index) : [];
  return { base: cursor, entries: kept, hardState: change.hardState };
}

export function submit(log: GroupLog, change: Change, done: StoreCallback): void {
  if (change.kind === 'write') log.write(change.write, done);
  else if (change.kind === 'prune') log.prunePrefix(change.through, done);
  else log.resetTo(change.cursor, change.hardState, null, done);
}

/**
 * Formats the base and entries as a string. Two strings are equal exactly when the base and entries are
 * equal.
 */
export function formatEntries({ base, entries }: Pick<Content, 'base' | 'entries'>): string {
  const names = entries.map(({ index, term, frame }) => `${index}:${term}#${nodeHasher.crc32(frame)}`);
  return `${base.index}:${base.term} [${names.join(' ')}]`;
}

/** Formats the term and vote as a string. */
export function formatHardState({ hardState: { term, vote } }: Pick<Content, 'hardState'>): string {
  return `term ${term}, vote for ${vote}`;
}
