import { EntryKind } from '@smalti/core';
import type { SessionKey } from '@smalti/core/client-session';
import { decodeEnvelope, type EntryDraft } from '@smalti/core/internal';
import { MAX_BATCH_BYTES } from '../../api/defaults.ts';
import type { Capacity } from '../backlog.ts';
import type { PreparedRound } from './prepared-round.ts';

const EMPTY_DRAFT: EntryDraft = { kind: EntryKind.empty, payload: new Uint8Array(0) };
/** The memory that a parked envelope needs in addition to its bytes. */
const OVERHEAD_BYTES = 256;

/** An envelope that the leader has accepted, but not yet appended. */
export interface ParkedEnvelope {
  readonly payload: Uint8Array;
  /** The monotonic time at which it was parked. */
  readonly since: number;
}

interface State {
  /** The envelopes of each session, in order. No list is empty. */
  readonly queues: Map<SessionKey, ParkedEnvelope[]>;
  /** The sessions whose first envelope is a slow command, in the order in which those commands will run. */
  readonly slow: Set<SessionKey>;
  bytes: number;
}

/**
 * Holds a leader's slow commands, and the later envelopes of their client sessions, so that other sessions need not wait for them. An empty
 * entry takes the place of each parked envelope in its proposal, so senders count entries as usual. Senders resend parked envelopes to the
 * next leader, as they do with all that are not applied.
 */
export class ParkedSessions {
  readonly #now: () => number;
  readonly #mustSplit: (payload: Uint8Array) => boolean;
  #state = emptyState();
  /** The state before the current proposal, if that proposal has changed it. */
  #stateBeforeProposal: State | null = null;

  constructor(now: () => number, mustSplit: (payload: Uint8Array) => boolean) {
    this.#now = now;
    this.#mustSplit = mustSplit;
  }

  get isEmpty(): boolean {
    return this.#state.queues.size === 0;
  }

  get bytes(): number {
    return this.#state.bytes;
  }

  /** True if a session's envelopes no longer wait for a slow command. */
  get hasReleased(): boolean {
    return this.#state.queues.size > this.#state.slow.size;
  }

  /** The slow command that runs next, or undefined. */
  get nextSlow(): ParkedEnvelope | undefined {
    const [session] = this.#state.slow;
    return session === undefined ? undefined : this.#state.queues.get(session)?.[0];
  }

  /** Returns the entry for a new envelope, or null if the round cannot take it. */
  draftOrPark(payload: Uint8Array, round: PreparedRound): EntryDraft | null {
    if (!this.isEmpty) {
      const envelope = decodeEnvelope(payload);
      if (envelope.type !== 'plain' && /* mark: session-is-parked */ this.#state.queues.has(envelope.session))
        return this.#park(envelope.session, payload, round);
    }
    const prepared = this.#prepare(payload, round);
    if (prepared instanceof Uint8Array) return { kind: EntryKind.command, payload: prepared };
    // More slow commands may follow, and finding each takes a round. Commands that need no round must not wait behind them.
    if (prepared === null && /* mark: queue-waits-for-round */ !this.#state.slow.size) return null;
    const { session } = decodeEnvelope(payload) as { readonly session: SessionKey };
    if (prepared === 'slow') this.#stateForUpdate().slow.add(session);
    return this.#park(session, payload, round);
  }

  /** Adds the entries of the envelopes that no longer wait for a slow command, as far as the round and `capacity` allow. */
  drain(drafts: EntryDraft[], round: PreparedRound, capacity: Capacity): void {
    if (!this.hasReleased) return;
    const { queues, slow } = this.#stateForUpdate();
    let bytesLeft = Math.min(MAX_BATCH_BYTES, capacity.bytes);
    for (const [session, queue] of queues) {
      if (slow.has(session)) continue;
      let taken = 0;
      for (const { payload } of queue) {
        if ((bytesLeft <= 0 || drafts.length >= capacity.entries) && !continuesRun(payload)) break;
        const prepared = this.#prepare(payload, round);
        if (prepared === 'slow') slow.add(session);
        if (prepared === 'slow' || prepared === null) break;
        drafts.push({ kind: EntryKind.command, payload: prepared });
        bytesLeft -= prepared.length;
        taken += 1;
      }
      this.#remove(session, taken);
    }
  }

  /**
   * Ends a proposal. If the proposal was refused, its envelopes are queued again, so they must not stay parked. Returns true if the
   * proposal has found a slow command.
   */
  endProposal(isAppended: boolean): boolean {
    const before = this.#stateBeforeProposal ?? this.#state;
    this.#stateBeforeProposal = null;
    if (!isAppended) this.#state = before;
    return this.#state.slow.size > before.slow.size;
  }

  /** Removes {@link nextSlow}, which has been appended. */
  removeSlow(): void {
    const [session] = this.#state.slow;
    if (session === undefined) return;
    this.#state.slow.delete(session);
    this.#remove(session, 1);
  }

  clear(): void {
    this.#state = emptyState();
    this.#stateBeforeProposal = null;
  }

  #prepare(payload: Uint8Array, round: PreparedRound): Uint8Array | null | 'slow' {
    return this.#mustSplit(payload) ? 'slow' : round.next(payload);
  }

  #park(session: SessionKey, payload: Uint8Array, round: PreparedRound): EntryDraft {
    const state = this.#stateForUpdate();
    const queue = state.queues.get(session) ?? [];
    // A small payload may be a view of a large buffer.
    queue.push({ payload: new Uint8Array(payload), since: this.#now() });
    state.queues.set(session, queue);
    state.bytes += payload.length + OVERHEAD_BYTES;
    round.skip();
    return EMPTY_DRAFT;
  }

  #remove(session: SessionKey, count: number): void {
    const state = this.#state;
    const queue = state.queues.get(session) ?? [];
    for (const { payload } of queue.splice(0, count)) state.bytes -= payload.length + OVERHEAD_BYTES;
    if (queue.length === 0) state.queues.delete(session);
  }

  /** Returns the state, for a change that {@link endProposal} can undo. */
  #stateForUpdate(): State {
    const { queues, slow, bytes } = this.#state;
    this.#stateBeforeProposal ??= {
      queues: new Map([...queues].map(([key, queue]) => [key, [...queue]])),
      slow: new Set(slow),
      bytes,
    };
    return this.#state;
  }
}

function emptyState(): State {
  return { queues: new Map(), slow: new Set(), bytes: 0 };
}

/** An atomic run must be proposed at once. */
function continuesRun(payload: Uint8Array): boolean {
  const envelope = decodeEnvelope(payload);
  return 'part' in envelope && envelope.part > 0;
}
