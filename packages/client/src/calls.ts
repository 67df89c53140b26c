import { type Call as CallLimits, continuous, Notifier } from '@smalti/collections/internal/backend';
import { type Clock, type Outcome, onAbort, SmaltiError, type Timer } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import { abortedError, InFlightMap, SESSION_IDLE_MS } from '@smalti/core-internal';
import { Fifo, type KvCommand, type KvQuery, overlaps } from '@smalti/keyspace/internal/wire';
import type { CrashBackoff } from './crash-backoff.ts';
import type { Link } from './link.ts';
import { type Answer, type OutgoingRequest, type Reply, toError } from './protocol/frames.ts';
import { FRAME_BYTES, MAX_CALLS_PER_LANE, MAX_LANE_BYTES } from './protocol/limits.ts';

/** Slow frames postpone the default timeout, but by no more than this. */
const MAX_POSTPONED_MS = 300_000;
/** Bounds the memory of the calls that wait in one lane. */
const MAX_WAITING_BYTES = 256 * 1024 * 1024;
/** The memory of a waiting call besides its payload. */
const CALL_OVERHEAD_BYTES = 512;
/** `flush` ends when no call has succeeded for this long, which is enough for an election. */
const MAX_FLUSH_IDLE_MS = 2_500;
/**
 * While a lease renewal is pending, the client leaves a node that is silent for this fraction of the
 * renewal's timeout.
 */
const RENEWAL_FAILOVER_SHARE = 1 / 5;
/**
 * Each node gets this fraction of a renewal's timeout, even if it answers pings. So one renewal moves the
 * client at most twice.
 */
const RENEWAL_OVERDUE_SHARE = 1 / 3;
/**
 * In a slow group, a node gets twice as long as the last write took, up to this fraction. A move would only
 * restart the renewal.
 */
const MAX_RENEWAL_OVERDUE_SHARE = 2 / 3;
/** A node gets at least this long for a renewal, besides the round trip. */
const MIN_RENEWAL_WAIT_MS = 100;
/** The client reports at each tick that it still waits for jobs, once their call is this old. */
const LATE_GRANT_MS = 100;
/** A write of this size can hold up a renewal on a slow line. */
const LARGE_WRITE_BYTES = 32 * 1024;
/**
 * Later calls wait this long for a withheld linearizable query, which covers the backoff of three lost nodes.
 */
const MAX_ORDER_WAIT_MS = 3_500;
const WITHHELD_NOTE =
  '; the query was withheld, because several nodes were lost while it ran: check in their logs whether it crashes them';

/**
 * A `write` gets a sequence number in the client session. Writes and `strong` reads are sent in call order. A
 * `weak` read and a lease `renewal` may overtake them. A `page` continues a read on the same connection. A
 * `publish` keeps call order too, and is never resent. A `ticket` call replaces the ticket, and is sent when
 * the previous one has been answered.
 */
export type CallKind = 'write' | 'strong' | 'weak' | 'renewal' | 'page' | 'publish' | 'ticket';

export interface CallSpec {
  readonly kind: CallKind;
  /** The encoded command, or, for other calls, the encoded bytes inside `request`. */
  readonly payload: Uint8Array;
  /** For a defined machine, the input before the schema, with which the node checks the call. */
  readonly given?: Uint8Array | undefined;
  /** The request of a call that is not a command. */
  readonly request?: OutgoingRequest;
  /** The keyspace's command or query; null for a custom state machine. */
  readonly operation: KvCommand | KvQuery | null;
  /** True if the answer leases jobs, which the node renews while the client reports that it still waits. */
  readonly grantsJobs?: boolean;
  /** Called instead of resolving the call's promise, if the answer arrives after the caller has given up. */
  readonly orphaned?: (id: number, answer: Answer) => void;
}

export interface Answered {
  readonly id: number;
  readonly answer: Answer;
}

interface Call {
  readonly id: number;
  readonly spec: CallSpec;
  readonly lane: Lane;
  readonly calledAt: number;
  readonly timeoutMs: number | undefined;
  readonly resolve: (answered: Answered) => void;
  readonly reject: (error: unknown) => void;
  /** When a renewal was last sent, or a write was last resent; otherwise infinite. */
  sentAt: number;
  /** The log index that the client had seen when it first sent a custom machine's write; otherwise null. */
  sentAtIndex: number | null;
  timer: Timer | null;
  unlisten: (() => void) | null;
  state: 'waiting' | 'sent' | 'settled';
  /** True once the caller has a result or an error. */
  isSettled: boolean;
  /**
   * A write's sequence number in the client session, and the log index at which it was applied: 0 if that is
   * unknown, because any read may then have seen it.
   */
  sequence: number;
  appliedAt: number;
  /**
   * For a resent read: the writes that were called after the read, and whose effects the read must not see.
   */
  readonly rivals: Call[];
}

class Lane {
  readonly waiting = new Fifo<Call>();
  waitingBytes = 0;
  inFlight = 0;
  inFlightBytes = 0;
  progressAt = Number.NEGATIVE_INFINITY;
  readonly maxInFlight: number;

  constructor(maxInFlight = MAX_CALLS_PER_LANE) {
    this.maxInFlight = maxInFlight;
  }
}

interface Session {
  readonly secret: Uint8Array;
  /** The last sequence number that was assigned. */
  last: number;
  usedAt: number;
  /** The oldest write whose outcome is still unknown, and all later writes. */
  readonly writes: Fifo<Call>;
}

export interface CallsDeps {
  readonly link: Link;
  readonly clock: Clock;
  readonly backoff: CrashBackoff;
  readonly nextId: () => number;
  /** Returns true if every `mirror()` copy has applied the log up to this index. */
  readonly isMirrored: (index: number) => boolean;
}

/**
 * The pending calls of a client. A write gets its sequence number when it is first sent, and keeps that
 * number. After every reconnect, all calls without a reply are sent again, in order, and the cluster's
 * session table applies each sequence number once. A write is settled only when the session table reports its
 * outcome. If the caller gives up before that, the write is resent as a no-op (a fill), so that writes with
 * later sequence numbers can be applied.
 */
export class Calls {
  readonly #deps: CallsDeps;
  readonly #orderedLane = new Lane();
  readonly #weakReadLane = new Lane();
  readonly #renewalLane = new Lane();
  /** A node validates one ticket at a time, and refuses the others. */
  readonly #ticketLane = new Lane(1);
  readonly #lanes: Record<CallKind, Lane> = {
    write: this.#orderedLane,
    strong: this.#orderedLane,
    publish: this.#orderedLane,
    weak: this.#weakReadLane,
    page: this.#weakReadLane,
    renewal: this.#renewalLane,
    ticket: this.#ticketLane,
  };
  /** The calls in flight, in the order in which they were first sent. */
  readonly #sent = new InFlightMap<number, Call>();
  /** The calls in `#sent` that have yet to be resent, in order, on this connection. */
  readonly #resends = new Set<Call>();
  /**
   * The queries in `#sent` that later calls may overtake during their backoff, each with the value that
   * `#writeCount` had when the wait began.
   */
  readonly #withheld = new Map<Call, number>();
  /** Counts the writes that were sent, without their repetitions. */
  #writeCount = 0;
  #isClosing = false;
  /** The calls whose callers are waiting. */
  readonly #pending = new InFlightMap<number, Call>();
  /**
   * Answers that are held back until a `mirror()` copy has caught up, or until the outcomes of the call's
   * `rivals` (later writes that a resent read must not see) are known.
   */
  #heldAnswers: { readonly call: Call; readonly answer: Answer }[] = [];
  #session: Session | null = null;
  /** The id of the request that opens a client session on this connection; 0 if there is none. */
  #sessionRequestId = 0;
  #openWriteCount = 0;
  /** How long the last successful write or renewal took, not counting its attempts on other nodes. */
  #lastWriteMs = 0;
  readonly #writeEnded = new Notifier();

  constructor(deps: CallsDeps) {
    this.#deps = deps;
  }

  /**
   * A call whose caller has given up counts until the node answers, or short timeouts would hide a silent
   * node.
   */
  get isBusy(): boolean {
    return this.#pending.size > 0 || this.#sent.size > 0;
  }

  /** True while a query of a custom state machine is in flight. */
  get hasCustomQuery(): boolean {
    for (const { spec } of this.#sent.values()) if (isCustomQuery(spec)) return true;
    return false;
  }

  /** How long the node may be silent while a lease renewal is pending; infinite if no renewal is pending. */
  get renewalFailoverMs(): number {
    let failoverMs = Number.POSITIVE_INFINITY;
    if (this.#renewalLane.inFlight === 0) return failoverMs;
    for (const { spec, timeoutMs = DEFAULT_CALL_TIMEOUT_MS, isSettled } of this.#sent.values())
      if (spec.kind === 'renewal' && !isSettled)
        failoverMs = Math.min(failoverMs, timeoutMs * RENEWAL_FAILOVER_SHARE);
    return failoverMs;
  }

  /** True if a pending lease renewal should be tried on another node. */
  get isRenewalOverdue(): boolean {
    if (this.#renewalLane.inFlight === 0) return false;
    const { clock, link } = this.#deps;
    let uploadSince = Number.POSITIVE_INFINITY;
    for (const {
      spec,
      isSettled,
      calledAt,
      sentAt,
      timeoutMs = DEFAULT_CALL_TIMEOUT_MS,
    } of this.#sent.values()) {
      if (isSettled) continue;
      if (spec.kind === 'write' && spec.payload.length >= LARGE_WRITE_BYTES)
        uploadSince = Math.min(uploadSince, sentAt);
      // A slow upload would never finish if each new renewal restarted it.
      if (spec.kind !== 'renewal' || calledAt > uploadSince) continue;
      const waitMs = Math.max(
        timeoutMs * RENEWAL_OVERDUE_SHARE,
        Math.min(2 * this.#lastWriteMs, timeoutMs * MAX_RENEWAL_OVERDUE_SHARE),
        link.roundTripMs + MIN_RENEWAL_WAIT_MS,
      );
      if (clock.now() >= Math.max(sentAt, link.slowFrameAt) + waitMs) return true;
    }
    return false;
  }

  call(spec: CallSpec, { signal, timeoutMs }: CallLimits = {}): Promise<Answered> {
    const { link, clock, nextId } = this.#deps;
    const { kind } = spec;
    const lane = this.#lanes[kind];
    return new Promise((resolve, reject) => {
      const call: Call = {
        id: nextId(),
        spec,
        lane,
        calledAt: clock.now(),
        timeoutMs,
        resolve,
        reject,
        sentAt: Number.POSITIVE_INFINITY,
        sentAtIndex: null,
        timer: null,
        unlisten: null,
        state: 'waiting',
        isSettled: false,
        sequence: 0,
        appliedAt: Number.POSITIVE_INFINITY,
        rivals: [],
      };
      if (link.endReason !== undefined) throw linkEndedError(link.endReason, call);
      if (signal?.aborted) throw abortError(call);
      if (lane.waitingBytes > 0 && lane.waitingBytes + bytesOf(spec) > MAX_WAITING_BYTES) {
        const text = `more than ${MAX_WAITING_BYTES} bytes of calls are waiting in this client: await some of them first`;
        throw new SmaltiError('OVERLOADED', text, { outcome: outcomeOf(call), retryable: true });
      }
      if (timeoutMs !== undefined)
        call.timer = continuous(clock).setTimer(timeoutMs, () => this.#expire(call));
      if (signal !== undefined) call.unlisten = onAbort([signal], () => this.#fail(call, abortError(call)));
      this.#pending.set(call.id, call);
      if (kind === 'write' || kind === 'publish') this.#openWriteCount++;
      lane.waiting.add(call);
      lane.waitingBytes += bytesOf(spec) + CALL_OVERHEAD_BYTES;
      this.#sendWaiting(lane);
    });
  }

  /** Waits for the pending writes, as long as they make progress. */
  async flush(): Promise<void> {
    const { clock, link } = this.#deps;
    this.#isClosing = true;
    for (let left = Number.POSITIVE_INFINITY; this.#openWriteCount > 0 && this.#openWriteCount < left;) {
      left = this.#openWriteCount;
      await this.#writeEnded.until(clock, () => this.#openWriteCount === 0, MAX_FLUSH_IDLE_MS);
    }
    if (this.#session !== null) link.send({ goodbye: true });
  }

  /**
   * Must be called first on a new connection, so that no renewal waits behind megabytes of writes or mirrors.
   */
  resendRenewals(): void {
    for (const call of this.#sent.values()) if (call.lane === this.#renewalLane) this.#transmit(call, false);
    this.#sendWaiting(this.#renewalLane);
  }

  connected(): void {
    if (this.#session !== null) this.#deps.link.send({ resumeSession: this.#session.secret });
    for (const call of this.#sent.values())
      if (call.lane !== this.#renewalLane && !this.#withheld.has(call)) this.#resends.add(call);
    this.#resendDue();
    this.pump();
  }

  disconnected(isAbrupt: boolean): void {
    const lost: Uint8Array[] = [];
    this.#sessionRequestId = 0;
    for (const call of [...this.#sent.values()].reverse()) {
      const { kind, payload } = call.spec;
      const wasSent = !this.#resends.delete(call) && !this.#withheld.has(call);
      if (isAbrupt && wasSent && isCustomQuery(call.spec)) lost.push(payload);
      if (kind === 'write') this.#addConflictingWrite(call);
      else if (call.isSettled || kind === 'page' || kind === 'publish') {
        this.#fail(call, kind === 'publish' ? lostPublishError() : lostPagesError());
        this.#removeFromFlight(call);
      }
    }
    this.#deps.backoff.disconnected(lost);
    for (const call of this.#pending.values())
      if (call.spec.kind === 'page') this.#fail(call, lostPagesError());
  }

  /** Returns false if the reply is not for a call. */
  receive({ id, answer, failure }: Reply): boolean {
    if (id === this.#sessionRequestId && id !== 0) {
      if (failure?.code === 'DENIED') this.#denyWaitingWrite(toError(failure));
      else this.#beginSession(answer?.results[0]);
      return true;
    }
    const call = this.#sent.get(id);
    if (call === undefined) return false;
    // A refusal does not show that a node can survive the query.
    if (isCustomQuery(call.spec) && failure?.retryable !== true) this.#deps.backoff.reset(call.spec.payload);
    if (failure?.code === 'SESSION_UNKNOWN') {
      if (call.spec.kind !== 'renewal') this.#loseSession(failure.message);
      // A renewal runs in a client session of the node, which opens a new one.
      if (!call.isSettled) {
        this.#transmit(call, false);
        return true;
      }
    }
    if (failure != null) {
      this.#failWithNodeError(call, toError(failure));
    } else if (answer != null) {
      call.appliedAt = answer.index;
      if (call.isSettled) call.spec.orphaned?.(id, answer);
      else this.#heldAnswers.push({ call, answer });
    }
    this.#removeFromFlight(call);
    return true;
  }

  /**
   * Delivers the answers that need not wait any longer, and sends as many waiting calls as the in-flight
   * limits allow.
   */
  pump(): void {
    if (this.#heldAnswers.length > 0) {
      const now = this.#deps.clock.now();
      this.#heldAnswers = this.#heldAnswers.filter(
        ({ call, answer }) => !this.#deliver(call, answer, now, false),
      );
      if (this.#sent.size === 0) this.#deps.link.recordResponsive();
    }
    this.#sendWaiting(this.#renewalLane);
    this.#sendWaiting(this.#orderedLane);
    this.#sendWaiting(this.#weakReadLane);
    this.#sendWaiting(this.#ticketLane);
  }

  /** Ends the calls whose default timeout has passed, and sends the queries whose backoff has ended. */
  tick(): void {
    const now = this.#deps.clock.now();
    for (const call of this.#pending.values()) {
      if (now < call.calledAt + DEFAULT_CALL_TIMEOUT_MS) break;
      const since = this.#withheld.has(call) ? call.calledAt : Math.max(call.calledAt, call.lane.progressAt);
      if (call.timeoutMs === undefined && now >= defaultDeadline(this.#deps.link, since)) this.#expire(call);
    }
    for (const { id, spec, calledAt } of [
      ...this.#sent.values(),
      ...this.#heldAnswers.map(({ call }) => call),
    ])
      if (spec.grantsJobs && now > calledAt + LATE_GRANT_MS) this.#deps.link.send({ id, credit: 0 });
    this.#deps.backoff.sweep();
    if (this.#isClosing) this.#failWithheld();
    this.#resendDue();
    // A query must follow the earlier writes.
    if (this.#resends.size === 0) this.#releaseWithheld();
    this.#sendWaiting(this.#orderedLane);
    this.#sendWaiting(this.#weakReadLane);
  }

  /** A closing client waits for its writes, which may wait behind withheld queries. */
  #failWithheld(): void {
    for (const call of this.#pending.values())
      if (this.#backoffMs(call) > 0)
        this.#fail(call, new SmaltiError('GROUP_CLOSED', 'close() was called on this client'));
  }

  #resendDue(): void {
    let isBlocked = false;
    for (const call of this.#resends) {
      isBlocked ||= this.#blocksLane(call);
      if (isBlocked && call.lane === this.#orderedLane) continue;
      this.#resends.delete(call);
      this.#transmit(call, false);
    }
  }

  #backoffMs({ spec }: Call): number {
    return isCustomQuery(spec) ? this.#deps.backoff.waitMs(spec.payload) : 0;
  }

  /** Returns true for a linearizable query whose backoff ends so soon that the later calls wait for it. */
  #blocksLane(call: Call): boolean {
    const waitMs = call.spec.kind === 'strong' && !call.isSettled ? this.#backoffMs(call) : 0;
    return waitMs > 0 && waitMs <= MAX_ORDER_WAIT_MS;
  }

  #releaseWithheld(): void {
    for (const [call, writeCount] of this.#withheld) {
      if (!call.isSettled && this.#backoffMs(call) > 0) continue;
      // The query must not see the writes that have overtaken it.
      if (call.spec.kind === 'strong' && writeCount < this.#writeCount) this.#fail(call, overtakenError());
      this.#withheld.delete(call);
      if (call.isSettled) this.#removeFromFlight(call);
      else this.#transmit(call, false);
    }
  }

  end(reason: SmaltiError): void {
    for (const { call, answer } of this.#heldAnswers.splice(0)) this.#deliver(call, answer, 0, true);
    for (const call of this.#pending.values()) this.#fail(call, linkEndedError(reason, call));
  }

  /**
   * Ends the calls and the client session of the previous subject. A renewal of the ticket stays, because it
   * may have brought the new one.
   */
  endSubject(reason: SmaltiError): void {
    for (const { call, answer } of this.#heldAnswers.splice(0))
      if (call.spec.kind !== 'strong' && call.spec.kind !== 'weak')
        this.#deliver(call, answer, this.#deps.clock.now(), true);
    for (const call of this.#pending.values())
      if (call.spec.kind !== 'ticket') this.#fail(call, linkEndedError(reason, call));
    for (const call of this.#sent.values()) if (call.isSettled) this.#removeFromFlight(call);
    this.#session = null;
  }

  #sendWaiting(lane: Lane): void {
    const { link } = this.#deps;
    for (let call = lane.waiting.at(0); call !== undefined; call = lane.waiting.at(0)) {
      const { kind, payload } = call.spec;
      if (!call.isSettled) {
        if (link.welcome === null) return;
        if (lane === this.#orderedLane && (this.#resends.size > 0 || this.#blocksLane(call))) return;
        if (lane.inFlight >= lane.maxInFlight || lane.inFlightBytes >= MAX_LANE_BYTES) return;
        const { maxCommandBytes } = link.welcome;
        if (payload.length > maxCommandBytes) this.#fail(call, tooLargeError(call, maxCommandBytes));
        else if (kind === 'write' && !this.#assignSequence(call)) return;
      }
      lane.waiting.shift();
      lane.waitingBytes -= bytesOf(call.spec) + CALL_OVERHEAD_BYTES;
      if (call.isSettled) continue;
      call.state = 'sent';
      lane.inFlight++;
      lane.inFlightBytes += bytesOf(call.spec);
      this.#sent.set(call.id, call);
      this.#transmit(call, true);
    }
  }

  /**
   * Assigns the next sequence number of the client session. Returns false if a session must be opened first.
   */
  #assignSequence(call: Call): boolean {
    const { clock, link, nextId } = this.#deps;
    const now = continuous(clock).now();
    // Drop an idle client session well before it expires. The first write in an expired session would have an
    // unknown outcome.
    if (this.#session?.writes.size === 0 && now - this.#session.usedAt > SESSION_IDLE_MS / 2)
      this.#session = null;
    const session = this.#session;
    if (session === null) {
      if (this.#sessionRequestId !== 0) return false;
      this.#sessionRequestId = nextId();
      link.send({ id: this.#sessionRequestId, openSession: true });
      return false;
    }
    session.usedAt = now;
    call.sequence = ++session.last;
    session.writes.add(call);
    this.#writeCount++;
    return true;
  }

  #beginSession(secret: Uint8Array | undefined): void {
    if (secret === undefined) throw new Error('the node could not open a session');
    this.#sessionRequestId = 0;
    const usedAt = continuous(this.#deps.clock).now();
    this.#session = { secret: secret.slice(), last: 0, usedAt, writes: new Fifo() };
  }

  /**
   * Fails the write that asked for a client session. A client whose ticket allows no writes gets no session.
   */
  #denyWaitingWrite({ message }: SmaltiError): void {
    const call = this.#orderedLane.waiting.at(0);
    this.#sessionRequestId = 0;
    if (call?.spec.kind === 'write')
      this.#fail(call, new SmaltiError('DENIED', message, { outcome: 'not-applied' }));
  }

  /**
   * The client session has expired or was evicted. Its writes may have been applied already, so they are
   * never sent again.
   */
  #loseSession(message: string): never {
    for (const call of this.#sent.values()) {
      if (call.spec.kind !== 'write') continue;
      this.#failWithNodeError(call, new SmaltiError('SESSION_UNKNOWN', message, { outcome: 'unknown' }));
      this.#removeFromFlight(call);
    }
    this.#session = null;
    throw new Error('the client session has ended');
  }

  #transmit(call: Call, first: boolean): void {
    const { id, sequence, spec } = call;
    const { kind, payload, request } = spec;
    const { link } = this.#deps;
    const bytes = bytesOf(spec);
    // A node closes the connection if a frame is too large.
    const fits = bytes <= (link.welcome?.maxCommandBytes ?? 0) + FRAME_BYTES;
    const given = fits ? (spec.given ?? null) : null;
    if (kind === 'write') {
      if (!first) call.sentAt = this.#deps.clock.now();
      else if (spec.operation === null) call.sentAtIndex = link.seen;
      const sentAtIndex = first ? null : call.sentAtIndex;
      const through = (this.#session?.writes.at(0)?.sequence ?? sequence) - 1;
      // The node renews the jobs of a late answer only if it gets the command.
      const write =
        call.isSettled && !spec.grantsJobs
          ? { sequence, through, fill: true }
          : { sequence, through, first, command: payload, given, sentAtIndex };
      link.send({ id, write }, bytes);
    } else if (kind === 'renewal') {
      call.sentAt = this.#deps.clock.now();
      link.send({ id, write: { command: payload } }, payload.length);
    } else if (this.#backoffMs(call) > 0 || (call.isSettled && isCustomQuery(spec))) {
      // The next tick drops a query whose caller has given up.
      this.#withheld.set(call, this.#writeCount);
    } else if (given !== null) {
      link.send({ id, read: { ...request?.read, given } }, bytes);
    } else {
      link.send({ id, ...request }, payload.length);
    }
  }

  #removeFromFlight(call: Call): void {
    const { lane } = call;
    call.state = 'settled';
    this.#sent.delete(call.id);
    this.#resends.delete(call);
    this.#withheld.delete(call);
    lane.inFlight--;
    lane.inFlightBytes -= bytesOf(call.spec);
    const writes = this.#session?.writes;
    while (writes?.at(0)?.state === 'settled') writes.shift();
  }

  /** Returns false if the answer has to wait. */
  #deliver(call: Call, answer: Answer, now: number, isLate: boolean): boolean {
    const { id, spec, rivals } = call;
    if (call.isSettled) {
      spec.orphaned?.(id, answer);
      return true;
    }
    const isUncertain = rivals.some(({ state }) => state !== 'settled');
    if (!isLate && (isUncertain || (spec.kind !== 'renewal' && !this.#deps.isMirrored(answer.index))))
      return false;
    if (isUncertain || rivals.some(({ appliedAt }) => appliedAt <= answer.index)) {
      this.#fail(call, overtakenError());
      spec.orphaned?.(id, answer);
      return true;
    }
    call.lane.progressAt = now;
    if (spec.kind === 'write' || spec.kind === 'renewal')
      this.#lastWriteMs = now - (Number.isFinite(call.sentAt) ? call.sentAt : call.calledAt);
    this.#markSettled(call);
    call.resolve({ id, answer });
    return true;
  }

  #expire(call: Call): void {
    const { link, clock } = this.#deps;
    const held = this.#heldAnswers.find((each) => each.call === call);
    if (held !== undefined) {
      this.#heldAnswers = this.#heldAnswers.filter((each) => each !== held);
      this.#deliver(call, held.answer, clock.now(), true);
      return;
    }
    const outcome = outcomeOf(call);
    if (link.ticketError !== null && outcome !== 'unknown') {
      const { code, message, cause } = link.ticketError;
      this.#fail(call, new SmaltiError(code, message, { outcome, retryable: true, cause }));
      return;
    }
    const after = `timed out after ${Math.round(clock.now() - call.calledAt)} ms`;
    const hint = link.isServed
      ? ''
      : ', which has no leader, is catching up or is stalled: check that a majority of the nodes is running, and see smalti status';
    const cause = link.isUp ? `waiting for ${link.url}${hint}` : `without a connection (${link.downReason})`;
    const code = outcome === 'unknown' ? 'UNKNOWN_OUTCOME' : link.isUp ? 'TIMEOUT' : 'OFFLINE';
    const note = outcome === 'unknown' ? '; the write may still be applied' : '';
    const text = `${after} ${cause}${this.#backoffMs(call) > 0 ? WITHHELD_NOTE : note}`;
    const details = code === 'TIMEOUT' ? { reason: 'unanswered' } : {};
    this.#fail(call, new SmaltiError(code, text, { outcome, retryable: outcome !== 'unknown', details }));
  }

  /** Makes a write a rival of the earlier reads that are still unanswered and that it may change. */
  #addConflictingWrite(write: Call): void {
    for (const read of this.#sent.values()) {
      if (read === write) return;
      const { kind, operation } = read.spec;
      if (
        kind === 'strong' &&
        mayAffectQuery(write.spec.operation as KvCommand | null, operation as KvQuery | null)
      )
        read.rivals.push(write);
    }
  }

  /**
   * An earlier read that has no answer yet will be repeated, and may then see a write whose outcome is
   * unknown.
   */
  #failWithNodeError(call: Call, error: SmaltiError): void {
    if (error.outcome === 'unknown' && call.spec.kind === 'write') {
      call.appliedAt = 0;
      this.#addConflictingWrite(call);
    }
    this.#fail(call, error);
  }

  #fail(call: Call, error: SmaltiError): void {
    if (call.isSettled) return;
    this.#markSettled(call);
    call.reject(error);
    // While the link is down, nothing else removes the calls whose callers have given up.
    if (!this.#deps.link.isUp) this.#sendWaiting(call.lane);
  }

  #markSettled(call: Call): void {
    call.isSettled = true;
    call.timer?.cancel();
    call.unlisten?.();
    this.#pending.delete(call.id);
    const { kind } = call.spec;
    if ((kind === 'write' || kind === 'publish') && --this.#openWriteCount === 0) this.#writeEnded.notify();
  }
}

/**
 * Returns the time at which a wait without `timeoutMs` ends, if it began or last made progress at `since`.
 * For a call, progress is the success of any call in its lane (the queue for its kind of call).
 */
export function defaultDeadline({ slowFrameAt }: Link, since: number): number {
  return Math.min(Math.max(since, slowFrameAt), since + MAX_POSTPONED_MS) + DEFAULT_CALL_TIMEOUT_MS;
}

function bytesOf({ payload, given }: CallSpec): number {
  return payload.length + (given?.length ?? 0);
}

function isCustomQuery({ operation, request }: CallSpec): boolean {
  return operation === null && request?.read != null;
}

function outcomeOf({ spec: { kind }, state }: Call): Outcome {
  if (kind !== 'write' && kind !== 'renewal' && kind !== 'publish') return 'none';
  return /* mark: call-state */ state === 'waiting' ? 'not-applied' : 'unknown';
}

function abortError(call: Call): SmaltiError {
  return abortedError({ outcome: outcomeOf(call) });
}

function linkEndedError({ code, message, details }: SmaltiError, call: Call): SmaltiError {
  return new SmaltiError(code, message, { outcome: outcomeOf(call), details });
}

function tooLargeError(call: Call, limit: number): SmaltiError {
  const text = `the call has ${call.spec.payload.length} bytes, but at most ${limit} are allowed (maxCommandBytes)`;
  return new SmaltiError('COMMAND_TOO_LARGE', text, { outcome: outcomeOf(call) });
}

function overtakenError(): SmaltiError {
  const text =
    'the connection was lost, and a later write of this client may have overtaken the read; read again';
  return new SmaltiError('OVERTAKEN', text, { retryable: true });
}

function lostPublishError(): SmaltiError {
  const text =
    'the connection was lost while a message was being published; it may have been delivered, and is not sent again';
  return new SmaltiError('LINK_LOST', text, { outcome: 'unknown' });
}

/**
 * Returns the error for a paged read whose connection was lost. The read cannot continue elsewhere, because
 * its snapshot is on one node.
 */
export function lostPagesError(): SmaltiError {
  const text = 'the connection was lost in the middle of a large read; read again';
  return new SmaltiError('LINK_LOST', text, { retryable: true });
}

/**
 * Returns true if the command can change the result of the query. Null stands for a call of a custom state
 * machine.
 */
function mayAffectQuery(command: KvCommand | null, query: KvQuery | null): boolean {
  return command === null || query === null || overlaps(query, command);
}
