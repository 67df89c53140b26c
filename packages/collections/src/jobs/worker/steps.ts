import type { SmaltiError } from '@smalti/core';
import {
  decodeJobNotes,
  decodeSteps,
  MAX_STEP_NAME_BYTES,
  MAX_STEP_RESULT_BYTES,
  MAX_STEPS,
} from '@smalti/keyspace/wire';
import { badOption, checkFunction } from '../../calls/option-checks.ts';
import { isFinal } from '../../calls/results.ts';
import { toStored, toText } from '../../calls/stored-text.ts';
import { warnOnce } from '../../calls/warnings.ts';
import { aborting, firstOf, Notifier } from '../../waiting/deadline.ts';
import { UnrecoverableError } from '../model/job-error.ts';
import { storedJson } from '../model/job-info.ts';
import { checkFeature } from '../model/needed-version.ts';
import type { JobLease } from './job-lease.ts';

const RECORD_RETRY_MS = 250;

/** The steps of one attempt. The results of earlier attempts arrive with the job, and only the holder of its lease can add to them. */
export class Steps {
  readonly #lease: JobLease;
  readonly #earlier: ReadonlyMap<string, string>;
  /** The names of the steps that are running or have finished in this attempt. */
  readonly #used = new Set<string>();
  readonly #ended = new Notifier();
  #recorded: number;
  #running = 0;
  /** The calls of `run` that have not settled. Unlike `#running`, this still counts a sibling that has failed in the same tick. */
  #openCalls = 0;
  /** True once a step has thrown while another was running. The handler may then have stopped waiting for its steps. */
  #hasParallelFailure = false;
  /** True while the command that ends the attempt waits for the running steps. */
  #isAwaited = false;

  constructor(lease: JobLease) {
    this.#lease = lease;
    this.#earlier = decodeSteps(decodeJobNotes(lease.job.notes));
    this.#recorded = this.#earlier.size;
  }

  /** True while a step has started and is not recorded. */
  get isRunning(): boolean {
    return this.#running > 0;
  }

  async run(name: string, effect: () => unknown): Promise<unknown> {
    this.#openCalls++;
    try {
      return await this.#run(name, effect);
    } catch (error) {
      this.#hasParallelFailure ||= this.#openCalls > 1;
      throw error;
    } finally {
      this.#openCalls--;
    }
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
    if (this.#used.has(step))
      throw badOption(where, 'the name of a step', name, 'used once in an attempt; in a loop, add the index');
    const earlier = /* mark: recorded-step */ this.#earlier.get(step);
    if (earlier === undefined) this.#checkRecordable(where);
    this.#used.add(step);
    return storedJson(earlier ?? (await this.#runAndRecord(step, effect)));
  }

  /** Waits for the running steps, for one lease at most. A failure that ended the attempt before their records would repeat their effects. */
  async settled(): Promise<void> {
    const lease = this.#lease;
    const isOver = (): boolean => !this.isRunning || lease.isLost;
    if (lease.isEnded) return;
    this.#isAwaited = true;
    lease.onDisposed(() => this.#ended.notify());
    await this.#ended.until(lease.at.client.clock, isOver, lease.terms.leaseMs);
    this.#isAwaited = false;
  }

  /** Returns the wait of `giveBack` or `retry`. A step may call those and must not wait for itself, so they wait only after a parallel step has thrown. */
  settledAfterThrow(): Promise<void> | undefined {
    return this.#hasParallelFailure && this.isRunning ? this.settled() : undefined;
  }

  /** Throws before the effect if its record is bound to fail, or if the attempt should stop. */
  #checkRecordable(where: string): void {
    this.#lease.signal.throwIfAborted();
    this.#lease.checkHeld();
    if (this.#recorded + this.#running >= MAX_STEPS)
      throw new UnrecoverableError(
        `${where}: a job has at most ${MAX_STEPS} steps; split it into a batch of jobs`,
      );
    checkFeature(this.#lease.at, 'step');
  }

  async #runAndRecord(step: string, effect: () => unknown): Promise<string> {
    this.#running++;
    try {
      let value: unknown;
      try {
        value = await effect();
      } catch (error) {
        // The handler may try this step again.
        this.#used.delete(step);
        throw error;
      }
      const result = await this.#record(step, value).catch((cause: SmaltiError) => {
        if (cause.code !== 'ENCODING' && cause.details?.reason !== 'refused') throw cause;
        // Every retry would repeat the effect, and fail in the same way.
        const text = `step ${toText(step)} has run, but must return a smaller JSON value; a requeue runs it again: ${cause.message}`;
        throw new UnrecoverableError(text, { cause });
      });
      this.#recorded++;
      return result;
    } finally {
      this.#running--;
      this.#ended.notify();
    }
  }

  /** Repeats the record while the lease lasts. It never throws a refusal, which would give the job back and repeat the effect at no cost. */
  async #record(step: string, value: unknown): Promise<string> {
    const [lease, { at, job }] = [this.#lease, this.#lease];
    const result = lease.json('step result', value, MAX_STEP_RESULT_BYTES);
    // A step that has completed its job needs no record.
    while (!lease.isCompleted) {
      // A lease that has run out on the local clock is worth one try, because the group may still accept its token.
      if (lease.isEnded && !this.#isAwaited) lease.checkHeld();
      try {
        await lease.send({ op: 'savestep', name: at.key, id: job.id, token: job.token, step, result }, {});
        break;
      } catch (error) {
        if (isFinal(error)) throw error;
        warnOnce(
          at,
          'step',
          () => `a step waits until its result can be stored: ${(error as Error).message}`,
        );
        await firstOf(at.client.clock, RECORD_RETRY_MS, aborting(at.client.ended));
        if (lease.isLost) lease.checkHeld();
      }
    }
    return result;
  }
}
