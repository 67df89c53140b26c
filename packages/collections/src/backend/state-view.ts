/// <reference lib="esnext.disposable" preserve="true" />

import type { Change, KvCondition, KvQuery, KvResult } from '@smalti/keyspace/internal/wire';
import type { CallOptions, ReadOptions } from '../calls/call-options.ts';
import type { Checked } from '../calls/option-checks.ts';
import type { Listen } from '../waiting/deadline.ts';
import type { KeyspaceClient } from './keyspace-client.ts';
import type { ObservedQuery } from './observer.ts';

/**
 * The typed API runs on a backend: a member, which has the state, or a client, which has none. Code that
 * takes a `Backend` works on both. For reads that plain queries do not offer, such code uses
 * `viewOf(backend)`.
 */
export type Backend = KeyspaceClient | RemoteBackend;

/**
 * The backend of a process without a copy of the state. Its `peek` throws unless the key has a `mirror()`
 * copy.
 */
export interface RemoteBackend
  extends Omit<KeyspaceClient, 'changes' | 'observers' | 'conditionOn' | 'holds' | 'peekPages'> {
  readonly view: StateView;
}

/**
 * Reads and follows the state. A member answers from its own copy, and a client from the copy of the node
 * that it is connected to.
 */
export interface StateView {
  /**
   * Runs a query, and atomically creates conditions that hold while the data it read is unchanged.
   *
   * @param options sets the consistency of the read. Without options, the query reads a state that is at
   * least as new as any state that this process has seen.
   */
  look(query: KvQuery, options?: Checked<ReadOptions>): Promise<Looked>;
  /**
   * Like `look` without options, but yields the result in pages from one snapshot. The first page has the
   * conditions.
   */
  lookPages(query: KvQuery): AsyncIterable<Omit<Looked, 'at'>>;
  /**
   * Evaluates all conditions on one state, which is at least as new as any state that this process has seen.
   */
  holds(conditions: readonly KvCondition[]): Promise<readonly boolean[]>;
  /** Subscribes to the result of a query on locks or jobs. */
  observe(query: ObservedQuery): Observation;
  /** Optional. Returns true if most of the subscriptions that this process may have are in use. */
  isCrowded?(): boolean;
  /** Follows the changes of a key, from the moment of this call unless the request gives a start position. */
  feed(request: FeedRequest): Feed;
  /** Resolves once `peek` works on the key. */
  mirror(request: FeedSubject, options: Checked<MirrorOptions>): Promise<LocalCopy>;
}

export interface Looked {
  readonly result: KvResult;
  /**
   * One condition for each member that the query names, or, if the query names no members, one for each key
   * of the query.
   */
  readonly conditions: readonly KvCondition[];
  /** If `look` was called with `options`, the read includes all writes up to this log index. */
  readonly at: number;
}

/**
 * A subscription to a query's result. The result may be stale, so use it only to decide when to send a
 * command. While it is not the observer's turn, a lock appears full and a queue empty. The observation must
 * be closed.
 */
export interface Observation {
  /**
   * Returns undefined until the first result has arrived.
   * @throws SmaltiError if the node has refused the query.
   */
  current(): KvResult | undefined;
  readonly changed: Listen;
  /**
   * For a `getjobs` query, the ids of the jobs that may have changed since the observer last cleared this
   * set. It starts with all of them. {@link current} may leave out any job.
   */
  readonly changedIds?: Set<string> | undefined;
  /**
   * States for how many jobs the observer of a queue waits. From the first call on, the observer sees ready
   * jobs only in its turn. It must repeat its demand before each wait for {@link changed}, and state 0 once
   * it has got jobs or stops waiting.
   */
  demand(jobs: number): void;
  close(): void;
}

/** The collection that a feed follows. */
export interface FeedSubject {
  readonly key: string;
  readonly type: Exclude<Change['type'], null>;
  /** The query that returns the collection's whole content. */
  readonly content: KvQuery;
}

export interface FeedRequest extends FeedSubject {
  /** True if changes may be coalesced: the newest change then represents all earlier changes too. */
  readonly merges: boolean;
  /**
   * Where the feed starts. Null means at the current state. With index 0, or an index beyond the log, the
   * feed begins with the collection's whole content.
   */
  readonly from: FeedStart | null;
  /** Aborting this signal ends the feed, even if its reader never reads. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The position at which a feed starts. `ordinal` locates a change within the log entry. Without `ordinal`, it
 * is unknown how many of the entry's changes the reader has seen.
 */
export interface FeedStart {
  readonly index: number;
  readonly ordinal?: number;
  /**
   * The cluster whose log `index` refers to, if it is known. In any other cluster, the feed begins with the
   * whole content.
   */
  readonly cluster?: string;
}

export type FeedChange = Omit<Change, 'place'>;

/** A reader's cursor in the changes of one key. It must be closed. */
export interface Feed {
  /**
   * Returns the next change; `content` if the reader must call {@link content}; or null if the reader must
   * wait for {@link changed}.
   * @throws SmaltiError if the feed has failed.
   */
  next(): FeedChange | 'content' | null;
  /**
   * Returns a snapshot of the collection's whole content, and moves the cursor to the position of that
   * snapshot.
   */
  content(): FeedContent;
  /** The event to wait for after `next` has returned null. It supports one listener at a time. */
  readonly changed: Listen;
  /** Optional. The error with which the feed has failed or was refused, or null. */
  readonly failure?: Error | null;
  close(): void;
}

export interface FeedContent {
  readonly at: number;
  /** Yields the content in pages. Call this method immediately after getting the content, or not at all. */
  pages(): AsyncIterable<KvResult>;
}

/** The options of `mirror`. */
export interface MirrorOptions extends CallOptions {
  /** The mirror fails if its keys and values take more bytes than this. Default 64 MiB. */
  readonly maxBytes?: number;
}

/**
 * A backend's copy of one collection. `getSnapshot` and `subscribe` of its {@link Mirror} need the optional
 * members.
 */
export interface LocalCopy extends Disposable {
  readonly ageMs: number;
  /** Returns a value that stays the same while the content does, and the copy has not failed. */
  readonly version?: () => unknown;
  /** Fires after `version` has changed. */
  readonly changed?: Listen;
  /**
   * Returns the result of the subject's `content` query.
   * @throws SmaltiError if the copy has failed.
   */
  readonly read?: () => KvResult;
  close(): void;
}

/**
 * A live local copy of one collection. `subscribe` and `getSnapshot` work unbound, as React's
 * `useSyncExternalStore` calls them.
 *
 * Any error of `getSnapshot` reaches React's error boundary. `getSnapshot` throws once the mirror is closed,
 * so close a mirror only after its components have unmounted. For hydration, the hook's third argument must
 * return the content that the server has rendered, so send that content with the page.
 */
export interface Mirror<Snapshot = unknown> extends Disposable {
  /** The milliseconds since an online node last confirmed that the copy is current. Always 0 on a member. */
  readonly ageMs: number;
  /**
   * Returns the whole content: a read-only `Map` or `Set` in byte order, an array for a vec, or the value of
   * a cell or once. It is frozen deeply, except for bytes and the instances of a codec's own classes.
   *
   * Calls return the same object until the content changes, and an unchanged value stays the same object in
   * the next snapshot. A snapshot shows all of a transaction's writes to this collection or none, but the
   * mirrors of two collections can show one transaction at different moments. The first call after a change
   * lists the whole collection, and decodes only new values. Until that call, a change copies nothing.
   *
   * @throws SmaltiError the reason if the mirror or its client has failed, `GROUP_CLOSED` if either was
   * closed, or `ENCODING` while a value cannot be decoded.
   */
  readonly getSnapshot: () => Snapshot;
  /**
   * Calls `listener` after changes, and when the mirror fails or closes. Several writes may cause only one
   * call of `listener`. An error of the listener is logged. Returns the function that unsubscribes.
   */
  readonly subscribe: (listener: () => void) => () => void;
  /** Drops the copy, unless other mirrors of the same collection are open. */
  close(): void;
}
