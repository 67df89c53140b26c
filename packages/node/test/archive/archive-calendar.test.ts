import { type CommittedLog, EntryKind, toClusterId, toIndex, toTerm, writeSafeInteger } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import { describe, expect, it } from 'vitest';
import { archiveCalendar, type CalendarDeps } from '../../src/archive/archive-calendar.ts';

const HOUR_MS = 3_600_000;
const framer = new Framer(toClusterId('c3'.repeat(16)), nodeHasher);

function entryAt(
  index: number,
  time: number,
  kind: EntryKind = EntryKind.command,
  payload = new Uint8Array(0),
) {
  return framer.seal([{ kind, payload }], toIndex(index), toTerm(1), time);
}

describe('the dates of a state machine with calendar time', () => {
  /** The lead after each entry, from index 0 on. An entry that changes it is a tick. */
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
  function calendarOf(base: number, applied: number, checkReads = () => {}) {
    const read = async (first: number) => (first <= base ? [] : entries.slice(first - 1, first + 1));
    const status = { applied: { index: applied }, machineVersion: { inForce: 5 }, clock: { aheadMs: null } };
    return archiveCalendar({
      group: { status: () => status } as unknown as CalendarDeps['group'],
      log: { base, commit: entries.length, read } as unknown as CommittedLog,
      machine: { calendarLead: () => LEADS[applied] as number, checkReads },
      clock: { wallNow: () => 0 },
    });
  }

  it('are exact from the start of the log on, wherever that is and however much is applied', async () => {
    for (let base = 0; base < LEADS.length; base++) {
      for (let applied = base; applied < LEADS.length; applied++) {
        const calendar = calendarOf(base, applied);
        const leads = LEADS.slice(base).map((_, i) => calendar.leadAt({ index: base + i, time: 100 }));
        expect(await Promise.all(leads), `base ${base}, applied ${applied}`).toEqual(LEADS.slice(base));
      }
    }
  });

  it('are refused for a compacted entry', async () => {
    await expect(calendarOf(5, 11).leadAt({ index: 3, time: 100 })).rejects.toThrow(/compacted at index 4/);
  });

  it('are refused while a paged state cannot be read', async () => {
    const calendar = calendarOf(2, 11, () => {
      throw new Error('this node cannot read its state');
    });
    await expect(calendar.date(entries.slice(2), 3)).rejects.toThrow('cannot read');
  });

  it('begin a segment at each tick that sets the lead', async () => {
    const calendar = calendarOf(2, 11);
    expect(await calendar.date(entries.slice(2), undefined)).toEqual({ leadMs: 7, count: 2 });
    expect(await calendar.date(entries.slice(4), 7)).toEqual({ leadMs: 9, count: 2 });
    expect(await calendar.date(entries.slice(10), 3)).toEqual({ leadMs: 3, count: 1 });
  });
});

describe('the dates of a state machine without calendar time', () => {
  /** The clocks were an hour ahead from entry 3 on, and are now correct. */
  const entries = [1_000, 2_000, HOUR_MS + 3_000, HOUR_MS + 4_000].flatMap((time, i) => entryAt(i + 1, time));
  const calendarOf = (aheadMs: number | null) =>
    archiveCalendar({
      group: { status: () => ({ clock: { aheadMs } }) } as unknown as CalendarDeps['group'],
      log: {} as CommittedLog,
      machine: {},
      clock: { wallNow: () => 5_000 },
    });

  it('keep the old lead before a jump of time, although they are uploaded after the correction', async () => {
    const calendar = calendarOf(-HOUR_MS);
    expect(await calendar.date(entries, undefined)).toEqual({ leadMs: 0, count: 2 });
    expect(await calendar.date(entries.slice(2), 0)).toEqual({ leadMs: HOUR_MS, count: 2 });
    const leads = entries.map(({ index, stamp }) => calendar.leadAt({ index, time: stamp }));
    expect(await Promise.all(leads)).toEqual([0, 0, HOUR_MS, HOUR_MS]);
  });

  it('keep the previous lead on a leader that has lost its quorum', async () => {
    expect(await calendarOf(null).date(entries.slice(3), HOUR_MS)).toEqual({ leadMs: HOUR_MS, count: 1 });
  });

  it('ignore a clock that is less than a minute behind', () => {
    expect([calendarOf(-59_000).leadMs(), calendarOf(-60_000).leadMs()]).toEqual([0, 60_000]);
  });
});
