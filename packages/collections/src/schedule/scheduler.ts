import { DECLARATION_MS, type KvPlainCommand, type KvResult, type ScheduleView } from '@smalti/keyspace/wire';
import { sendUntilApplied } from '../queue/settings.ts';
import { viewOf } from '../typed/local-view.ts';
import { jsonIn } from '../typed/results.ts';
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
  #leadMs = 0;
  /** The token of the declaration, with which it keeps its age if it lapses. */
  #since: number | null = null;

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
      for (let view: ScheduleView = { time: 0, record: null, declarations: [] }; !isOver(); ) {
        view = newer(view, observation.current());
        const now = client.time();
        const step = now === null ? UNKNOWN_TIME_PAUSE_MS : this.#nextStep(view, now);
        if (typeof step === 'number') {
          await firstOf(client.clock, Math.min(step, MAX_SLEEP_MS), observation.changed, ending);
          continue;
        }
        view = jsonIn(await sendUntilApplied(this.#at, step, 'store the schedule', signal));
        this.#leadMs = this.#awaitsSwitch(view) ? 2 * this.#leadMs + MIN_PAUSE_MS : 0;
        await firstOf(client.clock, MIN_PAUSE_MS, ending);
      }
    } catch (error) {
      if (!isOver()) throw error;
    } finally {
      observation.close();
    }
  }

  /**
   * Returns a function that builds the next command, or the milliseconds until a command is due. On a retry, the function builds the
   * command again with the current time.
   */
  #nextStep(view: ScheduleView, now: number): (() => KvPlainCommand) | number {
    const { client, key: name } = this.#at;
    const { missed, graceMs } = this.#spec;
    const spec = this.#storedSpec;
    const time = (): number => Math.floor(client.time() ?? now);
    const declared = view.declarations.find((each) => each.spec === spec);
    this.#since = declared?.since ?? this.#since;
    const refreshAt = (declared?.until ?? 0) - this.#refreshMs;
    if (refreshAt <= now || this.#awaitsSwitch(view)) {
      const skipAfterMs = missed === 'skip' ? graceMs : null;
      return () => ({
        op: 'declare',
        name,
        spec,
        since: this.#since,
        skipAfterMs,
        next: this.#calendar.next(time() + this.#leadMs),
      });
    }
    const { record } = view;
    if (record?.spec !== spec || record.next === null) return refreshAt - now;
    const [at, local] = record.next;
    if (at > now) return Math.min(at, refreshAt) - now;
    // Each occurrence within the grace period gets its own job. Older occurrences count as missed, and the occurrence `at` represents
    // all of them.
    const following = () => this.#calendar.next(Math.max(at, time() - graceMs), local);
    return () => ({ op: 'fire', name, revision: record.revision, at, next: following() });
  }

  /** True if this declaration is the active one, but the stored schedule record has not been updated to match it yet. */
  #awaitsSwitch({ record, declarations }: ScheduleView): boolean {
    return declarations[0]?.spec === this.#storedSpec && record?.spec !== this.#storedSpec;
  }
}

function newer(view: ScheduleView, observed: KvResult | undefined): ScheduleView {
  const other = observed === undefined ? view : jsonIn<ScheduleView>(observed);
  return other.time >= view.time ? other : view;
}
