import type { Clock } from '@smalti/core';
import { withSignal } from '@smalti/core-internal';
import type { Changes, KvCondition, KvQuery } from '@smalti/keyspace/internal/wire';
import { pickCallOptions, type ReadOptions } from '../calls/call-options.ts';
import type { Checked } from '../calls/option-checks.ts';
import { type Listen, Notifier, untilAnswered } from '../waiting/deadline.ts';
import type { KeyspaceClient } from './keyspace-client.ts';
import { dueQuery, type ObservedQuery, type Observer } from './observer.ts';
import type {
  Backend,
  Feed,
  FeedChange,
  FeedContent,
  FeedRequest,
  FeedStart,
  FeedSubject,
  LocalCopy,
  Looked,
  MirrorOptions,
  Observation,
  StateView,
} from './state-view.ts';

/** A query that costs nothing. Running it as a linearizable read brings this process up to date. */
export const BARRIER: KvQuery = Object.freeze({ op: 'exists', keys: [] });

/** Returns the `StateView` of a member or of a client. */
export function viewOf(backend: Backend): StateView {
  return 'view' in backend ? backend.view : new LocalView(backend);
}

/**
 * Returns conditions that hold while the data that a query reads is unchanged. There is one condition for
 * each field or set member in the query. If the query lists no fields or members, there is one condition for
 * each whole key.
 */
export function conditionsOn(query: KvQuery, state: Pick<KeyspaceClient, 'conditionOn'>): KvCondition[] {
  if ('keys' in query) return query.keys.map((key) => state.conditionOn(key));
  if (!('key' in query)) return [];
  const { key } = query;
  const members = 'fields' in query ? query.fields : 'members' in query ? query.members : null;
  return members === null
    ? [state.conditionOn(key)]
    : members.map((member) => state.conditionOn(key, member));
}

/**
 * Returns the query that a queue handle observes, which also reports the handle's number of `work()` calls to
 * the node. The number travels in `after`, which has no effect while `dead` is 0, so nodes of every release
 * accept the query.
 */
export function queueObservation(name: string, workers: number): ObservedQuery {
  return { op: 'jobs', name, after: String(workers), dead: 0 };
}

/**
 * Returns the number of workers that an observation stands for. An observation without a valid
 * number counts as one.
 */
export function workersIn({ after }: Extract<KvQuery, { readonly op: 'jobs' }>): number {
  return after !== null && /^\d{1,6}$/.test(after) ? Number(after) : 1;
}

/** The `StateView` of a group member. It reads the member's own copy of the state. */
class LocalView implements StateView {
  readonly #client: KeyspaceClient;

  constructor(client: KeyspaceClient) {
    this.#client = client;
  }

  async look(query: KvQuery, options?: Checked<ReadOptions>): Promise<Looked> {
    const client = this.#client;
    const barrier =
      options && (await client.query(BARRIER, options.consistency ?? 'strong', pickCallOptions(options)));
    return {
      result: client.peek(query),
      conditions: conditionsOn(query, client),
      at: barrier?.at.index ?? 0,
    };
  }

  async *lookPages(query: KvQuery): AsyncIterable<Omit<Looked, 'at'>> {
    const client = this.#client;
    // Take the conditions before the snapshot. A write that happens between the two then makes the conditions
    // fail.
    let conditions = conditionsOn(query, client);
    for await (const result of client.pages?.(query, 'weak') ?? [client.peek(query)]) {
      yield { result, conditions };
      conditions = [];
    }
    if (conditions.length > 0) yield { result: { kind: 'values', values: [] }, conditions };
  }

  async holds(conditions: readonly KvCondition[]): Promise<readonly boolean[]> {
    return conditions.map((each) => this.#client.holds(each));
  }

  observe(query: ObservedQuery): Observation {
    const client = this.#client;
    const uncount = query.op === 'jobs' ? client.countWorkers?.(query.name, workersIn(query)) : undefined;
    const changed = new Notifier();
    let observer: Observer | null = client.observers.add(query, () => changed.notify());
    return {
      current: () => observer?.placeholder() ?? client.peek(dueQuery(query, observer)),
      changed: changed.listen,
      changedIds: observer.changedIds,
      demand: (jobs) => observer?.demand?.(jobs),
      close() {
        if (observer === null) return;
        observer.close();
        observer = null;
        uncount?.();
      },
    };
  }

  feed(request: FeedRequest): Feed {
    return new LocalFeed(this.#client, request);
  }

  /** A member has the data already, so mirroring only waits until the member is up to date. */
  async mirror({ key, content }: FeedSubject, options: Checked<MirrorOptions>): Promise<LocalCopy> {
    const client = this.#client;
    await client.query(BARRIER, 'strong', pickCallOptions(options));
    // The change feed drops what `stateOf` has recorded for a key when a follower of that key leaves.
    const close = (): void => client.changes.follow(key, () => {})();
    return {
      ageMs: 0,
      version: () => client.changes.stateOf(key),
      changed: (wake) => client.changes.follow(key, wake),
      read: () => client.peek(content),
      close,
      [Symbol.dispose]: close,
    };
  }
}

/** The part of a member that a feed reads. */
export interface FeedSource
  extends Pick<KeyspaceClient, 'changes' | 'applied' | 'cluster' | 'query' | 'peek' | 'peekPages'> {
  readonly clock: Pick<Clock, 'setTimer'>;
}

/**
 * A cursor in a member's change feed. The cursor buffers no changes, however slow its reader is. It does not
 * subscribe until the first call of `next`.
 */
export class LocalFeed implements Feed {
  readonly #source: FeedSource;
  readonly #changes: Changes;
  readonly #request: FeedRequest;
  readonly #closed = new AbortController();
  /**
   * The cursor's position in the change feed. It is `lost` until the reader has fetched the collection's
   * whole content, and `waiting` until this process has applied the entry at which the feed starts, or knows
   * that the log has no such entry.
   */
  #cursor: number | 'lost' | 'waiting' = 'waiting';
  #unfollow: (() => void) | null = null;
  #failure: { readonly error: unknown } | null = null;
  #wake = (): void => {};

  constructor(source: FeedSource, request: FeedRequest) {
    this.#source = source;
    this.#changes = source.changes;
    this.#request = request;
    const { from } = request;
    if (from === null) this.#cursor = this.#changes.place;
    else if (from.index === 0 && from.ordinal === undefined) this.#cursor = 'lost';
    else if (/* mark: applied-at-resume */ source.applied() >= from.index) this.#resume(from);
    // This cannot wait for the first `next`: by then, new entries may have reached an index that is beyond
    // the log now.
    else void this.#catchUp(from);
  }

  readonly changed: Listen = (wake) => {
    this.#wake = wake;
    return () => {};
  };

  /** True until the feed has found its start in the log. */
  get isWaiting(): boolean {
    return this.#cursor === 'waiting';
  }

  next(): FeedChange | 'content' | null {
    const { key, type, merges } = this.#request;
    if (this.#unfollow === null) this.#start();
    if (this.#failure !== null) throw this.#failure.error;
    while (typeof this.#cursor === 'number') {
      const change = this.#changes.next(key, this.#cursor, merges);
      if (change === null) return null;
      if (change === 'lost') return 'content';
      // If changes are merged, the newest can hide the removal of the watched collection.
      if (change.type !== type && (change.member === null || merges)) return 'content';
      this.#cursor = change.place;
      // A change with a different data type belongs to a collection that has replaced the watched collection
      // under the same key.
      if (change.type === type) return change;
    }
    return this.#cursor === 'lost' ? 'content' : null;
  }

  content(): FeedContent {
    const source = this.#source;
    const { content } = this.#request;
    this.#cursor = this.#changes.place;
    return {
      at: source.applied(),
      async *pages() {
        yield* source.peekPages?.(content) ?? [source.peek(content)];
      },
    };
  }

  close(): void {
    this.#unfollow?.();
    this.#closed.abort(null);
  }

  #start(): void {
    this.#unfollow = this.#changes.follow(this.#request.key, () => this.#wake());
    if (typeof this.#cursor === 'number' && !this.#changes.keepsAllAfter(this.#cursor)) this.#cursor = 'lost';
  }

  /**
   * Finds a start that this process has not applied. Either the process lags, or the position comes from
   * another history, such as the one before a restore. A linearizable read decides: it includes every entry
   * that a reader of this history can have seen.
   */
  async #catchUp(from: FeedStart): Promise<void> {
    const source = this.#source;
    try {
      const end = await withSignal([this.#closed.signal, this.#request.signal], (signal) =>
        untilAnswered(source.clock, signal, async () =>
          source.applied() < from.index
            ? (await source.query(BARRIER, 'strong', { signal })).at.index
            : source.applied(),
        ),
      );
      if (end < from.index) this.#cursor = 'lost';
      else this.#resume(from);
    } catch (error) {
      this.#failure = { error };
    }
    this.#wake();
  }

  #resume({ index, ordinal, cluster }: FeedStart): void {
    const changes = this.#changes;
    const place =
      ordinal === undefined
        ? /* mark: resumed-write */ changes.placeToResume(this.#request.key, index)
        : changes.placeAfter(index, ordinal);
    const isForeign = cluster !== undefined && cluster !== this.#source.cluster?.();
    this.#cursor = place === null || /* mark: position-is-foreign */ isForeign ? 'lost' : place;
  }
}
