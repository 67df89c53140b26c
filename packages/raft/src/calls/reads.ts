import { type Index, onAbort, type SmaltiError } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import { InFlightMap } from '@smalti/core-internal';
import { callAbortedError, readTimedOut } from '../api/errors.ts';
import type { CallOptions } from '../api/options.ts';
import type { GroupContext } from '../context/context.ts';
import type { Admission } from './admission.ts';
import { Deadlines } from './deadlines.ts';
import type { HandleCalls, OrderedRead } from './handle-calls.ts';

/**
 * A strong read that has not been answered. It is no object literal, because after a burst of reads V8 would
 * allocate each later literal in the old generation, where it keeps its callbacks and result alive.
 */
class Read implements OrderedRead {
  number = 0;
  writesBefore = 0;
  confirmed = false;
  done = false;
  /** The index that the leader has confirmed; null until then. */
  awaitedIndex: Index | null = null;
  unlisten: (() => void) | null = null;
  readonly calls: HandleCalls;
  readonly deadline: number;
  readonly #onAnswer: () => void;
  readonly #onFailure: (error: SmaltiError) => void;
  readonly #release: (read: Read) => void;

  constructor(
    calls: HandleCalls,
    deadline: number,
    onAnswer: () => void,
    onFailure: (error: SmaltiError) => void,
    release: (read: Read) => void,
  ) {
    this.calls = calls;
    this.deadline = deadline;
    this.#onAnswer = onAnswer;
    this.#onFailure = onFailure;
    this.#release = release;
  }

  answer(): void {
    if (this.#finish()) this.#onAnswer();
  }

  fail(error: SmaltiError): void {
    if (!this.#finish()) return;
    this.#onFailure(error);
    // Later reads of the same handle were waiting for this one.
    this.calls.answerReadyReads();
  }

  #finish(): boolean {
    if (this.done) return false;
    this.done = true;
    this.#release(this);
    this.unlisten?.();
    return true;
  }
}

/** The number of finished reads that may accumulate before a list is swept. */
const SWEEP_THRESHOLD = 1024;

function isPending(read: Read): boolean {
  return !read.done;
}

/**
 * This node's strong reads. All reads of one event loop turn share one ReadIndex request. A request that
 * fails, for example without a leader, is retried until each read's deadline, which is safe because reads
 * change nothing.
 */
export class Reads {
  readonly #context: Pick<GroupContext, 'platform' | 'applied' | 'offlineReason' | 'wake'>;
  /** Sends a ReadIndex request with this id. */
  readonly #requestReadIndex: (id: number) => void;
  readonly #admission: Admission;
  readonly #deadlines: Deadlines<Read>;
  #waiting: Read[] = [];
  readonly #inFlight = new Map<number, Read[]>();
  /** Reads whose confirmed index has not been applied yet. */
  #awaitingApply: { index: Index; reads: Read[] }[] = [];
  #sweepAtLength = SWEEP_THRESHOLD;
  #lastRequestId = 0;
  readonly #pending = new InFlightMap<Read, true>();
  /** True after a failure, until `release` allows a retry. */
  #isPaused = false;

  constructor(
    context: Pick<GroupContext, 'platform' | 'applied' | 'offlineReason' | 'wake'>,
    admission: Admission,
    ask: (id: number) => void,
  ) {
    this.#context = context;
    this.#admission = admission;
    this.#requestReadIndex = ask;
    this.#deadlines = new Deadlines(
      context.platform.clock,
      () => this.#pending.keys(),
      (read) => read.fail(readTimedOut(this.#describeWait(read), context.offlineReason())),
    );
  }

  /** The number of unanswered reads. */
  get size(): number {
    return this.#pending.size;
  }

  get waiting(): boolean {
    return this.#waiting.length > 0 && !this.#isPaused;
  }

  /**
   * Adds a read. Exactly one of `answer` and `fail` is called, once.
   *
   * @throws SmaltiError `OVERLOADED` or `ABORTED`.
   */
  open(
    calls: HandleCalls,
    options: CallOptions,
    answer: () => void,
    fail: (error: SmaltiError) => void,
  ): void {
    if (options.signal?.aborted) throw callAbortedError('none');
    this.#admission.admitRead(calls.pending);
    const deadline = this.#deadlines.deadlineAfter(options.timeoutMs ?? DEFAULT_CALL_TIMEOUT_MS);
    const read = new Read(calls, deadline, answer, fail, this.#release);
    this.#pending.set(read, true);
    const { signal } = options;
    if (signal !== undefined) read.unlisten = onAbort([signal], () => read.fail(callAbortedError('none')));
    calls.registerRead(read);
    // Sweep finished reads, so that they do not accumulate while no ReadIndex request can be sent.
    if (this.#waiting.length >= 2 * this.#pending.size + SWEEP_THRESHOLD)
      this.#waiting = this.#waiting.filter(isPending);
    this.#waiting.push(read);
    this.#context.wake();
  }

  readonly #release = (read: Read): void => {
    this.#pending.delete(read);
    this.#admission.releaseRead(read.calls.pending);
  };

  /** Sends one ReadIndex request for all waiting reads. Called at the end of each event loop turn. */
  flush(): void {
    if (!this.waiting) return;
    this.#lastRequestId += 1;
    const id = this.#lastRequestId;
    const reads = this.#waiting.filter(isPending);
    this.#waiting = [];
    if (reads.length === 0) return;
    this.#inFlight.set(id, reads);
    this.#requestReadIndex(id);
  }

  ready(id: number, index: Index): void {
    const reads = this.#inFlight.get(id);
    if (reads === undefined) return;
    this.#inFlight.delete(id);
    for (const read of reads) read.awaitedIndex = index;
    if (index <= this.#context.applied().index) this.#confirm(reads);
    else this.#awaitingApply.push({ index, reads });
    if (this.#awaitingApply.length >= this.#sweepAtLength) {
      this.#awaitingApply = this.#awaitingApply.filter((batch) => batch.reads.some(isPending));
      this.#sweepAtLength = 2 * this.#awaitingApply.length + SWEEP_THRESHOLD;
    }
  }

  /** Requeues reads that were not confirmed. They are retried after `release`. */
  failed(id: number): void {
    const reads = this.#inFlight.get(id);
    if (reads === undefined) return;
    this.#inFlight.delete(id);
    this.#waiting = [...reads.filter(isPending), ...this.#waiting];
    this.#isPaused = true;
  }

  /** Allows failed reads to be retried, after a delay, a change of leader or a new peer connection. */
  release(): void {
    this.#isPaused = false;
  }

  /** Confirms the reads whose index has now been applied. */
  applied(index: Index): void {
    if (this.#awaitingApply.length === 0) return;
    const due = this.#awaitingApply.filter((batch) => batch.index <= index);
    if (due.length === 0) return;
    this.#awaitingApply = this.#awaitingApply.filter((batch) => batch.index > index);
    for (const batch of due) this.#confirm(batch.reads);
  }

  failAll(make: () => SmaltiError): void {
    const all = [...this.#pending.keys()];
    this.#waiting = [];
    this.#inFlight.clear();
    this.#awaitingApply = [];
    for (const read of all) read.fail(make());
  }

  close(): void {
    this.#deadlines.close();
  }

  #describeWait({ confirmed, awaitedIndex }: Read): string {
    if (confirmed) return 'earlier calls of the same handle, which the read must follow';
    if (awaitedIndex === null) return 'a leader to confirm the read';
    return `this node to apply entry ${awaitedIndex}, which the read must include`;
  }

  #confirm(reads: readonly Read[]): void {
    for (const read of reads) read.confirmed = true;
    for (const read of reads) if (!read.done) read.calls.answerReadyReads();
  }
}
