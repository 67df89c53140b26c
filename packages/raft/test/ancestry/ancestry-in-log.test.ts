import { type Entry, EntryKind, fromHex, toClusterId, toHex, toIndex, toTerm } from '@smalti/core';
import { type EntryDraft, Framer } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { AncestryInLog, MAX_EPOCHS } from '../../src/ancestry/ancestry-in-log.ts';
import { AncestryKeeper } from '../../src/ancestry/ancestry-keeper.ts';
import { draftRecord, type LogRecord, recordOf } from '../../src/engine/log/records.ts';
import { decodeCalendarOffset } from '../../src/engine/time/calendar.ts';
import { SkipsInLog } from '../../src/machine/skips-in-log.ts';

const cluster = toClusterId('c1'.repeat(16));
const origin = { cluster: toClusterId('c2'.repeat(16)), index: 9, history: 'ab' };
const random = new Uint8Array(16).fill(7);
const framer = new Framer(cluster, simHasher);

const draftOf = (kind: EntryKind, hex = ''): EntryDraft => ({ kind, payload: fromHex(hex) });
const MARKER = draftOf(EntryKind.marker);
const OUTCOME = draftOf(EntryKind.outcome);
const TERM: LogRecord = { type: 'term', jumpMs: 0, random, host: 'b' };
const SWITCH: LogRecord = { type: 'switch', cluster, origin: null, leadMs: 0, random, host: 'a' };
const JUMP: LogRecord = { type: 'clock', jumpMs: 1_000, offsetChange: null };
const offsetChange = (leadMs: number, previousMs = 0): LogRecord => ({
  type: 'clock',
  jumpMs: 0,
  offsetChange: { leadMs, previousMs },
});

/** A log with a replica that applies each entry at once. */
class Log {
  readonly entries: Entry[] = [];
  readonly warnings: string[] = [];
  readonly limits = { carriedBytes: Number.POSITIVE_INFINITY };
  readonly #applier = { at: { index: 0 } };
  readonly keeper = new AncestryKeeper({
    cluster,
    applier: this.#applier,
    context: {
      platform: { hasher: simHasher },
      limits: this.limits,
      note: (_: string, text: string) => this.warnings.push(text),
    },
  } as never);
  #term = 1;

  get state() {
    return this.keeper.inLog.state;
  }

  add(...items: (LogRecord | EntryDraft)[]): this {
    const drafts = items.map((item) => ('type' in item ? draftRecord(item) : item));
    for (const entry of framer.seal(drafts, toIndex(this.entries.length + 1), toTerm(this.#term), 5)) {
      this.entries.push(entry);
      this.keeper.inLog.onEntryApplied(entry);
      this.#applier.at = entry;
    }
    return this;
  }

  elect(first: LogRecord | EntryDraft = TERM): this {
    this.#term += 1;
    return this.add(first);
  }

  /**
   * @param unapplied the entries that the leader has appended, but not applied, when it proposes the outcome.
   */
  agree(...unapplied: LogRecord[]): this {
    return this.add(...unapplied, ...this.keeper.draftTable(), OUTCOME);
  }

  /** Returns a replica that has started from the checkpoint at the last marker. */
  restart(): AncestryInLog {
    const marker = this.entries.findLast(({ kind }) => kind === EntryKind.marker) as Entry;
    const replica = new AncestryInLog(cluster, simHasher, () => {});
    replica.onInstalled(marker, marker.stamp);
    for (const entry of this.entries.slice(marker.index)) replica.onEntryApplied(entry);
    return replica;
  }
}

describe('a log record', () => {
  const [id, parent] = ['e2'.repeat(8), 'e1'.repeat(8)];
  const epochs = [{ id, parent, first: 1, time: 2, leadMs: 3, previousLeadMs: 4, jumpMs: 5, host: 'a' }];

  it.each<[string, LogRecord]>([
    [`0100${toHex(random)}0162`, TERM],
    ['02e80700', JUMP],
    ['0200010503', offsetChange(5, 3)],
    [
      `03${cluster}00060701${parent}01${id}01020304050161`,
      { type: 'table', cluster, origin: null, leadMs: 6, asOf: 7, epochs },
    ],
    [`04${cluster}0000${toHex(random)}0161`, SWITCH],
    [`05${cluster}01${origin.cluster}09026162`, { type: 'origin', cluster, origin }],
  ])('keeps the format of sample %#, and may have trailing bytes', (hex, record) => {
    expect(toHex(draftRecord(record).payload)).toBe(hex);
    const { entries } = new Log().add(draftOf(EntryKind.empty, `${hex}ff`));
    expect(recordOf(entries[0] as Entry)).toEqual(record);
  });

  it('is ignored if it is unknown, malformed or from another cluster', () => {
    const log = new Log().add(draftOf(EntryKind.empty, '7f00'), draftOf(EntryKind.empty, '04c1'));
    log.add({ ...SWITCH, cluster: origin.cluster }, { type: 'origin', cluster: origin.cluster, origin });
    expect(log.state).toEqual({ leadMs: 0, epochs: [], origin: null });
    expect(log.warnings).toEqual([expect.stringContaining('malformed record in entry 2')]);
  });

  it('of the switch counts before it is committed, until it is truncated', () => {
    let term = 1;
    const index = new SkipsInLog({ termAt: () => toTerm(term), commit: toIndex(0) });
    index.written(new Log().add(SWITCH, { ...SWITCH, cluster: origin.cluster }).entries);
    expect(index.lastEpochsIndex(cluster)).toBe(1);
    term = 2;
    expect(index.lastEpochsIndex(cluster)).toBe(0);
  });
});

describe('an epoch', () => {
  it('begins at the switch, and then at each term and each step of a second', () => {
    const { epochs } = new Log()
      .elect()
      .add(JUMP, SWITCH, JUMP, offsetChange(2_000), offsetChange(1_700, 2_000))
      .elect().state;
    expect(epochs).toMatchObject([
      { first: 3, parent: null, host: 'a' },
      { first: 4, parent: epochs[0]?.id, host: 'a', jumpMs: 1_000 },
      { first: 5, parent: epochs[1]?.id, leadMs: 2_000, previousLeadMs: 0 },
      { first: 7, parent: epochs[2]?.id, host: 'b', leadMs: 1_700, previousLeadMs: 1_700 },
    ]);
  });

  it("begins at an election's tick, however small its jump, in which released nodes find no calendar offset", () => {
    const tick = draftOf(EntryKind.tick, `05${'00'.repeat(7)}${'aa'.repeat(7)}`);
    const { epochs } = new Log().add(SWITCH).elect(tick).add(TERM).state;
    expect(epochs.map(({ host }) => host)).toEqual(['a', '', 'b']);
    expect(decodeCalendarOffset(tick.payload)).toBeNull();
  });

  it.each([
    ['ab', 4_096],
    ['aa', 0],
  ])("keeps the jump of an election's tick only if the clock has stepped (%s)", (byte, jumpMs) => {
    const tick = draftOf(EntryKind.tick, '0010'.padEnd(16, '0') + byte.repeat(7));
    expect(new Log().add(SWITCH).elect(tick).elect().state.epochs[1]).toMatchObject({ jumpMs });
  });

  it.each([draftOf(EntryKind.empty), draftOf(EntryKind.tick, '05'.padEnd(16, '0'))])(
    'ends with all others under an older leader',
    (first) => {
      const { state } = new Log().add(SWITCH, offsetChange(2_000)).elect(first).elect();
      expect(state).toMatchObject({ epochs: [], leadMs: 2_000 });
    },
  );
});

describe('a replica that starts from a checkpoint', () => {
  it.each<[string, (log: Log) => Log, object]>([
    [
      'a table',
      (log) => log.add(SWITCH, offsetChange(2_000), MARKER).agree(),
      { epochs: { length: 2 }, leadMs: 2_000 },
    ],
    ['a new leader', (log) => log.add(SWITCH, MARKER).elect().agree(), { epochs: { length: 2 } }],
    [
      'a step that the table lacks',
      (log) => log.add(SWITCH, MARKER, JUMP).agree(JUMP),
      { epochs: { length: 3 } },
    ],
    ['a switch without a table', (log) => log.add(MARKER).agree(SWITCH), { epochs: { length: 1 } }],
    [
      'a calendar offset without a table',
      (log) => log.add(MARKER).agree(offsetChange(2_000)),
      { leadMs: 2_000 },
    ],
    ['a restore', (log) => log.add({ type: 'origin', cluster, origin }, MARKER).agree(), { origin }],
    ["an older leader's outcome", (log) => log.add(offsetChange(2_000), MARKER, OUTCOME), { leadMs: 0 }],
  ])('agrees with the others after %s', (_, write, expected) => {
    const log = write(new Log());
    expect({ ...log.state, epochs: { length: log.state.epochs.length } }).toMatchObject(expected);
    expect(log.restart()).toMatchObject({ isComplete: true, state: log.state });
  });

  it('knows that its ancestry is incomplete before the table', () => {
    expect(new Log().add(SWITCH, MARKER).elect().restart().isComplete).toBe(false);
  });
});

describe('the table', () => {
  const logWithEpochs = (count: number): Log => new Log().add(SWITCH, ...Array(count - 1).fill(JUMP));

  it('is not logged by a group without an archive, an origin or a calendar offset', () => {
    expect(new Log().elect().add(JUMP, MARKER).keeper.draftTable()).toEqual([]);
  });

  it('keeps the newest 64 epochs, and all that the archive lacks', () => {
    const log = logWithEpochs(100);
    const all = log.state.epochs;
    for (const [recorded, kept] of [
      [0, 100],
      [10, 90],
      [100, 64],
    ] as const) {
      log.keeper.noteRecorded(all[recorded - 1]?.id ?? 'unknown');
      expect(log.add(MARKER).agree().state.epochs).toEqual(all.slice(-kept));
    }
  });

  it('is bounded, fits into a message, and warns once', () => {
    const log = logWithEpochs(MAX_EPOCHS + 1);
    expect(log.state.epochs).toHaveLength(MAX_EPOCHS);
    log.limits.carriedBytes = 1_280;
    expect(log.add(MARKER).agree().add(JUMP, MARKER).agree().state.epochs).toHaveLength(10);
    expect(log.warnings).toEqual([expect.stringContaining('separate history')]);
  });
});
