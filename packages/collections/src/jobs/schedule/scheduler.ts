import {
  correctionOf,
  DECLARATION_MS,
  type KvPlainCommand,
  type KvResult,
  type Occurrence,
  type ScheduleView,
} from '@smalti/keyspace/internal/wire';
import { viewOf } from '../../backend/local-view.ts';
import { MAX_SLEEP_MS } from '../../backend/worker-line.ts';
import { parseJson, throwIfFailed } from '../../calls/results.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { abortEvent, waitForAny } from '../../waiting/deadline.ts';
import { sendUntilApplied } from '../model/queue-settings.ts';
import { planChange, planFiring } from './plans.ts';
import { ScheduleWarnings } from './schedule-warnings.ts';
import type { Timing } from './timing.ts';

/**
 * The pause after a command, because the local estimate of group time may be ahead of the real group time.
 */
const MIN_PAUSE_MS = 20;
/**
 * A process that has lost the race for an occurrence proposes later ones only after a random time in this
 * range, which is well within the shortest grace period.
 */
const MIN_YIELD_MS = 100;
const MAX_YIELD_MS = 400;
/** The pause while this process does not know group time. */
const UNKNOWN_TIME_PAUSE_MS = 200;

/**
 * Keeps one process's declaration of a schedule alive, and proposes its occurrences. The group accepts each
 * occurrence from only one process, so the others leave the next occurrences to that process while it runs.
 */
export class Scheduler {
  readonly #storedKey: StoredKey;
  readonly #timing: Timing;
  readonly #warnings: ScheduleWarnings;
  /**
   * The declaration is refreshed when it has this long left. The value is random for each process, so that
   * one process refreshes first and the others need not.
   */
  readonly #refreshMarginMs: number;
  /**
   * How far ahead to look for the first occurrence. The group refuses a first occurrence that is already in
   * the past, so a slow process must look further ahead.
   */
  #lookaheadMs = 0;
  /** The token of the declaration, with which it keeps its age if it lapses. */
  #declarationToken: number | null = null;
  /** How long this process lets an occurrence wait for another process. */
  #yieldMs = 0;

  constructor(at: StoredKey, timing: Timing) {
    this.#storedKey = at;
    this.#timing = timing;
    this.#warnings = new ScheduleWarnings(at, timing.spec);
    this.#refreshMarginMs = DECLARATION_MS * (0.5 + 0.1 * at.client.random.next());
  }

  /**
   * Runs until the signal aborts or this process leaves the group.
   *
   * @param onStored is called, repeatedly, once the group holds this declaration's record, or that of a newer
   * declaration.
   */
  async run(signal: AbortSignal, onStored: () => void): Promise<void> {
    const { client, key: name } = this.#storedKey;
    const isOver = (): boolean => signal.aborted || client.ended.aborted;
    const ending = abortEvent(signal, client.ended);
    const observation = viewOf(client).observe({ op: 'schedule', name });
    try {
      // The local state may be behind, and lack the calendar offset. A declaration whose first occurrence is
      // in the past changes no record, and returns the current view.
      for (let view = await this.#send(() => this.#buildDeclaration([0, 0]), signal); !isOver();) {
        view = newerView(view, observation.current());
        this.#observeView(view, onStored);
        const now = client.time();
        const step = now === null ? UNKNOWN_TIME_PAUSE_MS : this.#nextStep(view, now);
        if (typeof step === 'number') {
          await waitForAny(client.clock, Math.min(step, MAX_SLEEP_MS), observation.changed, ending);
          continue;
        }
        view = await this.#send(step, signal);
        this.#observeView(view, onStored);
        this.#lookaheadMs = this.#mustStart(view, view.time) ? 2 * this.#lookaheadMs + MIN_PAUSE_MS : 0;
        await waitForAny(client.clock, MIN_PAUSE_MS, ending);
      }
    } catch (error) {
      if (!isOver()) throw error;
    } finally {
      observation.close();
    }
    throwIfFailed(client, signal);
  }

  async #send(build: () => KvPlainCommand, signal: AbortSignal): Promise<ScheduleView> {
    let sent: KvPlainCommand | undefined;
    const view = parseJson<ScheduleView>(
      await sendUntilApplied(this.#storedKey, () => (sent = build()), 'store the schedule', signal),
    );
    if (view.fired !== undefined) this.#yieldMs = 0;
    else if (sent?.op === 'calendarfire' && view.record?.next?.[0] !== sent.at)
      this.#yieldMs = MIN_YIELD_MS + (MAX_YIELD_MS - MIN_YIELD_MS) * this.#storedKey.client.random.next();
    this.#warnings.answered(view);
    return view;
  }

  #observeView({ record, declarations, time }: ScheduleView, onStored: () => void): void {
    const { text } = this.#timing;
    this.#declarationToken = declarations.find(({ spec }) => spec === text)?.since ?? this.#declarationToken;
    const newest = declarations[0]?.spec;
    if (record !== null && (record.spec === text || record.spec === newest)) onStored();
    this.#warnings.superseded(newest === text ? undefined : newest, time);
  }

  #buildDeclaration(next: Occurrence | null) {
    const { text: spec, skipAfterMs } = this.#timing;
    return {
      op: 'declare',
      name: this.#storedKey.key,
      spec,
      since: this.#declarationToken,
      skipAfterMs,
      next,
    } as const;
  }

  /**
   * Returns a function that builds the next command, or the milliseconds until a command is due. On a retry,
   * the function builds the command again with the current time. `now` is group time.
   */
  #nextStep(view: ScheduleView, now: number): (() => KvPlainCommand) | number {
    const { client, key: name } = this.#storedKey;
    const { text, spec } = this.#timing;
    const { record, leadMs = 0 } = view;
    const date = (): number => Math.floor(client.time() ?? now) - leadMs;
    const declared = view.declarations.find((each) => each.spec === text);
    const refreshInMs = (declared?.until ?? 0) - this.#refreshMarginMs - now;
    const mustStart = this.#mustStart(view, now);
    if (refreshInMs <= 0 || mustStart) {
      const correction = correctionOf(record, leadMs, now);
      if (mustStart) this.#warnings.corrected(correction, leadMs, date());
      return () => {
        const calendar = this.#timing.calendar.continuing(record?.next, date(), correction.ms);
        const first = this.#buildDeclaration(
          calendar.next(Math.max(date() + this.#lookaheadMs, correction.after)),
        );
        const declaration = { ...first, op: 'calendardeclare', leadMs, replaces: null } as const;
        if (record === null || record.spec === text) return declaration;
        const since = this.#declarationToken ?? record.revision;
        const next = planChange(calendar, record, correction, {
          now: date(),
          // A token is a group time in microseconds.
          createdAt: Math.floor(Math.min(since, record.revision) / 1_000) - leadMs,
          // In a rollback, no process has fired since the newer declaration was last refreshed.
          lookbackMs: since < record.revision ? DECLARATION_MS : 0,
        });
        return { ...declaration, next, replaces: [record.revision, record.next?.[0] ?? null] };
      };
    }
    if (record?.spec !== text || record.next === null) return refreshInMs;
    const pending = record.next;
    const dueInMs = pending[0] + leadMs + this.#yieldMs - now;
    if (dueInMs > 0) return Math.min(dueInMs, refreshInMs);
    return () => {
      const plan = planFiring(this.#timing, record, pending, date());
      this.#warnings.firing(plan);
      const firing = { name, revision: record.revision, at: plan.at, next: plan.next };
      return { op: 'calendarfire', ...firing, leadMs, missed: plan.missed, overlap: spec.overlap };
    };
  }

  /**
   * True if this declaration is the active one, and the stored record has another, or predates a correction
   * of the calendar.
   */
  #mustStart({ record, declarations, leadMs = 0 }: ScheduleView, now: number): boolean {
    if (declarations[0]?.spec !== this.#timing.text) return false;
    return record?.spec !== this.#timing.text || correctionOf(record, leadMs, now).isDue;
  }
}

function newerView(view: ScheduleView, observed: KvResult | undefined): ScheduleView {
  const other = observed === undefined ? view : parseJson<ScheduleView>(observed);
  return other.time >= view.time ? other : view;
}
