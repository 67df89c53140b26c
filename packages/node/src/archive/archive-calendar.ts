import type { LogPoint, LogSource } from '@smalti/backup';
import {
  type AnyStateMachine,
  type Clock,
  type CommittedLog,
  type Entry,
  EntryKind,
  payloadOf,
} from '@smalti/core';
import { type CalendarLeadChange, decodeCalendarLeadChange } from '@smalti/raft';
import type { AnyGroup } from '../machine/node-machine.ts';

const READ_BYTES = 1024 * 1024;
/** Without calendar time, dates follow the leader's clock once that is this far behind group time. */
const MIN_ESTIMATED_LEAD_MS = 60_000;

export interface CalendarDeps {
  readonly group: Pick<AnyGroup, 'status'>;
  readonly log: CommittedLog;
  readonly machine: Pick<AnyStateMachine, 'calendarLead'> & { checkReads?(): void };
  readonly clock: Pick<Clock, 'wallNow'>;
}

/**
 * Dates archived entries and checkpoints. A lead is how far group time is ahead of calendar time, in milliseconds. Each entry needs the
 * lead of its own moment: with a later one, a restore to a time before a wrong clock would include later writes.
 */
export interface ArchiveCalendar extends Pick<LogSource, 'date'> {
  /** Returns the present lead. */
  leadMs(): number;
  /**
   * Returns the lead at a committed entry.
   * @throws Error if the log no longer has the entries that determine it.
   */
  leadAt(point: LogPoint): Promise<number>;
}

export function archiveCalendar(deps: CalendarDeps): ArchiveCalendar {
  return deps.machine.calendarLead === undefined ? new EstimatedCalendar(deps) : new LoggedCalendar(deps);
}

/** Gives exact dates for a state machine with calendar time. Each tick that sets the lead also has the lead that it replaces. */
class LoggedCalendar implements ArchiveCalendar {
  readonly #deps: CalendarDeps;

  constructor(deps: CalendarDeps) {
    this.#deps = deps;
  }

  leadMs(): number {
    return this.#appliedLead().leadMs;
  }

  async leadAt({ index }: Pick<LogPoint, 'index'>): Promise<number> {
    const { log } = this.#deps;
    const applied = this.#appliedLead();
    for await (const next of readLeadChanges(log, index + 1, applied.index))
      return /* mark: lead-before-tick */ next.previousMs;
    let { leadMs } = applied;
    for await (const change of readLeadChanges(log, applied.index + 1, index)) ({ leadMs } = change);
    return leadMs;
  }

  async date(entries: readonly Entry[], previousMs: number | undefined) {
    const first = entries[0] as Entry;
    const change = entries.findIndex((entry, i) => i > 0 && leadChangeOf(entry) !== null);
    // The previous lead is checked unless it is the present one, because the group may have had a machine without calendar time.
    const leadMs =
      leadChangeOf(first)?.leadMs ?? (previousMs === this.leadMs() ? previousMs : await this.leadAt(first));
    return { count: change < 0 ? entries.length : change, leadMs: /* mark: lead-at-entry */ leadMs };
  }

  /** Reads the lead from the state machine, because `status().clock` lacks it on a leader that has lost its quorum. */
  #appliedLead(): { readonly index: number; readonly leadMs: number } {
    const status = this.#deps.group.status();
    const leadMs = /* mark: applied-lead */ this.#deps.machine.calendarLead?.(status.machineVersion.inForce);
    // A damaged paged state has no lead, and 0 would give wrong dates.
    this.#deps.machine.checkReads?.();
    return { index: status.applied.index, leadMs: leadMs ?? 0 };
  }
}

/** Estimates dates from this node's clock. A larger lead applies only from the first entry that would otherwise lie in the future. */
class EstimatedCalendar implements ArchiveCalendar {
  readonly #deps: CalendarDeps;

  constructor(deps: CalendarDeps) {
    this.#deps = deps;
  }

  leadMs(): number {
    return this.#estimateLeadMs() ?? 0;
  }

  async leadAt({ time }: LogPoint): Promise<number> {
    return time > this.#deps.clock.wallNow() ? this.leadMs() : 0;
  }

  async date(entries: readonly Entry[], previousMs = 0) {
    const leadMs = this.#estimateLeadMs() ?? previousMs;
    const now = this.#deps.clock.wallNow();
    const future = leadMs <= previousMs ? 0 : entries.findIndex(({ stamp }) => stamp - previousMs > now);
    if (future === 0) return { count: entries.length, leadMs };
    return { count: future < 0 ? entries.length : future, leadMs: previousMs };
  }

  /** Returns null if this node does not know group time, as after it has lost its quorum. */
  #estimateLeadMs(): number | null {
    const { aheadMs } = this.#deps.group.status().clock;
    if (aheadMs === null) return null;
    return -aheadMs >= MIN_ESTIMATED_LEAD_MS ? -Math.round(aheadMs) : 0;
  }
}

function leadChangeOf(entry: Entry): CalendarLeadChange | null {
  return entry.kind === EntryKind.tick ? decodeCalendarLeadChange(payloadOf(entry)) : null;
}

async function* readLeadChanges(
  log: CommittedLog,
  first: number,
  last: number,
): AsyncGenerator<CalendarLeadChange, void> {
  for (let next = first; next <= last; ) {
    const entries = await log.read(next, READ_BYTES);
    if (entries.length === 0)
      throw new Error(
        `the log was compacted at index ${next} before the upload was dated; the next upload begins at a later checkpoint`,
      );
    for (const entry of entries) {
      const change = leadChangeOf(entry);
      if (change !== null && entry.index <= last) yield change;
    }
    next += entries.length;
  }
}
