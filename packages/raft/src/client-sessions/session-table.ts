import { invariant } from '@smalti/core';
import type { SessionKey } from '@smalti/core-internal';
import {
  MAX_REPLY_BYTES,
  MAX_SESSION_REPLY_BYTES,
  MAX_SESSIONS,
  SESSION_IDLE_MS,
  SESSION_STEP_MS,
} from '@smalti/core-internal';
import type { SessionPlace } from '../formats/command-envelope.ts';
import { OpenSession, SessionLru, type SessionState } from './open-session.ts';
import { SessionCapture } from './session-capture.ts';
import type { SessionTableHead } from './session-head.ts';
import { SessionPreview } from './session-preview.ts';
import type { SessionReply } from './session-reply.ts';

/** The headroom freed when replies exceed their limit, so that eviction does not run for every command. */
const FREED_REPLY_BYTES = MAX_REPLY_BYTES / 8;

/** The table's decision on a sequence number of a session. */
export type SessionVerdict =
  /** This is the next sequence number: apply the command now, then call `answer`. */
  | { readonly type: 'next' }
  /** The session exists, and nothing is to be applied. This is the verdict for sequence number 0. */
  | { readonly type: 'open' }
  /** The sequence number is a duplicate, and this is its cached reply. */
  | { readonly type: 'replied'; readonly reply: SessionReply }
  /** The sequence number is a duplicate, and its reply has been dropped. */
  | { readonly type: 'gone' }
  /** Lower sequence numbers are missing. The command is not applied, and its number stays unused. */
  | { readonly type: 'out-of-order'; readonly next: number }
  /** The session was never opened, was closed, or has expired. */
  | { readonly type: 'unknown' };

const NEXT_VERDICT: SessionVerdict = { type: 'next' };
const OPEN_VERDICT: SessionVerdict = { type: 'open' };
const GONE_VERDICT: SessionVerdict = { type: 'gone' };
const UNKNOWN_VERDICT: SessionVerdict = { type: 'unknown' };

function classifySequence(session: OpenSession, sequence: number): SessionVerdict {
  if (sequence === 0) return OPEN_VERDICT;
  if (sequence === session.next) return NEXT_VERDICT;
  if (sequence > session.next) return { type: 'out-of-order', next: session.next };
  const reply = session.replyTo(sequence);
  return reply === undefined ? GONE_VERDICT : { type: 'replied', reply };
}

function shardOf(key: SessionKey): number {
  return key.charCodeAt(0) >> 8;
}

/**
 * The client sessions of a group. They make a command take effect once, however many entries contain it (Raft
 * thesis §6.3). The table is replicated state: it depends only on the log, so it is equal on all replicas.
 *
 * A late duplicate of a session's first command must not reopen the session after it has expired, or the
 * command would apply twice. The first command carries the log index that its client had applied. That index
 * is below the index at which the session opened. `floor` is the highest opening index of any expired or
 * evicted session. A first command whose index is below `floor` may be such a duplicate, and opens no
 * session.
 */
export class SessionTable {
  readonly #sessions = new Map<SessionKey, OpenSession>();
  /**
   * The sessions, sharded by the first byte of their random keys, so that a snapshot of the table need not
   * sort all of them at once.
   */
  readonly #shards: (Set<OpenSession> | undefined)[] = [];
  readonly #lru = new SessionLru();
  #time: number;
  #lastStamp: number;
  #minOpenedAt: number;
  #bytes = 0;
  /** The copy-on-write generation: the number of table snapshots taken so far. */
  #generation = 0;
  /** The table snapshots that have not been released. */
  #captures: readonly SessionCapture[] = [];

  constructor(
    head: SessionTableHead = { time: 0, stamp: 0, floor: 0 },
    sessions: Iterable<OpenSession> = [],
  ) {
    this.#time = head.time;
    this.#lastStamp = head.stamp;
    this.#minOpenedAt = head.floor;
    for (const session of sessions) this.#add(session);
  }

  /** The number of open client sessions. */
  get size(): number {
    return this.#sessions.size;
  }

  /** The size of all cached replies in bytes, including overhead. */
  get replyBytes(): number {
    return this.#bytes;
  }

  /** The table's current state, without its sessions. */
  get head(): SessionTableHead {
    return { time: this.#time, stamp: this.#lastStamp, floor: this.#minOpenedAt };
  }

  /** Returns the session, or undefined if it does not exist. */
  get(key: SessionKey): SessionState | undefined {
    return this.#sessions.get(key);
  }

  /**
   * Takes a snapshot of the table as checkpoint items, in constant time. Equal tables give equal items,
   * whatever their history. The runtime calls this at a checkpoint marker entry, and must release the
   * snapshot.
   */
  capture(): SessionCapture {
    const capture = new SessionCapture({
      head: this.head,
      era: this.#generation,
      sessions: this.#sessions,
      shards: this.#shards,
      released: (over) => {
        this.#captures = this.#captures.filter((other) => other !== over);
      },
    });
    this.#captures = [...this.#captures, capture];
    this.#generation += 1;
    return capture;
  }

  /**
   * Returns the verdict that {@link take} would give for an entry that does not open a session. Changes
   * nothing.
   */
  look(key: SessionKey, sequence: number): SessionVerdict {
    const session = this.#sessions.get(key);
    return session === undefined ? UNKNOWN_VERDICT : classifySequence(session, sequence);
  }

  /**
   * Returns a preview, which predicts this table's verdicts for further entries that all have the timestamp
   * `stamp`. The preview is valid until the table changes.
   */
  preview(stamp: number): SessionPreview {
    const time = this.#time + Math.min(stamp - this.#lastStamp, SESSION_STEP_MS);
    return new SessionPreview({
      sessions: this.#sessions,
      leastRecentlyUsed: this.#lru.first,
      floor: this.#minOpenedAt,
      time,
    });
  }

  /**
   * Decides what to do with the entry at `index`, whose group time is `stamp`. Call it once for each entry
   * that has a session sequence number. After the verdict `next`, apply the entry and call {@link answer}
   * before any other method.
   */
  take(place: SessionPlace, index: number, stamp: number): SessionVerdict {
    this.#advanceTime(stamp);
    const session = this.#sessions.get(place.session) ?? this.#openSession(place, index);
    if (session === null) return UNKNOWN_VERDICT;
    this.#saveForCaptures(session);
    session.used = this.#time;
    session.usedAt = index;
    this.#lru.toEnd(session);
    this.#bytes -= session.dropThrough(place.through);
    return classifySequence(session, place.sequence);
  }

  /** Caches the reply to the sequence number for which {@link take} has just returned `next`. */
  answer(key: SessionKey, reply: SessionReply): void {
    const session = this.#sessions.get(key);
    invariant(session !== undefined, 'the most recently used session exists');
    this.#saveForCaptures(session);
    this.#bytes += session.keep(reply);
    while (session.bytes > MAX_SESSION_REPLY_BYTES) this.#bytes -= session.dropOldest();
    if (this.#bytes > MAX_REPLY_BYTES) this.#freeReplies(MAX_REPLY_BYTES - FREED_REPLY_BYTES);
  }

  /**
   * Closes a session. The client guarantees that no duplicate of the session's commands is still in flight.
   */
  close(key: SessionKey, stamp: number): void {
    this.#advanceTime(stamp);
    const session = this.#sessions.get(key);
    if (session !== undefined) this.#remove(session);
  }

  /** Copies a session into the unreleased table snapshots before the session changes. */
  #saveForCaptures(session: OpenSession): void {
    const { era } = session;
    if (era === this.#generation) return;
    session.era = this.#generation;
    const captures = this.#captures.filter((capture) => capture.era >= era);
    if (captures.length === 0) return;
    const copy = session.copy();
    for (const capture of captures) capture.save(shardOf(session.key), copy);
  }

  #advanceTime(stamp: number): void {
    this.#time += Math.min(stamp - this.#lastStamp, SESSION_STEP_MS);
    this.#lastStamp = stamp;
    for (let idle = this.#lru.first; idle !== null; idle = this.#lru.first) {
      if (this.#time - idle.used <= SESSION_IDLE_MS) return;
      this.#evict(idle);
    }
  }

  #openSession({ session, opening }: SessionPlace, index: number): OpenSession | null {
    if (opening === null || opening < this.#minOpenedAt) return null;
    if (this.#sessions.size >= MAX_SESSIONS && this.#lru.first !== null) this.#evict(this.#lru.first);
    const begun = new OpenSession(session, index, this.#time, index);
    begun.era = this.#generation;
    this.#add(begun);
    return begun;
  }

  #add(session: OpenSession): void {
    this.#sessions.set(session.key, session);
    const shard = shardOf(session.key);
    this.#shards[shard] ??= new Set();
    this.#shards[shard].add(session);
    this.#lru.toEnd(session);
    this.#bytes += session.bytes;
  }

  #evict(session: OpenSession): void {
    this.#minOpenedAt = Math.max(this.#minOpenedAt, session.openedAt);
    this.#remove(session);
  }

  #remove(session: OpenSession): void {
    this.#saveForCaptures(session);
    this.#sessions.delete(session.key);
    this.#shards[shardOf(session.key)]?.delete(session);
    this.#lru.remove(session);
    this.#bytes -= session.bytes;
  }

  #freeReplies(downTo: number): void {
    for (let session = this.#lru.first; session !== null; session = session.after) {
      if (session.bytes > 0) this.#saveForCaptures(session);
      while (session.bytes > 0 && this.#bytes > downTo) this.#bytes -= session.dropOldest();
      if (this.#bytes <= downTo) return;
    }
  }
}
