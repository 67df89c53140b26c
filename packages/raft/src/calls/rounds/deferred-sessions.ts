import { EntryKind } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { SessionKey } from '@smalti/core-internal';

const EMPTY_DRAFT: EntryDraft = { kind: EntryKind.empty, payload: new Uint8Array(0) };
/** The memory that a deferred envelope needs in addition to its bytes. */
const OVERHEAD_BYTES = 256;

/** An envelope that the leader has accepted, but not yet appended. */
export interface DeferredEnvelope {
  readonly payload: Uint8Array;
  /** The monotonic time at which it was deferred. */
  readonly since: number;
}

/** The envelopes of one session, from `head` on. Those before it have been taken. */
interface Queue {
  readonly envelopes: (DeferredEnvelope | undefined)[];
  head: number;
  bytes: number;
}

/**
 * Records that an envelope of this session was deferred or taken, for the entry at position `at` of a
 * proposal.
 */
export interface DeferralChange {
  readonly type: 'defer' | 'take';
  readonly session: SessionKey;
  readonly at: number;
}

/**
 * Holds the commands that must wait on a leader, and the later envelopes of their client sessions, so that
 * other sessions need not wait for them. A session's envelopes leave in the order in which they were
 * deferred.
 *
 * The *sender* of an envelope is the member that has queued or forwarded it. It derives the log index of each
 * envelope from that of its batch, so an empty entry takes the place of a deferred one. A sender resends its
 * deferred envelopes only to the next leader, like all that are not applied.
 */
export class DeferredSessions {
  readonly #now: () => number;
  readonly #queues = new Map<SessionKey, Queue>();
  #bytes = 0;
  #changes: DeferralChange[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  /** The number of sessions. A session that a proposal has emptied counts until that proposal ends. */
  get size(): number {
    return this.#queues.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  sessions(): Iterable<SessionKey> {
    return this.#queues.keys();
  }

  /** Returns the session with the most bytes. */
  largest(): SessionKey | undefined {
    let largest: [SessionKey, Queue] | undefined;
    for (const each of this.#queues) if (each[1].bytes > (largest?.[1].bytes ?? 0)) largest = each;
    return largest?.[0];
  }

  /** Returns the next envelope of a session, or undefined if the session is not deferred. */
  first(session: SessionKey): DeferredEnvelope | undefined {
    const queue = this.#queues.get(session);
    return queue?.envelopes[queue.head];
  }

  /** Defers an envelope, and adds the draft of its empty entry. */
  defer(drafts: EntryDraft[], session: SessionKey, payload: Uint8Array): void {
    const queue = this.#queues.get(session) ?? { envelopes: [], head: 0, bytes: 0 };
    this.#queues.set(session, queue);
    // A small payload may be a view of a large buffer.
    queue.envelopes.push({ payload: new Uint8Array(payload), since: this.#now() });
    this.#count(queue, queue.envelopes.at(-1), 1);
    this.#changes.push({ type: 'defer', session, at: drafts.length });
    drafts.push(EMPTY_DRAFT);
  }

  /** Takes the {@link first} envelope of a session, for the draft at position `at`. */
  take(session: SessionKey, at: number): void {
    const queue = this.#queues.get(session) as Queue;
    this.#count(queue, queue.envelopes[queue.head++], -1);
    this.#changes.push({ type: 'take', session, at });
  }

  /**
   * Ends a proposal whose first `appended` drafts are in the log, and returns their changes. The other
   * changes are undone. A new envelope then returns to its sender's queue, and an older one stays deferred.
   */
  endProposal(appended: number): readonly DeferralChange[] {
    const changes = this.#changes;
    this.#changes = [];
    for (const { type, session, at } of [...changes].reverse()) {
      if (at < /* mark: appended-drafts */ appended) continue;
      const queue = this.#queues.get(session) as Queue;
      if (type === 'defer') this.#count(queue, queue.envelopes.pop(), -1);
      else this.#count(queue, queue.envelopes[--queue.head], 1);
    }
    for (const { session } of changes) this.#dropTaken(session);
    return changes.filter(({ at }) => at < appended);
  }

  clear(): void {
    this.#queues.clear();
    this.#bytes = 0;
    this.#changes = [];
  }

  #count(queue: Queue, envelope: DeferredEnvelope | undefined, sign: 1 | -1): void {
    const bytes = sign * ((envelope as DeferredEnvelope).payload.length + OVERHEAD_BYTES);
    queue.bytes += bytes;
    this.#bytes += bytes;
  }

  #dropTaken(session: SessionKey): void {
    const queue = this.#queues.get(session);
    if (queue === undefined) return;
    const { envelopes, head } = queue;
    for (let at = head - 1; envelopes[at] !== undefined; at--) envelopes[at] = undefined;
    if (head === envelopes.length) this.#queues.delete(session);
    else if (2 * head > envelopes.length) queue.head -= envelopes.splice(0, head).length;
  }
}
