import { onAbort, withSignal } from '@smalti/core';
import { type JobEventPage, type JobEventView, shownId } from '@smalti/keyspace/wire';
import { dateOf } from '../typed/keyspace-client.ts';
import { viewOf } from '../typed/local-view.ts';
import { isFinal, jsonIn } from '../typed/results.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import { toText } from '../typed/texts.ts';
import { aborting, firstOf } from '../waiting/deadline.ts';
import { eventIterator } from '../waiting/iterators.ts';
import { configureCommand, configuredIn, sendUntilApplied } from './settings.ts';
import { RETRY_MS } from './taker.ts';

/**
 * An event that reports the end of an attempt or of a job. `failed` means that the job will be retried; after its last attempt the event
 * is `dead`.
 */
export interface JobEvent {
  readonly type: JobEventView['type'];
  /** The event's sequence number. Pass it as `after` to resume after this event, in any process. */
  readonly sequence: number;
  readonly id: string;
  readonly attempt: number;
  /** The start of the error message of a `failed` or `dead` job; empty otherwise. */
  readonly reason: string;
  readonly time: Date;
}

/** The reader has fallen behind by more events than the queue retains, or its `after` is beyond the queue's last event, as after a restore or `destroy`. */
export interface JobEventsLagged {
  readonly type: 'lagged';
  /** The number of skipped events. If `after` was beyond the last event, the reader may have missed any of them, so all are counted. */
  readonly missed: number;
}

/** The options of `events`. */
export interface JobEventOptions {
  /** Ends the loop. */
  readonly signal?: AbortSignal;
  /** The `sequence` of the last event that the reader has seen. Default: only events that happen after this call are yielded. */
  readonly after?: number;
}

const EVENTS_PER_QUERY = 1_000;

/** Makes the queue record events, and yields them until the signal aborts or this process leaves the group. @throws SmaltiError `BAD_OPTION` */
export function eventsOf(
  at: StoredKey,
  options: JobEventOptions,
): AsyncIterableIterator<JobEvent | JobEventsLagged> {
  const { signal, after } = at.options(options, { signal: true, after: true });
  const start = after === undefined ? undefined : at.whole('after', after, 0);
  const iterator = eventIterator(at.client, signal, (closed) => generateEvents(at, last, start, closed));
  const last: Promise<number> = withSignal([signal, iterator.closed], (stop) => recordEvents(at, stop));
  // Prevent an unhandled rejection. If the caller iterates over the events, the iterator throws the error.
  last.catch(() => {});
  return iterator;
}

/** Returns the sequence number of the queue's last event. */
async function recordEvents(at: StoredKey, signal: AbortSignal): Promise<number> {
  const command = configureCommand(at, { events: true });
  return configuredIn(await sendUntilApplied(at, () => command, 'record events', signal)).lastSequence;
}

/** @param lastSequence resolves with the sequence number of the queue's last event, as of a write that the call has made. */
async function* generateEvents(
  at: StoredKey,
  lastSequence: Promise<number>,
  start: number | undefined,
  closed: AbortSignal,
): AsyncGenerator<JobEvent | JobEventsLagged> {
  const { client, key: name } = at;
  const ending = aborting(closed);
  const observation = viewOf(client).observe({ op: 'jobevents', name, after: 0, count: 0 });
  onAbort([closed], () => observation.close());
  const last = await lastSequence;
  if (start !== undefined && start > last) yield { type: 'lagged', missed: last };
  let observed: JobEventPage = { last: 0, events: [] };
  for (let after = /* mark: first-event */ Math.min(start ?? last, last); !closed.aborted; ) {
    const current = observation.current();
    const before = observed;
    if (current !== undefined) observed = jsonIn<JobEventPage>(current);
    if (wasDestroyed(before, observed)) {
      await recordEvents(at, closed);
      after = 0;
      yield { type: 'lagged', missed: 0 };
      continue;
    }
    if (observed.last <= after) {
      await firstOf(client.clock, Number.POSITIVE_INFINITY, observation.changed, ending);
      continue;
    }
    const events = await readEvents(at, after, closed);
    if (events.length === 0) await firstOf(client.clock, RETRY_MS, ending);
    for (const { id, reason, time, ...event } of events) {
      if (event.sequence > after + 1) yield { type: 'lagged', missed: event.sequence - after - 1 };
      after = event.sequence;
      yield { ...event, id: shownId(id), reason: toText(reason), time: dateOf(client, time) };
    }
  }
}

/** Returns true if the queue was deleted between two observations. A queue whose recording began before machine version 5 has no `since`. */
function wasDestroyed(before: JobEventPage, after: JobEventPage): boolean {
  return after.last < before.last || (before.since !== undefined && after.since !== before.since);
}

/** Reads the events after the sequence number `after`. Returns an empty list if the caller should repeat the read. */
async function readEvents(
  at: StoredKey,
  after: number,
  signal: AbortSignal,
): Promise<readonly JobEventView[]> {
  try {
    const query = { op: 'jobevents', name: at.key, after, count: EVENTS_PER_QUERY } as const;
    return jsonIn<JobEventPage>((await at.query(query, { consistency: 'weak', signal })).result).events;
  } catch (error) {
    if (isFinal(error)) throw error;
    return [];
  }
}
