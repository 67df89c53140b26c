import { type Clock, type Outcome, onAbort, type SmaltiError, type Timer } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import { abortedError } from '@smalti/core-internal';
import {
  type Answer,
  type CallOptions,
  type Consistency,
  type Executed,
  GroupError,
  type GroupHandle,
  Overloaded,
} from '@smalti/raft';
import type { Gateway } from './gateway.ts';
import { SendWindow } from './send-window.ts';

/**
 * While calls wait, the queue checks deadlines, the machine version and the group's capacity at this
 * interval.
 */
const POLL_MS = 10;
/** The memory of a waiting call besides its arguments: its record, promises and closures. */
const CALL_OVERHEAD_BYTES = 512;
/**
 * Completions (commands that end a lease) may exceed the queue's memory limit by this fraction of the limit.
 */
const RESERVED_SHARE = 1 / 8;
/**
 * A command stops waiting for a checkpoint when this share of its timeout is left. It is then refused for
 * memory, or has time to commit from the reserve.
 */
const COMMIT_TIME_SHARE = 1 / 10;

/** Called while the state machine is still at the log position at which the query was answered. */
type OnAnswer<Result> = (answer: Answer<Result>) => void;

type Request =
  | { readonly kind: 'command'; command: unknown }
  | {
      readonly kind: 'query';
      query: unknown;
      readonly consistency: Consistency;
      readonly onAnswer: OnAnswer<never> | undefined;
    };

/**
 * A call that has not settled yet. Waiting calls form a doubly linked list, so that any of them can be
 * removed in O(1).
 */
interface Call {
  readonly request: Request;
  readonly options: CallOptions;
  readonly bytes: number;
  readonly calledAt: number;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
  previous: Call | null;
  next: Call | null;
}

/**
 * The waiting calls that have the same abort signal. They share a listener, because Node.js takes linear time
 * to add a listener.
 */
interface AbortSubscription {
  readonly calls: Set<Call>;
  readonly unsubscribe: () => void;
}

export interface CallQueueDeps<Command, Query, Result> {
  readonly gateway: Gateway<Command>;
  readonly handle: GroupHandle<Command, Query, Result>;
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  /** Bounds the memory of the waiting calls. A call that would exceed this limit fails with `OVERLOADED`. */
  readonly maxWaitingBytes: number;
  /** Returns text to append to the message of a timeout. */
  readonly timeoutHint?: () => string;
}

/**
 * Sends commands and strong reads through one handle in call order. A call waits here until the group has
 * capacity for it. Without `timeoutMs`, it fails when no call has succeeded for the default timeout, which
 * also bounds its wait for a newer machine version.
 */
export class CallQueue<Command, Query, Result> {
  readonly #deps: CallQueueDeps<Command, Query, Result>;
  #first: Call | null = null;
  #last: Call | null = null;
  #waitingBytes = 0;
  readonly #window: SendWindow<Command>;
  readonly #abortSubscriptions = new Map<AbortSignal, AbortSubscription>();
  #timer: Timer | null = null;
  #isSendDue = false;
  /** No waiting call expires before this time. */
  #nextDeadline = Number.POSITIVE_INFINITY;
  /** When the queue last made progress while calls were waiting. */
  #progressAt = Number.NEGATIVE_INFINITY;
  #endError: SmaltiError | null = null;

  constructor(deps: CallQueueDeps<Command, Query, Result>) {
    this.#deps = deps;
    this.#window = new SendWindow(deps.gateway, deps.handle, deps.clock);
  }

  /** True if a read would be sent without waiting. */
  get canSendRead(): boolean {
    return this.#first === null && this.#deps.handle.hasRoom?.(null) !== false;
  }

  /** @param isReserved lets the command use the reserved capacity. */
  execute(command: Command, options: CallOptions, isReserved: boolean): Promise<Executed<Result>> {
    return this.#submit({ kind: 'command', command }, options, isReserved);
  }

  query(
    query: Query,
    consistency: Consistency,
    options: CallOptions,
    onAnswer?: OnAnswer<Result>,
  ): Promise<Answer<Result>> {
    return this.#submit({ kind: 'query', query, consistency, onAnswer }, options, false);
  }

  /** Fails all waiting and later calls, because the group has ended on this node. */
  end(reason: SmaltiError): void {
    this.#endError = reason;
    while (this.#first !== null) this.#fail(this.#first, endError(reason, this.#first));
  }

  #submit<T>(request: Request, options: CallOptions, isReserved: boolean): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const { rules } = this.#deps.gateway;
      const bytes =
        request.kind === 'command'
          ? rules.commandBytes(request.command as Command)
          : rules.queryBytes(request.query);
      const calledAt = this.#deps.clock.now();
      const call: Call = { request, options, bytes, calledAt, resolve, reject, previous: null, next: null };
      if (this.#endError !== null) throw endError(this.#endError, call);
      if (options.signal?.aborted) throw abortError(call);
      validateTimeout(call);
      if (this.#first === null && this.#trySend(call, calledAt)) return;
      this.#checkWaitingBytes(call, isReserved);
      // The group encodes a call when it is sent, and by then the caller may have reused its buffer.
      if (request.kind === 'command') request.command = rules.commandToKeep(request.command as Command);
      else request.query = rules.queryToKeep(request.query);
      this.#add(call);
    });
  }

  #checkWaitingBytes(call: Call, isReserved: boolean): void {
    const limit = Math.floor(this.#deps.maxWaitingBytes * (isReserved ? 1 + RESERVED_SHARE : 1));
    const inUse = this.#waitingBytes;
    if (inUse === 0 || inUse + call.bytes + CALL_OVERHEAD_BYTES <= limit) return;
    const facts = { bound: 'maxWaitingBytes', limit, inUse, retryAfterMs: 10 * POLL_MS };
    throw new Overloaded(
      `for a call of ${call.bytes} bytes, the queue of waiting calls`,
      facts,
      outcomeOf(call),
    );
  }

  /** Sends the call, or rejects it permanently. Returns false if it has to wait. */
  #trySend(call: Call, now: number): boolean {
    const { gateway, handle } = this.#deps;
    const { request, bytes } = call;
    const timeoutMs = Math.max(0, this.#deadlineOf(call) - now);
    // Pass the options unchanged if possible: calls without a timeout that are made in the same event loop
    // turn share one deadline in the group.
    const options = now === call.calledAt ? call.options : { ...call.options, timeoutMs };
    if (request.kind === 'query') {
      if (handle.hasRoom?.(null) === false) return false;
      const { query, consistency, onAnswer } = request;
      const answered = (error: SmaltiError | null, answer: Answer<Result> | null): void => {
        if (answer !== null) onAnswer?.(answer as Answer<never>);
        this.#settle(call, error, answer);
      };
      handle.ask(query as Query, answered, { ...options, consistency });
      return true;
    }
    const mayAwaitVersion =
      now < call.calledAt + (call.options.timeoutMs ?? DEFAULT_CALL_TIMEOUT_MS) &&
      (now < call.calledAt + DEFAULT_CALL_TIMEOUT_MS || gateway.isActivating);
    const verdict = this.#window.admit({
      command: request.command as Command,
      bytes,
      timeoutMs,
      mayAwaitVersion,
      mayAwaitCheckpoint: timeoutMs > (call.options.timeoutMs ?? DEFAULT_CALL_TIMEOUT_MS) * COMMIT_TIME_SHARE,
    });
    if (verdict === null) return false;
    if (verdict.refused !== null) {
      this.#progressAt = now;
      call.reject(gateway.errorOf(verdict, 'TIMEOUT'));
      return true;
    }
    const done = (error: SmaltiError | null, executed: Executed<Result> | null): void => {
      this.#window.settled(verdict, bytes, now, this.#first !== null);
      this.#settle(call, error, executed);
    };
    handle.submit(verdict.command, done, options);
    return true;
  }

  #settle(call: Call, error: SmaltiError | null, value: unknown): void {
    if (value === null) call.reject(error);
    else call.resolve(value as never);
    if (this.#first === null) return;
    if (value !== null) this.#progressAt = this.#deps.clock.now();
    this.#sendSoon();
  }

  /** The group settles calls while it applies entries, and must not be re-entered then. */
  #sendSoon(): void {
    if (this.#isSendDue) return;
    this.#isSendDue = true;
    void Promise.resolve().then(() => {
      this.#isSendDue = false;
      this.#sendWaiting();
    });
  }

  #sendWaiting(): void {
    const now = this.#deps.clock.now();
    for (let call = this.#first; call !== null; call = this.#first) {
      if (this.#deadlineOf(call) <= now) this.#expire(call, now);
      else if (this.#trySend(call, now)) this.#remove(call);
      else break;
    }
    if (now < this.#nextDeadline) return;
    this.#nextDeadline = Number.POSITIVE_INFINITY;
    for (let call = this.#first, next = call; call !== null; call = next) {
      next = call.next;
      const deadline = this.#deadlineOf(call);
      if (deadline <= now) this.#expire(call, now);
      else this.#nextDeadline = Math.min(this.#nextDeadline, deadline);
    }
  }

  #deadlineOf({ calledAt, options: { timeoutMs } }: Call): number {
    return timeoutMs === undefined
      ? Math.max(calledAt, this.#progressAt) + DEFAULT_CALL_TIMEOUT_MS
      : calledAt + timeoutMs;
  }

  #expire(call: Call, now: number): void {
    const { gateway } = this.#deps;
    const { request } = call;
    const verdict = request.kind === 'query' ? null : gateway.adaptAndAdmit(request.command as Command);
    if (verdict?.refused === null) gateway.release(verdict);
    if (verdict?.refused === 'version') {
      // The calls behind this one were delayed by this call and not by the group, so restart their
      // no-progress timeout.
      this.#progressAt = now;
      this.#fail(call, gateway.errorOf(verdict, 'TIMEOUT'));
      return;
    }
    const text = `timed out after ${Math.round(now - call.calledAt)} ms waiting behind earlier calls; the call was not sent${this.#deps.timeoutHint?.() ?? ''}`;
    const details = { reason: 'unanswered' };
    this.#fail(call, new GroupError('TIMEOUT', text, { outcome: outcomeOf(call), retryable: true, details }));
  }

  #fail(call: Call, error: SmaltiError): void {
    this.#remove(call);
    call.reject(error);
  }

  #add(call: Call): void {
    const { signal } = call.options;
    if (signal !== undefined)
      (this.#abortSubscriptions.get(signal) ?? this.#watchAbort(signal)).calls.add(call);
    call.previous = this.#last;
    if (this.#last === null) this.#first = call;
    else this.#last.next = call;
    this.#last = call;
    this.#waitingBytes += call.bytes + CALL_OVERHEAD_BYTES;
    this.#nextDeadline = Math.min(this.#nextDeadline, this.#deadlineOf(call));
    this.#schedulePoll();
  }

  #remove(call: Call): void {
    const { previous, next } = call;
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    call.previous = null;
    call.next = null;
    this.#waitingBytes -= call.bytes + CALL_OVERHEAD_BYTES;
    this.#unwatchAbort(call);
    if (this.#first !== null) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #schedulePoll(): void {
    this.#timer ??= this.#deps.clock.setTimer(POLL_MS, () => {
      this.#timer = null;
      this.#sendWaiting();
      if (this.#first !== null) this.#schedulePoll();
    });
  }

  #watchAbort(signal: AbortSignal): AbortSubscription {
    const calls = new Set<Call>();
    const unsubscribe = onAbort([signal], () => {
      for (const call of calls) this.#fail(call, abortError(call));
      this.#sendSoon();
    });
    this.#abortSubscriptions.set(signal, { calls, unsubscribe });
    return { calls, unsubscribe };
  }

  #unwatchAbort(call: Call): void {
    const { signal } = call.options;
    const listening = signal && this.#abortSubscriptions.get(signal);
    if (signal === undefined || listening === undefined) return;
    listening.calls.delete(call);
    if (listening.calls.size > 0) return;
    listening.unsubscribe();
    this.#abortSubscriptions.delete(signal);
  }
}

function outcomeOf({ request }: Call): Outcome {
  return request.kind === 'query' ? 'none' : 'not-applied';
}

function abortError(call: Call): SmaltiError {
  return abortedError({ outcome: outcomeOf(call) }, GroupError);
}

function endError({ code, message, cause }: SmaltiError, call: Call): SmaltiError {
  return new GroupError(code, message, { outcome: outcomeOf(call), cause });
}

/** The group validates the timeout too, but only once the call is sent. */
function validateTimeout(call: Call): void {
  const { timeoutMs } = call.options;
  if (timeoutMs === undefined || (Number.isFinite(timeoutMs) && timeoutMs >= 0)) return;
  const text = `invalid timeoutMs ${String(timeoutMs)}: must be a finite number of milliseconds, at least 0`;
  const details = { option: 'timeoutMs', value: timeoutMs };
  throw new GroupError('BAD_OPTION', text, { outcome: outcomeOf(call), details });
}
