import { deepEqual, equal, ok } from 'node:assert';
import { parseTiming, planChange, planFiring, planStored } from '@smalti/collections/internal/cron';
import { type KvCommand, KvMachine, type KvResult } from '@smalti/keyspace';
import { decodeTakenJobs, demandsOf, NO_TERMS } from '@smalti/keyspace/internal';
import {
  correctionOf,
  decodeJobNotes,
  decodeRunNote,
  type Fired,
  type JobPage,
  NO_EXTRAS,
  OVERLAPS,
  type Overlap,
  type QueueView,
  type ScheduleRecord,
  type ScheduleView,
  type StoredSchedulePage,
  type StoredScheduleRecord,
} from '@smalti/keyspace/internal/wire';
import { type SimRandom, Simulation } from '@smalti/simulator';

const STEPS = 500;
const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000];
/** The period of each expression, and a time from which it counts. That is null if the group chooses it. */
const EXPRESSIONS = {
  '*/20 * * * * *': [20_000, 0],
  '0 * * * * *': [MINUTE_MS, 0],
  '0 */3 * * * *': [3 * MINUTE_MS, 0],
  '@every 47s from 2020-01-01T00:00:00.123Z': [47_000, Date.UTC(2020, 0, 1) + 123],
  '@every 23s': [23_000, null],
} as const;
const GRACE_MS = 30_000;
/** The schedules by id, with their queues. The one with the empty id is declared. */
const QUEUE_BY_SCHEDULE: Readonly<Record<string, string>> = { '': 'schedule:d', a: 'q', b: 'q' };
const SCHEDULE_IDS = Object.keys(QUEUE_BY_SCHEDULE);
const DISTURBANCES = ['ahead', 'back', 'far back', 'checkpoint'] as const;
const RANDOM = 'rand';

type AnyRecord = ScheduleRecord & Partial<StoredScheduleRecord>;

/** A job that has not ended. */
interface LiveJob {
  readonly schedule: string;
  /** Null for a job that was requested by hand. */
  readonly at: number | null;
  hasStarted: boolean;
  token: number;
}

/** A firing that the machine has accepted. */
interface AcceptedFiring {
  readonly id: string;
  readonly at: number;
  readonly overlap: Overlap;
}

/**
 * Runs declared and stored schedules with the product's own planning. The commands of processes and leaders
 * arrive late, twice and out of order, as after failovers. Meanwhile schedules change and pause, clocks go
 * wrong, and a worker takes its time.
 */
export class CronRun {
  readonly #random: SimRandom;
  #machine = new KvMachine();
  #time = Date.UTC(2027, 0, 11);
  readonly #sentCommands: KvCommand[] = [];
  readonly #liveJobs = new Map<string, LiveJob>();
  /** For each schedule, the last occurrence that got a job. It is forgotten after a large correction. */
  readonly #lastOccurrences = new Map<string, number>();
  readonly #repeatableIds = new Set<string>();
  /** An occurrence of each interval that names no start. */
  readonly #intervalAnchors = new Map<string, number>();
  readonly #pausedIds = new Set<string>();
  /** The group time at which each schedule's last pause ended. */
  readonly #resumedAt = new Map<string, number>();
  readonly #coveredCases = new Set<string>();

  constructor(seed: number) {
    this.#random = new Simulation({ seed }).random;
  }

  /**
   * Returns the situations that the run has reached.
   * @throws AssertionError
   */
  run(): ReadonlySet<string> {
    const random = this.#random;
    for (let step = 0; step < STEPS; step++) {
      this.#time += random.below(6_000);
      if (random.chance(0.15)) this.#changeSchedule(random.pick(SCHEDULE_IDS));
      if (random.chance(0.03)) this.#disturb(random.pick(DISTURBANCES));
      if (random.chance(0.25)) this.#endOrTakeJob(random.pick(SCHEDULE_IDS));
      this.#sentCommands.push(random.chance(0.5) ? this.#buildFiringBatch() : this.#declaredCommand());
      if (random.chance(0.8))
        this.#applyAndCheck(random.pick(this.#sentCommands.slice(random.chance(0.7) ? -2 : -30)));
    }
    this.#checkProgress();
    this.#disturb('far back');
    this.#checkProgress();
    return this.#coveredCases;
  }

  get #calendarNow(): number {
    return this.#time - this.#machine.leadMs;
  }

  #randomSpec(): { spec: string; skipAfterMs: number | null } {
    const random = this.#random;
    const [overlap, missed] = [random.pick(OVERLAPS), random.pick(['once', 'skip'])];
    const spec = JSON.stringify({
      expression: random.pick(Object.keys(EXPRESSIONS)),
      missed,
      graceMs: GRACE_MS,
      overlap,
    });
    return { spec, skipAfterMs: missed === 'skip' ? GRACE_MS : null };
  }

  #changeSchedule(id: string): void {
    const random = this.#random;
    const name = QUEUE_BY_SCHEDULE[id] as string;
    const before = this.#queryRecord(id);
    if (random.chance(0.2)) {
      const result = this.#execute({ op: 'runschedule', name, id, random: RANDOM });
      const jobId = result.kind === 'value' ? result.value : null;
      equal(jobId === null, before === null, 'a run by hand needs a schedule');
      if (jobId !== null) this.#liveJobs.set(jobId, { schedule: id, at: null, hasStarted: false, token: 0 });
    } else if (random.chance(0.1)) {
      this.#execute(id === '' ? { op: 'unschedule', name } : { op: 'deleteschedules', name, ids: [id] });
      this.#repeatableIds.add(id);
      this.#pausedIds.delete(id);
      this.#resumedAt.delete(id);
    } else if (id === '') {
      this.#sentCommands.push(this.#buildDeclaration(this.#randomSpec()));
    } else if (before !== null && random.chance(this.#pausedIds.has(id) ? 0.7 : 0.25)) {
      const paused = !this.#pausedIds.delete(id);
      this.#execute({ op: 'pauseschedule', name, id, paused });
      if (paused) this.#pausedIds.add(id);
      else this.#resumedAt.set(id, this.#time);
    } else {
      const isSame = before !== null && random.chance(0.6);
      const timing = isSame ? { spec: before.spec, skipAfterMs: before.skipAfterMs } : this.#randomSpec();
      const payload = 'x'.repeat(random.pick([1, 20_000]));
      this.#execute({
        op: 'setschedules',
        name,
        schedules: [{ id, ...timing, terms: NO_TERMS, extras: NO_EXTRAS, payload }],
      });
      if (isSame) deepEqual(this.#queryRecord(id), before, 'setting the same times has changed the record');
    }
  }

  #disturb(kind: (typeof DISTURBANCES)[number]): void {
    const random = this.#random;
    if (kind === 'checkpoint') this.#machine = this.#machine.fork();
    else if (kind === 'ahead') this.#time += random.below(10 * MINUTE_MS);
    else {
      const ms = kind === 'back' ? random.below(2 * MINUTE_MS) : 5 * HOUR_MS;
      this.#machine.setCalendarLead(this.#machine.leadMs + ms, { time: this.#time, version: 5 });
      if (kind === 'far back') for (const id of SCHEDULE_IDS) this.#repeatableIds.add(id);
    }
  }

  /** Ends the schedule's running job, or takes a job. Leases outlast the run. */
  #endOrTakeJob(id: string): void {
    const name = QUEUE_BY_SCHEDULE[id] as string;
    const runningOf = (schedule: string) =>
      [...this.#liveJobs].find(([, run]) => run.schedule === schedule && run.token > 0);
    const [jobId, running] = runningOf(id) ?? [];
    if (jobId !== undefined && running !== undefined) {
      const how = this.#random.pick(['done', 'done', 'dead', 'again'] as const);
      this.#execute({ op: 'settle', name, id: jobId, token: running.token, how, delay: 0, reason: 'why' });
      running.token = 0;
      if (how === 'again') return;
      this.#liveJobs.delete(jobId);
      const newest = this.#queryRecord(id)?.runs?.[0];
      if (this.#queryRecord(id) !== null)
        deepEqual(
          [newest?.jobId, newest?.outcome],
          [jobId, how === 'done' ? 'completed' : 'dead'],
          'an outcome is not shown',
        );
      return;
    }
    const terms = { ...NO_TERMS, attempts: 1_000, leaseMs: 1_000 * HOUR_MS };
    for (const job of decodeTakenJobs(
      this.#execute({ op: 'takejobs', name, terms, count: 2, suspect: false }),
    ).jobs) {
      const [run, note] = [
        this.#liveJobs.get(job.id) as LiveJob,
        decodeRunNote(decodeJobNotes(job.notes).run),
      ];
      deepEqual(note, { id: run.schedule, at: run.at ?? note.at }, 'a job names another occurrence');
      equal(runningOf(run.schedule), undefined, 'two runs overlap');
      Object.assign(run, { hasStarted: true, token: job.token });
    }
  }

  #buildDeclaration(timing: { spec: string; skipAfterMs: number | null }): KvCommand {
    const [record, { leadMs }, now] = [this.#queryRecord(''), this.#machine, this.#calendarNow];
    const correction = correctionOf(record, leadMs, this.#time);
    const calendar = parseTiming('', timing.spec).calendar.continuing(record?.next, now, correction.ms);
    const first = {
      op: 'calendardeclare',
      name: QUEUE_BY_SCHEDULE[''] as string,
      ...timing,
      since: null,
      leadMs,
    } as const;
    if (record === null || record.spec === timing.spec)
      return { ...first, next: calendar.next(Math.max(now, correction.after)), replaces: null };
    const next = planChange(calendar, record, correction, { now, createdAt: now, lookbackMs: 0 });
    return { ...first, next, replaces: [record.revision, record.next?.[0] ?? null] };
  }

  #declaredCommand(): KvCommand {
    const [record, { leadMs }] = [this.#queryRecord(''), this.#machine];
    if (record?.next == null) return this.#buildDeclaration(this.#randomSpec());
    if (correctionOf(record, leadMs, this.#time).isDue)
      return this.#buildDeclaration({ spec: record.spec, skipAfterMs: record.skipAfterMs });
    const timing = parseTiming('', record.spec);
    const plan = planFiring(timing, record, record.next, this.#calendarNow);
    const name = QUEUE_BY_SCHEDULE[''] as string;
    return {
      op: 'calendarfire',
      name,
      revision: record.revision,
      ...plan,
      leadMs,
      overlap: timing.spec.overlap,
    };
  }

  #buildFiringBatch(): KvCommand {
    const { leadMs } = this.#machine;
    const batch = { op: 'fireschedules', leadMs, moves: [], firings: [], delays: [], bytes: 0 } as const;
    let command: Extract<KvCommand, { op: 'fireschedules' }> = batch;
    for (const { name, id, record, bytes } of this.#machine.dueSchedules(this.#calendarNow, 10).due) {
      const named = { name, id, revision: record?.revision ?? 0 };
      const plan = record && planStored('', record, leadMs, this.#time);
      // While memory is full, the leader puts a firing off.
      if (plan?.kind === 'fire' && this.#random.chance(0.1))
        command = { ...command, delays: [...command.delays, { ...named, ms: 10_000 }] };
      else if (plan?.kind !== 'fire')
        command = { ...command, moves: [...command.moves, { ...named, next: plan?.next ?? null }] };
      else {
        const firing = {
          ...named,
          at: plan.at,
          next: plan.next,
          missed: plan.missed,
          overlap: plan.overlap,
          random: RANDOM,
        };
        command = { ...command, firings: [...command.firings, firing], bytes: command.bytes + bytes };
      }
    }
    return command;
  }

  #applyAndCheck(command: KvCommand): void {
    const before = new Map(SCHEDULE_IDS.map((id) => [id, this.#queryRecord(id)]));
    const memory = this.#machine.memory;
    const result = parseJsonResult<ScheduleView | (Fired | null)[]>(this.#execute(command));
    // The estimate of the state's memory jumps when a small collection outgrows its packed form.
    ok(
      this.#machine.memory - memory <= (demandsOf(command).reserve?.bytes ?? 0) + 10_000,
      'more memory was used than reserved',
    );
    const replaced = before.get('');
    if (command.op === 'calendardeclare' && replaced && replaced.spec !== this.#queryRecord('')?.spec)
      equal(command.replaces?.[1], replaced.next?.[0], 'a change was planned for another pending occurrence');
    let accepted: AcceptedFiring[] = [];
    if (command.op === 'fireschedules')
      accepted = command.firings.filter((_, place) => (result as (Fired | null)[])[place]);
    if (command.op === 'calendarfire' && (result as ScheduleView).fired) accepted = [{ id: '', ...command }];
    for (const id of SCHEDULE_IDS) {
      const firing = accepted.find((each) => each.id === id);
      const expected = firing === undefined ? null : this.#expectFiring(firing, before.get(id) as AnyRecord);
      this.#checkJobs(id, expected);
      if (firing === undefined) this.#checkNothingFired(id, before.get(id) ?? null, this.#queryRecord(id));
    }
  }

  /** Applies the rules of the manual to the model. Returns the occurrence if it must have got a job. */
  #expectFiring({ id, at, overlap }: AcceptedFiring, record: AnyRecord): number | null {
    const now = this.#calendarNow;
    ok(!this.#pausedIds.has(id), 'a paused schedule has fired');
    ok(at <= now && at === record.next?.[0], 'an occurrence has fired early, or twice');
    const { expression, overlap: declared } = JSON.parse(record.spec);
    const [period, givenStart] = EXPRESSIONS[expression as keyof typeof EXPRESSIONS];
    const nextAt = this.#queryRecord(id)?.next?.[0] ?? Number.NaN;
    if (givenStart === null && !this.#intervalAnchors.has(id)) this.#intervalAnchors.set(id, nextAt);
    equal(overlap, declared, 'another declaration has fired');
    ok(
      (nextAt - Number(givenStart ?? this.#intervalAnchors.get(id))) % period === 0,
      'an occurrence has drifted',
    );
    ok(at > (this.#resumedAt.get(id) ?? 0) - this.#machine.leadMs, 'a schedule has caught up after a pause');
    if (this.#resumedAt.has(id)) this.#coveredCases.add('resumed');
    const own = [...this.#liveJobs].filter(([, run]) => run.schedule === id);
    const { ranUntil = 0 } = record;
    if (at <= ranUntil && ranUntil <= now && now - at > 10_000) return null;
    const isLate = record.skipAfterMs !== null && now - at > GRACE_MS;
    if (isLate || (overlap === 'skip' && own.length > 0)) {
      this.#coveredCases.add(isLate ? 'missed' : 'blocked');
      const isShown = this.#queryRecord(id)?.runs?.some(
        ({ outcome, first, last }) => outcome === 'skipped' && first <= at && at <= last,
      );
      ok(isShown, 'a skipped occurrence has left no trace');
      return null;
    }
    for (const [jobId, run] of own) {
      if (overlap !== 'latest' || run.hasStarted || run.at === null) continue;
      this.#liveJobs.delete(jobId);
      this.#coveredCases.add('replaced');
    }
    if (at <= (this.#lastOccurrences.get(id) ?? 0))
      ok(this.#repeatableIds.delete(id), 'an occurrence has run twice');
    this.#lastOccurrences.set(id, at);
    this.#coveredCases.add(id === '' ? 'declared' : 'stored');
    return at;
  }

  /** Compares the schedule's waiting jobs with the model, and adds the job of the occurrence `at` to it. */
  #checkJobs(id: string, at: number | null): void {
    const result = this.#machine.query({
      op: 'listjobs',
      name: QUEUE_BY_SCHEDULE[id] as string,
      state: 'waiting',
      after: '',
      count: 1_000,
    });
    const { jobs } = parseJsonResult<JobPage>(
      result.kind === 'results' ? (result.results[0] as KvResult) : result,
    );
    const waiting = jobs.filter(({ key }) => key === (id || 'schedule')).map((job) => job.id);
    const added = waiting.find((jobId) => !this.#liveJobs.has(jobId));
    if (at !== null) this.#liveJobs.set(added ?? 'lost', { schedule: id, at, hasStarted: false, token: 0 });
    const expected = [...this.#liveJobs]
      .filter(([, run]) => run.schedule === id && run.token === 0)
      .map(([jobId]) => jobId);
    deepEqual(waiting.sort(), expected.sort(), 'the waiting jobs differ');
  }

  /** Checks a command that has fired nothing. */
  #checkNothingFired(id: string, before: AnyRecord | null, after: AnyRecord | null): void {
    if (before?.next == null || after?.next == null || before.next[0] === after.next[0]) return;
    const isChange = before.changedAt !== undefined || before.spec !== after.spec;
    const isCorrection = (before.leadMs ?? 0) < this.#machine.leadMs;
    this.#coveredCases.add(isChange ? 'changed' : 'corrected');
    ok(isChange || (isCorrection && after.next[0] < before.next[0]), 'an occurrence was lost');
    // A change applies from the moment at which it was made, which may lie before its command arrives.
    const changedAt = before.changedAt === undefined ? 0 : before.changedAt - this.#machine.leadMs;
    const wasPaused = before.next[0] <= (this.#resumedAt.get(id) ?? 0) - this.#machine.leadMs;
    ok(isCorrection || wasPaused || before.next[0] > changedAt, 'a change has lost an overdue occurrence');
  }

  /**
   * With a leader whose commands arrive at once, no stored schedule may stay overdue, or wait for longer than
   * its period.
   */
  #checkProgress(): void {
    for (let round = 0; round < 30; round++) {
      this.#time += 2_000;
      this.#applyAndCheck(this.#buildFiringBatch());
    }
    for (const id of SCHEDULE_IDS.filter((each) => each !== '')) {
      const record = this.#queryRecord(id);
      if (record === null || this.#pausedIds.has(id)) continue;
      const nextAt = record.next?.[0] ?? 0;
      ok(nextAt > this.#calendarNow - 2 * GRACE_MS, 'a schedule stays overdue');
      // Small corrections can add up, and a schedule pauses until the clocks have passed its last run.
      ok(nextAt < this.#calendarNow + HOUR_MS, 'a schedule stalls after a correction');
    }
  }

  #execute(command: KvCommand): KvResult {
    const { commands } = this.#machine;
    const result = this.#machine.apply(commands.decode(commands.encode(command)), { time: this.#time });
    for (const id of this.#intervalAnchors.keys())
      if (!this.#queryRecord(id)?.spec.includes('@every 23s')) this.#intervalAnchors.delete(id);
    return result;
  }

  #queryRecord(id: string): AnyRecord | null {
    const name = QUEUE_BY_SCHEDULE[id] as string;
    if (id === '')
      return parseJsonResult<QueueView>(this.#machine.query({ op: 'queuestats', name })).schedule;
    const result = this.#machine.query({ op: 'storedschedules', name, from: id, count: 1 });
    const [found] = parseJsonResult<StoredSchedulePage>(
      result.kind === 'results' ? (result.results[0] as KvResult) : result,
    ).schedules;
    return found?.id === id ? found : null;
  }
}

function parseJsonResult<T>(result: KvResult): T {
  ok(result.kind === 'value', JSON.stringify(result));
  return JSON.parse(result.value ?? 'null');
}
