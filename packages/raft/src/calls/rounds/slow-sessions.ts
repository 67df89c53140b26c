import { EntryKind } from '@smalti/core';
import { type EntryDraft, isBytes } from '@smalti/core/internal';
import type { SessionKey } from '@smalti/core-internal';
import { MAX_BATCH_BYTES } from '../../api/defaults.ts';
import { decodeEnvelope } from '../../formats/command-envelope.ts';
import type { Capacity } from '../backlog.ts';
import { type DeferredEnvelope, DeferredSessions } from './deferred-sessions.ts';
import type { PreparedRound } from './prepared-round.ts';

/**
 * Keeps the commands of each client session in order while a slow command waits to run on the leader. The
 * slow command and all later commands of its session are deferred, so that other sessions can go
 * on. Once the slow command has run, the rest of its session is proposed.
 *
 * A *round* builds the entries of one proposal, and *prepares* each script: it runs the script, so that the
 * effects can be logged. A command is *slow* if it runs too long for a round. A command that is too large for
 * one entry (`mustSplit`) also counts as slow, because only slow commands are split across entries.
 */
export class SlowSessions {
  readonly #deferred: DeferredSessions;
  readonly #mustSplit: (payload: Uint8Array) => boolean;
  /** The sessions whose first envelope is a slow command, in the order in which those commands will run. */
  readonly #slow = new Set<SessionKey>();
  /** The current proposal has added these sessions to `#slow`. */
  readonly #foundSlow: SessionKey[] = [];

  constructor(now: () => number, mustSplit: (payload: Uint8Array) => boolean) {
    this.#deferred = new DeferredSessions(now);
    this.#mustSplit = mustSplit;
  }

  get isEmpty(): boolean {
    return this.#deferred.size === 0;
  }

  get bytes(): number {
    return this.#deferred.bytes;
  }

  /** True if a session's envelopes no longer wait for a slow command. */
  get hasReleased(): boolean {
    return this.#deferred.size > this.#slow.size;
  }

  /** The slow command that runs next, or undefined. */
  get nextSlow(): DeferredEnvelope | undefined {
    const [session] = this.#slow;
    return session === undefined ? undefined : this.#deferred.first(session);
  }

  /** Adds the entry for a new envelope. Returns false if the round cannot take it. */
  draftOrDefer(drafts: EntryDraft[], payload: Uint8Array, round: PreparedRound): boolean {
    if (!this.isEmpty) {
      const envelope = decodeEnvelope(payload);
      if (envelope.type !== 'plain' && /* mark: session-is-deferred */ this.#deferred.first(envelope.session))
        return this.#defer(drafts, envelope.session, payload, round);
    }
    const prepared = this.#prepare(payload, round);
    if (isBytes(prepared)) {
      drafts.push({ kind: EntryKind.command, payload: prepared });
      return true;
    }
    // Null means that this round cannot prepare the command, which normally makes the sender's queue wait.
    // While a slow command waits, this command is deferred behind it. It may be slow too, and a round
    // prepares nothing after a script that proves slow, so the queue would wait one round for each such
    // script.
    if (prepared === null && /* mark: queue-waits-for-round */ !this.#slow.size) return false;
    const { session } = decodeEnvelope(payload) as { readonly session: SessionKey };
    if (prepared === 'slow') this.#markSlow(session);
    return this.#defer(drafts, session, payload, round);
  }

  /**
   * Adds the entries of the envelopes that no longer wait for a slow command, as far as the round and
   * `capacity` allow.
   */
  drain(drafts: EntryDraft[], round: PreparedRound, capacity: Capacity): void {
    if (!this.hasReleased) return;
    const deferred = this.#deferred;
    let bytesLeft = Math.min(MAX_BATCH_BYTES, capacity.bytes);
    for (const session of deferred.sessions()) {
      if (this.#slow.has(session)) continue;
      for (let next = deferred.first(session); next !== undefined; next = deferred.first(session)) {
        if ((bytesLeft <= 0 || drafts.length >= capacity.entries) && !continuesRun(next.payload)) break;
        const prepared = this.#prepare(next.payload, round);
        if (prepared === 'slow') this.#markSlow(session);
        if (prepared === 'slow' || prepared === null) break;
        deferred.take(session, drafts.length);
        drafts.push({ kind: EntryKind.command, payload: prepared });
        bytesLeft -= prepared.length;
      }
    }
  }

  /**
   * Ends a proposal. If the proposal was refused, its envelopes are queued again, so they must not stay
   * deferred. Returns true if the proposal has found a slow command.
   */
  endProposal(isAppended: boolean): boolean {
    const found = this.#foundSlow.splice(0);
    this.#deferred.endProposal(isAppended ? Number.POSITIVE_INFINITY : 0);
    if (!isAppended) for (const session of found) this.#slow.delete(session);
    return isAppended && found.length > 0;
  }

  /** Removes {@link nextSlow}, which has been appended. */
  removeSlow(): void {
    const [session] = this.#slow;
    if (session === undefined) return;
    this.#slow.delete(session);
    this.#deferred.take(session, 0);
    this.#deferred.endProposal(1);
  }

  clear(): void {
    this.#deferred.clear();
    this.#slow.clear();
    this.#foundSlow.length = 0;
  }

  #prepare(payload: Uint8Array, round: PreparedRound): Uint8Array | null | 'slow' {
    return this.#mustSplit(payload) ? 'slow' : round.next(payload);
  }

  #markSlow(session: SessionKey): void {
    this.#slow.add(session);
    this.#foundSlow.push(session);
  }

  #defer(drafts: EntryDraft[], session: SessionKey, payload: Uint8Array, round: PreparedRound): true {
    this.#deferred.defer(drafts, session, payload);
    round.skip();
    return true;
  }
}

/**
 * Returns true for a command after the first of an atomic run (one `executeMany`). All commands of a run must
 * be in the same proposal.
 */
function continuesRun(payload: Uint8Array): boolean {
  const envelope = decodeEnvelope(payload);
  return 'part' in envelope && envelope.part > 0;
}
