import { EntryKind } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS, type EntryDraft } from '@smalti/core/internal';
import type { CommandTurns, SessionKey } from '@smalti/core-internal';
import { MAX_BATCH_BYTES } from '../../api/defaults.ts';
import type { GroupContext } from '../../context/context.ts';
import {
  type CommandEnvelope,
  decodeEnvelope,
  encodeEnvelope,
  type SessionCommand,
} from '../../formats/command-envelope.ts';
import type { Capacity } from '../backlog.ts';
import type { Commands } from '../commands.ts';
import { DeferredSessions } from './deferred-sessions.ts';

/**
 * A round is offered at most this many deferred envelopes of each class. Few costly calls fit into its time.
 */
const MAX_OFFERS = Object.freeze({ quick: 1_024, costly: 128 });

export interface WaitingDeps extends Pick<GroupContext, 'platform' | 'limits'> {
  readonly commands: Pick<Commands, 'find'>;
}

interface WaitingSession {
  /** The place of the session's first envelope among the turns. */
  readonly place: { leave(): void };
  /** The sequence numbers of the session's deferred no-ops (fills). */
  readonly fills: Set<number>;
}

/** The state of the open round. */
interface Plan {
  readonly maxEntries: number;
  bytesLeft: number;
  /** False if the calls run in arrival order, because none has to wait. */
  readonly isContended: boolean;
  /** True if the round has been offered costly calls. */
  hasCostly: boolean;
  /** The positions of the calls that are rejected without a run. */
  readonly shed: Set<number>;
  /** The time until a call that could not be deferred may run. */
  heldMs: number;
}

/**
 * Decides which of a service's waiting commands the leader runs next, so that costly handlers do not hold up
 * quick ones. A *round* runs several commands and proposes their writes together.
 *
 * A costly command is deferred with the later commands of its client session, until the service's
 * fair queue selects it. A round of quick commands takes the deferred ones that may run at once, and then the
 * new ones. Such rounds alternate with rounds of costly commands, so that no quick command waits for a costly
 * one of its own round.
 *
 * While every command fits into its round, the order makes no difference, and nothing is deferred or even
 * decoded here.
 */
export class WaitingCalls {
  readonly #deps: WaitingDeps;
  readonly #turns: CommandTurns;
  readonly #deferred: DeferredSessions;
  readonly #sessions = new Map<SessionKey, WaitingSession>();
  #plan: Plan = createPlan({ entries: 0, bytes: 0 }, false);
  /** True if the last round has left some of its calls. */
  #wasCut = false;
  /** True if costly calls have yielded to a round of quick ones. */
  #owesCostlyRound = false;

  constructor(deps: WaitingDeps, turns: CommandTurns) {
    this.#deps = deps;
    this.#turns = turns;
    this.#deferred = new DeferredSessions(() => deps.platform.clock.now());
  }

  /** The time until a deferred envelope may run, or infinity if there is none. */
  get nextMs(): number {
    return this.#deferred.size === 0 ? Number.POSITIVE_INFINITY : this.#turns.nextMs();
  }

  /** Implements `Round.begin`. */
  begin(drafts: EntryDraft[], capacity: Capacity): boolean {
    const hasDeferred = this.#deferred.size > 0;
    this.#plan = createPlan(capacity, hasDeferred || this.#wasCut || this.#turns.isPaused());
    if (!hasDeferred) return true;
    if (this.#isFull && this.#turns.isPaused()) this.#shedLargest(drafts);
    else if (this.#owesCostlyRound) this.addCostly(drafts);
    if (drafts.length > 0) return false;
    // New envelopes wait for these older ones. Otherwise a busy session would stay deferred for good.
    return this.#release(drafts, this.#turns.quick(), MAX_OFFERS.quick, (waitMs) => waitMs === null);
  }

  /** Implements `Round.add`. */
  add(drafts: EntryDraft[], payload: Uint8Array, keepsHandleOrder: boolean): boolean {
    const envelope = this.#plan.isContended ? decodeEnvelope(payload) : null;
    if (envelope !== null && envelope.type !== 'plain') {
      const isDeferred =
        /* mark: call-follows-deferred */ this.#deferred.first(envelope.session) !== undefined;
      const waitMs = isDeferred ? Number.POSITIVE_INFINITY : this.#waitMsOf(envelope);
      if (waitMs !== null && /* mark: call-may-defer */ keepsHandleOrder && !this.#isFull) {
        if (envelope.type === 'fill') this.#sessions.get(envelope.session)?.fills.add(envelope.sequence);
        this.#deferred.defer(drafts, envelope.session, payload);
        return true;
      }
      if (waitMs !== null && waitMs > 0) {
        this.#plan.heldMs = Math.min(this.#plan.heldMs, waitMs);
        return false;
      }
    }
    drafts.push({ kind: EntryKind.command, payload });
    return true;
  }

  /**
   * Adds the costly calls whose turn has come. If the round has quick calls, it leaves the costly ones to the
   * next round.
   */
  addCostly(drafts: EntryDraft[]): void {
    if (this.#sessions.size === 0 || this.#plan.hasCostly) return;
    const [due] = this.#turns.due();
    if (due === undefined) return;
    this.#owesCostlyRound = drafts.some(({ kind }) => kind === EntryKind.command);
    if (this.#owesCostlyRound) return;
    this.#plan.hasCostly = true;
    this.#release(drafts, this.#turns.due(), MAX_OFFERS.costly, (waitMs) => (waitMs ?? 0) === 0);
  }

  /** Returns true if the call at this position must be rejected without a run. */
  isShed(at: number): boolean {
    return this.#plan.shed.has(at);
  }

  /**
   * Ends a round that has appended the first of its drafts. Returns the time until another round can make
   * progress.
   */
  end(appended: number, offered: number): number {
    this.#wasCut = appended < offered;
    const moved = new Set<SessionKey>();
    for (const { type, session } of this.#deferred.endProposal(appended))
      if (type === 'take' || !this.#sessions.has(session)) moved.add(session);
    for (const session of moved) this.#queueFirst(session);
    return this.#wasCut ? 0 : Math.min(this.#plan.heldMs, this.nextMs);
  }

  /** Drops the deferred envelopes, because this node no longer leads in their term. */
  clear(): void {
    if (this.#deferred.size === 0) return;
    for (const { place } of this.#sessions.values()) place.leave();
    this.#sessions.clear();
    this.#deferred.clear();
  }

  /** While this is true, costly calls wait in arrival order, and so hold up the calls behind them. */
  get #isFull(): boolean {
    return this.#deferred.bytes >= this.#deps.limits.maxPendingBytes;
  }

  /**
   * Makes room before the calls of others time out. Without a pause, the deferred calls run at full speed,
   * and backpressure is enough.
   */
  #shedLargest(drafts: EntryDraft[]): void {
    const session = this.#deferred.largest() as SessionKey;
    const waitedMs = this.#deps.platform.clock.now() - (this.#deferred.first(session)?.since ?? 0);
    if (waitedMs < DEFAULT_CALL_TIMEOUT_MS / 2) return;
    this.#release(drafts, [session], MAX_OFFERS.quick, (waitMs) => {
      if (waitMs !== null) this.#plan.shed.add(drafts.length);
      return true;
    });
  }

  /**
   * Adds the envelopes of each session for as long as `accepts` does. Returns false if the round has no room
   * for all of them.
   */
  #release(
    drafts: EntryDraft[],
    sessions: Iterable<SessionKey>,
    maxOffers: number,
    accepts: (waitMs: number | null) => boolean,
  ): boolean {
    const [plan, start] = [this.#plan, drafts.length];
    const end = Math.min(start + maxOffers, plan.maxEntries);
    for (const session of sessions) {
      for (let next = this.#first(session); next !== undefined; next = this.#first(session)) {
        if (drafts.length > start && (drafts.length >= end || plan.bytesLeft <= 0)) return false;
        if (!accepts(this.#waitMsOf(next.envelope))) break;
        this.#deferred.take(session, drafts.length);
        drafts.push({ kind: EntryKind.command, payload: next.payload });
        plan.bytesLeft -= next.payload.length;
      }
    }
    return true;
  }

  /**
   * Returns the next envelope of a session. A call whose caller is known to have given up becomes a no-op (a
   * fill).
   */
  #first(session: SessionKey): { envelope: CommandEnvelope; payload: Uint8Array } | undefined {
    const payload = this.#deferred.first(session)?.payload;
    if (payload === undefined) return undefined;
    const envelope = decodeEnvelope(payload);
    const fills = this.#sessions.get(session)?.fills;
    if (envelope.type === 'fill') fills?.delete(envelope.sequence);
    if (!isCall(envelope)) return { envelope, payload };
    const own = this.#deps.commands.find(session, envelope.sequence);
    if (own?.commands.length !== 0 && !fills?.has(envelope.sequence)) return { envelope, payload };
    const fill = { ...envelope, type: 'fill' } as const;
    return { envelope: fill, payload: encodeEnvelope(fill) };
  }

  /** Lets a session wait for the turn of its first envelope, which has changed. */
  #queueFirst(session: SessionKey): void {
    const { place, fills = new Set<number>() } = this.#sessions.get(session) ?? {};
    place?.leave();
    const first = this.#deferred.first(session);
    if (first === undefined) this.#sessions.delete(session);
    else {
      const envelope = decodeEnvelope(first.payload);
      const command = isCall(envelope) ? envelope.command : null;
      this.#sessions.set(session, { place: this.#turns.add(session, command), fills });
    }
  }

  #waitMsOf(envelope: CommandEnvelope): number | null {
    return isCall(envelope) ? this.#turns.waitMs(envelope.session, envelope.command) : null;
  }
}

function createPlan({ entries, bytes }: Capacity, isContended: boolean): Plan {
  return {
    maxEntries: entries,
    bytesLeft: Math.min(MAX_BATCH_BYTES, bytes),
    isContended,
    hasCostly: false,
    shed: new Set(),
    heldMs: Number.POSITIVE_INFINITY,
  };
}

/**
 * No handler runs for an atomic run. Only a member without a service sends one, so it is never deferred
 * either.
 */
function isCall(envelope: CommandEnvelope): envelope is SessionCommand {
  return envelope.type === 'command' && envelope.of === 1;
}
