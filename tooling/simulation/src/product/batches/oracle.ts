import type { KvMachine, KvQuery } from '@smalti/keyspace';
import type { BatchPage, JobPage, JobView, RunReference } from '@smalti/keyspace/internal/wire';
import type { Entry } from '../observed-machine.ts';
import {
  BatchLedger,
  type BatchRun,
  countOutcomes,
  formatJob,
  hasEnded,
  type LedgerJob,
  type Reporter,
} from './ledger.ts';

export const KEEP_RUN_MS = 3_600_000;
/** The state machine may round the time of a tick up by this much. */
const MAX_TICK_DELAY_MS = 1_000;
/** The runs to which nothing refers are many, so they are compared only this often. */
const SWEEP_EVERY_MS = 20_000;

function queryMachine<T>(machine: KvMachine, query: KvQuery): T {
  const result = machine.query(query);
  const json = result.kind === 'results' ? result.results[0] : result;
  return JSON.parse((json?.kind === 'value' && json.value) || 'null');
}

const queryBatch = (machine: KvMachine, { name, run }: RunReference) =>
  queryMachine<BatchPage | null>(machine, { op: 'getbatch', batch: { name, run }, after: '', count: 1_000 });

/** An opened run has its own retention for as long as it awaits a held job. */
const retentionOf = ({ keepMs, isDecided, isCancelled }: BatchRun): number =>
  keepMs === undefined || isDecided || isCancelled ? KEEP_RUN_MS : keepMs;

function stateOf(view: JobView | undefined): LedgerJob['state'] {
  if (view === undefined) return 'gone';
  if (view.state === 'dead') return 'dead';
  return view.after ? 'held' : 'free';
}

/** Returns the state to which its batch sends a held job now; null if the job must wait. */
function nextHeldState({ state, after, runsAnyway }: LedgerJob): 'free' | 'dead' | null {
  if (state !== 'held' || after === undefined || countOutcomes(after, 'unfinished') > 0) return null;
  return runsAnyway || countOutcomes(after, 'failed') === 0 ? 'free' : 'dead';
}

/**
 * Checks the promises on batches, steps and deadlines after each log entry. Every difference between the
 * state machine and the ledger must be a move that a rule allows, and every move that a rule demands must
 * have a tick. The jobs must be few enough for one tick or command to move them all, and must have `leaseMs`
 * and no `keepResultMs`.
 */
export class BatchOracle {
  readonly ledger: BatchLedger;
  readonly #prefix: string;
  readonly #reporter: Reporter;
  #sweptAt = 0;

  /** @param prefix begins the names of the queues and batches to check. */
  constructor(prefix: string, reporter: Reporter) {
    this.ledger = new BatchLedger(reporter);
    this.#prefix = prefix;
    this.#reporter = reporter;
  }

  observe(entry: Omit<Entry, 'index'>): void {
    const [{ ledger }, { machine, time, version, activation = 0, leadMs = 0 }] = [this, entry];
    const [steps, isTick] = [this.#stepsOf(entry), entry.command === undefined];
    if (steps.length === 0 && !isTick) return;
    Object.assign(ledger, { time, leadMs, version, activation });
    for (const { batch, after } of ledger.jobs.values())
      for (const run of [batch, after]) if (run) run.usedAt = time;
    for (const { step, result } of steps)
      if (result)
        ledger.record(step, result, (name) => queryBatch(machine, { name, run: 0 })?.batch.run ?? 0);
    if (isTick)
      for (const job of ledger.where(({ state }) => state === 'gone')) ledger.remove(job, 'destroyed');
    this.#compareJobs(machine);
    this.#checkProgress(machine, isTick);
    if (time >= this.#sweptAt + SWEEP_EVERY_MS || entry.command?.op === 'dropresults') this.#sweptAt = time;
    for (const run of ledger.runs)
      if (run.usedAt === time || this.#sweptAt === time || time >= run.usedAt + retentionOf(run))
        this.#compareRun(run, queryBatch(machine, run), isTick);
  }

  /** The steps of a transaction that was rolled back have no result. */
  #stepsOf({ command, result }: Omit<Entry, 'index'>) {
    if (command === undefined) return [];
    const results = result?.kind === 'results' ? result.results : [];
    const isRolledBack =
      command.op === 'transaction' && command.whole && results.some(({ kind }) => kind === 'error');
    const steps =
      command.op === 'transaction'
        ? command.steps.map((step, place) => ({ step, result: isRolledBack ? undefined : results[place] }))
        : [{ step: command, result }];
    return steps.filter(({ step }) => {
      if (step.op === 'dropresults') return true;
      const name = step.op === 'cancelbatch' ? step.batch.name : 'name' in step && step.name;
      return typeof name === 'string' && name.startsWith(this.#prefix);
    });
  }

  #compareJobs(machine: KvMachine): void {
    const jobs = [...this.ledger.jobs.values()];
    const views = new Map<string, JobView>();
    for (const name of new Set(jobs.map(({ queue }) => queue))) {
      const ids = jobs.flatMap(({ id, queue }) => (queue === name ? id : []));
      for (const view of queryMachine<JobPage>(machine, { op: 'getjobs', name, ids, values: false }).jobs)
        views.set(view.id, view);
    }
    // One move can allow the next, as when a failure cascades up a tree.
    for (let hasMoved = true; hasMoved;)
      hasMoved = jobs.some((job) => this.#advanceJobState(job, stateOf(views.get(job.id))));
    for (const job of jobs) {
      const view = views.get(job.id);
      job.isCancelled &&= view?.isCancelling === true;
      if (stateOf(view) === job.state) continue;
      const text = `${formatJob(job)} is ${stateOf(view)}, and should be ${job.state}`;
      if (view?.reason?.includes('deadline')) this.#reporter.fail('deadlines-hold', text);
      else if (job.state === 'held') this.#reporter.fail('held-jobs-wait', text);
      else this.#reporter.fail(stateOf(view) === 'held' ? 'jobs-are-released-once' : 'jobs-run', text);
    }
  }

  /**
   * Makes one move that needs no command. Returns false if the job has arrived, or if no rule allows a move.
   */
  #advanceJobState(job: LedgerJob, found: LedgerJob['state']): boolean {
    if (job.state === found || job.state === 'gone' || found === 'held') return false;
    const [{ ledger }, verdict] = [this, nextHeldState(job)];
    if (found === 'free') {
      if (verdict !== 'free') return false;
      this.#reporter.count('released job');
      if (job.after && ledger.activation >= 7) job.after.isReleased = true;
      ledger.release(job);
    } else if (found === 'gone' && job.isCancelled) ledger.remove(job, 'cancelled');
    else if (job.state === 'dead' && ledger.trimmedQueues.has(job.queue)) ledger.remove(job, 'deleted');
    else if (verdict === 'dead' || ledger.isLate(job)) {
      this.#reporter.count(ledger.isLate(job) ? `late ${job.state} job` : 'job that dies with its batch');
      ledger.kill(job);
    } else return false;
    return true;
  }

  #checkProgress(machine: KvMachine, isTick: boolean): void {
    const { jobs, time } = this.ledger;
    const nextTick = machine.nextDeadline(machine.version) ?? Infinity;
    const isMissed = (due: number) => (isTick && due <= time) || nextTick > Math.max(due, time);
    for (const job of jobs.values()) {
      const isOrphan = job.state === 'gone' && job.batch !== undefined;
      if ((isOrphan || nextHeldState(job) !== null) && isMissed(time))
        this.#reporter.fail('held-jobs-move-on', `no tick moves ${formatJob(job)}, which is ${job.state}`);
      if (job.state !== 'gone' && job.deadline && isMissed(job.deadline.at + MAX_TICK_DELAY_MS))
        this.#reporter.fail('deadlines-hold', `no tick ends ${formatJob(job)} at its deadline`);
    }
  }

  #compareRun(run: BatchRun, page: BatchPage | null, isTick: boolean): void {
    const [{ ledger }, reporter] = [this, this.#reporter];
    const [label, idleMs] = [`run ${run.run} of ${run.name}`, ledger.time - run.usedAt];
    if (page === null) {
      if (idleMs < retentionOf(run))
        reporter.fail('batches-are-counted', `${label} is gone ${idleMs} ms after its use`);
      reporter.count('expired run');
      ledger.runs.delete(run);
      return;
    }
    if (isTick && idleMs >= retentionOf(run) + MAX_TICK_DELAY_MS)
      reporter.fail('nothing-is-left', `${label} is left ${idleMs} ms after its use`);
    const { batch, members } = page;
    if (batch.unfinished > countOutcomes(run, 'unfinished'))
      reporter.fail('held-jobs-move-on', `${label} waits for a member that has ended`);
    const waiting = (state: LedgerJob['state']) =>
      ledger.where((job) => job.after === run && job.state === state).length;
    if (batch.held < waiting('held')) reporter.fail('held-jobs-move-on', `${label} has lost a held job`);
    if (batch.held > waiting('held') + waiting('gone'))
      reporter.fail('jobs-are-released-once', `${label} can release a job that is no longer held`);
    const outcomes = ['unfinished', 'completed', 'failed'] as const;
    const found = JSON.stringify([
      outcomes.map((each) => batch[each]),
      batch.hasEnded,
      batch.isCancelled,
      members.map(({ result }) => result),
    ]);
    const expected = JSON.stringify([
      outcomes.map((each) => countOutcomes(run, each)),
      hasEnded(run),
      run.isCancelled === true,
      run.members.map(({ result }) => result),
    ]);
    if (found !== expected) reporter.fail('batches-are-counted', `${label} has ${found}, not ${expected}`);
  }
}
