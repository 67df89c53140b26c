import { deepStrictEqual, fail, ok } from 'node:assert';
import { type KvCommand, KvMachine, type KvResult } from '@smalti/keyspace';
import { decodeTakenJobs, needsVersion } from '@smalti/keyspace/internal';
import { NO_EXTRAS, type RunReference } from '@smalti/keyspace/internal/wire';
import { BatchOracle, KEEP_RUN_MS } from '@smalti/simulation/batch-oracle';
import { SimRandom } from '@smalti/simulator';

const QUEUES = ['p', 'q', 'r'];
/**
 * A member of a batch never waits for a later one in this list, because a cycle would hold its jobs by
 * design.
 */
const BATCH_NAMES = ['a', 'b', 'c', 'd'];
const JOB_TERMS = { attempts: 1_000, leaseMs: 600, maxLostLeases: 3 };
const STEPS = 900;
/** The state machine has version 6 before this step. */
const UPGRADE_STEP = 300;
/** Activation 6 is in force before this step, and 7 from then on. */
const ACTIVATION_STEP = 500;

type Put = Extract<KvCommand, { op: 'putlinked' | 'putstrict' }>;

/**
 * Applies random operations on batches, steps and deadlines to a real state machine. The oracle judges each
 * of them, and each tick.
 */
export class BatchRun {
  readonly #random: SimRandom;
  readonly #coveredCases = new Set<string>();
  readonly #oracle = new BatchOracle('', {
    fail: (promise, text) => fail(`${promise}: ${text}`),
    count: (situation) => this.#coveredCases.add(situation),
  });
  /**
   * With long texts the collections are stored as trees. With short ones they stay in their packed encoding.
   */
  readonly #padding: string;
  readonly #leases = [{ name: 'p', id: '', token: 1 }];
  #machine = new KvMachine();
  #time = 1_000_000;
  #leadMs = 0;
  #version = 6;
  #activation = 6;

  constructor(seed: number) {
    this.#random = new SimRandom(`batches ${seed}`);
    this.#padding = 'p'.repeat(seed % 2 === 0 ? 0 : 300);
  }

  /**
   * Returns the situations that were reached.
   * @throws AssertionError at the first broken promise.
   */
  run(): ReadonlySet<string> {
    const random = this.#random;
    const weighted: [number, () => unknown][] = [
      [3, () => this.#apply(this.#randomPut())],
      [1, () => this.#debounce()],
      [5, () => this.#takeJobs(random.pick(QUEUES), random.chance(0.3))],
      [6, () => this.#settleLease()],
      [
        3,
        () =>
          this.#apply({
            op: 'savestep',
            ...this.#pickLease(),
            step: random.pick(['s', 't']),
            result: this.#randomText(),
          }),
      ],
      [1, () => this.#transact()],
      [3, () => this.#changeJob()],
      [2, () => this.#disturb()],
      [2, () => this.#manageRuns()],
    ];
    const actions = weighted.flatMap(([weight, action]) => Array.from({ length: weight }, () => action));
    for (let step = 0; step < STEPS; step++) {
      if (step === UPGRADE_STEP) this.#version = this.#machine.version;
      if (step === ACTIVATION_STEP) this.#activation = 7;
      this.#time += random.below(40);
      // Commands can reach the log before a tick that is due.
      if (random.chance(0.5)) this.#tickIfDue();
      random.pick(actions)();
      if (step === STEPS / 2) this.#finishAll();
    }
    this.#finishAll();
    this.#checkNothingIsLeft();
    return this.#coveredCases;
  }

  get #context() {
    return { time: this.#time, version: this.#version, activation: this.#activation };
  }

  #apply(command: KvCommand): KvResult {
    const machine = this.#machine;
    const result = machine.apply(machine.commands.decode(machine.commands.encode(command)), this.#context);
    this.#oracle.observe({ machine, ...this.#context, leadMs: this.#leadMs, command, result });
    return result;
  }

  /** Like a leader, this ticks only when the state machine asks for it. */
  #tickIfDue(): void {
    const machine = this.#machine;
    if ((machine.nextDeadline(this.#version) ?? Infinity) > this.#time) return;
    machine.tick(this.#context);
    this.#oracle.observe({ machine, ...this.#context, leadMs: this.#leadMs });
  }

  #randomText(): string {
    return this.#padding + this.#random.below(100);
  }

  /** Returns one of the recent leases, which may have ended. */
  #pickLease() {
    const current = this.#leases.filter(({ id, token }) => this.#oracle.ledger.jobs.get(id)?.token === token);
    return this.#random.pick([...current, ...current, ...this.#leases.slice(-2)]);
  }

  #pickRun(name: string): RunReference {
    const runs = [...this.#oracle.ledger.runs].flatMap((each) => (each.name === name ? each.run : []));
    return { name, run: this.#random.chance(0.25) ? this.#random.pick([1, ...runs]) : 0 };
  }

  #randomPut(): Put {
    const random = this.#random;
    const payloads = Array.from({ length: random.pick([0, 1, 1, 1, 2, 3]) }, () => this.#randomText());
    const [lower = '', upper = ''] = [random.pick(BATCH_NAMES), random.pick(BATCH_NAMES)].sort();
    const isHeld = random.chance(0.5);
    return {
      op: this.#version >= 7 && random.chance(0.3) ? 'putstrict' : 'putlinked',
      name: random.pick(QUEUES),
      delay: random.pick([0, 0, 0, 300]),
      terms: JOB_TERMS,
      extras: { ...NO_EXTRAS, priority: random.pick([0, 0, 1]) },
      dedupUntil: random.pick(['finished', 'started', 'started']),
      dedupMs: random.chance(0.1) ? 2_000 : null,
      keys: payloads.map(() => random.pick(['', '', 'k'])),
      dedupKeys: payloads.map(() => random.pick(['', '', 'x', 'y'])),
      payloads,
      at: null,
      replaces: false,
      trace: '',
      random: '',
      batch: random.chance(isHeld ? 0.5 : 0.9) ? this.#pickRun(isHeld ? upper : lower) : null,
      after: isHeld ? this.#pickRun(lower) : null,
      runsAnyway: random.chance(0.4),
      startWithin: random.chance(0.2) ? random.pick([30, 400, 2_000]) : null,
      startBy: random.chance(0.1) ? this.#time - this.#leadMs + random.pick([-10, 100, 2_000]) : null,
    };
  }

  #debounce(): void {
    const holders = this.#oracle.ledger.where(({ dedupKey, state }) => dedupKey !== '' && state !== 'dead');
    const { queue: name, dedupKey } = this.#random.pick([...holders, { queue: 'p', dedupKey: 'x' }]);
    const dedup = { name, dedupUntil: 'started', dedupMs: null, dedupKeys: [dedupKey] } as const;
    const put = { ...this.#randomPut(), ...dedup, keys: [], payloads: [this.#randomText()], replaces: true };
    this.#apply(this.#random.chance(0.5) ? { ...put, op: 'enqueue' } : { ...put, batch: null, after: null });
  }

  #takeJobs(name: string, suspect: boolean) {
    const { jobs } = decodeTakenJobs(
      this.#apply({ op: 'takejobs', name, terms: JOB_TERMS, count: 2, suspect }),
    );
    const leases = jobs.map(({ id, token }) => ({ name, id, token }));
    this.#leases.push(...leases);
    return leases;
  }

  #settleLease(): void {
    const [random, lease] = [this.#random, this.#pickLease()];
    const ending = { ...lease, delay: random.pick([0, 100]), reason: 'r' };
    this.#apply(
      random.pick<KvCommand>([
        { op: 'finish', ...lease, result: this.#randomText() },
        { op: 'finishjobs', name: lease.name, leases: [[lease.id, lease.token]], next: null },
        { op: 'settle', ...ending, how: random.pick(['done', 'again', 'back', 'keep', 'dead']) },
        random.chance(0.5) ? { op: 'failjob', ...ending } : { op: 'bury', ...ending, error: '{}' },
      ]),
    );
  }

  /** Completes a job and puts others, and sometimes rolls all of that back. */
  #transact(): void {
    const finish = { op: 'finish', ...this.#pickLease(), result: this.#randomText() } as const;
    const last = this.#random.chance(0.3)
      ? { ...this.#randomPut(), after: { name: 'unknown', run: 0 } }
      : this.#randomPut();
    const result = this.#apply({
      op: 'transaction',
      whole: true,
      conditions: [],
      steps: [finish, this.#randomPut(), last],
    });
    const isApplied = result.kind === 'results' && result.results.every(({ kind }) => kind !== 'error');
    this.#coveredCases.add(isApplied ? 'transaction' : 'rollback');
  }

  #changeJob(): void {
    const [random, jobs] = [this.#random, [...this.#oracle.ledger.jobs.values()]];
    if (jobs.length === 0) return;
    const { id, queue: name, state } = random.pick(jobs);
    const others: KvCommand[] =
      state === 'dead'
        ? [{ op: 'deadjobs', name, ids: [id], how: random.pick(['revive', 'remove']) }]
        : [
            { op: 'changejob', name, id, how: 'cancel' },
            { op: 'canceljob', name, by: 'id', id, running: true },
          ];
    this.#apply(random.pick<KvCommand>([{ op: 'changejob', name, id, how: 'retry' }, ...others]));
  }

  /**
   * Cancels or opens a run, or asks to drop the results of all runs, as a leader with an outdated choice
   * could.
   */
  #manageRuns(): void {
    const random = this.#random;
    const batch = this.#pickRun(random.pick(BATCH_NAMES));
    const command = random.pick<KvCommand>([
      { op: 'cancelbatch', batch, before: null, running: random.chance(0.5) },
      { op: 'openbatch', name: batch.name, keepMs: random.pick([500, 1.5 * KEEP_RUN_MS, 1.5 * KEEP_RUN_MS]) },
      { op: 'dropresults', runs: [1, ...[...this.#oracle.ledger.runs].map(({ run }) => run)] },
    ]);
    if (needsVersion(command) <= this.#version) this.#apply(command);
  }

  #disturb(): void {
    const random = this.#random;
    const name = random.pick(QUEUES);
    const keepDead = [random.pick([0, 500]), random.pick([null, 0, 1])] as const;
    random.pick<() => unknown>([
      () => this.#apply({ op: 'drainjobs', name, before: null }),
      () => this.#apply({ op: 'deletequeue', name }),
      () =>
        this.#apply({
          op: 'setlimits',
          name,
          pauseMs: null,
          queueConcurrency: null,
          keyRate: null,
          keepDead,
        }),
      () => this.#restoreCheckpoint(),
      () => {
        this.#time += random.pick([2_000, KEEP_RUN_MS - 2_000, KEEP_RUN_MS]);
      },
      () => {
        this.#leadMs = random.pick([0, 3_000]);
        this.#machine.setCalendarLead(this.#leadMs, this.#context);
      },
    ])();
  }

  /** Continues on a new state machine that has installed a checkpoint. */
  #restoreCheckpoint(): void {
    const copy = new KvMachine();
    const [snapshot, empty] = [this.#machine.createSnapshot(), copy.emptySnapshot(copy.version)];
    empty.append(snapshot.items(0, snapshot.length));
    copy.installSnapshot(empty);
    this.#machine = copy;
  }

  /** Workers and ticks alone must bring every job to its end. */
  #finishAll(): void {
    const liveCount = () =>
      this.#oracle.ledger.where(({ state }) => state === 'held' || state === 'free').length;
    for (let rounds = 3 * liveCount(); liveCount() > 0; rounds--) {
      ok(rounds > 0, `held-jobs-move-on: ${liveCount()} jobs never end`);
      this.#time += JOB_TERMS.leaseMs;
      this.#tickIfDue();
      for (const lease of QUEUES.flatMap((name) => this.#takeJobs(name, true)))
        this.#apply({ op: 'finish', ...lease, result: '' });
    }
  }

  #checkNothingIsLeft(): void {
    for (const { id, queue } of this.#oracle.ledger.where(({ state }) => state === 'dead'))
      this.#apply({ op: 'deadjobs', name: queue, ids: [id], how: 'remove' });
    this.#tickIfDue();
    this.#time += 2 * KEEP_RUN_MS;
    this.#tickIfDue();
    const capture = this.#machine.capture();
    const keys = [...capture.system.from()].map(([key]) => key);
    capture.release();
    // The settings and counters of the queues stay, as do the last token and the group's own records.
    const left = keys.filter((key) => !/^([mnt]|#(?!batch|alarms))/.test(key));
    deepStrictEqual(left, [], `nothing-is-left: the keys ${JSON.stringify(left)} are left`);
  }
}
