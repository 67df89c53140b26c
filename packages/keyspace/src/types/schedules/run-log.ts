import { textOf } from '../../storage/values/item.ts';
import { truncateReason } from '../jobs/job-notes.ts';
import { PackedReader, packedText } from '../jobs/packed-text.ts';
import type { QueuePart } from '../jobs/queue-keys.ts';
import type { StoredPart } from '../jobs/stored-part.ts';
import { DECLARED_ID, decodeRunNote } from './run-note.ts';
import { MAX_COUNTED_OCCURRENCES, type OccurrenceRange, RUN_OUTCOMES, type RunView } from './views.ts';

const MAX_RECENT_RUNS = 10;
const MAX_REASON_BYTES = 100;

/**
 * The job of an occurrence, a job that was requested by hand, and the job of an occurrence that is being
 * replaced by a later one.
 */
const [OCCURRENCE, MANUAL, REPLACED] = ['', 'm', 'r'];
/** Sorts after every job id. */
const ABOVE_ALL_IDS = '\xff';

/**
 * The runs of a queue's schedules, from machine version 5. `runs` holds the recent outcomes of each schedule.
 * `unfinished` has a field for each job that a schedule has added and that has not ended; the field is the
 * schedule's id followed by the job's id.
 */
export class RunLog {
  readonly #getPart: (part: QueuePart) => StoredPart;
  readonly #time: number;

  constructor(part: (part: QueuePart) => StoredPart, time: number) {
    this.#getPart = part;
    this.#time = time;
  }

  /** Returns the schedule's recent runs, newest first. */
  recent(id: string): RunView[] {
    const reader = new PackedReader(this.#getPart('runs').text(id) ?? '');
    return Array.from({ length: reader.number() }, () => {
      const outcome = RUN_OUTCOMES[reader.number()] as RunView['outcome'];
      const first = reader.number();
      return {
        outcome,
        first,
        last: first + reader.number(),
        count: reader.number(),
        isCapped: reader.number() === 1,
        time: reader.number(),
        jobId: reader.text(),
        reason: reader.text(),
      };
    });
  }

  forget(id: string): void {
    this.#getPart('runs').delete(id);
  }

  countUnfinished(id: string): number {
    const { content } = this.#getPart('unfinished');
    return content === null ? 0 : content.rank(packedText(id) + ABOVE_ALL_IDS) - content.rank(packedText(id));
  }

  /** Returns the jobs of occurrences among the schedule's first `max` unfinished runs, oldest first. */
  unfinishedOccurrences(id: string, max: number): string[] {
    const [prefix, { content }] = [packedText(id), this.#getPart('unfinished')];
    const jobIds: string[] = [];
    let left = max;
    for (const [field, kind] of content?.walk(content.rank(prefix)) ?? []) {
      if (!field.startsWith(prefix) || left-- === 0) break;
      if (/* mark: run-is-occurrence */ textOf(kind) === OCCURRENCE) jobIds.push(field.slice(prefix.length));
    }
    return jobIds;
  }

  added(id: string, jobId: string, isManual: boolean): void {
    this.#getPart('unfinished').set(packedText(id) + jobId, isManual ? MANUAL : OCCURRENCE);
  }

  /** Makes the cancellation of the job count as a skipped occurrence. */
  markReplaced(id: string, jobId: string): void {
    this.#getPart('unfinished').set(packedText(id) + jobId, REPLACED);
  }

  /**
   * Records the end of a job.
   * @param run `run` of the job's notes.
   */
  ended(run: string, jobId: string, outcome: 'completed' | 'dead' | 'cancelled', reason: string): void {
    const { id, at } = decodeRunNote(run);
    const [unfinished, field] = [this.#getPart('unfinished'), packedText(id) + jobId];
    const isReplaced = unfinished.text(field) === REPLACED;
    /* mark: run-is-finished */ unfinished.delete(field);
    if (this.#getPart(id === DECLARED_ID ? 'schedule' : 'timetable').text(id) === undefined) return;
    if (isReplaced) {
      this.skipped(id, [at, at, 1], 'overlap');
      return;
    }
    const times = { first: at, last: at, count: 1, isCapped: false, time: this.#time };
    // A dead job that was requeued ends a second time.
    const others = this.recent(id).filter((each) => each.jobId !== jobId);
    this.#store(id, [
      { outcome, ...times, jobId, reason: truncateReason(reason, MAX_REASON_BYTES) },
      ...others,
    ]);
  }

  skipped(id: string, [first, last, count]: OccurrenceRange, reason: 'missed' | 'overlap'): void {
    const runs = this.recent(id);
    const [newest] = runs;
    const continues = newest?.outcome === 'skipped' && newest.reason === reason && newest.last < first;
    const before = continues ? runs.shift() : undefined;
    const run = {
      outcome: 'skipped',
      first: before?.first ?? first,
      last: Math.max(first, last),
      count: (before?.count ?? 0) + count,
      isCapped: before?.isCapped === true || count >= MAX_COUNTED_OCCURRENCES,
      time: this.#time,
      jobId: '',
      reason,
    } as const;
    this.#store(id, [run, ...runs]);
  }

  #store(id: string, runs: readonly RunView[]): void {
    const kept = runs.slice(0, MAX_RECENT_RUNS);
    const parts = kept.flatMap(({ outcome, first, last, count, isCapped, time, jobId, reason }) => [
      RUN_OUTCOMES.indexOf(outcome),
      first,
      last - first,
      count,
      Number(isCapped),
      time,
      jobId,
      reason,
    ]);
    this.#getPart('runs').set(id, packedText(kept.length, ...parts));
  }
}
