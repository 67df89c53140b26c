import { SmaltiError } from '@smalti/core';
import { awaitNextPart } from '@smalti/core-internal';
import {
  type BatchPage,
  type CancelledPage,
  formatJobId,
  MAX_BATCH_NAME_BYTES,
  type MemberView,
  type RunReference,
} from '@smalti/keyspace/internal/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import type { Backend } from '../../backend/state-view.ts';
import {
  CALL_OPTIONS,
  type CallOptions,
  pickCallOptions,
  type ReadOptions,
} from '../../calls/call-options.ts';
import type { Duration } from '../../calls/durations.ts';
import { badOption, toDuration, toNumber, wholeNumber } from '../../calls/option-checks.ts';
import { type Changed, integerOf, parseJson } from '../../calls/results.ts';
import { toStored, toText } from '../../calls/stored-text.ts';
import { StoredKey } from '../../keys/stored-key.ts';
import { type CancelOptions, readCancelOptions } from './cancel-options.ts';
import { type JobState, parseStoredJson } from './job-info.ts';
import type { JsonForm } from './json-form.ts';

/** The options of `batch`. */
export interface BatchOptions {
  /**
   * Selects one run, such as the `batchRun` or `afterRun` of a job's status. Default: the newest run at the
   * time of each call.
   */
  readonly run?: number | undefined;
}

/** The options of {@link Batch.open}. */
export interface BatchOpenOptions extends CallOptions {
  /**
   * How long the run is kept while no job has been put with it as `after`. The milliseconds count from the
   * run's last put, or from the end of its last job. Default: a week.
   */
  readonly keepMs?: Duration;
}

/** The progress of one run of a batch. */
export interface BatchStatus {
  readonly name: string;
  /** Identifies the run. A later run has a greater number. */
  readonly run: number;
  readonly createdAt: Date;
  /** The number of members: the sum of `unfinished`, `completed` and `failed`. */
  readonly total: number;
  /**
   * The members that are waiting, delayed or running. The members of a destroyed queue count here until the
   * group has marked them as failed, which it does in the background.
   */
  readonly unfinished: number;
  readonly completed: number;
  /** The members that have died, were cancelled or drained, or were destroyed with their queue. */
  readonly failed: number;
  /** The jobs that still wait for this run. */
  readonly held: number;
  /** True if the next put with this batch's name starts a new run. */
  readonly ended: boolean;
  /** True if the run was cancelled. */
  readonly cancelled: boolean;
}

/** A job of a batch. */
export interface BatchMember<R = unknown> {
  readonly id: string;
  readonly queue: string;
  /** A member that was removed by `drain` or `destroy` on its queue is `cancelled`. */
  readonly state: JobState;
  /**
   * The value that the handler of a completed member has returned. The field is absent if `resultDropped` is
   * set.
   */
  readonly result?: JsonForm<R>;
  /**
   * Set if the result is not available. A result is not stored if it is too large or would lose content in
   * JSON, or if memory or the run's space for results is full. `cancel` or a shortage of memory can also
   * delete a stored result.
   */
  readonly resultDropped?: true;
  /** Why the member died, while it is in the dead-letter queue. */
  readonly reason?: string;
  /** The name of the batch for which this member waits. `afterRun` is the number of that batch's run. */
  readonly after?: string;
  readonly afterRun?: number;
}

/** The result of {@link Batch.cancel}. */
export interface BatchCancelled extends Changed {
  /** The number of members and held jobs that were cancelled. */
  readonly cancelled: number;
}

const MEMBERS_PER_PAGE = 1_000;
const DEFAULT_KEEP_MS = 7 * 86_400_000;

/** The handles that `job.batch` has returned. */
const ownBatchHandles = new WeakSet<Batch>();

/**
 * A named group of jobs from any queues, for which other jobs can wait. `R` is the type of the members'
 * results.
 *
 * A job is in at most one batch, and waits for at most one. Jobs refer to one *run* of the batch, and a name
 * stands for its newest run. A job that waits for a run is *held*. A run ends once all its members have
 * finished and at least one held job has stopped waiting for it. Cancelling a run also ends it.
 *
 * A run is kept while an unfinished or dead job refers to it, and then for an hour. For a run from
 * {@link open}, `keepMs` replaces that hour, but only until a held job has stopped waiting for the run or you
 * cancel the run.
 *
 * A run keeps its members' results as JSON: up to 1 MiB each, and 64 MiB in all. Once no job refers to a run,
 * its results are deleted when you cancel the run, or when [memory is short](docs/reference/memory.md).
 */
export class Batch<R = unknown> {
  /** All runs of the batch share this name, which has up to 256 bytes. */
  readonly name: string;
  /** The run to which this handle refers; undefined if it follows the newest run. */
  readonly run: number | undefined;
  readonly #storedKey: StoredKey;
  readonly #reference: RunReference;

  /** Instances are created by `Collections.batch` and by `Job`. */
  constructor(client: Backend, reference: RunReference) {
    this.name = toText(reference.name);
    this.run = reference.run || undefined;
    this.#storedKey = new StoredKey(client, 'batch', this.name);
    this.#reference = reference;
  }

  /**
   * Starts a new run, and returns its handle for the options `batch` and `after`. Earlier runs are
   * unaffected. A put with the handle is refused once the run is cancelled or removed. A job's step cannot
   * store a handle as its result, so a step that opens a batch should return the handle's `run` number.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const batch = await smalti.batch('nightly').open();
   * await smalti.queue('exports').putAll(['users', 'orders'], { batch });
   * await smalti.queue('reports').put('exported', { after: batch });
   * ```
   */
  async open(options: BatchOpenOptions = {}): Promise<Batch<R>> {
    const [at, { name }] = [this.#storedKey, this.#reference];
    const read = at.options(options, { ...CALL_OPTIONS, keepMs: true });
    const givenMs = toDuration(at.where, 'keepMs', read.keepMs ?? DEFAULT_KEEP_MS);
    const keepMs = at.whole('keepMs', Math.ceil(givenMs), 1);
    const { result } = await at.execute({ op: 'openbatch', name, keepMs }, pickCallOptions(read));
    return new Batch(at.client, { name, run: integerOf(result) });
  }

  /**
   * Returns the run's status, with its numbers of unfinished, completed and failed members; undefined if the
   * run does not exist, or has been removed.
   */
  async status(options: ReadOptions = {}): Promise<BatchStatus | undefined> {
    const page = await this.#readPage(this.#reference, '', 0, options);
    if (page === null) return undefined;
    const { run, createdAt, unfinished, completed, failed, held, hasEnded } = page.batch;
    const counts = { total: unfinished + completed + failed, unfinished, completed, failed, held };
    return {
      name: this.name,
      run,
      createdAt: dateOf(this.#storedKey.client, createdAt),
      ...counts,
      ended: hasEnded,
      cancelled: page.batch.isCancelled,
    };
  }

  /** Yields the members of one run with their results, in the order of their puts. */
  members(options: ReadOptions = {}): AsyncIterableIterator<BatchMember<R>> {
    return this.#storedKey.iterate(options, (read) => this.#listMembers(read));
  }

  async *#listMembers(options: ReadOptions): AsyncGenerator<BatchMember<R>[]> {
    let page = await this.#readPage(this.#reference, '', MEMBERS_PER_PAGE, options);
    while (page !== null) {
      yield page.members.map(toBatchMember<R>);
      if (page.next === null) return;
      page = await this.#readPage(page.batch, page.next, MEMBERS_PER_PAGE, options);
      if (page === null)
        throw new SmaltiError(
          'REJECTED',
          `${this.#storedKey.where} was removed while its members were read`,
          {
            details: { reason: 'not-found' },
          },
        );
    }
  }

  /**
   * Cancels the jobs that wait for the batch, and its waiting and delayed members. With `running: true`, it
   * also cancels the running members.
   *
   * Cancelling is final: the run accepts no more members. If no unfinished or dead job refers to the run, its
   * results are deleted. Other batches for which the members wait are not cancelled.
   *
   * Cancelling a large batch takes many log entries. `timeoutMs` applies to each entry, and workers keep
   * taking jobs in between.
   */
  async cancel(options: CancelOptions = {}): Promise<BatchCancelled> {
    const { running, call } = readCancelOptions(this.#storedKey.where, options);
    const { name, run } = this.#reference;
    for (let [cancelled, next] = [0, { run, before: null as string | null }]; ;) {
      const command = {
        op: 'cancelbatch',
        batch: { name, run: next.run },
        before: next.before,
        running,
      } as const;
      const { result, at } = await awaitNextPart(this.#storedKey.execute(command, call), cancelled);
      const page = parseJson<CancelledPage>(result);
      cancelled += page.cancelled;
      if (page.next === null) return { at: at.index, changed: cancelled > 0, cancelled };
      next = page.next;
    }
  }

  async #readPage({ name, run }: RunReference, after: string, count: number, options: ReadOptions) {
    const { result } = await this.#storedKey.query(
      { op: 'getbatch', batch: { name, run }, after, count },
      options,
    );
    return parseJson<BatchPage | null>(result);
  }
}

/**
 * Marks the handle of a job's own run. A put with it adds nothing to a cancelled run, and does not throw, so
 * that the job can complete.
 */
export function asMemberHandle(batch: Batch | undefined): Batch | undefined {
  if (batch !== undefined) ownBatchHandles.add(batch);
  return batch;
}

/** Returns the operation for a put with this `batch` option. */
export function linkedPutOp(batch: string | Batch | undefined): 'putlinked' | 'putstrict' {
  const isStrict = batch instanceof Batch && batch.run !== undefined && !ownBatchHandles.has(batch);
  return isStrict ? 'putstrict' : 'putlinked';
}

function toBatchMember<R>({ id, queue, state, result, reason, after }: MemberView): BatchMember<R> {
  return {
    id: formatJobId(id),
    queue: toText(queue),
    state,
    ...(state === 'completed' &&
      (result === undefined ? { resultDropped: true } : { result: parseStoredJson(result) as JsonForm<R> })),
    ...(reason !== undefined && { reason: toText(reason) }),
    ...(after && { after: toText(after.name), afterRun: after.run }),
  };
}

/**
 * Checks a batch's name and run.
 * @throws SmaltiError `BAD_OPTION`
 */
export function parseRunReference(where: string, option: string, name: string, run?: number): RunReference {
  if (typeof name !== 'string' || name === '') throw badOption(where, option, name, 'the name of one batch');
  const stored = toStored(name, option);
  if (stored.length > MAX_BATCH_NAME_BYTES)
    throw badOption(where, `the length of ${option}`, stored.length, `at most ${MAX_BATCH_NAME_BYTES} bytes`);
  return {
    name: stored,
    run: run === undefined ? 0 : wholeNumber(where, 'run', toNumber(where, 'run', run), 1),
  };
}
