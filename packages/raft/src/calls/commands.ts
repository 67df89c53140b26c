import {
  ByteWriter,
  type Cursor,
  type Index,
  invariant,
  type Outcome,
  onAbort,
  type SmaltiError,
  type Term,
} from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import {
  type CommandId,
  InFlightMap,
  type SessionKey,
  sessionKeyAt,
  sessionKeyOf,
  withUnknownOutcome,
} from '@smalti/core-internal';
import {
  callAbortedError,
  commandOvertaken,
  GroupError,
  offlineError,
  sessionUnknown,
  unknownOutcome,
  unreadableOnLeader,
} from '../api/errors.ts';
import type { CommandOptions } from '../api/group.ts';
import type { CommandPreparer } from '../api/preparer.ts';
import type { GroupContext } from '../context/context.ts';
import { encodeEnvelope, type SessionPlace } from '../formats/command-envelope.ts';
import type { CommandResult, PendingCommands } from '../machine/pending-commands.ts';
import type { Admission } from './admission.ts';
import { type ClientSession, OpenSessions, OwnSession } from './client-sessions.ts';
import { toRequestEnd } from './command-results.ts';
import { Deadlines } from './deadlines.ts';
import type { HandleCalls } from './handle-calls.ts';
import { HandleOrder } from './handle-order.ts';
import {
  checkAndCountBytes,
  commandIdOf,
  ENVELOPE_BYTES,
  encodePlainRun,
  encodeSessionRun,
  outcomeOf,
  outcomeWithoutSession,
  Request,
  type RequestKind,
  type Settle,
} from './request.ts';

/** The number of settled requests that may accumulate before the queue is swept. */
const SWEEP_THRESHOLD = 1024;

/** The size of the buffers from which envelopes are allocated. */
export const ENVELOPE_BUFFER_BYTES = 16 * 1024;

/**
 * A command that the leader must prepare (a script, or a call of a service) may itself crash leaders. It is
 * no longer resent once this many leaders were lost before it was applied.
 */
export const MAX_LOST_LEADERS = 2;

interface Preparation extends Pick<CommandPreparer<unknown>, 'wants' | 'slowCommands'> {
  /** True if the leader may defer any command, and not only one that it must prepare. */
  readonly defersAll?: boolean;
  /** Receives each command that has reached {@link MAX_LOST_LEADERS}. */
  reportAbandoned?(command: Uint8Array): void;
  /** Returns true while the form of a command depends on a switch that is unknown or due. */
  awaitsSwitch?(): boolean;
  /**
   * Returns a command that has waited for a switch in the form that every possible leader reads.
   * @throws SmaltiError if it has no such form.
   */
  toOutgoing?(command: Uint8Array): Uint8Array;
}

/** Creates a caller's error from its command's outcome and id. */
export type CreateCallerError = (outcome: Outcome, id: CommandId | null) => SmaltiError;

/**
 * Owns this node's pending requests from call to result; no other class modifies them. They are queued in
 * call order, and are proposed or forwarded in that order. The requests of urgent handles go first.
 *
 * A session request is resent under the same sequence number after every change of leader, until this node
 * applies any copy of the request. If its caller gives up first, a no-op (a fill) replaces the request, so
 * that later numbers can still be applied. A fed command (sent with `feed`) has no session, and is never
 * resent once it may have arrived.
 */
export class Commands implements PendingCommands {
  /** Identifies this run of the process in envelopes that have no session. */
  readonly origin: string;
  /** True if {@link HandleOrder} covers every command, and not only those that must be prepared. */
  readonly keepsHandleOrder: boolean;
  readonly #context: Pick<GroupContext, 'platform' | 'limits' | 'applied' | 'offlineReason' | 'wake'>;
  readonly #admission: Admission;
  readonly #preparer: Preparation | undefined;
  /** The number of pending requests that the leader must prepare. */
  #unpreparedCount = 0;
  /** Null if the leader defers no command. */
  readonly #handleOrder: HandleOrder | null;
  readonly #pending = new InFlightMap<number, Request>();
  #queue: Request[] = [];
  /** These requests wait for a switch, in call order. They have no sequence numbers yet. */
  readonly #unconverted = new Set<Request>();
  #sweepAtLength = SWEEP_THRESHOLD;
  readonly #sessions = new OpenSessions();
  readonly #closeRequests = new Map<SessionKey, Request>();
  readonly #deadlines: Deadlines<Request>;
  /** The term of the last applied entry. */
  term = 0 as Term;
  #lastRequestNumber = 0;
  readonly #envelopeWriter = new ByteWriter(ENVELOPE_BUFFER_BYTES);
  /** True if a command was sent in this event loop turn. */
  #hasSentThisTurn = false;
  /**
   * The default deadline for commands that are sent in this event loop turn without a timeout of their own.
   */
  #defaultDeadline = 0;

  constructor(
    origin: string,
    context: Pick<GroupContext, 'platform' | 'limits' | 'applied' | 'offlineReason' | 'wake'>,
    admission: Admission,
    preparer?: Preparation,
  ) {
    this.#preparer = preparer;
    const release = (requests: readonly Request[]): void => {
      this.requeue(requests);
      context.wake();
    };
    this.keepsHandleOrder = preparer?.defersAll === true;
    const mayDefer = this.keepsHandleOrder || preparer?.slowCommands !== undefined;
    this.#handleOrder = mayDefer ? new HandleOrder(release, this.keepsHandleOrder) : null;
    this.origin = origin;
    this.#context = context;
    this.#admission = admission;
    const { clock } = context.platform;
    this.#deadlines = new Deadlines(
      clock,
      () => this.#pending.values(),
      (request) => this.#expire(request),
    );
  }

  get size(): number {
    return this.#pending.size;
  }

  /** The bytes of the pending requests. */
  get bytes(): number {
    return this.#admission.bytes;
  }

  /** The length of the queue. */
  get queued(): number {
    return this.#queue.length;
  }

  /** The number of the newest request. */
  get newestRequestNumber(): number {
    return this.#lastRequestNumber;
  }

  /** Returns true if a request up to this number is still queued. */
  hasQueued(through: number): boolean {
    const oldest = this.#queue.find(
      (each) => each.state === 'queued' && (!isUrgent(each) || each.number <= through),
    );
    return oldest !== undefined && oldest.number <= through;
  }

  /** True if a queued command must be prepared. */
  get hasUnprepared(): boolean {
    return (
      this.#unpreparedCount > 0 && this.#queue.some((each) => each.unprepared && each.state === 'queued')
    );
  }

  /**
   * True if a new command must be passed to {@link send} unconverted, because it has to wait for a switch.
   */
  get awaitsSwitch(): boolean {
    return (
      this.#unconverted.size > 0 ||
      /* mark: command-awaits-switch */ this.#preparer?.awaitsSwitch?.() === true
    );
  }

  // Calls

  /**
   * @param calls the state of the sending handle, or null if there is none.
   * @throws SmaltiError `NO_COMMANDS`, `COMMAND_TOO_LARGE`, `OVERLOADED`, `ABORTED` or `OUT_OF_ORDER`.
   * Nothing was sent.
   */
  send(
    commands: readonly Uint8Array[],
    kind: RequestKind,
    calls: HandleCalls | null,
    options: CommandOptions,
    settle: Settle,
  ): Request {
    const { signal, timeoutMs } = options;
    if (signal?.aborted) throw callAbortedError(kind.type === 'fill' ? 'unknown' : 'not-applied');
    if (kind.type === 'fill') this.#sessions.checkOutcomeRequest(kind.id);
    const { limits } = this.#context;
    const only = commands.length === 1 && kind.type !== 'feed' ? commands[0] : undefined;
    const bytes = checkAndCountBytes(commands, kind, limits, only !== undefined && options.large);
    const inMs = kind.type === 'fill' ? null : (timeoutMs ?? DEFAULT_CALL_TIMEOUT_MS);
    this.#admission.admit(calls?.pending ?? null, bytes, inMs);
    const request = this.#addRequest(commands, kind, calls, bytes, settle);
    if (this.awaitsSwitch) this.#unconverted.add(request);
    else this.#accept(request);
    if (!this.#hasSentThisTurn) this.#wake();
    request.deadline =
      timeoutMs === undefined ? this.#defaultDeadline : this.#deadlines.deadlineAfter(timeoutMs);
    if (signal !== undefined) {
      request.unlisten = onAbort([signal], () =>
        this.#giveUp(request, callAbortedError(outcomeOf(request), commandIdOf(request))),
      );
    }
    return request;
  }

  #accept(request: Request): void {
    const { commands, kind } = request;
    const only = commands.length === 1 && kind.type !== 'feed' ? commands[0] : undefined;
    const { maxCommandBytes } = this.#context.limits;
    if (only !== undefined && (only.length > maxCommandBytes || this.#preparer?.wants(only))) {
      request.unprepared = true;
      this.#unpreparedCount += 1;
    }
    if (this.#handleOrder?.holds(request) !== true) this.#enqueue(request);
  }

  /** Converts and queues the requests that have waited for a switch, once it has settled. */
  releaseIfSettled(): void {
    const preparer = this.#preparer;
    if (this.#unconverted.size === 0 || preparer?.awaitsSwitch?.()) return;
    // A failed request calls its caller, whose next request joins the end of the set.
    for (const request of this.#unconverted) {
      try {
        const commands = request.commands.map((each) => preparer?.toOutgoing?.(each) ?? each);
        // A schema's output can be larger than its input.
        const { limits } = this.#context;
        const isLarge = request.commands.some(({ length }) => length > limits.maxCommandBytes);
        const bytes = checkAndCountBytes(commands, request.kind, limits, isLarge);
        this.#admission.releaseBytes(request.calls?.pending ?? null, request.bytes - bytes);
        Object.assign(request, { commands, bytes });
      } catch (error) {
        this.fail(request, error as SmaltiError);
      }
      // The schema may have aborted the request.
      if (this.#unconverted.delete(request)) this.#accept(request);
    }
    this.#context.wake();
  }

  #wake(): void {
    this.#hasSentThisTurn = true;
    this.#defaultDeadline = this.#deadlines.deadlineAfter(DEFAULT_CALL_TIMEOUT_MS);
    this.#context.wake();
  }

  /** Called at the end of each event loop turn. */
  endTurn(): void {
    this.#hasSentThisTurn = false;
  }

  #addRequest(
    commands: readonly Uint8Array[],
    kind: RequestKind,
    calls: HandleCalls | null,
    bytes: number,
    settle: Settle,
  ): Request {
    this.#lastRequestNumber += 1;
    const request = new Request(this.#lastRequestNumber, kind, commands, calls, bytes, settle);
    this.#pending.set(request.number, request);
    return request;
  }

  #enqueue(request: Request): void {
    if (this.#queue.length >= this.#sweepAtLength) {
      this.#queue = this.#queue.filter(({ state }) => state === 'queued');
      this.#sweepAtLength = 2 * this.#queue.length + SWEEP_THRESHOLD;
    }
    const firstOrdinary = isUrgent(request) ? this.#queue.findIndex((each) => !isUrgent(each)) : -1;
    if (firstOrdinary === -1) this.#queue.push(request);
    else this.#queue.splice(firstOrdinary, 0, request);
  }

  /** Returns an envelope for a command whose result no caller waits for. */
  encodeUntracked(command: Uint8Array): Uint8Array {
    this.#lastRequestNumber += 1;
    return encodePlainRun(this.origin, this.#lastRequestNumber, [command])[0] as Uint8Array;
  }

  /** Returns a new random session key. */
  randomSessionKey(): SessionKey {
    return sessionKeyAt(this.#context.platform.random.bytes(16), 0);
  }

  /** Allows a local handle's session to drop a result, once its outcome has been requested. */
  releaseResult(id: CommandId): void {
    const session = this.#sessions.get(sessionKeyOf(id.session));
    if (session instanceof OwnSession) session.releaseResult(id.sequence);
  }

  /** Ends a closed handle's session as soon as none of its commands is pending. */
  releaseSession({ session: { current } }: HandleCalls): void {
    if (current === null) return;
    current.released = true;
    this.#dropFinishedSession(current);
  }

  // Proposing and forwarding

  /**
   * Dequeues the next requests, up to the limits but at least one, and gives each its sequence number and
   * envelopes. The caller must pass each to {@link recordSent}, {@link recordAppended} or {@link requeue}.
   *
   * Commands sent with `feed` never share a batch with commands that must be prepared. The leader may append
   * a batch with the latter in pieces, but the index of a `feed` command is computed from the first index of
   * its batch.
   */
  dequeue(maxEntries: number, maxBytes: number, onlyUrgent = false): readonly Request[] {
    if (this.#queue.length === 0) return [];
    const requests: Request[] = [];
    let entries = 0;
    let bytes = 0;
    let taken = 0;
    let hasFed = false;
    let hasUnprepared = false;
    for (const request of this.#queue) {
      if (request.state === 'queued') {
        if (onlyUrgent && !isUrgent(request)) break;
        const more = Math.max(1, request.commands.length);
        if (requests.length > 0 && (entries + more > maxEntries || bytes + request.bytes > maxBytes)) break;
        hasFed ||= request.kind.type === 'feed';
        hasUnprepared ||= request.unprepared;
        if (hasFed && hasUnprepared) break;
        entries += more;
        bytes += request.bytes;
        requests.push(request);
      }
      taken += 1;
    }
    if (taken > 0) this.#queue = taken === this.#queue.length ? [] : this.#queue.slice(taken);
    for (const request of requests) {
      if (request.envelopes.length === 0) request.envelopes = this.#assignSequence(request);
      request.isDequeued = true;
      request.entryCount = request.envelopes.length;
    }
    return requests;
  }

  requeue(requests: readonly Request[]): void {
    if (requests.length === 0) return;
    for (const request of requests) {
      request.isDequeued = false;
      if (request.state !== 'done') request.state = 'queued';
    }
    this.#queue = [...requests, ...this.#queue].sort(
      (a, b) => Number(isUrgent(b)) - Number(isUrgent(a)) || a.number - b.number,
    );
  }

  /** Marks requests as sent to the leader of `term`. */
  recordSent(requests: readonly Request[], term: Term): void {
    for (const request of requests) {
      request.state = 'sent';
      request.term = term;
    }
  }

  /**
   * Marks requests as appended to the leader's log, starting at `first`.
   * @returns the index after their last entry.
   */
  recordAppended(requests: readonly Request[], first: Index, term: Term): Index {
    let index = first;
    for (const request of requests) {
      const next = (index + request.entryCount) as Index;
      if (request.state !== 'done') {
        request.term = term;
        request.state = 'placed';
        const last = (next - 1) as Index;
        if (request.kind.type === 'feed')
          this.#finish(request, null, { results: [], first: index, last, term });
      }
      index = next;
    }
    return index;
  }

  /**
   * Rejects a dequeued request. If the request has a sequence number in a handle's own session, its envelope
   * is replaced with a no-op, which the caller must still append to consume that number.
   */
  refuse(request: Request, error: SmaltiError): void {
    request.envelopes = [];
    this.#giveUp(request, error);
    request.entryCount = request.envelopes.length;
  }

  /**
   * Fails a requeued request that the leader cannot decode. Returns false if the request has ended, or has
   * become a fill.
   */
  rejectedByLeader(request: Request, reason: string): boolean {
    if (request.state === 'done' || request.commands.length === 0) return false;
    const outcome = outcomeOf(request);
    this.#giveUp(request, unreadableOnLeader(reason, outcome, commandIdOf(request)));
    return true;
  }

  /**
   * Requeues, in order, the requests that were sent to a lost leader. Commands sent with `feed` are not
   * resent.
   */
  requeueAfterLeaderLoss(): void {
    const lost: Request[] = [];
    const suspects: Request[] = [];
    for (const request of this.#pending.values()) {
      if (request.kind.type === 'feed' || request.state === 'queued') continue;
      request.mayHaveCopyInFlight = true;
      lost.push(request);
      // A reconnect or a checkpoint install also requeues requests, so count at most one lost leader per
      // term. A request that the leader has accepted counts too, because it may be a slow command that has
      // yet to run.
      if (!request.unprepared || request.lostTerm === request.term) continue;
      request.lostTerm = request.term;
      if (++request.lostLeaders === /* mark: lost-leaders-limit */ MAX_LOST_LEADERS) suspects.push(request);
    }
    this.requeue(lost);
    // These commands may have crashed leaders, so each is replaced with a no-op (a fill). The caller keeps
    // waiting. If an earlier copy of the command was logged, the caller gets that copy's result. Otherwise
    // the no-op is applied, which shows that no copy was logged.
    for (const request of suspects) {
      for (const command of request.commands) this.#preparer?.reportAbandoned?.(command);
      if (!this.#replaceWithFill(request)) this.fail(request, unknownOutcome(commandIdOf(request), null));
    }
  }

  /**
   * Assigns a request's sequence number when it is first dequeued.
   * @returns the payloads of its entries.
   */
  #assignSequence(request: Request): readonly Uint8Array[] {
    const { kind, commands, calls } = request;
    if (kind.type === 'feed') return encodePlainRun(this.origin, request.number, commands);
    if (kind.type === 'close') return [encodeEnvelope(kind)];
    if (kind.type === 'given' || kind.type === 'fill') {
      const { session: name, sequence } = kind.id;
      const session = this.#sessions.getOrCreate(sessionKeyOf(name));
      this.#awaitSequence(request, session, sequence);
      const place = { session: session.key, sequence };
      if (kind.type === 'fill')
        return [encodeEnvelope({ type: 'fill', ...place, through: 0, opening: kind.opening })];
      return encodeSessionRun(
        { ...place, through: kind.through, opening: null },
        commands,
        this.#envelopeWriter,
      );
    }
    invariant(calls !== null, 'a handle gives its commands their numbers');
    const { clock } = this.#context.platform;
    const own = calls.session.sessionAt((clock.continuous ?? clock).now(), this.#beginSession);
    const place = own.next();
    this.#awaitSequence(request, own, place.sequence);
    return encodeSessionRun(place, commands, this.#envelopeWriter);
  }

  /** Starts a new session for a handle, replacing `instead`. */
  readonly #beginSession = (instead: OwnSession | null): OwnSession =>
    this.#sessions.begin(this.randomSessionKey(), this.#context.applied().index, instead);

  #awaitSequence(request: Request, session: ClientSession, sequence: number): void {
    request.session = session;
    request.sequence = sequence;
    session.addWaiter(request, sequence);
  }

  // Notifications from the applier

  /** Returns the pending `feed` request with this number. */
  findFeedRequest(number: number): Request | undefined {
    return this.#pending.get(number);
  }

  /** Returns the request that waits for this sequence number of a session. */
  find(key: SessionKey, sequence: number): Request | undefined {
    return this.#sessions.get(key)?.waiting.get(sequence) as Request | undefined;
  }

  /**
   * Settles a `feed` request that this node applied before the leader's reply arrived. `at` is the request's
   * last entry.
   */
  onFeedApplied(request: Request, at: Cursor): void {
    const first = (at.index - request.entryCount + 1) as Index;
    this.#finish(request, null, { results: [], first, last: at.index, term: at.term });
  }

  /** Settles the requests for a sequence number, when this node applies an entry with that number. */
  settleSequence(key: SessionKey, sequence: number, result: CommandResult): void {
    const session = this.#sessions.get(key);
    if (session === undefined) return;
    // A command from one of this node's handles is out of order only while its predecessors are being resent.
    // It will be resent after them.
    if (result.type === 'out-of-order' && session instanceof OwnSession) return;
    if (session instanceof OwnSession) session.applied(sequence);
    for (const request of this.#takeWaiting(session, sequence)) {
      const { error, settlement } = toRequestEnd(request, result);
      this.#finish(request, error, settlement);
    }
    this.#dropFinishedSession(session);
  }

  /**
   * Handles an entry whose client session is not in the session table. If the session belongs to a handle on
   * this node and can no longer begin, none of its pending commands was or will be applied. If the session
   * has not begun yet, the handle's commands keep waiting. Only requests from other callers fail, because
   * they came too early.
   */
  onUnknownSession({ session: key, sequence, opening }: SessionPlace): void {
    const session = this.#sessions.get(key);
    if (session === undefined) return;
    const own = session instanceof OwnSession ? session : null;
    if (own !== null && (own.hasBegun || opening !== null)) {
      this.#endOwnSession(own);
      return;
    }
    const asking = this.#takeWaiting(session, sequence);
    for (const request of asking) if (request.kind.type === 'session') session.addWaiter(request, sequence);
    this.#failSessionUnknown(asking.filter(({ kind }) => kind.type !== 'session'));
    this.#dropFinishedSession(session);
  }

  /** Removes and returns the waiters for a sequence number, which are always requests. */
  #takeWaiting(session: ClientSession, sequence: number): readonly Request[] {
    return session.takeWaiters(sequence) as Request[];
  }

  #failSessionUnknown(requests: readonly Request[]): void {
    for (const request of requests) {
      this.#finish(request, sessionUnknown(outcomeWithoutSession(request), commandIdOf(request)), null);
    }
  }

  /** Settles the request that closed a session. */
  onSessionClosed(key: SessionKey): void {
    const request = this.#closeRequests.get(key);
    if (request === undefined) return;
    this.#closeRequests.delete(key);
    this.#finish(request, null, null);
  }

  /**
   * Handles an installed checkpoint, which may cover the entries of pending requests. Requests settle from
   * the checkpoint's session table where possible, and end as unknown if their result is gone. The rest must
   * be resent.
   *
   * @param resultOf returns a sequence number's result: null if the number is unused, and undefined if the
   * session is unknown.
   */
  onCheckpointInstalled(
    at: Cursor,
    resultOf: (key: SessionKey, sequence: number) => CommandResult | null | undefined,
  ): void {
    this.term = at.term;
    for (const request of [...this.#pending.values()]) {
      const { kind, session, sequence } = request;
      if (request.state === 'done') continue;
      if (kind.type === 'feed') {
        if (request.state !== 'queued') this.fail(request, unknownOutcome(null, null));
      } else if (kind.type === 'close') {
        if (resultOf(kind.session, 0) === undefined) this.onSessionClosed(kind.session);
      } else if (session !== null) {
        const result = resultOf(session.key, sequence);
        if (result === undefined) this.#onSessionMissing(session);
        else if (result !== null) {
          request.calls?.failOvertakenReads(request.readsBefore);
          this.settleSequence(session.key, sequence, result);
        }
      }
    }
  }

  /** Handles a session that an installed checkpoint lacks. The session either never began, or has expired. */
  #onSessionMissing(session: ClientSession): void {
    if (!(session instanceof OwnSession)) return;
    session.mayHaveExpired = true;
    if (session.hasBegun) this.#endOwnSession(session);
  }

  #endOwnSession(own: OwnSession): void {
    own.isEnded = true;
    for (const number of [...own.waiting.keys()]) this.#failSessionUnknown(this.#takeWaiting(own, number));
    this.#sessions.delete(own.key);
  }

  /**
   * Called when the first entry of a term is applied. `feed` commands from earlier terms that are still
   * pending will never be applied.
   */
  onTermApplied(at: Cursor): void {
    this.term = at.term;
    for (const request of [...this.#pending.values()]) {
      const gone = request.kind.type === 'feed' && request.state !== 'queued' && request.term < at.term;
      if (gone) this.fail(request, commandOvertaken(request.term, at));
    }
  }

  /** Fails a `feedMany` request whose run of entries was interrupted in the log, and so has no effect. */
  onRunInterrupted(number: number, at: Cursor): void {
    const request = this.#pending.get(number);
    if (request !== undefined) this.fail(request, commandOvertaken(request.term, at));
  }

  // Ending requests

  /** Settles a request with an error, unless it has already settled. */
  fail(request: Request, error: SmaltiError): void {
    const { session, sequence } = request;
    if (session !== null && request.state !== 'done') {
      session.removeWaiter(request, sequence);
      this.#dropFinishedSession(session);
    }
    this.#finish(request, error, null);
  }

  failAll(explain: CreateCallerError): void {
    for (const each of [...this.#pending.values()])
      this.fail(each, explain(outcomeOf(each), commandIdOf(each)));
  }

  /**
   * Fails all callers, but still consumes the sequence numbers of their commands, so that later commands can
   * follow.
   */
  giveUpAll(explain: CreateCallerError): void {
    for (const each of [...this.#pending.values()])
      this.#giveUp(each, explain(outcomeOf(each), commandIdOf(each)));
  }

  close(): void {
    this.#deadlines.close();
  }

  #expire(request: Request): void {
    const isCertain = outcomeOf(request) === 'not-applied';
    const offlineReason = this.#context.offlineReason();
    const why = isCertain
      ? (this.#admission.backlogError() ?? offlineError(offlineReason))
      : unknownOutcome(commandIdOf(request), offlineReason);
    this.#giveUp(request, why);
  }

  /**
   * Fails the caller. An assigned sequence number must still be consumed, so the command is replaced with a
   * fill (a no-op).
   */
  #giveUp(request: Request, error: SmaltiError): void {
    const { session, sequence } = request;
    if (!this.#replaceWithFill(request)) {
      this.fail(request, error);
      return;
    }
    if (error.outcome === 'unknown') (session as OwnSession).retainResult(sequence);
    this.#settleRequest(request, error, null);
  }

  /**
   * Replaces a request with a no-op that only consumes its sequence number. Returns false, and changes
   * nothing, unless the request is pending and belongs to a handle's own session.
   */
  #replaceWithFill(request: Request): boolean {
    const { session, sequence } = request;
    if (request.kind.type !== 'session' || !(session instanceof OwnSession) || request.state === 'done')
      return false;
    request.envelopes = [encodeEnvelope({ type: 'fill', ...session.envelopeFieldsFor(sequence) })];
    request.commands = [];
    this.#admission.releaseBytes(request.calls?.pending ?? null, request.bytes - ENVELOPE_BYTES);
    request.bytes = ENVELOPE_BYTES;
    return true;
  }

  /** Drops a finished session, and sends a close request if the group may still have the session open. */
  #dropFinishedSession(session: ClientSession): void {
    if (!this.#sessions.dropIfIdle(session) || !(session instanceof OwnSession) || !session.mayBeOpen) return;
    this.closeSession(session.key);
  }

  /** Sends the request that removes a session from the table. */
  closeSession(key: SessionKey): void {
    if (this.#closeRequests.has(key)) return;
    this.#admission.acquire(0);
    const request = this.#addRequest([], { type: 'close', session: key }, null, 0, () => {});
    this.#enqueue(request);
    this.#closeRequests.set(key, request);
    this.#context.wake();
  }

  #finish(request: Request, error: SmaltiError | null, settlement: Parameters<Settle>[1]): void {
    if (request.state === 'done') return;
    request.state = 'done';
    this.#pending.delete(request.number);
    if (request.unprepared) this.#unpreparedCount -= 1;
    if (!this.#unconverted.delete(request)) this.#handleOrder?.settled(request);
    this.#admission.release(request.calls?.pending ?? null, request.bytes);
    this.#settleRequest(request, error, settlement);
  }

  #settleRequest(request: Request, error: SmaltiError | null, settlement: Parameters<Settle>[1]): void {
    if (request.isSettled) return;
    request.isSettled = true;
    request.deadline = Number.POSITIVE_INFINITY;
    request.unlisten?.();
    // The error of a `Group.outcome` request describes that request, which is safe to repeat.
    const mayBeApplied = error?.outcome === 'unknown' && request.kind.type !== 'fill';
    try {
      request.settle(
        mayBeApplied
          ? withUnknownOutcome(error, 'the command may have been applied, or may still be', GroupError)
          : error,
        settlement,
      );
    } finally {
      request.calls?.settle(request.writeNumber);
    }
  }
}

function isUrgent({ calls }: Request): boolean {
  return calls?.pending.isUrgent === true;
}
