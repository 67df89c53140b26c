import { decodeRunNote } from '../schedules/run-note.ts';
import { encodeScored } from '../sorted-sets/member.ts';
import { type DeadRecord, decodeDeadJob, encodeDeadJob } from './job-record.ts';
import type { StoredPart } from './stored-part.ts';
import type { StoredQueue } from './stored-queue.ts';

/**
 * A queue's dead-letter queue. It requeues dead jobs, and removes those that the settings no longer retain.
 */
export class DeadLetters {
  readonly #queue: StoredQueue;
  readonly #dead: StoredPart;

  constructor(queue: StoredQueue) {
    this.#queue = queue;
    this.#dead = queue.part('dead');
  }

  /** The time from which the oldest dead job is no longer retained, or infinity. */
  get nextTrim(): number {
    const { deadMaxAgeMs, deadMaxJobs } = this.#queue.settings;
    if (deadMaxJobs >= 0 && this.#dead.size > /* mark: retained-dead-jobs */ deadMaxJobs)
      return this.#queue.time;
    const oldest = deadMaxAgeMs === 0 ? undefined : this.#dead.scoredAt(0);
    return oldest === undefined ? Number.POSITIVE_INFINITY : oldest.score + deadMaxAgeMs;
  }

  add(id: string, job: DeadRecord): void {
    this.#dead.set(id, encodeScored(this.#queue.time, encodeDeadJob(job)));
    this.trim(1);
    this.#queue.wakeAt(this.nextTrim);
  }

  /** Removes a dead job. Returns false if there is none. */
  remove(id: string): boolean {
    if (this.#dead.text(id) === undefined) return false;
    this.#queue.part('notes').delete(id);
    if (this.#queue.part('links').size > 0) /* mark: deleted-job-links */ this.#queue.links.removed(id);
    this.#dead.delete(id);
    return true;
  }

  /**
   * Requeues a dead job with its counts reset. Returns false if there is none, or if another job has its
   * deduplication key.
   */
  revive(id: string): boolean {
    const queue = this.#queue;
    const found = this.#dead.scored(id);
    if (found === undefined) return false;
    const { header, payload } = decodeDeadJob(found.value ?? '');
    if (header.dedupKey !== '' && /* mark: revived-key */ queue.dedup.claim(header.dedupKey, id, null) !== id)
      return false;
    const job = { id, token: 0, attempt: 0, header: { ...header, lostLeases: 0 }, payload };
    if (header.isMember) queue.links.requeued(id);
    if (/* mark: requeue-holds */ header.hasAfter) queue.holdForBatch(job, queue.time, 0);
    else queue.enqueue(job, queue.time);
    const notes = queue.notesOf(id);
    queue.setNotes(id, /* mark: requeued-notes */ { ...notes, errors: [] });
    // A run that is requeued counts as requested by hand: it holds back later runs, and is not replaced by
    // them.
    if (notes.run !== '') queue.runs.added(decodeRunNote(notes.run).id, id, true);
    this.#dead.delete(id);
    return true;
  }

  /**
   * Removes up to `maxJobs` of the dead jobs that the settings no longer retain, oldest first. Returns their
   * number.
   */
  trim(maxJobs: number): number {
    let removed = 0;
    for (; removed < /* mark: trims-dead-jobs */ maxJobs && this.nextTrim <= this.#queue.time; removed++)
      this.remove(this.#dead.scoredAt(0)?.member ?? '');
    return removed;
  }
}
