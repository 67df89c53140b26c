import type { Database } from '../../operation/database.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { decodeExpiry, encodeExpiry, memberOfOrderKey } from '../../storage/entries/number-text.ts';
import { textOf } from '../../storage/values/item.ts';
import type { JobRecord } from './job-record.ts';
import { PackedReader, packedText } from './packed-text.ts';
import { queuePart, type StoredPart } from './stored-part.ts';
import { JOB_EVENT_TYPES, type JobEventView, type JobView, type QueueCounters } from './views.ts';

/*
 * These bounds are part of the definition of state machine version 4. When a bound is exceeded, the outcomes
 * that expire first and the oldest events are dropped.
 */
const MAX_OUTCOMES = 100_000;
const MAX_OUTCOME_BYTES = 64 * 1024 * 1024;
const MAX_EVICTED_BY_OUTCOME = 1_000;
const MAX_EVENTS = 10_000;
const MAX_EVENT_REASON_BYTES = 200;
/** Sequence numbers start at 1. The field of number 0 holds {@link QueueHistory.eventsSince}. */
const EVENTS_SINCE_FIELD = encodeExpiry(0);

/**
 * The counters of a queue expire one to two days after its last job, so that a queue which is no longer used
 * takes no memory.
 */
const DAY_MS = 86_400_000;

const [CANCELLED, COMPLETED, COMPLETED_WITHOUT_RESULT] = [0, 1, 2];

/**
 * A queue's history of the attempts that have ended: counters, a capped log of events, and the outcomes of
 * jobs that set `keepResultMs`.
 */
export class QueueHistory {
  readonly #time: number;
  readonly #counters: StoredPart;
  readonly #events: StoredPart;
  readonly #outcomes: StoredPart;
  #deferredCounts: [completed: number, failed: number, dead: number] | null = null;

  constructor(system: Database, name: string) {
    this.#time = system.time;
    this.#counters = queuePart(system, 'counters', name);
    this.#events = queuePart(system, 'events', name);
    this.#outcomes = queuePart(system, 'outcomes', name);
  }

  get counters(): QueueCounters {
    const reader = new PackedReader(this.#counters.text('') ?? '');
    return { completed: reader.number(), failed: reader.number(), dead: reader.number() };
  }

  /** Runs `work`, and stores the sum of all its counter updates with one write. */
  batchCounts(work: () => void): void {
    this.#deferredCounts = [0, 0, 0];
    work();
    const sums = this.#deferredCounts;
    this.#deferredCounts = null;
    if (sums.some((sum) => sum > 0)) this.count(...sums);
  }

  count(completed: number, failed: number, dead: number): void {
    const sums = this.#deferredCounts;
    if (sums !== null) {
      this.#deferredCounts = [sums[0] + completed, sums[1] + failed, sums[2] + dead];
      return;
    }
    const before = this.counters;
    const value = packedText(before.completed + completed, before.failed + failed, before.dead + dead);
    this.#counters.set('', { value, at: coarseExpiry(this.#time + DAY_MS, DAY_MS) });
  }

  get lastSequence(): number {
    const { content } = this.#events;
    const last = content?.at(content.size - 1);
    return last === undefined ? 0 : Number(decodeExpiry(last[0], 0));
  }

  /**
   * Identifies this series of sequence numbers, so that a reader notices a deletion of the queue even before
   * its first event.
   */
  get eventsSince(): number | undefined {
    const text = this.#events.text(EVENTS_SINCE_FIELD);
    return text === undefined ? undefined : Number(text);
  }

  /** Sets {@link eventsSince}, unless it is set. */
  beginEvents(): void {
    if (this.eventsSince === undefined) this.#events.set(EVENTS_SINCE_FIELD, String(this.#time));
  }

  addEvent(type: JobEventView['type'], { id, attempt }: JobRecord, reason: string): void {
    const sequence = this.lastSequence + 1;
    // A slice would keep the whole reason in memory, so copy the characters.
    const shortReason = [...reason.slice(0, MAX_EVENT_REASON_BYTES)].join('');
    this.#events.change((events) => {
      events.set(
        encodeExpiry(sequence),
        packedText(JOB_EVENT_TYPES.indexOf(type), id, attempt, this.#time, shortReason),
      );
      if (sequence > MAX_EVENTS) events.delete(encodeExpiry(sequence - MAX_EVENTS));
    });
  }

  /** Removes all events but the last, from which the sequence numbers continue. */
  trimEvents(): void {
    const retained = [EVENTS_SINCE_FIELD, encodeExpiry(this.lastSequence)].map(
      (field) => [field, this.#events.text(field)] as const,
    );
    this.#events.clear();
    for (const [field, text] of retained) if (text !== undefined) this.#events.set(field, text);
  }

  eventsAfter(sequence: number, count: number): JobEventView[] {
    const { content } = this.#events;
    const events: JobEventView[] = [];
    for (const [member, item] of content?.walk(content.rank(encodeExpiry(sequence + 1))) ?? []) {
      if (events.length >= count) break;
      const reader = new PackedReader(textOf(item));
      events.push({
        sequence: Number(decodeExpiry(member, 0)),
        type: JOB_EVENT_TYPES[reader.number()] as JobEventView['type'],
        id: reader.text(),
        attempt: reader.number(),
        time: reader.number(),
        reason: reader.text(),
      });
    }
    return events;
  }

  /**
   * Retains the outcome of a job that sets `keepResultMs`.
   * @param result the job's result, or null if the worker could not send it.
   */
  keepOutcome(
    { id, attempt, header }: JobRecord,
    state: 'completed' | 'cancelled',
    result: string | null,
  ): void {
    const { keepResultMs, priority } = header.extras;
    if (keepResultMs === 0) return;
    const form = state === 'cancelled' ? CANCELLED : result === null ? COMPLETED_WITHOUT_RESULT : COMPLETED;
    const value = packedText(
      form,
      attempt,
      header.lostLeases,
      priority,
      header.key,
      this.#time,
      result ?? '',
    );
    this.#outcomes.change((outcomes) => {
      for (let left = MAX_EVICTED_BY_OUTCOME; left > 0 && outcomes.size > 0; left--) {
        if (outcomes.size < MAX_OUTCOMES && outcomes.bytes + value.length <= MAX_OUTCOME_BYTES) break;
        // Skip the expired fields that are not removed yet. They come first in the expiry order.
        outcomes.delete(memberOfOrderKey(outcomes.order.at(outcomes.stored.size - outcomes.size)?.[0] ?? ''));
      }
      outcomes.set(id, { value, at: coarseExpiry(this.#time + keepResultMs) });
    });
  }

  outcomeOf(id: string): JobView | null {
    const text = this.#outcomes.text(id);
    if (text === undefined) return null;
    const reader = new PackedReader(text);
    const form = reader.number();
    return {
      id,
      state: form === CANCELLED ? 'cancelled' : 'completed',
      keepsResult: true,
      attempt: reader.number(),
      lostLeases: reader.number(),
      priority: reader.number(),
      key: reader.text(),
      at: reader.number(),
      ...(form === COMPLETED ? { result: reader.text() } : {}),
    };
  }
}
