import { onAbort, SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import type { KvQuery, KvResult } from '@smalti/keyspace/internal/wire';
import { BARRIER, viewOf } from '../backend/local-view.ts';
import type { Backend, Feed, FeedChange, FeedStart, FeedSubject } from '../backend/state-view.ts';
import type { CallOptions } from '../calls/call-options.ts';
import { badOption } from '../calls/option-checks.ts';
import { isWrongType, throwIfError } from '../calls/results.ts';
import { abortEvent, untilAnswered, waitForAny } from '../waiting/deadline.ts';
import { type EventStream, eventIterator } from '../waiting/iterators.ts';
import type { StoredKey } from './stored-key.ts';

/** The options of `watch`. */
export interface WatchOptions extends Pick<CallOptions, 'signal'> {
  /**
   * Decides where the watch begins. By default it begins now, which on a client is when its node receives the
   * request: see {@link EventStream.ready}.
   *
   * - The `position` of a change resumes exactly after that change, in any process.
   * - A log index, such as `at`, begins after that write. But if the write made several changes to the
   *   collection, the watch begins with all of those changes.
   * - 0 begins with the whole content, as a `lagged` event, or with `clear` if the collection is empty.
   * - A position from another cluster is treated like 0. The same applies to a position or index beyond the
   *   end of the log, as after a restore.
   */
  readonly from?: number | string;
  /**
   * Receives the error for each value that cannot be decoded, and the watch skips that value. By default the
   * error ends the loop.
   */
  readonly onError?: (error: SmaltiError) => void;
}

const WATCH_OPTIONS: OptionNames<WatchOptions> = { signal: true, from: true, onError: true };
const POSITION_PATTERN = /^(\d{1,15})(?::(\d{1,15}|end)(?:@([0-9a-f]{32}))?)?$/;

/** Where a change is in the log. */
export interface Positioned {
  /**
   * The log index of the write. All changes of one write have the same index.
   *
   * Store `position` rather than `at`, because an index does not identify its cluster. A restore, `recover`
   * and a restart of a node without `data` each create a new cluster, which uses the same indexes again. Once
   * the new log has grown past a stored `at`, neither a watch nor `reaches` can detect that the index came
   * from the old cluster. Even a `position` cannot reveal that a data directory was rolled back or copied.
   */
  readonly at: number;
  /**
   * An opaque text that identifies this change on every node of this cluster. Pass it as `from` to resume
   * after it.
   */
  readonly position: string;
}

/** The collection is empty now. */
export interface Cleared extends Positioned {
  readonly type: 'clear';
}

/**
 * An event with the collection's whole content. It is sent instead of single changes when the reader has
 * fallen too far behind, or when the whole collection was replaced.
 *
 * A node keeps the last 65,536 changes, within 16 MiB, counted over all collections together. Until the node
 * serves its first watch, it keeps only 4,096 changes, within 1 MiB. After a restart, it has no changes from
 * before its last checkpoint.
 */
export interface Lagged<State> extends Positioned {
  readonly type: 'lagged';
  readonly state: State;
}

/** Decodes a value. It returns an empty array if the value is skipped. */
export type Decode = <T>(read: () => T) => readonly T[];

/** How one kind of collection turns stored changes into events. */
export interface WatchAdapter<State, Event> {
  /** The stored type of the collection. */
  readonly type: FeedSubject['type'];
  readonly event: (change: FeedChange, place: Positioned) => Event;
  /** The query that returns the whole content. */
  readonly content: KvQuery;
  /** Decodes the pages of the `content` query. Returns undefined if the collection is empty. */
  readonly state: (pages: AsyncIterable<KvResult>, decode: Decode) => Promise<State | undefined>;
  /** True if changes may be coalesced: one event then represents all earlier changes too. */
  readonly merges?: boolean;
}

/**
 * Yields the changes of a collection in order, as this process applies them, until the signal aborts or this
 * process ends. A watcher buffers nothing, however slow it is: it keeps only a cursor in the shared change
 * feed. Each watcher decodes its own values, because it may modify them.
 */
export function watch<State, Event extends object>(
  stored: StoredKey,
  watched: WatchAdapter<State, Event>,
  options: WatchOptions = {},
): EventStream<Event | Cleared | Lagged<State>> {
  const { from, ...read } = stored.options(options, WATCH_OPTIONS);
  const start = from === undefined ? null : parseStart(stored, from);
  const { client, key } = stored;
  const { type, content, merges = false } = watched;
  // The feed starts now, so changes before the first `next()` are not missed.
  const feed = viewOf(client).feed({ key, type, content, merges, from: start, signal: read.signal });
  const iterator = eventIterator(
    client,
    read.signal,
    (closed) => generateEvents(stored, watched, feed, read.onError, closed),
    async (signal) => {
      // A client's feed starts, or is refused, when its request reaches the node. The node answers a later
      // read only after that.
      await untilAnswered(client.clock, signal, () => client.query(BARRIER, 'weak', { signal }));
      if (feed.failure != null) throw feed.failure;
    },
  );
  onAbort([iterator.closed], () => feed.close());
  return iterator;
}

async function* generateEvents<State, Event extends object>(
  stored: StoredKey,
  watched: WatchAdapter<State, Event>,
  feed: Feed,
  onError: WatchOptions['onError'],
  closed: AbortSignal,
): AsyncGenerator<Event | Cleared | Lagged<State>> {
  const { client } = stored;
  while (!closed.aborted) {
    const change = feed.next();
    if (change === null) {
      await waitForAny(client.clock, Number.POSITIVE_INFINITY, feed.changed, abortEvent(closed));
    } else if (change === 'content') {
      const event = await inTurn(client, () =>
        closed.aborted ? null : readState(feed, watched, stored, onError),
      );
      if (event !== null) yield event;
    } else {
      const where = formatPosition(client, change.index, change.ordinal);
      const [event] = createDecoder(where, onError)(() => watched.event(change, where));
      if (event !== undefined) yield event;
    }
  }
}

/** @throws SmaltiError `BAD_OPTION` */
function parseStart(stored: StoredKey, from: number | string): FeedStart {
  if (typeof from !== 'string') return { index: stored.whole('from', from, 0) };
  const [, index, ordinal, cluster] = POSITION_PATTERN.exec(from) ?? [];
  if (index === undefined) throw badOption(stored.where, 'from', from, 'the `position` or `at` of a change');
  if (ordinal === undefined) return { index: Number(index) };
  return {
    index: Number(index),
    ordinal: ordinal === 'end' ? Number.POSITIVE_INFINITY : Number(ordinal),
    ...(cluster !== undefined && { cluster }),
  };
}

/**
 * A position names its cluster, because a restored or recovered cluster uses the same log indexes for other
 * entries.
 */
function formatPosition(client: Backend, at: number, ordinal: number | 'end'): Positioned {
  const cluster = client.cluster?.();
  return { at, position: cluster == null ? `${at}:${ordinal}` : `${at}:${ordinal}@${cluster}` };
}

/** The last read of a whole collection that a watcher of this process has begun or queued. */
const lastStateReads = new WeakMap<Backend, Promise<void>>();

/**
 * Runs the reads of whole collections one after another. Watchers often fall behind together, and their
 * unfinished copies would otherwise all be in memory at once.
 */
function inTurn<T>(client: Backend, read: () => T | Promise<T>): Promise<T> {
  const result = Promise.resolve(lastStateReads.get(client)).then(read);
  const forget = (): void => {};
  lastStateReads.set(client, result.then(forget, forget));
  return result;
}

/** Returns the event with the collection's whole content. */
async function readState<State, Event>(
  feed: Feed,
  watched: WatchAdapter<State, Event>,
  { client, where: name }: StoredKey,
  onError: WatchOptions['onError'],
): Promise<Cleared | Lagged<State>> {
  const { at, pages } = feed.content();
  const where = formatPosition(client, at, 'end');
  const state = await watched.state(checkedPages(pages(), name), createDecoder(where, onError));
  return state === undefined ? { type: 'clear', ...where } : { type: 'lagged', ...where, state };
}

/** Yields nothing if the key holds another type. */
async function* checkedPages(pages: AsyncIterable<KvResult>, where: string): AsyncIterable<KvResult> {
  for await (const page of pages) if (!isWrongType(page)) yield throwIfError(page, where);
}

function createDecoder({ position }: Positioned, onError: WatchOptions['onError']): Decode {
  return (read) => {
    try {
      return [read()];
    } catch (cause) {
      if (!(cause instanceof SmaltiError) || cause.code !== 'ENCODING') throw cause;
      const error = new SmaltiError('ENCODING', cause.message, {
        cause: cause.cause,
        details: { ...cause.details, position },
      });
      if (onError === undefined) throw error;
      onError(error);
      return [];
    }
  };
}
