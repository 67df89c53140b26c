import { ok } from 'node:assert';
import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { decodeTakenJobs, NO_TERMS } from '@smalti/keyspace/internal';
import type { Occurrence, ScheduleView } from '@smalti/keyspace/internal/wire';
import { Simulation } from '@smalti/simulator';

const name = 's';
/**
 * The schedule is declared with either of these periods, so the period identifies the declaration. Some
 * occurrences fall on both periods.
 */
const PERIODS_MS = [40_000, 60_000];

function nextOccurrence(period: number, time: number): Occurrence {
  const at = (Math.floor(time / period) + 1) * period;
  return [at, at];
}

/**
 * Simulates processes that declare the same schedule differently. Their commands arrive late, twice and out
 * of order. Returns the number of runs.
 *
 * @throws AssertionError if an occurrence is enqueued twice or is lost, or if the schedule's stored record
 * mixes two declarations.
 */
export function runSchedules(seed: number): number {
  const { random } = new Simulation({ seed });
  const machine = new KvMachine();
  const sent: KvCommand[] = [];
  const runs: number[] = [];
  const read = (): ScheduleView['record'] => {
    const result = machine.query({ op: 'schedule', name });
    return (JSON.parse((result.kind === 'value' && result.value) || '') as ScheduleView).record;
  };
  for (let [step, time] = [0, 1_000]; step < 400; step++, time += random.below(12_000)) {
    const [period, before] = [random.pick(PERIODS_MS), read()];
    if (random.chance(0.02)) sent.push({ op: 'unschedule', name });
    else if (before?.next == null || random.chance(0.3))
      sent.push({
        op: 'declare',
        name,
        spec: String(period),
        since: random.chance(0.5) ? period : null,
        skipAfterMs: null,
        next: nextOccurrence(period, time),
      });
    else
      sent.push({
        op: 'fire',
        name,
        revision: before.revision,
        at: before.next[0],
        next: nextOccurrence(Number(before.spec), before.next[0]),
      });
    const command = random.pick(sent.slice(-8));
    machine.apply(command, { time });
    const { jobs } = decodeTakenJobs(
      machine.apply({ op: 'takejobs', name, terms: NO_TERMS, count: 1, suspect: false }, { time }),
    );
    for (const { id, token, value } of jobs) {
      const { scheduledAt } = JSON.parse(value) as { scheduledAt: number };
      ok(
        scheduledAt > (runs.at(-1) ?? 0) && scheduledAt <= time,
        'an occurrence was enqueued twice or early',
      );
      runs.push(scheduledAt);
      machine.apply({ op: 'finish', name, id, token, result: '' }, { time });
    }
    const [due, record] = [before?.next?.[0] ?? 0, read()];
    if (record?.next == null) continue;
    ok(record.next[0] % Number(record.spec) === 0, 'the next occurrence belongs to another declaration');
    ok(
      due > time || due === record.next[0] || due === (runs.at(-1) ?? 0) || before === null,
      'an occurrence was lost',
    );
  }
  return runs.length;
}
