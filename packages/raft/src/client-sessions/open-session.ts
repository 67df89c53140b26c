import type { SessionKey } from '@smalti/core-internal';
import { REPLY_OVERHEAD } from '@smalti/core-internal';
import type { SessionReply } from './session-reply.ts';

/** The reply array is compacted once at least this many slots at its front hold dropped replies. */
const MIN_SWEEP_REPLIES = 64;

/** The state of one client session. */
export interface SessionState {
  readonly key: SessionKey;
  /** The index of the entry that opened the session. */
  readonly openedAt: number;
  /** The next sequence number to apply. */
  readonly next: number;
  /**
   * The time of the session's latest entry, on the clock by which sessions expire (session time). `usedAt` is
   * that entry's log index.
   */
  readonly used: number;
  readonly usedAt: number;
  /** The cached replies, oldest first, for consecutive sequence numbers that end at `next - 1`. */
  readonly replies: readonly SessionReply[];
  /** The size of the cached replies in bytes, including overhead. */
  readonly bytes: number;
}

/** A session in the table. */
export class OpenSession implements SessionState {
  readonly key: SessionKey;
  readonly openedAt: number;
  next = 1;
  used: number;
  usedAt: number;
  bytes = 0;
  /**
   * The copy-on-write generation: how many snapshots of the session table had been taken when this session
   * last changed.
   */
  era = 0;
  /** The neighbours in the LRU list. */
  before: OpenSession | null = null;
  after: OpenSession | null = null;
  #replies: (SessionReply | null)[] = [];
  /** Replies before this array index have been dropped. */
  #head = 0;

  constructor(key: SessionKey, openedAt: number, used: number, usedAt: number) {
    this.key = key;
    this.openedAt = openedAt;
    this.used = used;
    this.usedAt = usedAt;
  }

  get replies(): readonly SessionReply[] {
    return this.#replies.slice(this.#head) as SessionReply[];
  }

  /** Returns a copy of the current state. */
  copy(): SessionState {
    const { key, openedAt, next, used, usedAt, replies, bytes } = this;
    return { key, openedAt, next, used, usedAt, replies, bytes };
  }

  /** Returns the cached reply, or undefined if there is none. */
  replyTo(sequence: number): SessionReply | undefined {
    const at = this.#replies.length - (this.next - sequence);
    return at < this.#head ? undefined : (this.#replies[at] ?? undefined);
  }

  /**
   * Caches the reply for sequence number `next`, and increments `next`.
   * @returns the bytes added.
   */
  keep(reply: SessionReply): number {
    this.#replies.push(reply);
    this.next += 1;
    const more = reply.bytes.length + REPLY_OVERHEAD;
    this.bytes += more;
    return more;
  }

  /**
   * Drops the replies up to and including `sequence`.
   * @returns the bytes freed.
   */
  dropThrough(sequence: number): number {
    const kept = this.next - (this.#replies.length - this.#head);
    let less = 0;
    for (let number = kept; number <= sequence && number < this.next; number++) less += this.dropOldest();
    return less;
  }

  /**
   * Drops the oldest reply, which must exist.
   * @returns the bytes freed.
   */
  dropOldest(): number {
    const oldest = this.#replies[this.#head];
    this.#replies[this.#head] = null;
    this.#head += 1;
    if (this.#head === this.#replies.length) {
      this.#replies.length = 0;
      this.#head = 0;
    } else if (this.#head >= MIN_SWEEP_REPLIES && this.#head * 2 > this.#replies.length) {
      this.#replies = this.#replies.slice(this.#head);
      this.#head = 0;
    }
    const less = (oldest?.bytes.length ?? 0) + REPLY_OVERHEAD;
    this.bytes -= less;
    return less;
  }
}

/** A linked list of sessions, least recently used first. */
export class SessionLru {
  first: OpenSession | null = null;
  #last: OpenSession | null = null;

  /** Moves the session to the end, adding it if it is not in the list. */
  toEnd(session: OpenSession): void {
    if (this.#last === session) return;
    this.remove(session);
    session.before = this.#last;
    if (this.#last === null) this.first = session;
    else this.#last.after = session;
    this.#last = session;
  }

  remove(session: OpenSession): void {
    const { before, after } = session;
    if (before !== null) before.after = after;
    else if (this.first === session) this.first = after;
    if (after !== null) after.before = before;
    else if (this.#last === session) this.#last = before;
    session.before = null;
    session.after = null;
  }
}
