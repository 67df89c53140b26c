import { backoffMs, type Clock, SmaltiError } from '@smalti/core';
import { describeJsonLoss, findJsonLoss, JsonChange } from '@smalti/core-internal';
import {
  decodeJobNotes,
  decodeSteps,
  MAX_STEP_NAME_BYTES,
  MAX_STEP_RESULT_BYTES,
  MAX_STEPS,
} from '@smalti/keyspace/internal/wire';
import { badOption, checkFunction } from '../../calls/option-checks.ts';
import { isFinalError } from '../../calls/results.ts';
import { toStored, toText } from '../../calls/stored-text.ts';
import { warnOnce } from '../../calls/warnings.ts';
import { abortEvent, continuous, Notifier, waitForAny } from '../../waiting/deadline.ts';
import { isVersionError, noteStepError, UnrecoverableError } from '../model/job-error.ts';
import { parseStoredJson } from '../model/job-info.ts';
import { type JobLease, JSON_RESULT_ADVICE } from './job-lease.ts';
import { enclosingSteps, runInside } from './step-context.ts';

/** The pause before a record is sent again. It doubles while memory is full. */
const RECORD_RETRY_MS = 250;
const MAX_RECORD_RETRY_MS = 2_000;

/** A step that has started and is not recorded. */
interface RunningStep {
  readonly name: string;
  readonly isNested: boolean;
  /** True if this effect, or one that encloses it, has read `job.signal`. */
  hasSignal: boolean;
  /** The size of the result; null while the effect runs. */
  resultBytes: number | null;
  /**
   * True if the effect has called `giveBack` or `retry`. It cannot wait for itself, and a record would skip
   * its work in the next attempt.
   */
  endsAttempt: boolean;
}

/** A call that waits to settle. */
interface SettleWaiter {
  readonly position: number;
  readonly throws: boolean;
  readonly settle: () => void;
}

/** The promise of a step. Unlike a plain promise, it can tell whether anything awaits it. */
class StepPromise extends Promise<unknown> {
  static override readonly [Symbol.species] = Promise;
  isAwaited = false;

  // biome-ignore lint/suspicious/noThenProperty: `await` calls this method of a subclass.
  override then<Fulfilled = unknown, Rejected = never>(
    onFulfilled?: ((value: unknown) => Fulfilled | PromiseLike<Fulfilled>) | null,
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    this.isAwaited = true;
    return super.then(onFulfilled, onRejected);
  }
}

/**
 * The steps of one attempt. The results of earlier attempts arrive with the job, and only the holder of its
 * lease can add to them.
 *
 * Every attempt sees the results in the order of their records. For that, one record is in flight at a time,
 * and one call returns in each turn of the event loop.
 */
export class JobSteps {
  readonly #lease: JobLease;
  readonly #clock: Clock;
  readonly #earlierResults = new Map<string, { readonly result: string; readonly position: number }>();
  /** The names of the steps that are running or have finished in this attempt. */
  readonly #usedNames = new Set<string>();
  readonly #running = new Set<RunningStep>();
  readonly #promises: StepPromise[] = [];
  readonly #changed = new Notifier();
  /** The calls that wait for their turn to settle, ordered by position. */
  readonly #settleQueue: SettleWaiter[] = [];
  #lastRecordWrite: Promise<unknown> = Promise.resolve();
  #recordedCount: number;
  #hasThrown = false;
  /** The number of calls of {@link settled} that are waiting. */
  #settledWaitCount = 0;

  constructor(lease: JobLease) {
    this.#lease = lease;
    this.#clock = continuous(lease.at.client.clock);
    for (const [name, result] of decodeSteps(decodeJobNotes(lease.job.notes)))
      this.#earlierResults.set(name, {
        result,
        position: /* mark: record-position */ this.#earlierResults.size,
      });
    this.#recordedCount = this.#earlierResults.size;
    lease.onDisposed(() => this.#changed.notify());
  }

  /** True while a step has started and is not recorded. */
  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  /** True while a result waits for its record. */
  get isRecording(): boolean {
    return this.#stepsBeingRecorded.length > 0;
  }

  /** True if the handler has started a step whose promise nothing awaits. */
  get hasForgotten(): boolean {
    return this.#promises.some(({ isAwaited }) => !isAwaited);
  }

  /** Records that the running effects have read `job.signal`. Returns false if the read is outside them. */
  noteSignalRead(): boolean {
    const readers = this.#enclosingSteps ?? [];
    for (const step of readers) step.hasSignal = true;
    return readers.length > 0;
  }

  /** Starts a step, or returns the result that an earlier attempt has recorded. */
  start(name: string, effect: () => unknown): Promise<unknown> {
    const lease = this.#lease;
    const result = this.#run(name, effect).catch((error) => {
      lease.hasReportedInterruption ||= lease.isLost || lease.isCancelled;
      // The worker reports the error of a step that the handler never awaits. It must not end the process.
      if (lease.slots !== undefined || lease.hasFailed || lease.isEnded)
        Promise.prototype.then.call(promise, undefined, () => {});
      throw error;
    });
    const promise = new StepPromise((resolve) => resolve(result));
    this.#promises.push(promise);
    return promise;
  }

  /** Waits for the steps that the handler has started and never awaited, and throws the first error. */
  async awaitForgotten(): Promise<void> {
    // A forgotten step can start and forget further ones, which this loop visits too.
    for (const promise of this.#promises) if (!promise.isAwaited && !this.#lease.isEnded) await promise;
  }

  async #run(name: string, effect: () => unknown): Promise<unknown> {
    const where = `${this.#lease.at.where}: job ${this.#lease.id}`;
    const step = toStored(name, `${where}: the name of a step`);
    checkFunction(where, `the second argument of step ${name}`, effect);
    if (step === '' || step.length > MAX_STEP_NAME_BYTES)
      throw badOption(
        where,
        "the length of a step's name",
        step.length,
        `from 1 to ${MAX_STEP_NAME_BYTES} bytes`,
      );
    if (this.#usedNames.has(step))
      throw badOption(where, 'the name of a step', name, 'used once in an attempt; in a loop, add the index');
    const earlier = /* mark: recorded-step */ this.#earlierResults.get(step);
    const isNested = (this.#enclosingSteps ?? this.#stepsInEffect).some(({ endsAttempt }) => !endsAttempt);
    if (earlier === undefined) this.#checkStart(where, isNested);
    this.#usedNames.add(step);
    let result = earlier?.result;
    try {
      result ??= await this.#runAndRecord(step, isNested, effect);
      return parseStoredJson(result);
    } finally {
      await this.#waitToSettle(earlier?.position ?? Number.POSITIVE_INFINITY, result === undefined);
    }
  }

  /**
   * Waits for the running steps, because an attempt that ended before their records would repeat their
   * effects. It waits `effectsMs` for effects, and for records as long as a worker renews the lease.
   */
  async settled(effectsMs: number): Promise<void> {
    const lease = this.#lease;
    const isOver = (): boolean => lease.isLost || [...this.#running].every(({ endsAttempt }) => endsAttempt);
    if (lease.isEnded) return;
    this.#settledWaitCount++;
    this.#changed.notify();
    for (let isHeldUp = true, ms = effectsMs; isHeldUp && !isOver(); ms = lease.terms.leaseMs) {
      await this.#changed.until(this.#clock, isOver, ms);
      if (lease.slots === undefined) break;
      // An effect that has spent its time waiting for the record of a nested step gets another lease.
      isHeldUp = this.#stepsBeingRecorded.some(({ isNested }) => isNested);
      await this.#changed.until(this.#clock, () => lease.isLost || !this.isRecording);
    }
    this.#settledWaitCount--;
  }

  /** Returns the wait of `giveBack` or `retry`, which leaves out the steps that make the call. */
  othersSettled(): Promise<void> | undefined {
    const [lease, effects] = [this.#lease, this.#stepsInEffect];
    if (!this.isRunning) return undefined;
    for (const step of this.#enclosingSteps ?? (effects.length === 1 && !this.#hasThrown ? effects : []))
      step.endsAttempt = true;
    this.#changed.notify();
    // Nothing renews the lease of a job from `take`. Only the siblings of a failed step are worth the risk of
    // losing it.
    return this.settled(
      lease.slots !== undefined || this.#hasThrown ? lease.terms.leaseMs : lease.leftMs / 2,
    );
  }

  get #stepsInEffect(): RunningStep[] {
    return [...this.#running].filter(({ resultBytes }) => resultBytes === null);
  }

  get #stepsBeingRecorded(): RunningStep[] {
    return [...this.#running].filter(({ resultBytes }) => resultBytes !== null);
  }

  /**
   * The running effects inside which the current call is made; undefined if the host cannot determine them.
   */
  get #enclosingSteps(): RunningStep[] | undefined {
    const enclosing = enclosingSteps();
    return enclosing && this.#stepsInEffect.filter((step) => enclosing.includes(step));
  }

  /** Throws before the effect if its record is bound to fail, or if the attempt should stop. */
  #checkStart(where: string, isNested: boolean): void {
    const lease = this.#lease;
    lease.signal.throwIfAborted();
    // A nested step is part of a step that has started. Refusing it would repeat the enclosing effect.
    const isAwaited = isNested && this.#settledWaitCount > 0 && !lease.isCompleted;
    if (!isAwaited || lease.isLost) lease.checkActive();
    if (this.#recordedCount + this.#running.size >= MAX_STEPS)
      throw new UnrecoverableError(
        `${where}: a job has at most ${MAX_STEPS} steps; split it into a batch of jobs`,
      );
    if (this.#recordedCount > 0 || this.isRunning || this.#hasThrown) return;
    if (lease.slots?.isCongested) {
      const text = `${where} is given back before its first step, because the group is out of memory for the steps of other jobs; it will run again`;
      throw lease.turnAway(new SmaltiError('OUT_OF_MEMORY', text, { outcome: 'not-applied' }));
    }
  }

  async #runAndRecord(name: string, isNested: boolean, effect: () => unknown): Promise<string> {
    const hasSignal = this.#enclosingSteps?.some((each) => each.hasSignal) === true;
    const step: RunningStep = { name, isNested, hasSignal, resultBytes: null, endsAttempt: false };
    this.#running.add(step);
    try {
      const value = await runInside(step, effect).catch((error) => {
        // The handler may try this step again.
        this.#usedNames.delete(name);
        noteStepError(error);
        throw error;
      });
      // The record would make the next attempt skip the work that the effect has left undone.
      this.#throwIfInterrupted(step);
      const result = await this.#record(step, value).catch((cause: SmaltiError) => {
        if (cause.code !== 'ENCODING' && cause.details?.reason !== 'refused') throw cause;
        // Every retry would repeat the effect, and fail in the same way.
        const text = `step ${toText(name)} has run, but must return a smaller JSON value; a requeue runs it again: ${cause.message}`;
        throw new UnrecoverableError(text, { cause });
      });
      this.#recordedCount++;
      return result;
    } catch (error) {
      this.#hasThrown = true;
      throw error;
    } finally {
      this.#running.delete(step);
      this.#changed.notify();
    }
  }

  #throwIfInterrupted({ hasSignal }: RunningStep): void {
    const lease = this.#lease;
    if (!lease.mayHaveStopped || lease.isCompleted) return;
    if (hasSignal || lease.isSignalShared || lease.hasReportedInterruption) lease.signal.throwIfAborted();
    if (lease.hasReportedInterruption) lease.checkActive();
  }

  /** Records a result after those of the effects that ended earlier, and returns its stored form. */
  async #record(step: RunningStep, value: unknown): Promise<string> {
    const lease = this.#lease;
    const result = lease.json('step result', value, MAX_STEP_RESULT_BYTES);
    // Failing the step would repeat its effect.
    warnOnce(lease.at, 'step result', () => {
      const loss = findJsonLoss(value, JsonChange.altered);
      return (
        loss && `in step ${toText(step.name)}, ${describeJsonLoss('result', loss)}; ${JSON_RESULT_ADVICE}`
      );
    });
    step.resultBytes = result.length;
    const previous = this.#lastRecordWrite;
    const sent = previous.then(() => this.#sendRecord(step, result));
    const resume = (): void => void lease.slots?.resume(lease)?.then(() => this.#changed.notify());
    this.#lastRecordWrite = sent.then(resume, resume);
    await sent;
    return result;
  }

  /**
   * Repeats a record while the lease lasts. It never throws a refusal, which would give the job back and
   * repeat the effect at no cost.
   */
  async #sendRecord({ name: step, endsAttempt }: RunningStep, result: string): Promise<void> {
    const [lease, { at, job }] = [this.#lease, this.#lease];
    // A step that has completed its job needs no record.
    for (let refusals = 0; !lease.isCompleted;) {
      // A lease that has run out on the local clock is worth one try, because the group may still accept its
      // token.
      if (lease.isEnded && (endsAttempt || this.#settledWaitCount === 0)) lease.checkActive();
      try {
        return await lease.send(
          { op: 'savestep', name: at.key, id: job.id, token: job.token, step, result },
          {},
        );
      } catch (error) {
        if (isFinalError(error) && !isVersionError(error)) throw error;
        const { code, message } = error as SmaltiError;
        warnOnce(at, 'step', () => `a step waits until its result can be stored: ${message}`);
        const isFull = code === 'OUT_OF_MEMORY';
        if (isFull) lease.slots?.suspend(lease, this.#heldBytes);
        const pauseMs = backoffMs(RECORD_RETRY_MS, isFull ? refusals++ : 0, MAX_RECORD_RETRY_MS);
        await waitForAny(this.#clock, pauseMs, abortEvent(at.client.ended));
        if (lease.isLost) lease.checkActive();
        if (lease.isCancelled) lease.signal.throwIfAborted();
      }
    }
  }

  /** The size of the job's value, of its earlier records, and of the results that wait for theirs. */
  get #heldBytes(): number {
    const { value, notes } = this.#lease.job;
    const bytes = value.length + (notes?.length ?? 0);
    return this.#stepsBeingRecorded.reduce((sum, { resultBytes }) => sum + (resultBytes ?? 0), bytes);
  }

  /** Resolves in a turn of its own, after the waiting calls whose position is not higher. */
  #waitToSettle(position: number, throws: boolean): Promise<void> {
    return new Promise((settle) => {
      const place = this.#settleQueue.findIndex((each) => each.position > position);
      this.#settleQueue.splice(place < 0 ? this.#settleQueue.length : place, 0, { position, throws, settle });
      if (this.#settleQueue.length === 1) void this.#drainSettleQueue();
    });
  }

  async #drainSettleQueue(): Promise<void> {
    const lease = this.#lease;
    // An attempt that is ending needs no slot. Waiting for one could leave an enclosing step unrecorded.
    const mayContinue = (): boolean =>
      !lease.slots?.isAwaitedBy(lease) || this.#settledWaitCount > 0 || lease.signal.aborted;
    while (this.#settleQueue.length > 0) {
      // A microtask would not do, because the branches of a race pass a result through different numbers of
      // promises.
      await waitForAny(this.#clock, 0);
      if (!mayContinue())
        await this.#changed.until(
          this.#clock,
          mayContinue,
          Number.POSITIVE_INFINITY,
          abortEvent(lease.signal),
        );
      const turn = this.#settleQueue.shift();
      turn?.settle();
      // Steps that fail together share a turn, so that each can start its fallback before the first error
      // ends the attempt.
      while (turn?.throws && this.#settleQueue[0]?.throws) this.#settleQueue.shift()?.settle();
    }
  }
}
