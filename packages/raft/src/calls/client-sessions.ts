import type { Index } from '@smalti/core';
import {
  type CommandId,
  InFlightMap,
  SESSION_IDLE_MS,
  type SessionKey,
  sessionKeyOf,
} from '@smalti/core-internal';
import { sequenceUnassigned } from '../api/errors.ts';
import type { SessionPlace } from '../formats/command-envelope.ts';

/**
 * If a caller got an unknown outcome, its command's result is kept until the caller requests the outcome, or
 * until this many later commands have been sent.
 */
export const KEEP_RESULT_COMMANDS = 1_024;

/** A request that waits until a given sequence number of a client session is applied. */
export interface Waiter {
  /** The next waiter for the same sequence number. */
  nextWaiter: Waiter | null;
}

/** The requests on this node that wait for the sequence numbers of one client session. */
export class ClientSession {
  readonly key: SessionKey;
  /** Keyed by sequence number. Further waiters for the same number are linked through `nextWaiter`. */
  readonly waiting = new InFlightMap<number, Waiter>();

  constructor(key: SessionKey) {
    this.key = key;
  }

  /**
   * Adds a waiter. One sequence number can have several waiters if a client retries while its first request
   * is in flight.
   */
  addWaiter(waiter: Waiter, sequence: number): void {
    waiter.nextWaiter = this.waiting.get(sequence) ?? null;
    this.waiting.set(sequence, waiter);
  }

  /** Removes and returns all waiters for a sequence number. */
  takeWaiters(sequence: number): Waiter[] {
    const first = this.waiting.get(sequence);
    if (first === undefined) return [];
    this.waiting.delete(sequence);
    const taken = [first];
    for (let next = first.nextWaiter; next !== null; next = next.nextWaiter) taken.push(next);
    return taken;
  }

  removeWaiter(waiter: Waiter, sequence: number): void {
    const left = this.takeWaiters(sequence).filter((other) => other !== waiter);
    for (const other of left.reverse()) this.addWaiter(other, sequence);
  }
}

/** The session of a handle on this node, which assigns the sequence numbers. */
export class OwnSession extends ClientSession {
  /** True if the session table does not have this session. No more commands are sent in the session. */
  isEnded = false;
  /**
   * True if an installed checkpoint lacked this session. The session may have begun and expired before that
   * checkpoint.
   */
  mayHaveExpired = false;
  /** True if the session's handle was closed. The session ends when nothing is pending. */
  released = false;
  readonly #openingIndex: Index;
  #lastSequence = 0;
  #appliedSequence = 0;
  readonly #retainedSequences = new Set<number>();

  /** @param applied this node's current applied index. */
  constructor(key: SessionKey, applied: Index) {
    super(key);
    this.#openingIndex = applied;
  }

  /** The last sequence number assigned, or 0. */
  get last(): number {
    return this.#lastSequence;
  }

  /** True if the session table has this session, or may have it. */
  get mayBeOpen(): boolean {
    return this.#lastSequence > 0 && !this.isEnded;
  }

  /** True if this node has applied a command of this session. */
  get hasBegun(): boolean {
    return this.#appliedSequence > 0;
  }

  /** Assigns the next sequence number, and returns the session fields of its envelope. */
  next(): SessionPlace {
    this.#lastSequence += 1;
    const sequence = this.#lastSequence;
    return {
      session: this.key,
      sequence,
      through: this.#acknowledgedThrough(),
      opening: sequence === 1 ? this.#openingIndex : null,
    };
  }

  /** Returns the session fields for a number that was already assigned. */
  envelopeFieldsFor(sequence: number): SessionPlace {
    const opening = sequence === 1 ? this.#openingIndex : null;
    return {
      session: this.key,
      sequence,
      through: Math.min(this.#acknowledgedThrough(), sequence - 1),
      opening,
    };
  }

  /** Records that this node has applied the command with this sequence number. */
  applied(sequence: number): void {
    if (sequence > this.#appliedSequence) this.#appliedSequence = sequence;
  }

  /** Keeps the result of a command whose caller got an unknown outcome, and may still request the result. */
  retainResult(sequence: number): void {
    this.#retainedSequences.add(sequence);
  }

  /** Allows the result to be dropped, because its outcome has been requested. */
  releaseResult(sequence: number): void {
    this.#retainedSequences.delete(sequence);
  }

  #acknowledgedThrough(): number {
    let through = this.#appliedSequence;
    for (const kept of this.#retainedSequences) {
      if (this.#lastSequence - kept > KEEP_RESULT_COMMANDS) this.#retainedSequences.delete(kept);
      else through = Math.min(through, kept - 1);
    }
    return through;
  }
}

/**
 * Holds a handle's current session, which starts with its first command. The session is replaced if it has
 * expired, or if it has nothing pending and has been idle for so long that it may expire soon.
 */
export class HandleSession {
  #current: OwnSession | null = null;
  #usedAt = 0;

  /** Returns the session for a command sent at `now`, in milliseconds on the continuous clock. */
  sessionAt(now: number, begin: (instead: OwnSession | null) => OwnSession): OwnSession {
    let session = this.#current;
    const idle = session?.waiting.size === 0 && now - this.#usedAt > SESSION_IDLE_MS / 2;
    if (session === null || session.isEnded || idle) session = begin(session);
    this.#current = session;
    this.#usedAt = now;
    return session;
  }

  get current(): OwnSession | null {
    return this.#current;
  }
}

/**
 * The client sessions that this node tracks: those of its handles, and other sessions that have requests
 * pending on this node.
 */
export class OpenSessions {
  readonly #sessions = new Map<SessionKey, ClientSession>();

  get(key: SessionKey): ClientSession | undefined {
    return this.#sessions.get(key);
  }

  /** Returns the session with this key, and starts tracking it if necessary. */
  getOrCreate(key: SessionKey): ClientSession {
    const known = this.#sessions.get(key) ?? new ClientSession(key);
    this.#sessions.set(key, known);
    return known;
  }

  /** Starts a new session for a handle, replacing `instead`. */
  begin(key: SessionKey, applied: Index, instead: OwnSession | null): OwnSession {
    if (instead !== null) this.#sessions.delete(instead.key);
    const own = new OwnSession(key, applied);
    this.#sessions.set(key, own);
    return own;
  }

  /**
   * Validates a `Group.outcome` request for a session of this node's handles. The request consumes its
   * sequence number. If that number is not assigned yet, this would prevent a future command from being
   * applied.
   *
   * @throws SmaltiError `OUT_OF_ORDER`.
   */
  checkOutcomeRequest(id: CommandId): void {
    const own = this.#sessions.get(sessionKeyOf(id.session));
    if (own instanceof OwnSession && id.sequence > own.last) throw sequenceUnassigned(own.last, id);
  }

  delete(key: SessionKey): void {
    this.#sessions.delete(key);
  }

  /**
   * Stops tracking a session that has no waiters. A handle's own session stays until the handle is closed
   * too.
   *
   * @returns true if the session was dropped.
   */
  dropIfIdle(session: ClientSession): boolean {
    if (session.waiting.size > 0) return false;
    if (session instanceof OwnSession && !session.released) return false;
    return this.#sessions.delete(session.key);
  }
}
