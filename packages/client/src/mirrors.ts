import {
  type Call,
  continuous,
  type FeedChange,
  type FeedSubject,
  type LocalCopy,
  type MirrorOptions,
  Notifier,
  toText,
} from '@smalti/collections/internal/backend';
import { type Clock, onAbort, SmaltiError } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import { abortedError } from '@smalti/core-internal';
import {
  Fifo,
  type KvQuery,
  type KvResult,
  type MirroredQuery,
  mirrorTypeOf,
} from '@smalti/keyspace/internal/wire';
import { defaultDeadline } from './calls.ts';
import { RemoteFeed, type Subscriptions } from './subscriptions.ts';

const DEFAULT_MAX_BYTES = 64 * 1024 * 1024;

/**
 * The local copy of one collection. It moves from one log index to the next, so it never shows a part of a
 * write.
 */
class CollectionCopy {
  /** The copy includes the log up to this index; -1 until the first content has arrived. */
  at = -1;
  failure: SmaltiError | null = null;
  /**
   * The number of open `mirror()` handles that share this copy. The largest of their size limits applies to
   * the copy.
   */
  users = 0;
  maxBytes = 0;
  /** The last time at which the copy was as up to date as an online node. */
  confirmedAt = Number.NEGATIVE_INFINITY;
  /** Grows with each change of the content, and when the copy fails. */
  version = 0;
  readonly changed = new Notifier();
  readonly subject: FeedSubject;
  readonly feed: RemoteFeed;
  /**
   * The stored values, keyed by the collection's member (element or field). The value of a string key is
   * stored under the member `''`.
   */
  #members = new Map<string, string>();
  #list: string[] = [];
  /**
   * The last result of `read` for a map or a set. It is null until then, and after the content is replaced.
   */
  #listing: readonly string[] | null = null;
  /** The members that have changed since `#listing`. */
  readonly #changedMembers = new Set<string>();
  #bytes = 0;
  /** The error that the content query returned because the key holds another type; null otherwise. */
  #wrongTypeError: KvResult | null = null;
  /**
   * The changes received so far from the current write. They are buffered because more changes of that write
   * may follow.
   */
  #pendingChanges = new Fifo<FeedChange>();

  constructor(subscriptions: Subscriptions, subject: FeedSubject) {
    this.subject = subject;
    this.feed = new RemoteFeed(subscriptions, {
      ...subject,
      from: { index: 0 },
      // The change events of a list do not identify the elements that have changed.
      merges: subject.type === 'list',
      contentOnly: subject.type === 'list',
      checkSize: (bytes) => this.#sizeError(bytes),
    });
  }

  /** Applies the changes that the change feed has received. */
  update(): void {
    if (this.failure !== null) return;
    const { feed, version } = this;
    try {
      for (let event = feed.next(); event !== null; event = feed.next()) {
        if (event === 'content') this.#replaceContent(feed.content());
        else this.#pendingChanges.add(event);
      }
      const { index, ordinal } = feed.position;
      if (this.at >= 0) this.at = ordinal === Number.POSITIVE_INFINITY ? index : Math.max(this.at, index - 1);
      while ((this.#pendingChanges.at(0)?.index ?? Number.POSITIVE_INFINITY) <= this.at)
        this.#apply(this.#pendingChanges.shift() as FeedChange);
      const error = this.#sizeError(this.#bytes);
      if (error !== null) throw error;
    } catch (error) {
      if (!(error instanceof SmaltiError)) throw error;
      this.failure = error;
      this.version++;
      this.#members = new Map();
      this.#list = [];
      this.#dropListing();
      feed.close();
    }
    if (this.version !== version) this.changed.notify();
  }

  /** Answers the queries of `peek`. */
  peek(query: MirroredQuery): KvResult {
    if (this.failure !== null) throw this.failure;
    if (this.#wrongTypeError !== null) return this.#wrongTypeError;
    const get = (member: string): string | null => this.#members.get(member) ?? null;
    switch (query.op) {
      case 'get':
        return { kind: 'value', value: get('') };
      case 'hget':
        return { kind: 'values', values: query.fields.map(get) };
      case 'shas':
        return { kind: 'values', values: query.members.map(get) };
      case 'lrange':
        return { kind: 'values', values: [this.#list.at(Number(query.from)) ?? null] };
    }
  }

  /** Answers the subject's `content` query, in the byte order that a node uses. */
  read(): KvResult {
    const { key, type } = this.subject;
    // `peek` reports a failure or another type, and returns the content of a string.
    const result = this.peek({ op: 'get', key });
    if (type === 'string' || result.kind === 'error') return result;
    return { kind: 'values', values: type === 'list' ? this.#list : this.#listMembers() };
  }

  /** Merges the changed members into the last listing, so that only they are sorted and looked up. */
  #listMembers(): readonly string[] {
    const old = this.#listing ?? [];
    const changed = [...(this.#listing === null ? this.#members.keys() : this.#changedMembers)].sort();
    const hasValues = this.subject.type !== 'set';
    const width = hasValues ? 2 : 1;
    const listing = new Array<string>(width * this.#members.size);
    let [from, to] = [0, 0];
    for (const member of changed) {
      while (from < old.length && (old[from] as string) < member)
        for (let i = 0; i < width; i++) listing[to++] = old[from++] as string;
      if (old[from] === member) from += width;
      const text = this.#members.get(member);
      if (text === undefined) continue;
      listing[to++] = member;
      if (hasValues) listing[to++] = text;
    }
    while (from < old.length) listing[to++] = old[from++] as string;
    this.#dropListing();
    this.#listing = listing;
    return listing;
  }

  #dropListing(): void {
    this.#listing = null;
    this.#changedMembers.clear();
  }

  #replaceContent({ at, results }: ReturnType<RemoteFeed['content']>): void {
    const texts: string[] = [];
    this.#wrongTypeError = null;
    for (const page of results()) {
      if (page.kind === 'error') this.#wrongTypeError = page;
      else if (page.kind === 'value' && page.value !== null) texts.push('', page.value);
      else if (page.kind === 'values') for (const value of page.values) texts.push(value ?? '');
    }
    const { type } = this.subject;
    this.at = at;
    this.version++;
    this.#pendingChanges = new Fifo();
    this.#members = new Map();
    this.#list = type === 'list' ? texts : [];
    this.#dropListing();
    this.#bytes = 0;
    if (type === 'set') for (const member of texts) this.#put(member, '');
    else if (type !== 'list')
      for (let i = 0; i < texts.length; i += 2) this.#put(texts[i] ?? '', texts[i + 1] ?? '');
  }

  #apply({ member, item }: FeedChange): void {
    this.version++;
    this.#wrongTypeError = null;
    this.#put(member ?? '', item as string | null);
  }

  #put(member: string, text: string | null): void {
    const old = this.#members.get(member);
    if (old !== undefined) this.#bytes -= member.length + old.length;
    if (text !== null) this.#bytes += member.length + text.length;
    if (text === null) this.#members.delete(member);
    else this.#members.set(member, text);
    // Without a limit, members that come and go would pile up while nothing reads the copy.
    if (this.#listing !== null && this.#changedMembers.add(member).size > this.#members.size)
      this.#dropListing();
  }

  #sizeError(bytes: number): SmaltiError | null {
    if (bytes <= this.maxBytes) return null;
    const text = `the mirror of ${toText(this.subject.key)} exceeds ${this.maxBytes} bytes: raise maxBytes, or use get instead of peek`;
    return new SmaltiError('OUT_OF_MEMORY', text);
  }
}

/**
 * The local copies that a client has opened with `mirror()`. Mirrors of the same collection share one copy.
 */
export class Mirrors {
  readonly #subscriptions: Subscriptions;
  readonly #clock: Clock;
  /** The local copies, keyed by collection type and key. */
  readonly #copies = new Map<string, CollectionCopy>();

  constructor(subscriptions: Subscriptions, clock: Clock) {
    this.#subscriptions = subscriptions;
    this.#clock = clock;
  }

  async open(subject: FeedSubject, options: Omit<MirrorOptions, keyof Call> & Call): Promise<LocalCopy> {
    const { signal, timeoutMs = DEFAULT_CALL_TIMEOUT_MS, maxBytes = DEFAULT_MAX_BYTES } = options;
    const clock = this.#clock;
    const name = `${subject.type} ${subject.key}`;
    const known = this.#copies.get(name);
    const copy = known?.failure === null ? known : new CollectionCopy(this.#subscriptions, subject);
    this.#copies.set(name, copy);
    copy.users++;
    copy.maxBytes = Math.max(copy.maxBytes, maxBytes);
    let isOpen = true;
    const close = (): void => {
      if (!isOpen) return;
      isOpen = false;
      if (--copy.users > 0) return;
      copy.feed.close();
      if (this.#copies.get(name) === copy) this.#copies.delete(name);
    };
    copy.update();
    const isOver = (): boolean => copy.at >= 0 || copy.failure !== null || signal?.aborted === true;
    const startedAt = clock.now();
    for (let leftMs = timeoutMs; leftMs > 0 && !isOver();) {
      await copy.changed.until(continuous(clock), isOver, leftMs, (wake) => onAbort([signal], wake));
      const { link } = this.#subscriptions;
      const isSlow = options.timeoutMs === undefined && link.slowFrameAt > startedAt;
      leftMs = isSlow ? defaultDeadline(link, startedAt) - clock.now() : 0;
    }
    if (copy.at < 0 || copy.failure !== null) {
      close();
      if (copy.failure !== null) throw copy.failure;
      if (signal?.aborted) throw abortedError();
      const text = `timed out after ${timeoutMs} ms waiting for the content of ${toText(subject.key)}`;
      throw new SmaltiError('TIMEOUT', text, { retryable: true });
    }
    return {
      get ageMs() {
        return clock.now() - copy.confirmedAt;
      },
      version: () => copy.version,
      changed: copy.changed.listen,
      read: () => copy.read(),
      close,
      [Symbol.dispose]: close,
    };
  }

  /** Must be called after each frame, and when the client has ended. */
  update(): void {
    const { link } = this.#subscriptions;
    for (const copy of this.#copies.values()) {
      copy.update();
      if (copy.failure === null && copy.at >= link.seen) copy.confirmedAt = link.confirmedAt;
    }
  }

  /** Returns true if every readable `mirror()` copy has applied the log up to this index. */
  haveApplied(index: number): boolean {
    for (const { at, failure } of this.#copies.values())
      if (at >= 0 && at < index && failure === null) return false;
    return true;
  }

  /** @throws SmaltiError `BAD_OPTION` if the key is not mirrored, or the error that has ended its mirror. */
  peek(query: KvQuery): KvResult {
    const key = 'key' in query ? query.key : '';
    const copy = this.#copies.get(`${mirrorTypeOf(query)} ${key}`);
    if (copy !== undefined && copy.at >= 0) return copy.peek(query as MirroredQuery);
    const text = `peek reads a local copy, but this client has no copy of ${toText(key)}: await mirror() first, or use get`;
    throw new SmaltiError('BAD_OPTION', text);
  }
}
