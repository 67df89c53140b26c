import type { KvResult } from '@smalti/keyspace';
import { formatJobId, type KvStep } from '@smalti/keyspace/internal';
import {
  decodeJobNotes,
  decodeSteps,
  decodeTakenJobs,
  type RunReference,
} from '@smalti/keyspace/internal/wire';
import type { PromiseName } from '../promises.ts';

type Step<Op> = Extract<KvStep, { readonly op: Op }>;
type LinkedPut = Step<'putlinked' | 'putstrict'>;

/** Receives the broken promises, and the situations that were reached. */
export interface Reporter {
  fail(promise: PromiseName, text: string): void;
  count(situation: string): void;
}

export interface BatchRun extends RunReference {
  readonly members: LedgerJob[];
  /** True if a job has stopped waiting for the run since the last put by its name. */
  isDecided: boolean;
  /** True if a held job was released since the activation and the last requeue of a member. */
  isReleased?: boolean;
  isCancelled?: boolean;
  /** The retention of a run that was opened. */
  readonly keepMs?: number;
  /** The state machine version at the start of the run. */
  readonly version: number;
  /** The last group time at which a job or a command referred to the run. */
  usedAt: number;
}

export interface LedgerJob {
  readonly id: string;
  readonly queue: string;
  readonly dedupKey: string;
  /**
   * The job holds its key at least until this group time. Infinity ends with its first attempt or its death.
   */
  holdsKeyUntil: number;
  readonly batch: BatchRun | undefined;
  readonly after: BatchRun | undefined;
  readonly runsAnyway: boolean;
  readonly steps: Map<string, string>;
  /** A `free` job is live, and waits for no batch. */
  state: 'held' | 'free' | 'dead' | 'gone';
  /** True if the job was destroyed while it was held. */
  wasHeld?: boolean;
  outcome: 'unfinished' | 'completed' | 'failed';
  result?: string | undefined;
  /** The end of the job's own delay, or of its lease. */
  notBefore: number;
  /** The group time and the calendar time before which the job must start. */
  deadline: { readonly at: number; readonly date: number } | null;
  /** The fencing token of the last attempt, unless its worker has ended it. */
  token: number | null;
  /** True if the job was cancelled during an attempt, so that it may be removed when its lease ends. */
  isCancelled: boolean;
}

export const countOutcomes = (run: BatchRun, outcome: LedgerJob['outcome']): number =>
  run.members.filter((job) => job.outcome === outcome).length;
export const hasEnded = (run: BatchRun): boolean =>
  run.isCancelled || (run.isDecided && countOutcomes(run, 'unfinished') === 0);
/** Returns true if `run` has members, and the job was put to wait for another run. */
const missesMembers = (job: LedgerJob, run: BatchRun | undefined): boolean =>
  job.after !== run && run?.members.length !== 0;
export const formatJob = ({ id, queue }: LedgerJob): string => `job ${formatJobId(id)} of ${queue}`;

/**
 * Derives jobs and runs from commands and their results, by the manual's rules. It has no counters,
 * references or alarms, and so cannot share a mistake in those of the state machine.
 */
export class BatchLedger {
  /** The live and dead jobs, and those of a destroyed queue until the next tick. */
  readonly jobs = new Map<string, LedgerJob>();
  readonly runs = new Set<BatchRun>();
  /** The queues that have `keepDead`. */
  readonly trimmedQueues = new Set<string>();
  time = 0;
  leadMs = 0;
  version = 0;
  activation = 0;
  readonly #newestRuns = new Map<string, BatchRun>();
  readonly #reporter: Reporter;

  constructor(reporter: Reporter) {
    this.#reporter = reporter;
  }

  where(matches: (job: LedgerJob) => boolean): LedgerJob[] {
    return [...this.jobs.values()].filter(matches);
  }

  /** Returns the members that have a result, unless a job refers to their run. */
  unneededResultsOf(run: BatchRun): LedgerJob[] {
    if (this.where(({ batch, after }) => batch === run || after === run).length > 0) return [];
    return run.members.filter(({ result }) => result);
  }

  isLate({ deadline }: LedgerJob): boolean {
    return deadline !== null && (this.time >= deadline.at || this.time - this.leadMs >= deadline.date);
  }

  /** @param newestRunOf returns the number that the state machine has given to the newest run of a batch. */
  record(step: KvStep, result: KvResult, newestRunOf: (name: string) => number): void {
    if (step.op === 'putlinked' || step.op === 'putstrict') {
      if (this.#meetsCancelledRun(step)) {
        this.#checkCancelledPut(step, result);
        return;
      }
      if (result.kind === 'error') this.#checkRefusal(step);
    }
    if (result.kind === 'error') return;
    switch (step.op) {
      case 'putlinked':
      case 'putstrict':
      case 'enqueue':
        this.#onPut(step, result, newestRunOf);
        break;
      case 'finishjobs':
      case 'takejobs':
        this.#onJobsTaken(step, result);
        break;
      case 'drainjobs':
        for (const job of this.where(({ queue }) => queue === step.name)) this.#cancel(job, 'drained');
        break;
      case 'deletequeue':
        for (const job of this.where(({ queue }) => queue === step.name)) {
          job.wasHeld ||= job.state === 'held';
          job.state = 'gone';
        }
        this.trimmedQueues.delete(step.name);
        break;
      case 'setlimits':
        if (step.keepDead !== null) this.trimmedQueues.add(step.name);
        break;
      case 'openbatch':
        this.#reporter.count('opened run');
        this.#startRun({
          name: step.name,
          run: Number('value' in result && result.value),
          keepMs: step.keepMs,
        });
        break;
      case 'dropresults':
        for (const run of this.runs)
          if (step.runs.includes(run.run) && this.#dropUnneededResults(run))
            this.#reporter.count('dropped results');
        break;
      case 'cancelbatch':
        this.#cancelRun(this.#findRun(step.batch));
        break;
      default:
        if (result.kind === 'integer' && result.value === 1) this.#onJobChanged(step);
    }
  }

  release(job: LedgerJob): void {
    if (job.state === 'held' && job.after) job.after.isDecided = true;
    job.state = 'free';
  }

  kill(job: LedgerJob): void {
    if (job.holdsKeyUntil === Infinity) job.holdsKeyUntil = 0;
    this.release(job);
    Object.assign(job, { state: 'dead', outcome: 'failed', deadline: null, token: null });
  }

  remove(job: LedgerJob, how: 'completed' | 'cancelled' | 'drained' | 'destroyed' | 'deleted'): void {
    if (job.batch) this.#reporter.count(`${how} member`);
    if ([job.batch, job.after].some((run) => run && run.version < this.version))
      this.#reporter.count('run that spans an upgrade');
    if ((job.state === 'held' || job.wasHeld) && job.after) job.after.isDecided = true;
    job.state = 'gone';
    job.outcome = how === 'completed' ? how : 'failed';
    this.jobs.delete(job.id);
  }

  #findRun(reference: RunReference | null): BatchRun | undefined {
    const number = reference?.run || this.#newestRuns.get(reference?.name ?? '')?.run;
    return [...this.runs].find(({ name, run }) => name === reference?.name && run === number);
  }

  #meetsCancelledRun({ batch, after }: LinkedPut): boolean {
    if (this.version < 7 || !batch?.run || batch.name === after?.name) return false;
    return this.#findRun(batch)?.isCancelled === true;
  }

  #checkCancelledPut({ op, name }: LinkedPut, { kind }: KvResult): void {
    this.#reporter.count('put into a cancelled run');
    if (kind !== (op === 'putstrict' ? 'error' : 'integer'))
      this.#reporter.fail(
        'cancelled-runs-stop',
        `${op} to ${name} in a cancelled run has a result of the kind ${kind}`,
      );
  }

  #isInvalidPut({ batch, after }: LinkedPut): boolean {
    const awaited = this.#findRun(after);
    if (after !== null && (after.name === batch?.name || !awaited)) return true;
    if (awaited?.isCancelled && awaited.keepMs !== undefined) return true;
    return batch !== null && batch.run !== 0 && !this.#findRun(batch);
  }

  #checkRefusal(put: LinkedPut): void {
    const run = this.#findRun(put.batch);
    const keyed = this.where(
      ({ queue, dedupKey, state }) =>
        queue === put.name && state !== 'gone' && dedupKey !== '' && put.dedupKeys.includes(dedupKey),
    );
    const isRepeated = put.payloads.every((_, place) =>
      keyed.some((job) => job.dedupKey === put.dedupKeys[place] && this.time < job.holdsKeyUntil),
    );
    const startsRun = run !== undefined && hasEnded(run) && put.batch?.run === 0 && !isRepeated;
    const isOtherRun = ({ batch }: LedgerJob) =>
      batch?.name !== put.batch?.name || batch !== run || startsRun;
    const hasConflict = keyed.some(
      (job) =>
        isOtherRun(job) ||
        job.after?.name !== put.after?.name ||
        missesMembers(job, this.#findRun(put.after)),
    );
    const isLate = put.batch?.run !== 0 && run?.isReleased && !isRepeated;
    if (isLate) this.#reporter.count('late member');
    else if (!hasConflict && !this.#isInvalidPut(put))
      this.#reporter.fail('batches-are-counted', `a valid put to ${put.name} was refused`);
  }

  #joinRun(reference: RunReference, isRepeated: boolean, newestRunOf: (name: string) => number): BatchRun {
    const [{ name }, found] = [reference, this.#findRun(reference)];
    if (found && (reference.run !== 0 || isRepeated)) return found;
    if (found && !hasEnded(found)) return Object.assign(found, { isDecided: false });
    return this.#startRun({ name, run: newestRunOf(name) });
  }

  #startRun(started: Pick<BatchRun, 'name' | 'run' | 'keepMs'>): BatchRun {
    const { name } = started;
    const found = this.#findRun({ name, run: 0 });
    const run = { ...started, members: [], isDecided: false, usedAt: this.time, version: this.version };
    if (found) this.#reporter.count('reused batch name');
    if (run.run === found?.run)
      this.#reporter.fail('batches-are-counted', `the previous run of ${name} goes on`);
    this.runs.add(run);
    this.#newestRuns.set(name, run);
    return run;
  }

  #onPut(put: LinkedPut | Step<'enqueue'>, result: KvResult, newestRunOf: (name: string) => number): void {
    const linked = put.op === 'enqueue' ? null : put;
    if (result.kind !== 'scored')
      this.#reporter.fail('batches-are-counted', `a put to ${put.name} was ignored`);
    if (linked && this.#isInvalidPut(linked))
      this.#reporter.fail('held-jobs-wait', `an invalid put to ${put.name} was accepted`);
    const added = result.kind === 'scored' ? result.members.filter((each) => each !== null) : [];
    const isRepeated = added.length > 0 && added.every(({ score }) => score === 0);
    const batch = linked?.batch ? this.#joinRun(linked.batch, isRepeated, newestRunOf) : undefined;
    const after = this.#findRun(linked?.after ?? null);
    for (const run of [batch, after]) if (run) run.usedAt = this.time;
    const date = linked?.startBy ?? Infinity;
    const deadline = {
      at: Math.min(this.time + (linked?.startWithin ?? Infinity), date + this.leadMs),
      date,
    };
    for (const [place, { member: id, score }] of added.entries()) {
      const holder = this.jobs.get(id);
      const replaceable = { deadline, notBefore: this.time + put.delay, steps: new Map() };
      if (
        holder &&
        (batch || after) &&
        (holder.batch !== batch || holder.after?.name !== after?.name || missesMembers(holder, after))
      )
        this.#reporter.fail(
          'batches-are-counted',
          `${formatJob(holder)} has absorbed a put with other batches`,
        );
      if (score === 0) continue;
      if (batch?.isReleased)
        this.#reporter.fail('held-jobs-wait', `job ${formatJobId(id)} has joined a run after its release`);
      if (holder) {
        this.#reporter.count(`debounced ${holder.state} job`);
        Object.assign(holder, replaceable);
        continue;
      }
      const job: LedgerJob = {
        ...replaceable,
        id,
        queue: put.name,
        dedupKey: put.dedupKeys[place] ?? '',
        holdsKeyUntil: this.time + (put.dedupMs ?? Infinity),
        batch,
        after,
        runsAnyway: linked?.runsAnyway === true,
        state: after ? 'held' : 'free',
        outcome: 'unfinished',
        token: null,
        isCancelled: false,
      };
      this.jobs.set(id, job);
      batch?.members.push(job);
    }
  }

  #onJobsTaken(step: Step<'takejobs' | 'finishjobs'>, result: KvResult): void {
    const reporter = this.#reporter;
    const lost = result.kind === 'results' ? result.results[2] : undefined;
    for (const [id, token] of step.op === 'finishjobs' ? step.leases : []) {
      // One command can name an old lease of a job beside the current one.
      const losses = lost?.kind === 'values' ? lost.values.filter((each) => each === id).length : 0;
      const tries = step.op === 'finishjobs' ? step.leases.filter(([each]) => each === id).length : 0;
      const job = this.jobs.get(id);
      if (job?.token === token && losses < tries) this.#complete(job, '');
    }
    const { jobs, expired } = decodeTakenJobs(result);
    for (const job of this.where(({ id }) => expired.some((each) => each.id === id && each.isDead)))
      this.kill(job);
    for (const { id, token, notes, terms } of jobs) {
      const job = this.jobs.get(id);
      if (job?.state !== 'free') {
        reporter.fail('held-jobs-wait', `job ${formatJobId(id)} has started while ${job?.state ?? 'gone'}`);
        continue;
      }
      if (this.time < job.notBefore)
        reporter.fail(
          job.token ? 'jobs-are-released-once' : 'held-jobs-wait',
          `${formatJob(job)} starts early`,
        );
      if (this.isLate(job))
        reporter.fail('deadlines-hold', `${formatJob(job)} has started after its deadline`);
      const [found, recorded] = [[...decodeSteps(decodeJobNotes(notes))].join(), [...job.steps].join()];
      if (found !== recorded)
        reporter.fail(
          'steps-are-kept',
          `${formatJob(job)} starts with the steps [${found}], not [${recorded}]`,
        );
      if (recorded !== '') reporter.count('attempt with recorded steps');
      if (job.holdsKeyUntil === Infinity) job.holdsKeyUntil = 0;
      Object.assign(job, { token, deadline: null, notBefore: this.time + terms.leaseMs });
    }
  }

  /** Records a command that has changed one job. */
  #onJobChanged(step: KvStep): void {
    const job = this.jobs.get(String(step.op === 'deadjobs' ? step.ids[0] : 'id' in step && step.id));
    if (job === undefined) return;
    const how = 'how' in step ? step.how : step.op;
    if (step.op === 'savestep') {
      if (step.token !== job.token)
        this.#reporter.fail('steps-are-kept', `${formatJob(job)} has recorded a step without its lease`);
      if (!job.steps.has(step.step)) job.steps.set(step.step, step.result);
    } else if (step.op === 'finish') this.#complete(job, step.result);
    else if (how === 'done') this.#complete(job, undefined);
    else if (how === 'bury' || how === 'dead') this.kill(job);
    else if (how === 'cancel') this.remove(job, 'cancelled');
    else if (how === 'canceljob') this.#cancel(job, 'cancelled');
    else if (how === 'remove') this.remove(job, 'deleted');
    else if (how === 'retry' || how === 'revive') this.#retry(job);
    else if (step.op === 'settle' || step.op === 'failjob') {
      job.notBefore = this.time + step.delay;
      if (how !== 'keep') job.token = null;
    }
  }

  #retry(job: LedgerJob): void {
    job.notBefore = 0;
    if (job.state !== 'dead') return;
    job.state = job.after ? 'held' : 'free';
    job.outcome = 'unfinished';
    if (job.batch) job.batch.isReleased = false;
    this.#reporter.count(`requeued ${job.state} job`);
  }

  #complete(job: LedgerJob, result: string | undefined): void {
    job.result = result;
    this.remove(job, 'completed');
  }

  #cancel(job: LedgerJob, how: 'cancelled' | 'drained'): void {
    if (job.state === 'dead' || job.state === 'gone') return;
    if (job.token === null) this.remove(job, how);
    else job.isCancelled = true;
  }

  /** Returns true if the run has lost a result. */
  #dropUnneededResults(run: BatchRun): boolean {
    const members = this.unneededResultsOf(run);
    for (const member of members) member.result = undefined;
    return members.length > 0;
  }

  #cancelRun(run: BatchRun | undefined): void {
    if (run === undefined) return;
    this.#dropUnneededResults(run);
    Object.assign(run, { isCancelled: true, usedAt: this.time });
    for (const job of this.where(
      ({ batch, after, state }) => batch === run || (after === run && state === 'held'),
    ))
      this.#cancel(job, 'cancelled');
  }
}
