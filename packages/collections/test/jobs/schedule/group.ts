import type { ScheduleView } from '@smalti/keyspace/internal/wire';
import type { Interval, ScheduleOptions } from '../../../src/index.ts';
import { LockHarness, type Process } from '../../locks/lock-harness.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const QUEUE = 'schedule:report';
/** The true time at which each test starts: ten seconds after midnight. */
export const MIDNIGHT = Date.UTC(2027, 0, 11);
const START = MIDNIGHT + 10_000;

/** A group with one schedule, whose clocks can be wrong. */
export class Group extends LockHarness {
  /** The occurrences that have run, in minutes since midnight. */
  readonly runs: number[] = [];
  #processCount = 0;

  constructor(aheadMs = 0) {
    super();
    this.jump(START + aheadMs - this.time);
  }

  /** Sets the clocks, so that they are `aheadMs` ahead of the true time. */
  setClocks(aheadMs: number): void {
    const leadMs = this.time - (START + Math.floor(this.sim.now) + aheadMs);
    if (leadMs < 0) this.jump(-leadMs);
    if (leadMs > 0 || this.machine.leadMs > 0) this.setCalendarOffset(Math.max(0, leadMs));
  }

  start(expression: string | Interval = '* * * * *', options: ScheduleOptions = {}): Process {
    const process = this.process(`p${this.#processCount++}`);
    void process.collections.schedule('report', expression, options, ({ value }) => {
      this.runs.push((value.scheduledAt.getTime() - MIDNIGHT) / MINUTE_MS);
    });
    return process;
  }

  /** Runs for `minutes`, and returns the occurrences that ran meanwhile. */
  async runFor(minutes: number): Promise<number[]> {
    const before = this.runs.length;
    await this.sim.runFor(minutes * MINUTE_MS);
    return this.runs.slice(before);
  }

  /** Runs until `minute` after midnight. */
  until(minute: number): Promise<void> {
    return this.sim.runFor(MIDNIGHT + minute * MINUTE_MS - START - this.sim.now);
  }

  /**
   * Like `runFor`, beside a process of release 0.3.0. That process fires a schedule of every minute by group
   * time.
   */
  async runWithOldProcess(minutes: number): Promise<number[]> {
    const before = this.runs.length;
    for (let second = 0; second < minutes * 60; second++) {
      const view = this.machine.query({ op: 'schedule', name: QUEUE });
      const { record } = JSON.parse(view.kind === 'value' ? `${view.value}` : '') as ScheduleView;
      if (record?.next != null && record.next[0] <= this.time) {
        const {
          revision,
          next: [at],
        } = record;
        const next = (Math.floor(Math.max(at, this.time - MINUTE_MS) / MINUTE_MS) + 1) * MINUTE_MS;
        const context = { time: this.time, version: this.version };
        this.machine.apply({ op: 'fire', name: QUEUE, revision, at, next: [next, next] }, context);
      }
      await this.sim.runFor(1_000);
    }
    return this.runs.slice(before);
  }
}

/** The first call loads the code of schedules, which takes real time. */
export function loadCron(): Promise<void> {
  const { collections } = new Group().process('a');
  return collections.schedule('report', '@daily', { signal: AbortSignal.abort() }, () => {});
}
