import {
  correctionText,
  isNextOccurrenceDue,
  missedText,
  overlapText,
  PILED_UP_RUNS,
  pileUpText,
  planStored,
  type StoredPlan,
} from '@smalti/collections/internal/cron';
import { type Clock, type Logger, type Random, SmaltiError, type Timer } from '@smalti/core';
import type { KvCommand, KvMachine, KvResult } from '@smalti/keyspace';
import { latin1Of } from '@smalti/keyspace/internal';
import { type DueSchedule, type Fired, RANDOM_ID_BYTES } from '@smalti/keyspace/internal/wire';
import type { GroupEvent, Platform } from '@smalti/raft';
import { guardedHandle } from '../gateway/guarded-group.ts';
import type { KvGroup, KvHandle, KvService } from '../service/node-service.ts';

/** One entry handles at most this many schedules, and copies at most this many bytes after its first job. */
const MAX_BATCH_SCHEDULES = 200;
const MAX_BATCH_BYTES = 256 * 1024;
/**
 * A batch is closed when computing its occurrences has taken this long, unless it would be too small to keep
 * up on a busy machine.
 */
const MAX_PLANNING_MS = 20;
const MIN_PLANNED_SCHEDULES = 20;
/** A smaller batch is closed after this long, because one rare or impossible date can take milliseconds. */
const MAX_SLOW_PLANNING_MS = 100;
/** The longest sleep while schedules are stored, because the calendar can jump. */
const MAX_SLEEP_MS = 1_000;
/** The pause after a batch that was not full, which also collects the schedules that are being set. */
const BATCH_PAUSE_MS = 20;
const RETRY_MS = 1_000;
/**
 * A schedule is put off for this long if this node cannot read it, or if its job does not fit into memory.
 */
const UNREADABLE_DELAY_MS = 600_000;
const OUT_OF_MEMORY_DELAY_MS = 10_000;
/** A warning of one kind is logged at most this often, however many schedules it applies to. */
const WARNING_INTERVAL_MS = 60_000;
/** The errors that a smaller batch may avoid. */
const SIZE_ERROR_CODES: ReadonlySet<string> = new Set(['OUT_OF_MEMORY', 'COMMAND_TOO_LARGE']);

type Batch = Extract<KvCommand, { readonly op: 'fireschedules' }>;
type Firing = Extract<StoredPlan, { readonly kind: 'fire' }>;

export interface ScheduleServiceDeps {
  readonly machine: Pick<KvMachine, 'dueSchedules' | 'leadMs' | 'onSchedulesSet'>;
  readonly isLeader: () => boolean;
  /** Returns group time; null while it is unknown. */
  readonly time: () => number | null;
  /** Sends a command through the node's gateway, and resolves when this node has applied it. */
  readonly execute: (command: KvCommand) => Promise<KvResult>;
  readonly clock: Clock;
  readonly random: Pick<Random, 'bytes'>;
  readonly logger: Logger;
}

/**
 * Fires the stored schedules while this node leads. It computes their occurrences, which the state machine
 * must not do, and logs them in batches. One batch is in flight at a time, so other writes get their turn.
 * The machine accepts each decision only once, so a deposed leader does no harm.
 */
export class ScheduleService {
  readonly #deps: ScheduleServiceDeps;
  #isLeader: boolean;
  #isBusy = false;
  #isClosed = false;
  #nextWakeUp: { readonly at: number; readonly timer: Timer } | null = null;
  /** It shrinks while batches are refused for their size. */
  #maxBatchSize = MAX_BATCH_SCHEDULES;
  /** For each kind of warning, the time until which it is held back, and how often it was. */
  readonly #warningThrottles = new Map<string, { readonly until: number; held: number }>();
  /** The schedules whose last firing left an occurrence that was already due. */
  readonly #laggingSchedules = new Set<string>();

  constructor(deps: ScheduleServiceDeps) {
    this.#deps = deps;
    this.#isLeader = deps.isLeader();
    deps.machine.onSchedulesSet = () => this.#wakeIn(BATCH_PAUSE_MS);
    this.#wakeIfAnySchedule();
  }

  heard({ type }: GroupEvent): void {
    if (type !== 'role' && type !== 'leader' && type !== 'online' && type !== 'missed') return;
    this.#isLeader = this.#deps.isLeader();
    if (type === 'role') this.#laggingSchedules.clear();
    this.#wakeIfAnySchedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#deps.machine.onSchedulesSet = null;
    this.#nextWakeUp?.timer.cancel();
  }

  #wakeIfAnySchedule(): void {
    if (this.#deps.machine.dueSchedules(0, 0).nextAt !== Number.POSITIVE_INFINITY) this.#wakeIn(0);
  }

  #wakeIn(ms: number): void {
    if (!this.#isLeader || this.#isBusy || this.#isClosed) return;
    const { clock } = this.#deps;
    const at = clock.now() + ms;
    if (this.#nextWakeUp !== null && this.#nextWakeUp.at <= at) return;
    this.#nextWakeUp?.timer.cancel();
    this.#nextWakeUp = { at, timer: clock.setTimer(ms, () => void this.#run()) };
  }

  async #run(): Promise<void> {
    this.#nextWakeUp = null;
    if (!this.#isLeader) return;
    this.#isBusy = true;
    const pauseMs = await this.#sendDueBatch().catch((error: Error) => {
      if (!this.#isClosed && this.#deps.isLeader())
        this.#warn('failure', `could not fire the stored schedules, and will retry: ${error.message}`);
      return RETRY_MS;
    });
    this.#isBusy = false;
    if (pauseMs === null) this.#wakeIfAnySchedule();
    else this.#wakeIn(pauseMs);
  }

  /**
   * Sends one batch if one is needed. Returns the pause before the next step; null if no schedule is stored.
   */
  async #sendDueBatch(): Promise<number | null> {
    const { machine } = this.#deps;
    const exactTime = this.#deps.time();
    if (exactTime === null) return RETRY_MS;
    const [time, { leadMs }] = [Math.floor(exactTime), machine];
    const { due, nextAt, isSweeping } = machine.dueSchedules(time - leadMs, this.#maxBatchSize);
    if (due.length === 0) this.#laggingSchedules.clear();
    if (due.length === 0 && !isSweeping)
      return nextAt === Number.POSITIVE_INFINITY ? null : Math.min(nextAt + leadMs - exactTime, MAX_SLEEP_MS);
    const { batch, plans } = this.#planBatch(due, leadMs, time);
    let result: KvResult;
    try {
      result = await this.#deps.execute(batch);
    } catch (error) {
      if (!(error instanceof SmaltiError) || !SIZE_ERROR_CODES.has(error.code)) throw error;
      return await this.#shrinkOrPostpone(batch, error);
    }
    this.#maxBatchSize = Math.min(2 * this.#maxBatchSize, MAX_BATCH_SCHEDULES);
    if (result.kind !== 'value')
      throw new Error(result.kind === 'error' ? result.message : 'unexpected result');
    const fired: readonly (Fired | null)[] = JSON.parse(result.value ?? '[]');
    for (const [place, each] of fired.entries())
      if (each !== null)
        this.#reportFiring(
          batch.firings[place] as Batch['firings'][number],
          plans[place] as Firing,
          each,
          time - leadMs,
        );
    const hasMore = nextAt <= time - leadMs || sizeOf(batch) < due.length;
    return hasMore ? 0 : BATCH_PAUSE_MS;
  }

  #planBatch(due: readonly DueSchedule[], leadMs: number, time: number): { batch: Batch; plans: Firing[] } {
    const { clock, random } = this.#deps;
    const moves: Batch['moves'][number][] = [];
    const firings: Batch['firings'][number][] = [];
    const delays: Batch['delays'][number][] = [];
    const plans: Firing[] = [];
    const start = clock.now();
    let bytes = 0;
    for (const [place, schedule] of due.entries()) {
      const { name, id, record } = schedule;
      const named = { name, id, revision: record?.revision ?? 0 };
      const plan = record === null ? null : this.#planOne(describeSchedule(schedule), record, leadMs, time);
      if (plan === 'unreadable') delays.push({ ...named, ms: UNREADABLE_DELAY_MS });
      else if (plan?.kind !== 'fire') moves.push({ ...named, next: plan?.next ?? null });
      else if (firings.length > 0 && bytes + schedule.bytes > MAX_BATCH_BYTES) break;
      else {
        const { at, next, missed, overlap } = plan;
        firings.push({
          ...named,
          at,
          next,
          missed,
          overlap,
          random: latin1Of(random.bytes(RANDOM_ID_BYTES), 0),
        });
        plans.push(plan);
        bytes += schedule.bytes;
      }
      if (clock.now() - start > (place < MIN_PLANNED_SCHEDULES ? MAX_SLOW_PLANNING_MS : MAX_PLANNING_MS))
        break;
    }
    return { batch: { op: 'fireschedules', leadMs, moves, firings, delays, bytes }, plans };
  }

  #planOne(...given: Parameters<typeof planStored>): StoredPlan | 'unreadable' {
    const [where, , leadMs, time] = given;
    try {
      const plan = planStored(...given);
      const text = plan.kind === 'move' ? correctionText(plan.correction, time - leadMs) : null;
      if (text !== null) this.#warn('correction', `${where}: ${text}`);
      return plan;
    } catch (error) {
      this.#warn(
        'unreadable',
        `${(error as Error).message}; the schedule puts no jobs until it is set again, or a node that can read it leads`,
      );
      return 'unreadable';
    }
  }

  /**
   * Tries ever smaller batches, and then puts off the one schedule, whose job may be the only one that does
   * not fit.
   */
  async #shrinkOrPostpone(batch: Batch, error: SmaltiError): Promise<number> {
    this.#maxBatchSize = Math.ceil(sizeOf(batch) / 2);
    if (sizeOf(batch) > 1) return 0;
    this.#warn('memory', `the jobs of stored schedules are put off: ${error.message}`);
    const delays = batch.firings.map(({ name, id, revision }) => ({
      name,
      id,
      revision,
      ms: OUT_OF_MEMORY_DELAY_MS,
    }));
    await this.#deps.execute({ ...batch, firings: [], delays, bytes: 0 });
    return RETRY_MS;
  }

  #reportFiring(
    schedule: Pick<DueSchedule, 'name' | 'id'>,
    plan: Firing,
    { missed, overlapped, unfinished }: Fired,
    now: number,
  ): void {
    const key = `${schedule.name.length}:${schedule.name}${schedule.id}`;
    const wasBehind = this.#laggingSchedules.delete(key);
    const isBehind = isNextOccurrenceDue(plan, now);
    if (isBehind) this.#laggingSchedules.add(key);
    if (missed > 0) this.#warn('missed', `${describeSchedule(schedule)}: ${missedText(plan, missed)}`);
    if (overlapped > 0) this.#warn('overlap', `${describeSchedule(schedule)}: ${overlapText(plan.overlap)}`);
    if (unfinished >= PILED_UP_RUNS && plan.overlap === 'queue' && !isBehind && !wasBehind)
      this.#warn('pile', `${describeSchedule(schedule)}: ${pileUpText(unfinished)}`);
  }

  #warn(kind: string, text: string): void {
    const { clock, logger } = this.#deps;
    const now = (clock.continuous ?? clock).now();
    const last = this.#warningThrottles.get(kind);
    if (last !== undefined && now < last.until) {
      last.held++;
      return;
    }
    this.#warningThrottles.set(kind, { until: now + WARNING_INTERVAL_MS, held: 0 });
    logger.warn(last?.held ? `${text} (${last.held} similar warnings were left out)` : text);
  }
}

/**
 * Starts the service for a node whose group exists. The caller must pass the group's events to it, and close
 * it.
 */
export function serveSchedules(
  { machine, gateway }: Pick<KvService, 'machine' | 'gateway'>,
  group: KvGroup,
  { clock, random, logger }: Pick<Platform, 'clock' | 'random' | 'logger'>,
): ScheduleService {
  let handle: KvHandle | undefined;
  return new ScheduleService({
    machine,
    isLeader: () => group.status().role === 'leader',
    time: () => group.time,
    async execute(command) {
      // With a handle of its own, the service does not wait behind a burst of the program's writes.
      handle ??= guardedHandle(group.handle(), gateway);
      return (await handle.execute(command)).result;
    },
    clock,
    random,
    logger,
  });
}

function sizeOf({ moves, firings, delays }: Batch): number {
  return moves.length + firings.length + delays.length;
}

function describeSchedule({ name, id }: Pick<DueSchedule, 'name' | 'id'>): string {
  const textOf = (stored: string): string => Buffer.from(stored, 'latin1').toString();
  return `queue ${textOf(name)}: schedule ${textOf(id)}`;
}
