import { deepStrictEqual, ok } from 'node:assert';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/keyspace';
import { decodeTakenJobs, kvResults, parseJobId } from '@smalti/keyspace/internal';
import {
  decodeJobNotes,
  JOB_STATES,
  type JobEventPage,
  type JobPage,
  NO_EXTRAS,
  type QueueView,
} from '@smalti/keyspace/internal/wire';
import { Simulation } from '@smalti/simulator';
import { QueueInvariants } from './queue-invariants.ts';
import { LIVE_STATES, type ModelJob, QueueModel, RATE_WINDOW_MS } from './queue-model.ts';

const name = 'q';
const NO_JOB_TERMS = { attempts: 0, leaseMs: 0, maxLostLeases: 0 };
/** These limits are so high that no job reaches the dead-letter queue because of them. */
const LIMITS = { attempts: 1_000, leaseMs: 40, maxLostLeases: 1_000 };
const KEEP_RESULT_MS = 1_000_000;
const STEPS = 550;
const STEPS_AT_VERSION_3 = 25;
const STEPS_BEFORE_VERSION_5 = 125;
const STEPS_BEFORE_VERSION_6 = 400;
/** A due job or an expired lease shows in queries at most this late. */
const MAX_TICK_DELAY_MS = 250;

function parseJsonResult<T>(result: KvResult | undefined): T {
  if (result?.kind === 'results') return parseJsonResult(result.results[0]);
  return JSON.parse((result?.kind === 'value' && result.value) || 'null');
}

/**
 * Applies random operations of all state machine versions to a real state machine and to the model, and
 * compares the two after each operation.
 */
export class QueueRun {
  readonly #random: Simulation['random'];
  readonly #model = new QueueModel();
  readonly #invariants = new QueueInvariants(name);
  /**
   * With long payloads the collections are stored as trees. With short ones they stay in their packed
   * encoding.
   */
  readonly #payload: string;
  readonly #leases: { readonly job: ModelJob; readonly token: number }[] = [];
  #machine = new KvMachine();
  /** How far group time is ahead of the calendar. */
  #leadMs = 0;

  constructor(seed: number) {
    this.#random = new Simulation({ seed }).random;
    this.#payload = 'p'.repeat(seed % 2 === 0 ? 0 : 300);
  }

  /**
   * Returns the states that jobs have been in.
   * @throws AssertionError at the first difference.
   */
  run(): ReadonlySet<string> {
    const old = [
      () => this.#put(),
      () => this.#take(true),
      () => this.#settleLease(),
      () => this.#settleLease(),
      () => this.#restoreCheckpoint(),
    ];
    const added = [() => this.#add(), () => this.#take(false)];
    const all = [
      ...old,
      ...added,
      ...added,
      () => this.#settleLease(),
      () => this.#finishMany(),
      () => this.#changeJob(),
      () => this.#configure(),
      () => this.#rollBackOrJumpTime(),
    ];
    const newest = [
      ...all,
      () => this.#add(),
      () => this.#cancel(),
      () => this.#setLimits(),
      () => this.#drainOrDelete(),
    ];
    const reached = new Set<string>();
    for (let step = 0; step < STEPS; step++) {
      if (step === STEPS_AT_VERSION_3) this.#upgrade(/[dqt]/g);
      if (step === STEPS_BEFORE_VERSION_5) this.#upgrade(/[a-z]/g);
      if (step === STEPS_BEFORE_VERSION_6) this.#upgrade(/[^O]/g);
      this.#model.time += 1 + this.#random.below(12);
      this.#tick();
      this.#random.pick([old, all][this.#model.version - 3] ?? newest)();
      this.#compareWithModel();
      for (const { state } of this.#model.jobs) reached.add(state);
    }
    this.#finishAllJobs();
    return reached;
  }

  #apply(command: KvCommand): KvResult {
    const { commands } = this.#machine;
    const context = { time: this.#model.time, version: this.#model.version };
    return this.#invariants.check(this.#machine, command, context, () =>
      kvResults.decode(
        kvResults.encode(this.#machine.apply(commands.decode(commands.encode(command)), context)),
      ),
    );
  }

  #query<T>(query: KvQuery): T {
    return parseJsonResult(this.#machine.query(query));
  }

  /**
   * Returns the distinct first letters of the keys in the system database. In a checkpoint item's key, that
   * letter follows one prefix byte.
   */
  #keyPrefixes(): string {
    const snapshot = this.#machine.createSnapshot();
    const letters = snapshot.items(1, snapshot.length - 1).map(({ key }) => String.fromCharCode(key[1] ?? 0));
    return [...new Set(letters)].join('');
  }

  #tick(): void {
    const { time, version } = this.#model;
    this.#machine.tick({ time, version });
    this.#model.trimDead(Number.POSITIVE_INFINITY);
  }

  /** @param letters matches the collections that the version so far may have written. */
  #upgrade(letters: RegExp): void {
    const { version } = this.#model;
    deepStrictEqual(
      this.#keyPrefixes().replace(letters, ''),
      '',
      `a newer collection was written at version ${version}`,
    );
    this.#model.version++;
    for (const job of this.#model.jobs) if (job.dueSince <= this.#model.time) job.dueSince = Number.NaN;
  }

  #enqueue(id: string, delay: number, options: Partial<ModelJob>): void {
    const { time } = this.#model;
    const counts = {
      at: 0,
      dueSince: 0,
      token: 0,
      attempt: 0,
      lostLeases: 0,
      priority: 0,
      hasSlot: false,
      isTracked: false,
    };
    const plain = { key: '', dedupKey: '', dedupEndsAtStart: false, keepsResult: false };
    const notes = { payload: this.#payload, trace: '', errors: [], isCancelling: false };
    const job: ModelJob = { id, createdAt: time, state: 'ready', ...counts, ...plain, ...notes, ...options };
    this.#model.jobs.push(job);
    this.#model.enqueue(job, time + delay);
  }

  #randomDelay(): number {
    return this.#random.pick([0, 0, 0, 15, 70]);
  }

  #put(): void {
    const delay = this.#randomDelay();
    this.#apply({ op: 'put', name, delay, payloads: [this.#payload] });
    this.#enqueue(parseJobId(`${this.#model.time * 1_000}-0`) ?? '', delay, {});
  }

  #randomAdd(): Extract<KvCommand, { op: 'addjobs' }> {
    const random = this.#random;
    const payloads = [0, 1, 2].slice(random.below(3)).map(() => this.#payload + random.below(100));
    return {
      op: 'addjobs',
      name,
      delay: this.#randomDelay(),
      terms: NO_JOB_TERMS,
      extras: {
        ...NO_EXTRAS,
        priority: random.pick([0, 0, 1, 1_023]),
        keepResultMs: random.pick([0, KEEP_RESULT_MS]),
      },
      dedupUntil: random.pick(['finished', 'finished', 'started']),
      dedupMs: null,
      keys: payloads.map(() => random.pick(['', 'a', 'a', 'ab'])),
      dedupKeys: payloads.map(() => random.pick(['', '', 'x', 'y'])),
      payloads,
    };
  }

  #add(): void {
    const [random, model] = [this.#random, this.#model];
    const { dedup, time } = model;
    const addition = this.#randomAdd();
    const isNew = model.version >= 5 && random.chance(0.7);
    const at = isNew && random.chance(0.2) ? time - this.#leadMs + random.pick([-30, 30]) : null;
    const added = {
      at,
      replaces: isNew && random.chance(0.5),
      trace: isNew ? random.pick(['', 't', 'u']) : '',
    };
    const command: KvCommand = isNew ? { ...addition, ...added, op: 'enqueue', random: '' } : addition;
    const delay = Math.max(addition.delay, (at ?? 0) + this.#leadMs - time);
    const { priority, keepResultMs } = addition.extras;
    const shared = {
      priority,
      keepsResult: keepResultMs > 0,
      dedupEndsAtStart: addition.dedupUntil === 'started',
      isTracked: true,
      trace: added.trace,
    };
    const ids = addition.dedupKeys.map((dedupKey, place) => {
      const id = dedup.get(dedupKey) ?? parseJobId(`${time * 1_000}-${place}`) ?? '';
      const options = {
        ...shared,
        dedupKey,
        key: addition.keys[place] ?? '',
        payload: addition.payloads[place] ?? '',
      };
      const holder = model.jobs.find((job) => job.id === id);
      if (dedupKey !== '') dedup.set(dedupKey, id);
      if (holder === undefined) this.#enqueue(id, delay, options);
      else if (added.replaces && holder.dedupEndsAtStart) model.replace(holder, options, time + delay);
      return id;
    });
    const result = this.#apply(command);
    deepStrictEqual(
      result.kind === 'scored' && result.members.map((each) => each?.member),
      ids,
      'the ids of a put differ',
    );
  }

  #take(
    isOld: boolean,
    count = 1 + this.#random.below(4),
    suspect = !isOld && this.#random.chance(0.3),
  ): ModelJob[] {
    const { attempts, leaseMs } = LIMITS;
    const result = this.#apply(
      isOld
        ? { op: 'take', name, lease: leaseMs, attempts, count }
        : { op: 'takejobs', name, terms: LIMITS, count, suspect },
    );
    return this.#compareTaken(result, this.#model.take(count, leaseMs, isOld, suspect));
  }

  #compareTaken(result: KvResult, expected: ModelJob[]): ModelJob[] {
    const { jobs } = decodeTakenJobs(result);
    const hasNotes = result.kind === 'results';
    deepStrictEqual(
      jobs.map(({ id, attempt, value, notes }) => {
        const { trace, errors } = decodeJobNotes(notes);
        return [id, attempt, value, ...(hasNotes ? [trace, errors.map((error) => error.attempt)] : [])];
      }),
      expected.map(({ id, attempt, payload, trace, errors }) => [
        id,
        attempt,
        payload,
        ...(hasNotes ? [trace, errors.slice(-10)] : []),
      ]),
      'the jobs of a take differ',
    );
    for (const job of expected) {
      job.token = jobs[0]?.token ?? 0;
      this.#leases.push({ job, token: job.token });
    }
    return expected;
  }

  /** Uses one of the recent leases, which may have ended. */
  #settleLease(): void {
    const [random, model] = [this.#random, this.#model];
    if (this.#leases.length === 0) return;
    const { job, token } = random.pick(this.#leases.slice(-6));
    const lease = { name, id: job.id, token };
    const how = random.pick(['done', 'done', 'again', 'back', 'keep', 'dead'] as const);
    const delay = this.#randomDelay();
    const isNew = model.version >= 4 && random.chance(0.5);
    let command: KvCommand = { op: 'settle', ...lease, how, delay, reason: 'r' };
    if (isNew && how === 'done') command = { op: 'finish', ...lease, result: '1' };
    if (isNew && how === 'dead') command = { op: 'bury', ...lease, reason: 'r', error: '{}' };
    if (isNew && how === 'again' && model.version >= 5)
      command = { op: 'failjob', ...lease, delay, reason: 'r' };
    const isHeld = job.state === 'running' && job.token === token;
    deepStrictEqual(
      this.#apply(command),
      { kind: 'integer', value: Number(isHeld) },
      'the check of a token differs',
    );
    if (!isHeld) return;
    if (command.op === 'failjob') job.errors.push(job.attempt);
    if (how === 'back') model.giveBack(job, delay);
    else if (how === 'keep') job.at = model.time + delay;
    else if (how === 'again') model.fail(job, delay);
    else model.end(job, how === 'done' ? 'completed' : 'dead');
  }

  #finishMany(): void {
    const held = this.#leases.slice(-6).filter(() => this.#random.chance(0.4));
    const leases = held.map(({ job, token }) => [job.id, token] as const);
    const count = this.#random.below(3);
    const result = this.#apply({ op: 'finishjobs', name, leases, next: count > 0 ? [LIMITS, count] : null });
    const lost: string[] = [];
    for (const { job, token } of held) {
      if (job.state === 'running' && job.token === token) this.#model.end(job, 'completed');
      else lost.push(job.id);
    }
    const found = result.kind === 'results' && result.results[2];
    deepStrictEqual(found, { kind: 'values', values: lost }, 'the check of a token differs');
    if (count > 0) this.#compareTaken(result, this.#model.take(count, LIMITS.leaseMs, false, false));
  }

  #changeJob(): void {
    const [random, model] = [this.#random, this.#model];
    const dead = random.chance(0.4) ? model.jobsIn('dead') : [];
    const job = random.pick([...(dead.length > 0 ? dead : model.jobs.slice(-12)), undefined]);
    if (job === undefined) return;
    const state = model.shownState(job);
    const how = state === 'dead' || random.chance(0.4) ? 'retry' : 'cancel';
    const isDuplicate = state === 'dead' && model.dedup.has(job.dedupKey);
    const isLeased = job.state === 'running' && model.version < 5;
    const isThrottled = how === 'retry' && state === 'delayed' && model.throttledUntil(job) >= job.at;
    const applies =
      !isDuplicate &&
      !isLeased &&
      !isThrottled &&
      (state === 'delayed' || state === (how === 'retry' ? 'dead' : 'waiting'));
    const isOld = state === 'dead' && random.chance(0.5);
    const result = this.#apply(
      isOld
        ? { op: 'deadjobs', name, ids: [job.id], how: 'revive' }
        : { op: 'changejob', name, id: job.id, how },
    );
    deepStrictEqual(result, { kind: 'integer', value: Number(applies) }, `the result of ${how} differs`);
    if (applies && state === 'dead') {
      Object.assign(job, { attempt: 0, lostLeases: 0, errors: [] });
      if (job.dedupKey !== '') model.dedup.set(job.dedupKey, job.id);
    }
    if (applies && how === 'cancel') model.end(job, 'cancelled');
    else if (applies) model.enqueue(job, model.time);
  }

  #cancel(): void {
    const [random, model] = [this.#random, this.#model];
    const [running, dedupKey] = [random.chance(0.7), random.pick([null, null, 'x', 'y'])];
    const id = dedupKey ?? random.pick([...model.jobsIn('running'), ...model.jobs.slice(-2), { id: '' }]).id;
    const ids = dedupKey === null ? [id] : [model.dedup.get(dedupKey), model.started.get(dedupKey)?.id];
    if (dedupKey !== null) {
      const { jobs } = this.#query<JobPage>({ op: 'findjob', name, dedupKey, values: false });
      deepStrictEqual(jobs[0]?.id, ids[0] ?? ids[1], 'another job was found');
    }
    let value = 0;
    for (const job of ids.flatMap((each) =>
      model.jobsIn(...LIVE_STATES).filter((live) => live.id === each),
    )) {
      if (model.shownState(job) !== 'running') model.end(job, 'cancelled');
      else if (!running || !model.cancelRunning(job)) continue;
      value++;
    }
    const result = this.#apply({
      op: 'canceljob',
      name,
      by: dedupKey === null ? 'id' : 'dedupKey',
      id,
      running,
    });
    deepStrictEqual(result, { kind: 'integer', value }, 'the result of a cancellation differs');
  }

  #setLimits(): void {
    const [random, model] = [this.#random, this.#model];
    const pauseMs = random.pick([null, null, null, 10, 80]);
    const [queueConcurrency, keyRateLimit] = [random.pick([0, 0, 1, 4]), random.pick([0, 1, 1, 2])];
    const deadMaxJobs = random.pick([null, null, 0, 2]);
    const keyRate = [keyRateLimit, RATE_WINDOW_MS] as const;
    this.#apply({ op: 'setlimits', name, pauseMs, queueConcurrency, keyRate, keepDead: [0, deadMaxJobs] });
    Object.assign(model, { queueConcurrency, keyRateLimit, deadMaxJobs: deadMaxJobs ?? Infinity });
    if (pauseMs !== null && !model.isPaused)
      model.pausedUntil = Math.max(model.pausedUntil, model.time + pauseMs);
  }

  /** Sometimes drains the queue, or deletes it. */
  #drainOrDelete(): void {
    const model = this.#model;
    if (this.#random.chance(0.15)) {
      const waiting = model.jobsIn(...LIVE_STATES).filter((job) => model.shownState(job) !== 'running');
      for (const job of waiting.reverse()) model.end(job, 'cancelled');
      const results = [
        { kind: 'integer', value: waiting.length },
        { kind: 'value', value: null },
      ];
      deepStrictEqual(this.#apply({ op: 'drainjobs', name, before: null }), { kind: 'results', results });
    } else if (this.#random.chance(0.04)) {
      this.#apply({ op: 'deletequeue', name });
      deepStrictEqual(this.#keyPrefixes().replace(/[#t]/g, ''), '', 'a deleted queue has left a collection');
      for (const job of model.jobs) job.state = 'removed';
      Object.assign(model, new QueueModel(), { time: model.time, version: model.version });
    }
  }

  #configure(paused = this.#random.chance(0.15), limit = this.#random.pick([0, 2, 5])): void {
    const keyConcurrency = this.#random.pick([1, 1, 2, 3]);
    this.#apply({
      op: 'configure',
      name,
      paused,
      events: true,
      keyConcurrency,
      rate: [limit, RATE_WINDOW_MS],
    });
    Object.assign(this.#model, {
      isPaused: paused,
      pausedUntil: 0,
      recordsEvents: true,
      keyConcurrency,
      rateLimit: limit,
      rateWindowMs: RATE_WINDOW_MS,
    });
    if (limit === 0) this.#model.starts = [];
  }

  /** Rolls back a `put`, or lets group time jump, also ahead of the calendar. */
  #rollBackOrJumpTime(): void {
    const model = this.#model;
    if (this.#random.chance(0.6)) {
      const failing = { op: 'put', name: 'n'.repeat(1_024), delay: 0, payloads: [''] } as const;
      this.#apply({ op: 'transaction', whole: true, conditions: [], steps: [this.#randomAdd(), failing] });
      return;
    }
    const ms = 500;
    for (const job of model.jobsIn('running')) if (job.isTracked && job.at > model.time) job.at += ms;
    model.time += ms;
    const context = { time: model.time, version: model.version };
    this.#machine.timeJumped(ms, context);
    if (model.version >= 5) this.#leadMs += this.#random.pick([0, ms]);
    this.#machine.setCalendarLead(this.#leadMs, context);
    this.#tick();
  }

  /** Continues on a new state machine that has installed a checkpoint. */
  #restoreCheckpoint(): void {
    const copy = new KvMachine();
    const [snapshot, empty] = [this.#machine.createSnapshot(), copy.emptySnapshot(this.#model.version)];
    empty.append(snapshot.items(0, snapshot.length));
    copy.installSnapshot(empty);
    this.#machine = copy;
  }

  #compareWithModel(): void {
    const model = this.#model;
    const state = this.#machine.query({ op: 'jobs', name, after: null, dead: 0 });
    const [next, , , , suspect] = state.kind === 'results' ? state.results : [];
    const timeOf = (found: KvResult | undefined): number | null =>
      found?.kind === 'expiry' && found.at !== null ? Math.max(Number(found.at), model.time) : null;
    deepStrictEqual(timeOf(next), model.due, 'the due time differs');
    deepStrictEqual(timeOf(suspect) ?? Infinity, model.suspectDue, 'the due time of suspects differs');
    const tickAt = this.#machine.nextDeadline(model.version) ?? Infinity;
    ok(model.version < 5 || tickAt <= model.nextChange + MAX_TICK_DELAY_MS, 'no tick will show a change');
    deepStrictEqual(
      this.#machine.query({ op: 'cancelledjobs', name }),
      { kind: 'values', values: model.jobs.flatMap((job) => (job.isCancelling ? job.id : [])) },
      'other running jobs are cancelled',
    );
    if (model.version >= 6 && !Number.isNaN(model.oldestWaitingAt)) {
      const { oldestWaitingAt } = this.#query<QueueView>({ op: 'queuestats', name });
      deepStrictEqual(oldestWaitingAt, model.oldestWaitingAt, 'the start of the oldest wait differs');
    }
    if (this.#random.chance(0.85)) return;
    const ids = model.jobs.map(({ id }) => id);
    const shown = model.jobs.flatMap((job) =>
      model.shownState(job) ? `${model.shownState(job)} ${job.id}` : [],
    );
    const summary = ({ jobs }: JobPage): string[] => jobs.map((job) => `${job.state} ${job.id}`);
    deepStrictEqual(
      summary(this.#query({ op: 'getjobs', name, ids, values: false })),
      shown,
      'the states differ',
    );
    const { events } = this.#query<JobEventPage>({ op: 'jobevents', name, after: 0, count: 1_000 });
    deepStrictEqual(
      events.map(({ type, id }) => `${type} ${id}`),
      model.events,
      'the events differ',
    );
    // Job lists and counts do not include leases that were taken at state machine version 3.
    if (model.jobsIn('running').some(({ isTracked }) => !isTracked)) return;
    const stats = this.#query<QueueView>({ op: 'queuestats', name });
    for (const state of JOB_STATES) {
      const listed = summary(this.#query({ op: 'listjobs', name, state, after: '', count: 1_000 }));
      deepStrictEqual(
        listed.sort(),
        shown.filter((each) => each.startsWith(state)),
        'a list differs',
      );
      if (state !== 'completed' && state !== 'cancelled')
        deepStrictEqual(stats[state], listed.length, 'a count differs');
    }
  }

  /** Completes every job, and checks that no index is left over. */
  #finishAllJobs(): void {
    const model = this.#model;
    this.#configure(false, 0);
    for (let left = 4 * model.jobs.length; left > 0 && model.jobsIn(...LIVE_STATES).length > 0; left--) {
      model.time += 50;
      for (const job of this.#take(false, 1_000, true)) {
        this.#apply({ op: 'finish', name, id: job.id, token: job.token, result: '' });
        model.end(job, 'completed');
      }
    }
    const dead = model.jobsIn('dead').map(({ id }) => id);
    this.#apply({ op: 'deadjobs', name, ids: dead, how: 'remove' });
    model.time += 2_000;
    this.#tick();
    deepStrictEqual(this.#keyPrefixes().replace(/[#emnot]/g, ''), '', 'a collection is left over');
  }
}
