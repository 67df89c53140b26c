import { ok } from 'node:assert';
import type { KvCommand, KvMachine, KvResult } from '@smalti/keyspace';
import { decodeTakenJobs } from '@smalti/keyspace/internal';
import type { JobPage, JobView } from '@smalti/keyspace/internal/wire';

type Command<Op> = Extract<KvCommand, { readonly op: Op }>;

interface Context {
  readonly time: number;
  readonly version: number;
}

/** What the callers of a queue know of one job. */
interface KnownJob {
  readonly key: string;
  readonly dedupKey: string;
  readonly payload: string;
  notBefore: number;
  /** The machine version at the job's first start. */
  startedAtVersion?: number | undefined;
  /** The machine version at which the job was cancelled. */
  cancelledAtVersion?: number;
}

const isOne = (result: KvResult): boolean => result.kind === 'integer' && result.value === 1;

/**
 * Checks the manual's promises on the commands and results of one queue. The model predicts each result, so
 * it has to repeat the machine's rules, and would share a mistake in them. These checks know nothing of
 * slots, wait queues or indexes.
 */
export class QueueInvariants {
  readonly #name: string;
  /** The jobs of machine version 4 and later. */
  readonly #jobs = new Map<string, KnownJob>();
  #limits: Command<'setlimits'> | null = null;
  #isPaused = false;
  #pausedUntil = 0;
  #keyStarts: { readonly key: string; readonly time: number }[] = [];

  constructor(name: string) {
    this.#name = name;
  }

  /**
   * Returns the result of `apply`, which applies the command.
   * @throws AssertionError if a promise is broken.
   */
  check(machine: KvMachine, command: KvCommand, context: Context, apply: () => KvResult): KvResult {
    const { time, version } = context;
    const wasDue = this.#queryDueTime(machine) <= time;
    const running = command.op === 'drainjobs' ? this.#idsInStates(machine, 'running') : [];
    const result = apply();
    switch (command.op) {
      case 'addjobs':
      case 'enqueue':
        this.#onAdded(command, result, time, machine.leadMs);
        break;
      case 'take':
      case 'takejobs':
      case 'finishjobs': {
        const { jobs } = decodeTakenJobs(result);
        for (const { id, value } of jobs) this.#onStarted(machine, id, value, context);
        if (command.op !== 'takejobs' || command.suspect) break;
        ok(jobs.length === 0 || wasDue, 'promise: workers sleep while a job can start');
        ok(jobs.length > 0 || this.#queryDueTime(machine) > time, 'promise: workers poll');
        break;
      }
      case 'settle':
      case 'failjob':
        if (isOne(result) && (command.op === 'failjob' || command.how === 'again' || command.how === 'back'))
          this.#updateJob(command.id, { notBefore: time + command.delay });
        break;
      case 'changejob':
        if (isOne(result))
          this.#updateJob(
            command.id,
            command.how === 'cancel' ? { cancelledAtVersion: version } : { notBefore: 0 },
          );
        break;
      case 'canceljob':
        if (isOne(result) && command.by === 'id')
          this.#updateJob(command.id, { cancelledAtVersion: version });
        break;
      case 'configure':
        [this.#isPaused, this.#pausedUntil] = [command.paused === true, 0];
        break;
      case 'setlimits':
        this.#limits = command;
        this.#pausedUntil = Math.max(this.#pausedUntil, time + (command.pauseMs ?? 0));
        break;
      case 'drainjobs':
        ok(
          this.#idsInStates(machine, 'waiting', 'delayed', 'running').join() === running.join(),
          'promise: a drain must leave exactly the running jobs',
        );
        break;
      case 'deletequeue':
        ok(this.#queryJobs(machine).length === 0, 'promise: a deleted queue has jobs');
        [this.#limits, this.#isPaused, this.#pausedUntil, this.#keyStarts] = [null, false, 0, []];
    }
    // A job that is requeued after its death counts as new.
    if (command.op === 'bury' || (command.op === 'settle' && command.how === 'dead'))
      if (isOne(result)) this.#updateJob(command.id, { startedAtVersion: undefined });
    return result;
  }

  #onAdded(command: Command<'addjobs' | 'enqueue'>, result: KvResult, time: number, leadMs: number): void {
    const date = command.op === 'enqueue' && command.at !== null ? command.at + leadMs : 0;
    for (const [place, added] of (result.kind === 'scored' ? result.members : []).entries()) {
      const cancelledAtVersion = this.#jobs.get(added?.member ?? '')?.cancelledAtVersion ?? 0;
      ok(cancelledAtVersion < 6, 'promise: a job is dropped as a duplicate of a cancelled one');
      if (added?.score !== 1) continue;
      const isStarted = this.#jobs.get(added.member)?.startedAtVersion !== undefined;
      ok(!isStarted, 'promise: a job was replaced after its start');
      this.#jobs.set(added.member, {
        key: command.keys[place] ?? '',
        dedupKey: command.dedupKeys[place] ?? '',
        payload: command.payloads[place] ?? '',
        notBefore: Math.max(time + command.delay, date),
      });
    }
  }

  #onStarted(machine: KvMachine, id: string, payload: string, { time, version }: Context): void {
    ok(!this.#isPaused && time >= this.#pausedUntil, 'promise: a job has started during a pause');
    const job = this.#jobs.get(id);
    if (job === undefined) return;
    ok(job.cancelledAtVersion === undefined, 'promise: a cancelled job has started');
    ok(time >= job.notBefore, 'promise: a job has started early');
    ok(payload === job.payload, 'promise: a job lacks the value of its last put');
    const maxRunning = this.#limits?.queueConcurrency || Number.POSITIVE_INFINITY;
    ok(this.#idsInStates(machine, 'running').length <= maxRunning, 'promise: too many jobs run');

    const [limit = 0, windowMs = 0] = this.#limits?.keyRate ?? [];
    if (limit > 0 && job.key !== '') {
      this.#keyStarts.push({ key: job.key, time });
      const starts = this.#keyStarts.filter((each) => each.key === job.key && each.time > time - windowMs);
      ok(starts.length <= limit, 'promise: a key has exceeded its rate');
    }

    job.startedAtVersion ??= version;
    if (job.dedupKey === '' || job.startedAtVersion < 5) return;
    for (const liveId of this.#idsInStates(machine, 'waiting', 'delayed', 'running')) {
      const other = this.#jobs.get(liveId);
      const overlaps: boolean =
        other !== job && other?.dedupKey === job.dedupKey && (other.startedAtVersion ?? 0) >= 5;
      ok(!overlaps, 'promise: two started jobs have one deduplication key');
    }
  }

  #updateJob(id: string, changes: Partial<KnownJob>): void {
    Object.assign(this.#jobs.get(id) ?? {}, changes);
  }

  #queryDueTime(machine: KvMachine): number {
    const state = machine.query({ op: 'jobs', name: this.#name, after: null, dead: 0 });
    const next = state.kind === 'results' ? state.results[0] : undefined;
    return next?.kind === 'expiry' && next.at !== null ? Number(next.at) : Number.POSITIVE_INFINITY;
  }

  #idsInStates(machine: KvMachine, ...states: readonly JobView['state'][]): string[] {
    return this.#queryJobs(machine).flatMap(({ id, state }) => (states.includes(state) ? id : []));
  }

  #queryJobs(machine: KvMachine): readonly JobView[] {
    const ids = [...this.#jobs.keys()];
    const found = machine.query({ op: 'getjobs', name: this.#name, ids, values: false });
    const page = found.kind === 'results' ? found.results[0] : undefined;
    return (JSON.parse((page?.kind === 'value' && page.value) || '') as JobPage).jobs;
  }
}
