import { type CommittedLog, type Entry, EntryKind, payloadOf } from '@smalti/core';
import { leadIn } from '@smalti/raft';

const READ_BYTES = 1024 * 1024;

/** A tick that sets how far group time is ahead of calendar time. */
export interface LeadChange {
  readonly index: number;
  readonly leadMs: number;
}

/** Returns the lead that an entry sets, in milliseconds; null if it sets none. */
export function leadSetBy(entry: Entry): number | null {
  return entry.kind === EntryKind.tick ? leadIn(payloadOf(entry)) : null;
}

/**
 * Returns the lead that was in force at a committed entry. The present lead would misdate the entries from before a wrong clock, and a
 * restore to an earlier time would then include them.
 *
 * @param presentMs the lead in the state machine.
 * @param compactedMs returns the lead before a change, if the log no longer has the tick that set it.
 */
export async function leadAt(
  log: CommittedLog,
  index: number,
  presentMs: number,
  compactedMs: (next: LeadChange) => number,
): Promise<number> {
  for await (const next of changesIn(log, index + 1, log.commit)) {
    let leadMs = compactedMs(next);
    for await (const change of changesIn(log, log.base + 1, index)) leadMs = change.leadMs;
    return leadMs;
  }
  return presentMs;
}

async function* changesIn(log: CommittedLog, first: number, last: number): AsyncGenerator<LeadChange, void> {
  for (let next = first; next <= last; ) {
    const entries = await log.read(next, READ_BYTES);
    for (const entry of entries) {
      const leadMs = leadSetBy(entry);
      if (leadMs !== null && entry.index <= last) yield { index: entry.index, leadMs };
    }
    // A compaction has overtaken an empty read.
    if (entries.length === 0 && next > log.base) return;
    next = Math.max(next + entries.length, log.base + 1);
  }
}
