import { type OptionNames, SmaltiError } from '@smalti/core';
import type { Change } from '@smalti/keyspace';
import { withSignal } from '../waiting/abort.ts';
import { aborting, firstOf } from '../waiting/deadline.ts';
import type { CallOptions } from './keyspace-client.ts';
import { badOption } from './options.ts';
import type { StoredKey } from './stored-key.ts';

/** The options of `watch`. */
export interface WatchOptions extends Pick<CallOptions, 'signal'> {
  /**
   * Where to begin. The `position` of a change resumes exactly after that change, in any process. A log index, such as `at`, begins after that
   * write; if the write made several changes to the collection, they are all repeated. 0 begins with the whole content. Default: now.
   */
  readonly from?: number | string;
  /** Receives the error for each value that cannot be decoded, and the watch skips that value. By default the error ends the loop. */
  readonly onError?: (error: SmaltiError) => void;
}

const WATCH_OPTIONS: OptionNames<WatchOptions> = { signal: true, from: true, onError: true };

/** Where a change is in the log. */
export interface Positioned {
  /** The log index of the write. All changes of one write have the same. */
  readonly at: number;
  /** Identifies this change on every node. Pass it as `from` to resume after it. */
  readonly position: string;
}

/** The collection is empty now. */
export interface Cleared extends Positioned {
  readonly type: 'clear';
}

/** The whole content. It replaces single changes when the reader has fallen too far behind, or when the collection was replaced at once. */
export interface Lagged<State> extends Positioned {
  readonly type: 'lagged';
  readonly state: State;
}

/** Decodes a value. It returns an empty array if the value is skipped. */
export type Decode = <T>(read: () => T) => readonly T[];

/** How one kind of collection turns stored changes into events. */
export interface Watched<State, Event> {
  /** The stored type of the collection. */
  readonly type: Exclude<Change['type'], null>;
  readonly codec: object;
  readonly event: (change: Change, place: Positioned) => Event;
  /** Returns the local content; undefined if the collection is empty. */
  readonly state: (decode: Decode) => State | undefined;
  /** True if one event stands for all changes up to it. */
  readonly merges?: boolean;
}

/** A parsed `from`. Without an ordinal, it is unknown how many changes of that log entry the reader has seen. */
interface Start {
  readonly index: number;
  readonly ordinal?: number;
}

/**
 * Yields the changes of a collection in order, as this process applies them, until the signal aborts or the group closes. A watcher holds only
 * its place in the shared change feed, however slow it is.
 */
export function watch<State, Event extends object>(
  stored: StoredKey,
  watched: Watched<State, Event>,
  options: WatchOptions = {},
): AsyncIterableIterator<Event | Cleared | Lagged<State>> {
  const { from, ...read } = stored.options(options, WATCH_OPTIONS);
  const start = from === undefined ? null : startOf(stored, from);
  const left = new AbortController();
  // The place is taken now, so changes before the first `next()` are not missed.
  const events = eventsOf(stored, watched, start ?? stored.client.changes.place, read, left.signal);
  const { return: end, throw: fail } = events;
  // A generator queues `return` and `throw` behind a pending `next`, which on a quiet collection would never end.
  events.return = (value) => {
    left.abort(null);
    return end.call(events, value);
  };
  events.throw = (error) => {
    left.abort(null);
    return fail.call(events, error);
  };
  return events;
}

async function* eventsOf<State, Event extends object>(
  stored: StoredKey,
  watched: Watched<State, Event>,
  start: Start | number,
  { signal, onError }: WatchOptions,
  left: AbortSignal,
): AsyncGenerator<Event | Cleared | Lagged<State>, void, void> {
  const { client, key } = stored;
  const { changes } = client;
  const ends = [client.ended, left, signal];
  let wake = (): void => {};
  const unfollow = changes.follow(key, () => wake());
  const changed = (wakeUp: () => void): (() => void) => {
    wake = wakeUp;
    return () => {};
  };
  try {
    let place =
      typeof start === 'number'
        ? changes.keepsAllAfter(start)
          ? start
          : null
        : await placeOf(stored, start, ends);
    while (!ends.some((each) => each?.aborted)) {
      const change = place === null ? 'lost' : changes.next(key, place, watched.merges);
      if (change === null) {
        await firstOf(client.clock, Number.POSITIVE_INFINITY, changed, aborting(...ends));
      } else if (change !== 'lost' && change.type === watched.type) {
        place = change.place;
        const where = { at: change.index, position: `${change.index}:${change.ordinal}` };
        for (const event of shared(change, watched, where, onError, (decode) =>
          decode(() => watched.event(change, where)),
        ))
          yield event;
      } else if (change === 'lost' || change.member === null) {
        place = changes.place;
        const at = client.applied();
        const where = { at, position: `${at}:end` };
        for (const event of shared(changes.stateOf(key), watched, where, onError, (decode) =>
          wholeOf(watched, where, decode),
        ))
          yield event;
      } else {
        // A collection of another type has replaced this one.
        place = change.place;
      }
    }
  } finally {
    unfollow();
  }
}

/** @throws SmaltiError `BAD_OPTION` */
function startOf(stored: StoredKey, from: number | string): Start {
  if (typeof from !== 'string') return { index: stored.whole('from', from, 0) };
  const [, index, ordinal] = /^(\d{1,15})(?::(\d{1,15}|end))?$/.exec(from) ?? [];
  if (index === undefined) throw badOption(stored.where, 'from', from, 'the position or the at of a change');
  if (ordinal === undefined) return { index: Number(index) };
  return { index: Number(index), ordinal: ordinal === 'end' ? Number.POSITIVE_INFINITY : Number(ordinal) };
}

/** Waits until this process has applied the entry, and returns the place after `start`; null if later changes are not all kept. */
async function placeOf(
  { client, key }: StoredKey,
  { index, ordinal }: Start,
  ends: readonly (AbortSignal | undefined)[],
): Promise<number | null> {
  await withSignal(ends, (signal) => client.reaches(index, { signal })).catch(() => {});
  return ordinal === undefined
    ? client.changes.placeToResume(key, index)
    : client.changes.placeAfter(index, ordinal);
}

function wholeOf<State, Event>(
  watched: Watched<State, Event>,
  where: Positioned,
  decode: Decode,
): readonly (Cleared | Lagged<State>)[] {
  const state = watched.state(decode);
  return [state === undefined ? { type: 'clear', ...where } : { type: 'lagged', ...where, state }];
}

interface SharedEvent {
  readonly type: string;
  readonly codec: object;
  readonly event: WeakRef<object>;
}

const sharedEvents = new WeakMap<object, SharedEvent>();

/** Makes the event for `source`, if there is one. Watchers that reach it at about the same time share it, so it is decoded once. */
function shared<T extends object>(
  source: object,
  { type, codec }: Pick<Watched<never, never>, 'type' | 'codec'>,
  { position }: Positioned,
  onError: WatchOptions['onError'],
  make: (decode: Decode) => readonly T[],
): readonly T[] {
  const known = sharedEvents.get(source);
  const found = known?.type === type && known.codec === codec ? known.event.deref() : undefined;
  if (found !== undefined) return [found as T];
  let isComplete = true;
  const events = make((read) => {
    try {
      return [read()];
    } catch (cause) {
      if (!(cause instanceof SmaltiError) || cause.code !== 'ENCODING') throw cause;
      const error = new SmaltiError('ENCODING', cause.message, {
        cause: cause.cause,
        details: { ...cause.details, position },
      });
      if (onError === undefined) throw error;
      isComplete = false;
      onError(error);
      return [];
    }
  });
  // Every watcher must learn of a value that was skipped.
  if (isComplete && events[0] !== undefined)
    sharedEvents.set(source, { type, codec, event: new WeakRef(events[0]) });
  return events;
}
