import type { Type } from '../entries/types.ts';
import { type KvItem, textOf } from '../machine/item.ts';
import { Fifo } from './fifo.ts';

/** What happened at a key. */
export interface Change {
  /** Counts all changes from 1 on: a place to read on from. */
  readonly place: number;
  /** Of the entry of the log that did it. */
  readonly index: number;
  /** Counts the changes of that log entry from 0, across all keys. With `index` it names the change, and is the same on every node. */
  readonly ordinal: number;
  /** The entry of a collection that was changed: `''` for a list, whose entries have no names. Null for the key as a whole. */
  readonly member: string | null;
  /** Of the collection whose entry was changed, or `string` where one was put. Null for the key as a whole otherwise. */
  readonly type: Type | 'string' | null;
  /** What is there now: of a key as a whole a string, or null for anything else. Null for an entry that is gone. */
  readonly item: KvItem | null;
}

type Position = Pick<Change, 'index' | 'ordinal'>;

/** Of changes that are kept, at most, so that readers can be behind. */
export interface ChangeLimits {
  readonly records: number;
  readonly bytes: number;
}

export const CHANGE_LIMITS: ChangeLimits = { records: 65_536, bytes: 16 * 1024 * 1024 };
/** The limits while no watcher has asked for changes yet. They are small, because the feed keeps values that the state has dropped. */
export const RECENT_CHANGE_LIMITS: ChangeLimits = { records: 4_096, bytes: 1024 * 1024 };
/** Of a change besides what it has of the state. */
const RECORD_BYTES = 128;

/** Somebody who wants to know when something changes at a key. */
interface Follower {
  readonly wake: () => void;
  /** What it waits for in a line, of which only the first is woken; null for who watches whatever happens. */
  readonly type: Type | null;
}

/** The changes of a key that are kept. */
interface Trail {
  readonly changes: Fifo<Change>;
  /** The place of the last one that is kept no more. */
  lost: number;
  /** Stands for what the key holds until that changes; null if nobody has asked for it since. */
  state: object | null;
}

/**
 * The last changes of a database, for who is on this node: it is no part of the state. Who reads holds a place and nothing else;
 * who has fallen too far behind is told so. Followers are woken once a turn of the event loop, however much was changed in it.
 */
export class Changes {
  /** They may be raised at any time. */
  limits: ChangeLimits;
  readonly #holds: (key: string, type: Type) => boolean;
  readonly #trails = new Map<string, Trail>();
  /** The keys and positions of all changes that are kept, in order. */
  readonly #order = new Fifo<Position & { readonly key: string }>();
  readonly #followers = new Map<string, Set<Follower>>();
  readonly #touched = new Set<string>();
  #place = 0;
  #bytes = 0;
  /** The last change before which nothing can be told of any key: what was before this, or the state was replaced. */
  #begun = 0;
  /** The last change that is not kept. Its ordinal is infinite if the number of changes in that entry is unknown. */
  #lost: Position;
  /** The last change that was added. */
  #last: Position = { index: -1, ordinal: 0 };
  /** The last entry before the state was replaced; null once the next has come, which tells what was in the new one. */
  #replacedAt: number | null = null;
  #waking = false;
  /** What happened, and may not count. */
  #held: Parameters<Changes['add']>[] | null = null;
  readonly #now: () => number;

  /**
   * @param now returns the index of the entry that is being applied, or was applied last.
   * @param holds returns whether a collection of that type is at the key.
   */
  constructor(now: () => number, holds: (key: string, type: Type) => boolean, limits = CHANGE_LIMITS) {
    this.#now = now;
    this.#lost = { index: now(), ordinal: Number.POSITIVE_INFINITY };
    this.#holds = holds;
    this.limits = limits;
  }

  /** Of the last change. */
  get place(): number {
    return this.#place;
  }

  /** Returns the place after a change, or after the whole log entry if no ordinal is given. Null if a later change is not kept. */
  placeAfter(index: number, ordinal = Number.POSITIVE_INFINITY): number | null {
    this.#lookForNext();
    const isPassed = (each: Position): boolean =>
      each.index < index || (each.index === index && each.ordinal <= ordinal);
    if (!isPassed(this.#lost)) return null;
    return this.#place - this.#order.size + this.#order.countWhile(isPassed);
  }

  /**
   * Returns the place to resume from for a reader that has seen at least one change of a log entry at the key: after the entry if that was its
   * only change there, and otherwise before it. Null if the changes that decide this are not kept.
   */
  placeToResume(key: string, index: number): number | null {
    const after = this.placeAfter(index);
    if (after === null) return null;
    const changes = this.#trails.get(key)?.changes;
    const upTo = (last: number): number => changes?.countWhile((each) => each.index <= last) ?? 0;
    // Any of the entry's changes that are not kept may have been at this key.
    const unknown = this.#lost.index === index ? this.#lost.ordinal + 1 : 0;
    return unknown + upTo(index) - upTo(index - 1) <= 1 ? after : this.placeAfter(index, -1);
  }

  /**
   * What happened at the key after that place: the first thing, or the newest. Null if nothing has, `lost` if something of it is kept
   * no more.
   */
  next(key: string, place: number, newest = false): Change | 'lost' | null {
    const trail = this.#trails.get(key);
    if (place < this.#begun || place < (trail?.lost ?? 0)) return 'lost';
    if (trail === undefined) return null;
    const { changes } = trail;
    const change = changes.at(newest ? changes.size - 1 : changes.countWhile((each) => each.place <= place));
    return change !== undefined && change.place > place ? change : null;
  }

  /** True if all is kept that has happened after that place, wherever: so who was not following until now has missed nothing. */
  keepsAllAfter(place: number): boolean {
    return place >= Math.max(this.#begun, this.#place - this.#order.size);
  }

  /** The same object as long as nothing happens at a key that somebody follows: for what one has made of all that it holds. */
  stateOf(key: string): object {
    const trail = this.#trailOf(key);
    trail.state ??= {};
    return trail.state;
  }

  /** Calls at the end of each turn in which something happened at the key, until the call that it gives is made. */
  follow(key: string, wake: () => void): () => void {
    return this.#join([key], { wake, type: null });
  }

  /**
   * Stands in line for something of that type at one of the keys. Whoever is the first at a key is called when something is there:
   * at the end of a turn in which it came, or in which another before it left. Whoever looks and finds nothing stays where it is.
   *
   * @returns leaves the line.
   */
  wait(keys: readonly string[], type: Type, wake: () => void): () => void {
    return this.#join(keys, { wake, type });
  }

  /** Something was done at the key: see {@link Change}. */
  add(key: string, member: string | null, item: KvItem | null, type: Change['type'] = null): void {
    if (this.#held !== null) {
      this.#held.push([key, member, item, type]);
      return;
    }
    this.#lookForNext();
    const [place, index] = [++this.#place, this.#now()];
    const ordinal = index === this.#last.index ? this.#last.ordinal + 1 : 0;
    const trail = this.#trailOf(key);
    const change = { place, index, ordinal, member, type, item };
    trail.changes.add(change);
    trail.state = null;
    const position = { key, index, ordinal };
    this.#last = position;
    this.#order.add(position);
    this.#bytes += bytesOf(change);
    while (this.#order.size > this.limits.records || this.#bytes > this.limits.bytes) this.#drop();
    if (this.#followers.has(key)) this.#touch(key);
  }

  /** What is added from now on is told only if {@link release} says so. */
  hold(): void {
    this.#held = [];
  }

  release(counts: boolean): void {
    const held = this.#held ?? [];
    this.#held = null;
    if (counts) for (const each of held) this.add(...each);
  }

  /** All is another than before: whoever follows has to look at it anew. */
  replaced(): void {
    if (this.#held !== null) this.#held = [];
    while (this.#order.size > 0) this.#drop();
    for (const trail of this.#trails.values()) trail.state = null;
    this.#begun = ++this.#place;
    this.#replacedAt = this.#now();
    this.#lost = { index: Number.POSITIVE_INFINITY, ordinal: Number.POSITIVE_INFINITY };
    for (const key of this.#followers.keys()) this.#touch(key);
  }

  /** What replaced the state is of the entry before the next one that is applied. */
  #lookForNext(): void {
    const now = this.#now();
    if (this.#replacedAt === null || this.#replacedAt === now) return;
    this.#replacedAt = null;
    this.#lost = { index: now - 1, ordinal: Number.POSITIVE_INFINITY };
  }

  #trailOf(key: string): Trail {
    const trail = this.#trails.get(key) ?? { changes: new Fifo<Change>(), lost: 0, state: null };
    this.#trails.set(key, trail);
    return trail;
  }

  #drop(): void {
    const first = this.#order.shift();
    const trail = first === undefined ? undefined : this.#trails.get(first.key);
    const change = trail?.changes.shift();
    if (first === undefined || trail === undefined || change === undefined) return;
    this.#bytes -= bytesOf(change);
    this.#lost = first;
    trail.lost = change.place;
    this.#forget(first.key);
  }

  /** Whoever follows a key has to know what is lost of it; others begin behind all that is. */
  #forget(key: string): void {
    if (this.#trails.get(key)?.changes.size === 0 && !this.#followers.has(key)) this.#trails.delete(key);
  }

  #join(keys: readonly string[], follower: Follower): () => void {
    for (const key of keys) {
      const all = this.#followers.get(key) ?? new Set();
      this.#followers.set(key, all.add(follower));
    }
    return () => {
      for (const key of keys) this.#leave(key, follower);
    };
  }

  #leave(key: string, follower: Follower): void {
    const all = this.#followers.get(key);
    if (all?.delete(follower) !== true) return;
    // It may have left something for the next in line.
    if (all.size > 0) {
      if (follower.type !== null) this.#touch(key);
      return;
    }
    this.#followers.delete(key);
    this.#forget(key);
  }

  #touch(key: string): void {
    this.#touched.add(key);
    if (this.#waking) return;
    this.#waking = true;
    // Once all is done that this turn of the event loop does at once, such as applying many entries.
    void Promise.resolve().then(() => this.#wake());
  }

  #wake(): void {
    const keys = [...this.#touched];
    this.#touched.clear();
    this.#waking = false;
    for (const key of keys) {
      const served = new Set<Type>();
      // Who leaves meanwhile is called no more.
      for (const { type, wake } of this.#followers.get(key) ?? []) {
        if (type !== null) {
          if (served.has(type)) continue;
          served.add(type);
          if (!this.#holds(key, type)) continue;
        }
        wake();
      }
    }
  }
}

function bytesOf({ member, item }: Change): number {
  return RECORD_BYTES + (member?.length ?? 0) + (item === null ? 0 : textOf(item).length);
}
