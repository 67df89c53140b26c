import { type CommittedLog, EntryKind, toClusterId, toIndex, toTerm, writeSafeInteger } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import { describe, expect, it } from 'vitest';
import { ArchiveCalendar } from '../../src/archive/archive-calendar.ts';

const framer = new Framer(toClusterId('c3'.repeat(16)), nodeHasher);

function entryAt(
  index: number,
  time: number,
  kind: EntryKind = EntryKind.command,
  payload = new Uint8Array(0),
) {
  return framer.seal([{ kind, payload }], toIndex(index), toTerm(1), time);
}

describe('the dates of archived entries', () => {
  /** The calendar offset after each entry, from index 0 on. An entry that changes it is a tick. */
  const LEADS = [0, 0, 7, 7, 7, 9, 9, 7, 7, 0, 3, 3];
  const entries = LEADS.slice(1).flatMap((leadMs, before) => {
    const previousMs = LEADS[before] as number;
    if (leadMs === previousMs) return entryAt(before + 1, 100);
    const payload = new Uint8Array(24);
    writeSafeInteger(new DataView(payload.buffer), 8, leadMs);
    writeSafeInteger(new DataView(payload.buffer), 16, previousMs);
    return entryAt(before + 1, 100, EntryKind.tick, payload);
  });

  /** Returns the calendar of a node that has lost its quorum, and has never seen the entries up to `base`. */
  function calendarOf(base: number, applied: number, isReadable = true) {
    const read = async (first: number) => (first <= base ? [] : entries.slice(first - 1, first + 1));
    const ancestry = {
      index: applied,
      time: 100,
      leadMs: LEADS[applied] as number,
      epochs: [],
      origin: null,
    };
    const log = { base, commit: entries.length, read } as unknown as CommittedLog;
    return new ArchiveCalendar(log, { current: () => (isReadable ? ancestry : null) });
  }

  it('are exact from the start of the log on, wherever that is and however much is applied', async () => {
    for (let base = 0; base < LEADS.length; base++) {
      for (let applied = base; applied < LEADS.length; applied++) {
        const calendar = calendarOf(base, applied);
        const leads = LEADS.slice(base).map((_, i) => calendar.leadAt({ index: base + i }));
        expect(await Promise.all(leads), `base ${base}, applied ${applied}`).toEqual(LEADS.slice(base));
      }
    }
  });

  it('are refused for a compacted entry', async () => {
    await expect(calendarOf(5, 11).leadAt({ index: 3 })).rejects.toThrow(/compacted at index 4/);
  });

  it('are refused while a paged state cannot be read', async () => {
    const calendar = calendarOf(2, 11, false);
    await expect(calendar.date(entries.slice(2), 3)).rejects.toThrow('cannot read');
  });

  it('begin a segment at each tick that sets the calendar offset', async () => {
    const calendar = calendarOf(2, 11);
    expect(await calendar.date(entries.slice(2), undefined)).toEqual({ leadMs: 7, count: 2 });
    expect(await calendar.date(entries.slice(4), 7)).toEqual({ leadMs: 9, count: 2 });
    expect(await calendar.date(entries.slice(10), 3)).toEqual({ leadMs: 3, count: 1 });
  });
});
