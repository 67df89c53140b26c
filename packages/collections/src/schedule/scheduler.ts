import {
  alreadyRunUntil,
  type Correction,
  correctionOf,
  DECLARATION_MS,
  type KvPlainCommand,
  type KvResult,
  type Occurrence,
  type ScheduleView,
} from '@smalti/keyspace/wire';
import { sendUntilApplied } from '../queue/settings.ts';
import { viewOf } from '../typed/local-view.ts';
import { jsonIn, throwIfFailed } from '../typed/results.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import { toStored } from '../typed/texts.ts';
import { aborting, firstOf } from '../waiting/deadline.ts';
import type { Calendar } from './calendar.ts';

/** A declaration of a schedule. Processes that make identical declarations share a single stored declaration. */
export interface Spec {
  readonly expression: string;
  readonly timeZone: string;
  readonly missed: 'once' | 'skip';
  readonly graceMs: number;
}

/** The pause after a command, because the local estimate of group time may be ahead of the real group time. */
const MIN_PAUSE_MS = 20;
/** The longest sleep, because group time can jump. */
const MAX_SLEEP_MS = 5_000;
/** The pause while this process does not know group time. */
const UNKNOWN_TIME_PAUSE_MS = 200;

/**
 * Keeps one process's declaration of a schedule alive, and proposes its occurrences. The group accepts each occurrence from only one
 * process.
 */
export class Scheduler {
  readonly #at: StoredKey;
  readonly #spec: Spec;
  readonly #storedSpec: string;
  readonly #calendar: Calendar;
  /**
   * The declaration is refreshed when it has this long left. The value is random for each process, so that one process refreshes first
   * and the others need not.
   */
  readonly #refreshMs: number;
  /**
   * How far ahead to look for the first occurrence. The group refuses a first occurrence that is already in the past, so a slow process
   * must look further ahead.
   */
  #lookaheadMs = 0;
  /** The token of the declaration, with which it keeps its age if it lapses. */
  #since: number | null = null;
  /** The lead whose correction was logged last. */
  #warnedLeadMs = 0;

  constructor(at: StoredKey, spec: Spec, calendar: Calendar) {
    this.#at = at;
    this.#spec = spec;
    this.#storedSpec = toStored(JSON.stringify(spec), 'the schedule');
    this.#calendar = calendar;
    this.#refreshMs = DECLARATION_MS * (0.5 + 0.1 * at.client.random.next());
  }

  /** Runs until the signal aborts or this process leaves the group. */
  async run(signal: AbortSignal): Promise<void> {
    const { client, key: name } = this.#at;
    const isOver = (): boolean => signal.aborted || client.ended.aborted;
    const ending = aborting(signal, client.ended);
    const observation = viewOf(client).observe({ op: 'schedule', name });
    try {
      // The local state may be behind, and lack the lead. A declaration whose first occurrence is in the past changes no record, and returns
      // the current view.
      for (let view = await this.#send(() => this.#declaration([0, 0]), signal); !isOver(); ) {
        view = newer(view, observation.current());
        const now = client.time();
        const step = now === null ? UNKNOWN_TIME_PAUSE_MS : this.#nextStep(view, now);
        if (typeof step === 'number') {
          await firstOf(client.clock, Math.min(step, MAX_SLEEP_MS), observation.changed, ending);
          continue;
        }
        view = await this.#send(step, signal);
        this.#lookaheadMs = this.#mustStart(view, view.time) ? 2 * this.#lookaheadMs + MIN_PAUSE_MS : 0;
        await firstOf(client.clock, MIN_PAUSE_MS, ending);
      }
    } catch (error) {
      if (!isOver()) throw error;
    } finally {
      observation.close();
    }
    throwIfFailed(client, signal);
  }

  async #send(build: () => KvPlainCommand, signal: AbortSignal): Promise<ScheduleView> {
    return jsonIn(await sendUntilApplied(this.#at, build, 'store the schedule', signal));
  }

  #declaration(next: Occurrence | null) {
    const { missed, graceMs } = this.#spec;
    const skipAfterMs = missed === 'skip' ? graceMs : null;
    return {
      op: 'declare',
      name: this.#at.key,
      spec: this.#storedSpec,
      since: this.#since,
      skipAfterMs,
      next,
    } as const;
  }

  /**
   * Returns a function that builds the next command, or the milliseconds until a command is due. On a retry, the function builds the
   * command again with the current time. `now` is group time.
   *
   * While the view has no lead, group time is calendar time, and the operations of machine version 4 do the same as the calendar's.
   */
  #nextStep(view: ScheduleView, now: number): (() => KvPlainCommand) | number {
    const { client, key: name } = this.#at;
    const { record, leadMs } = view;
    const date = (): number => Math.floor(client.time() ?? now) - (leadMs ?? 0);
    const declared = view.declarations.find((each) => each.spec === this.#storedSpec);
    this.#since = declared?.since ?? this.#since;
    const refreshInMs = (declared?.until ?? 0) - this.#refreshMs - now;
    const mustStart = this.#mustStart(view, now);
    if (refreshInMs <= 0 || mustStart) {
      const correction = correctionOf(record, leadMs ?? 0, now);
      if (mustStart) this.#warnOf(correction, leadMs ?? 0, date());
      return () => {
        const declaration = this.#declaration(
          this.#calendar.next(Math.max(date() + this.#lookaheadMs, correction.after)),
        );
        return leadMs === undefined ? declaration : { ...declaration, op: 'calendardeclare', leadMs };
      };
    }
    if (record?.spec !== this.#storedSpec || record.next === null) return refreshInMs;
    const [at, local] = record.next;
    const dueInMs = at + (leadMs ?? 0) - now;
    if (dueInMs > 0) return Math.min(dueInMs, refreshInMs);
    return () => {
      // Each occurrence within the grace period gets its own job. Older occurrences count as missed, and the occurrence `at` represents
      // all of them. If `at` has run before, the group skips it, so it represents only the others that have run.
      const after =
        alreadyRunUntil(record, at, date()) ??
        Math.max(at, date() - /* mark: schedule-grace */ this.#spec.graceMs);
      const firing = { name, revision: record.revision, at, next: this.#calendar.next(after, local) };
      return leadMs === undefined ? { op: 'fire', ...firing } : { op: 'calendarfire', ...firing, leadMs };
    };
  }

  /** True if this declaration is the active one, and the stored record has another, or predates a correction of the calendar. */
  #mustStart({ record, declarations, leadMs = 0 }: ScheduleView, now: number): boolean {
    if (declarations[0]?.spec !== this.#storedSpec) return false;
    return record?.spec !== this.#storedSpec || correctionOf(record, leadMs, now).isDue;
  }

  #warnOf({ ms, isLarge, after }: Correction, leadMs: number, date: number): void {
    if (ms === 0 || leadMs === this.#warnedLeadMs || (!isLarge && after <= date)) return;
    this.#warnedLeadMs = leadMs;
    const effect = isLarge
      ? 'starts again from the present, and occurrences may repeat'
      : `continues after ${new Date(after).toISOString()}, which has already run`;
    const { client, where } = this.#at;
    client.logger.warn(
      `${where}: the clocks were set back by ${Math.round(ms / 1_000)} s, so the schedule ${effect}`,
    );
  }
}

function newer(view: ScheduleView, observed: KvResult | undefined): ScheduleView {
  const other = observed === undefined ? view : jsonIn<ScheduleView>(observed);
  return other.time >= view.time ? other : view;
}
