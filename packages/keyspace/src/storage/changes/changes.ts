import type { Type } from '../entries/types.ts';
import { type KvItem, textOf } from '../values/item.ts';
import { Fifo } from './fifo.ts';

/** One change to a key. */
export interface Change {
  /** The sequence number in this feed, starting at 1. Readers use it as their cursor. */
  readonly place: number;
  /** The index of the log entry that made the change. */
  readonly index: number;
  /**
   * The position of this change among all changes of its log entry, across all keys and starting at 0.
   * `index` and `ordinal` together identify the change, and are the same on every node.
   */
  readonly ordinal: number;
  /**
   * The collection member that changed: `''` for a list, whose elements have no names. Null if the whole key
   * changed.
   */
  readonly member: string | null;
  /**
   * The type of the collection whose member changed, or `string` if a string was stored. Null for other
   * changes to the whole key.
   */
  readonly type: Type | 'string' | null;
  /**
   * The new value. Null if the member was removed, or if the whole key changed and does not hold a string
   * now.
   */
  readonly item: KvItem | null;
}

type Position = Pick<Change, 'index' | 'ordinal'>;
type KeyChange = Change & { readonly key: string };

/** Bounds the changes that are retained for readers that lag behind. */
export interface ChangeLimits {
  readonly records: number;
  readonly bytes: number;
}

export const CHANGE_LIMITS: ChangeLimits = { records: 65_536, bytes: 16 * 1024 * 1024 };
/**
 * The limits of the change feed while no watcher has asked for changes yet. They are small, because the feed
 * keeps values in memory that the state has already dropped.
 */
export const RECENT_CHANGE_LIMITS: ChangeLimits = { records: 4_096, bytes: 1024 * 1024 };
/** The memory of a change record, excluding its member and value. */
const RECORD_OVERHEAD_BYTES = 128;

/** A subscriber to the changes of a key. */
interface Subscriber {
  readonly wake: () => void;
}

/** The changes of a transaction that may still be rolled back. */
interface UncommittedChanges {
  readonly changes: Pick<KeyChange, 'key' | 'member' | 'item' | 'type'>[];
  /** The number of changes at the start that the later ones will evict. Their values are not kept. */
  evicted: number;
  /** The memory of the other changes. */
  bytes: number;
}

/** The retained changes of one key. */
interface KeyHistory {
  readonly changes: Fifo<Change>;
  /** The sequence number (`place`) of the last change that was evicted. */
  lost: number;
  /**
   * An identity token for the key's current value. Null if it has not been requested since the last change.
   */
  state: object | null;
}

/**
 * A feed of the recent changes to a database. It is local to this node and not part of the replicated state.
 * A reader holds only a cursor, and gets `lost` if it falls too far behind. Subscribers are woken once per
 * turn of the event loop, regardless of how many changes that turn made.
 */
export class Changes {
  /** The limits may be raised at any time. */
  limits: ChangeLimits;
  /** All retained changes, in order. */
  readonly #retained = new Fifo<KeyChange>();
  /**
   * An index of `#retained` by key. It is updated only when it is read, because most changes are evicted
   * before any reader asks.
   */
  readonly #histories = new Map<string, KeyHistory>();
  /** The number of changes at the start of `#retained` that are in `#histories`. */
  #indexedCount = 0;
  readonly #subscribers = new Map<string, Set<Subscriber>>();
  readonly #keysToWake = new Set<string>();
  #sequence = 0;
  #bytes = 0;
  /**
   * The sequence number at which the feed started or the state was last replaced. Earlier cursors are invalid
   * for every key.
   */
  #startSequence = 0;
  /**
   * The newest change that the feed no longer retains. Its ordinal is infinite if the number of changes in
   * that entry is unknown.
   */
  #lastEvicted: Position;
  /** The position of the last change that was added. */
  readonly #lastPosition = { index: -1, ordinal: 0 };
  /**
   * The index of the last log entry that was applied before the state was replaced by a snapshot. The field
   * is reset to null when the next entry is applied, because that entry's index reveals the index of the new
   * state.
   */
  #replacedAtIndex: number | null = null;
  #isWakeScheduled = false;
  #uncommitted: UncommittedChanges | null = null;
  readonly #now: () => number;

  /** @param now returns the index of the entry that is being applied, or was applied last. */
  constructor(now: () => number, limits = CHANGE_LIMITS) {
    this.#now = now;
    this.#lastEvicted = { index: now(), ordinal: Number.POSITIVE_INFINITY };
    this.limits = limits;
  }

  /** The sequence number of the last change. */
  get place(): number {
    return this.#sequence;
  }

  /**
   * Returns the feed cursor (`place`) just after the given change, or after the whole log entry if no ordinal
   * is given. Returns null if a later change is no longer retained.
   */
  placeAfter(index: number, ordinal = Number.POSITIVE_INFINITY): number | null {
    this.#inferInstalledIndex();
    const isPassed = (each: Position): boolean => !isAfter(each, { index, ordinal });
    if (!isPassed(this.#lastEvicted)) return null;
    return this.#sequence - this.#retained.size + this.#retained.countWhile(isPassed);
  }

  /**
   * Returns the feed cursor from which a reader should resume. The reader has seen at least one of the
   * changes that log entry `index` made to the key. If the entry changed the key only once, the cursor is
   * after the entry. Otherwise the cursor is before the entry. Returns null if the changes needed to decide
   * this are no longer retained.
   */
  placeToResume(key: string, index: number): number | null {
    const after = this.placeAfter(index);
    if (after === null) return null;
    const changes = this.#indexedHistory(key)?.changes;
    const upTo = (last: number): number => changes?.countWhile((each) => each.index <= last) ?? 0;
    // Any of the entry's changes that are no longer retained may have affected this key.
    const unknown = this.#lastEvicted.index === index ? this.#lastEvicted.ordinal + 1 : 0;
    return unknown + upTo(index) - upTo(index - 1) <= 1 ? after : this.placeAfter(index, -1);
  }

  /**
   * Returns the first change to the key after the cursor `place`, or the newest change if `newest` is set.
   * Returns null if there is no such change, and `lost` if a change after the cursor has been evicted.
   */
  next(key: string, place: number, newest = false): Change | 'lost' | null {
    const trail = this.#indexedHistory(key);
    if (place < /* mark: first-kept-change */ this.#startSequence || place < (trail?.lost ?? 0))
      return 'lost';
    if (trail === undefined) return null;
    const { changes } = trail;
    const change = changes.at(newest ? changes.size - 1 : changes.countWhile((each) => each.place <= place));
    return change !== undefined && change.place > place ? change : null;
  }

  /**
   * Returns true if every change after `place` is retained, for all keys, so a reader that starts following
   * now has missed nothing.
   */
  keepsAllAfter(place: number): boolean {
    return place >= Math.max(this.#startSequence, this.#sequence - this.#retained.size);
  }

  /**
   * Returns an object whose identity stays the same until the followed key changes. Use it to cache data
   * derived from the key.
   */
  stateOf(key: string): object {
    const trail = this.#indexedHistory(key) ?? this.#ensureHistory(key);
    trail.state ??= {};
    return trail.state;
  }

  /**
   * Calls `wake` at the end of each event loop turn in which the key changed. Returns a function that
   * unsubscribes.
   */
  follow(key: string, wake: () => void): () => void {
    const subscriber = { wake };
    this.#subscribers.set(key, (this.#subscribers.get(key) ?? new Set<Subscriber>()).add(subscriber));
    return () => this.#unsubscribe(key, subscriber);
  }

  /** Records a change to the key: see {@link Change}. */
  add(key: string, member: string | null, item: KvItem | null, type: Change['type'] = null): void {
    if (this.#uncommitted !== null) {
      this.#bufferChange(this.#uncommitted, { key, member, item, type });
      return;
    }
    this.#inferInstalledIndex();
    const place = ++this.#sequence;
    const index = this.#now();
    const ordinal = index === this.#lastPosition.index ? this.#lastPosition.ordinal + 1 : 0;
    const change = { key, place, index, ordinal, member, type, item };
    this.#lastPosition.index = index;
    this.#lastPosition.ordinal = ordinal;
    this.#retained.add(change);
    this.#bytes += recordBytes(change);
    while (this.#retained.size > this.limits.records || this.#bytes > this.limits.bytes) this.#evictOldest();
    if (this.#hasSubscribers(key)) this.#scheduleWake(key);
  }

  /**
   * Until a watcher exists, a write with this many changes restarts the feed instead of being recorded. Such
   * a write would evict all other changes anyway, and collecting its changes could stall a node whose heap is
   * nearly full.
   */
  get maxPerWrite(): number {
    return this.limits === RECENT_CHANGE_LIMITS ? this.limits.records : Number.POSITIVE_INFINITY;
  }

  /** Buffers changes from now on, until {@link release} publishes or discards them. */
  hold(): void {
    this.#uncommitted = { changes: [], evicted: 0, bytes: 0 };
  }

  /**
   * A short transaction can write a long value many times, so the buffer keeps no more values than the feed
   * would.
   */
  #bufferChange(held: UncommittedChanges, change: UncommittedChanges['changes'][number]): void {
    const { changes } = held;
    changes.push(change);
    held.bytes += recordBytes(change);
    while (held.bytes > this.limits.bytes) {
      const oldest = changes[held.evicted] as typeof change;
      held.bytes -= recordBytes(oldest);
      changes[held.evicted++] = { ...oldest, item: null };
    }
    if (changes.length >= this.maxPerWrite) this.replaced();
  }

  release(counts: boolean): void {
    const held = this.#uncommitted;
    this.#uncommitted = null;
    if (held === null || !counts) return;
    for (const [i, { key, member, item, type }] of held.changes.entries()) {
      this.add(key, member, item, type);
      if (i < held.evicted) while (this.#retained.size > 0) this.#evictOldest();
    }
  }

  /** Records that the whole state was replaced, so all subscribers must read it again. */
  replaced(): void {
    if (this.#uncommitted !== null) this.hold();
    while (this.#retained.size > 0) this.#evictOldest();
    for (const trail of this.#histories.values()) trail.state = null;
    this.#startSequence = ++this.#sequence;
    this.#replacedAtIndex = this.#now();
    // A repair can apply the last entry again. If an entry itself replaces the state, no reader gets any of
    // its changes.
    this.#lastPosition.index = -1;
    this.#lastEvicted = { index: Number.POSITIVE_INFINITY, ordinal: Number.POSITIVE_INFINITY };
    for (const key of this.#subscribers.keys()) this.#scheduleWake(key);
  }

  /**
   * Infers the log index of a newly installed state. That index is one less than the index of the next entry
   * that is applied.
   */
  #inferInstalledIndex(): void {
    if (this.#replacedAtIndex === null) return;
    const now = this.#now();
    if (this.#replacedAtIndex === now) return;
    this.#replacedAtIndex = null;
    this.#lastEvicted = { index: now - 1, ordinal: Number.POSITIVE_INFINITY };
  }

  #ensureHistory(key: string): KeyHistory {
    const trail = this.#histories.get(key) ?? { changes: new Fifo<Change>(), lost: 0, state: null };
    this.#histories.set(key, trail);
    return trail;
  }

  /** Brings the index up to date, and returns the key's retained changes. */
  #indexedHistory(key: string): KeyHistory | undefined {
    while (this.#indexedCount < this.#retained.size) {
      const change = this.#retained.at(this.#indexedCount++) as KeyChange;
      const trail = this.#ensureHistory(change.key);
      trail.changes.add(change);
      trail.state = null;
    }
    return this.#histories.get(key);
  }

  /** The size check saves hashing every written key on a node without subscribers. */
  #hasSubscribers(key: string): boolean {
    return this.#subscribers.size > 0 && this.#subscribers.has(key);
  }

  /** Evicts the oldest change. */
  #evictOldest(): void {
    const change = this.#retained.shift() as KeyChange;
    const { key, index, ordinal } = change;
    this.#bytes -= recordBytes(change);
    // `#lastEvicted` never moves back: an entry that has replaced the state stays lost as a whole, because
    // its ordinals differ between nodes.
    if (/* mark: lost-moves-forward */ isAfter(change, this.#lastEvicted))
      this.#lastEvicted = { index, ordinal };
    const hasTrail = this.#histories.size > 0 && this.#histories.has(key);
    if (!hasTrail && !this.#hasSubscribers(key)) return;
    const trail = this.#ensureHistory(key);
    if (this.#indexedCount > 0) {
      this.#indexedCount -= 1;
      trail.changes.shift();
    } else trail.state = null;
    trail.lost = change.place;
    this.#dropIfUnused(key);
  }

  /**
   * Drops the key's change list if it is empty, unless a subscriber needs the list to detect evicted changes.
   * New readers start after all evicted changes.
   */
  #dropIfUnused(key: string): void {
    if (this.#histories.get(key)?.changes.size === 0 && !this.#subscribers.has(key))
      this.#histories.delete(key);
  }

  #unsubscribe(key: string, subscriber: Subscriber): void {
    const all = this.#subscribers.get(key);
    if (all?.delete(subscriber) !== true || all.size > 0) return;
    this.#subscribers.delete(key);
    this.#dropIfUnused(key);
  }

  #scheduleWake(key: string): void {
    this.#keysToWake.add(key);
    if (this.#isWakeScheduled) return;
    this.#isWakeScheduled = true;
    // Wake subscribers after the synchronous work of this event loop turn, such as applying a batch of
    // entries.
    void Promise.resolve().then(() => this.#wakeSubscribers());
  }

  #wakeSubscribers(): void {
    const keys = [...this.#keysToWake];
    this.#keysToWake.clear();
    this.#isWakeScheduled = false;
    // A subscriber that unsubscribes during this loop is not called.
    for (const key of keys) for (const { wake } of this.#subscribers.get(key) ?? []) wake();
  }
}

function isAfter(a: Position, b: Position): boolean {
  return a.index > b.index || (a.index === b.index && a.ordinal > b.ordinal);
}

function recordBytes({ member, item }: Pick<Change, 'member' | 'item'>): number {
  return RECORD_OVERHEAD_BYTES + (member?.length ?? 0) + (item === null ? 0 : textOf(item).length);
}
