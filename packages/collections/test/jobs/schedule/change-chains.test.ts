import { often } from '@smalti/config/thorough';
import { NO_EXTRAS, NO_TERMS, RANDOM_ID_BYTES } from '@smalti/keyspace/internal/wire';
import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { planStored } from '../../../src/jobs/schedule/plans.ts';
import { resolveTiming } from '../../../src/jobs/schedule/timing.ts';
import { MIDNIGHT, MINUTE_MS } from './group.ts';

/** A cron expression or an interval. All times in this file are minutes since midnight. */
interface Form {
  readonly every: number;
  readonly start: number | 'cron' | 'none';
  readonly graceMs?: number;
}

const msOf = (minute: number) => MIDNIGHT + minute * MINUTE_MS;
const NAMED = { name: 'q', id: 's' };

function formatSpec({ every, start, ...options }: Form): string {
  const interval = { everyMs: every * MINUTE_MS, ...(typeof start === 'number' && { startAt: msOf(start) }) };
  return resolveTiming('', start === 'cron' ? `*/${every} * * * *` : interval, options).text;
}

/** One stored schedule in a bare state machine. */
class Schedule {
  readonly #machine = new KvMachine();
  version: number = this.#machine.version;
  now = 0;

  get due() {
    return this.#machine.dueSchedules(msOf(this.now), 1).due[0]?.record;
  }

  apply(command: KvCommand): void {
    this.#machine.apply(command, { time: msOf(this.now), version: this.version });
  }

  set(spec: string): void {
    const setting = { id: 's', spec, skipAfterMs: null, terms: NO_TERMS, extras: NO_EXTRAS, payload: '' };
    this.apply({ op: 'setschedules', name: 'q', schedules: [setting] });
  }

  /** Logs the leader's next decision, and returns the occurrence if it has fired one. */
  plan(): number | null {
    const record = this.due;
    if (record == null) return null;
    const plan = { ...NAMED, revision: record.revision, ...planStored('', record, 0, msOf(this.now)) };
    const firings = plan.kind === 'fire' ? [{ ...plan, random: 'r'.repeat(RANDOM_ID_BYTES) }] : [];
    const moves = plan.kind === 'move' ? [plan] : [];
    this.apply({ op: 'fireschedules', leadMs: 0, moves, firings, delays: [], bytes: 1_000 });
    return plan.kind === 'fire' ? (plan.at - MIDNIGHT) / MINUTE_MS : null;
  }
}

/**
 * Changes a schedule up to four times, and returns its history if a run contradicts the arithmetic of the
 * manual.
 */
function findFailure(seed: number): string | null {
  const [random, schedule] = [new SimRandom(`changes ${seed}`), new Schedule()];
  const [history, runs, forms] = [[] as string[], new Set<number>(), [] as Form[]];
  /** The occurrences of replaced forms that were due, and had not run, at their change. */
  const overdue = new Set<number>();
  let origin: { readonly at: number; readonly isNamed: boolean } | null = null;
  let isOccurrence = (_: number): boolean => false;
  let isPaused = false;
  const note = (text: string) => history.push(`${schedule.now}: ${text}`);
  const plan = (): void => {
    const at = schedule.plan();
    if (at === null) return;
    const isRight = at > 0 && !isPaused && !runs.has(at) && (isOccurrence(at) || overdue.has(at));
    note(`${isRight ? 'run' : 'WRONG run'} ${at}`);
    runs.add(at);
  };
  const serve = (minutes: number): void => {
    for (let passed = 0; passed <= minutes; passed++) {
      if (passed > 0) schedule.now++;
      for (let turn = 0; turn < 100 && schedule.due != null; turn++) plan();
      if (passed > 0 && !isPaused && isOccurrence(schedule.now) && !runs.has(schedule.now))
        note('WRONG: no run');
    }
  };
  const setPaused = (paused: boolean): void => {
    isPaused = paused;
    note(paused ? 'pause' : 'resume');
    schedule.apply({ op: 'pauseschedule', ...NAMED, paused });
  };
  for (let count = 2 + random.below(4); count > 0; count--) {
    const [{ now }, every] = [schedule, random.pick([7, 11, 45])];
    const form = random.pick<Form>([
      { every: random.pick([5, 20]), start: 'cron' },
      { every, start: now - random.below(100) },
      { every, start: now + random.below(100) },
      { every, start: 'none' },
      { every, start: 'none', graceMs: 30 * MINUTE_MS },
      { every, start: 'none', ...forms.at(-1), graceMs: 5 * MINUTE_MS },
      forms.at(-2) ?? { every, start: 'none' },
    ]);
    for (let at = Math.max(0, ...runs) + 1; at <= now; at++) if (isOccurrence(at)) overdue.add(at);
    if (form.start === 'none') origin ??= { at: now, isNamed: false };
    else origin = form.start === 'cron' ? null : { at: form.start, isNamed: true };
    const first = origin === null ? 0 : origin.at + (origin.isNamed ? 0 : form.every);
    isOccurrence = (at) => at >= first && (at - first) % form.every === 0;
    forms.push(form);
    note(JSON.stringify(form));
    schedule.set(formatSpec(form));
    // The next change comes before this one is planned, before an overdue run has fired, or after some
    // service or downtime.
    if (random.chance(0.25)) continue;
    plan();
    if (random.chance(0.6)) serve(random.below(50));
    if (random.chance(0.2)) setPaused(!isPaused);
    if (random.chance(0.4)) schedule.now += random.below(50);
  }
  setPaused(false);
  serve(110);
  return history.some((line) => line.includes('WRONG')) ? `seed ${seed}\n${history.join('\n')}` : null;
}

it('a change causes only runs that its old or its new form has, and all later ones', () => {
  for (let seed = 1; seed <= often(300, 5_000); seed++) expect(findFailure(seed)).toBeNull();
});

it.each([
  [6, ''],
  [7, String.raw`,"startSpec":"{\"expression\":\"@every 7d from 2100-01-01T00:00:00.000Z\"}"`],
])('version %i stores this record for two changes that the leader has not planned', (version, tail) => {
  const schedule = Object.assign(new Schedule(), { version });
  schedule.set('{"expression":"@every 7d from 2100-01-01T00:00:00.000Z"}');
  schedule.set('{"expression":"@every 1d"}');
  expect(JSON.stringify({ ...schedule.due, revision: 1 })).toBe(
    String.raw`{"revision":1,"spec":"{\"expression\":\"@every 1d\"}","skipAfterMs":null,"next":null,"last":null,"leadMs":0,"createdAt":${MIDNIGHT},"changedAt":${MIDNIGHT}${tail}}`,
  );
});

it.each([
  ['continues from the present if the group chose its start', 'none', -269],
  ['waits for a start that it has inherited', 1_000, 1_000],
] as const)('when the clocks are set back, an interval with an overdue run %s', (_, start, nextMinute) => {
  const schedule = new Schedule();
  schedule.set(formatSpec({ every: 20, start: 'cron' }));
  schedule.plan();
  schedule.now = 25;
  schedule.set(formatSpec({ every: 11, start }));
  schedule.set(formatSpec({ every: 7, start: 'none' }));
  schedule.plan();
  const { due } = schedule;
  expect(due?.next?.[0]).toBe(msOf(20));
  expect(due && planStored('', due, 300 * MINUTE_MS, msOf(25)).next?.[0]).toBe(msOf(nextMinute));
});

it('an unreadable declaration does not stop the interval that replaces it', () => {
  const schedule = new Schedule();
  schedule.set('unreadable');
  schedule.set(formatSpec({ every: 7, start: 'none' }));
  schedule.plan();
  schedule.now = 7;
  expect(schedule.due).not.toHaveProperty('startSpec');
  expect(schedule.plan()).toBe(7);
});
