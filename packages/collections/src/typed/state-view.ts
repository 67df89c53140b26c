/// <reference lib="esnext.disposable" preserve="true" />
import type { Change, KvCondition, KvQuery, KvResult } from '@smalti/keyspace/wire';
import type { Listen } from '../waiting/deadline.ts';
import type { CallOptions, KeyspaceClient, ReadOptions } from './keyspace-client.ts';

/**
 * The typed API runs on a backend: a member, which has the state, or a client, which has none. Code that takes a `Backend` works on both. It
 * reads more than plain queries offer through `viewOf(backend)`.
 */
export type Backend = KeyspaceClient | RemoteBackend;

/** The backend of a process without a copy of the state. Its `peek` throws unless the key is mirrored. */
export interface RemoteBackend
  extends Omit<KeyspaceClient, 'changes' | 'systemChanges' | 'conditionOn' | 'holds' | 'peekPages'> {
  readonly view: StateView;
}

/** Reads and follows the state. A member answers from its own copy, and a client from the copy of the node that it is connected to. */
export interface StateView {
  /**
   * Runs a query, and in the same instant takes the conditions that what it read is unchanged.
   *
   * @param options makes it a read of that consistency. Without options it reads a state that is at least as new as any that this process has seen.
   */
  look(query: KvQuery, options?: ReadOptions): Promise<Looked>;
  /** Like `look` without options, in parts from one snapshot. The first part has the conditions. */
  lookPages(query: KvQuery): AsyncIterable<Omit<Looked, 'at'>>;
  /** Evaluates all conditions on one state, which is at least as new as any that this process has seen. */
  holds(conditions: readonly KvCondition[]): Promise<readonly boolean[]>;
  /** Follows the result of a query on locks or jobs. */
  observe(query: ObservedQuery): Observation;
  /** Follows the changes of a key, from the moment of this call unless the request names a start. */
  feed(request: FeedRequest): Feed;
  /** Resolves once `peek` works on the key. */
  mirror(request: FeedSubject, options: MirrorOptions): Promise<Mirror>;
}

export interface Looked {
  readonly result: KvResult;
  /** One condition for each member that the query names, or else for each of its keys. */
  readonly conditions: readonly KvCondition[];
  /** A read with options includes all writes up to this log index. */
  readonly at: number;
}

/** A query whose result can be followed. `observedKeys` names the keys that it depends on. */
export type ObservedQuery = Extract<
  KvQuery,
  { readonly op: 'lockturn' | 'jobs' | 'getjobs' | 'jobevents' | 'schedule' }
>;

/** A followed result. It may be stale, so use it only to decide when to send a command. It must be closed. */
export interface Observation {
  /** Returns undefined until the first result has arrived. @throws SmaltiError if the node has refused the query. */
  current(): KvResult | undefined;
  readonly changed: Listen;
  close(): void;
}

/** The collection that a feed follows. */
export interface FeedSubject {
  readonly key: string;
  readonly type: Exclude<Change['type'], null>;
  /** The query that returns the whole content. */
  readonly content: KvQuery;
}

export interface FeedRequest extends FeedSubject {
  /** True if the newest change stands for all changes up to it. */
  readonly merges: boolean;
  /** Null for now. Index 0 begins with the whole content. */
  readonly from: FeedStart | null;
  /** Ends the feed, even if its reader never reads. */
  readonly signal?: AbortSignal | undefined;
}

/** Without an ordinal, it is unknown how many changes of that log entry the reader has seen. */
export interface FeedStart {
  readonly index: number;
  readonly ordinal?: number;
}

export type FeedChange = Omit<Change, 'place'>;

/** A reader's cursor in the changes of one key. It must be closed. */
export interface Feed {
  /**
   * Returns the next change; `content` if the reader must call {@link content}; or null if it must wait for {@link changed}.
   * @throws SmaltiError if the feed has failed.
   */
  next(): FeedChange | 'content' | null;
  /** Moves the cursor to a whole content, and returns it. */
  content(): FeedContent;
  /** It supports one listener at a time. */
  readonly changed: Listen;
  close(): void;
}

export interface FeedContent {
  readonly at: number;
  /** Readers that get the same object have the same content. */
  readonly identity: object;
  /** Call it at once, or not at all. */
  pages(): AsyncIterable<KvResult>;
}

/** The options of `mirror`. */
export interface MirrorOptions extends CallOptions {
  /** The mirror fails if its keys and values take more bytes than this. Default 64 MiB. */
  readonly maxBytes?: number;
}

/** A live local copy of one collection. */
export interface Mirror extends Disposable {
  /** The milliseconds since a node that was online last confirmed the copy. Always 0 on a member. */
  readonly ageMs: number;
  /** Drops the copy, unless other mirrors of the same collection are open. */
  close(): void;
}
