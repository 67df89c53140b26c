import { ByteWriter, type Index } from '@smalti/core';
import { expect, it } from 'vitest';
import { writeRecord } from '../src/format/records.ts';
import { SegmentUse } from '../src/group/segment-use.ts';
import { Replay } from '../src/recovery/replay.ts';
import { entries, GROUP } from './world.ts';

/** Replays a batch that adds entries to a log of two entries. */
function replayed(first: number, truncateFrom = 0): () => number | undefined {
  const replay = new Replay(new SegmentUse());
  const apply = (from: number, to: number, cut: number): void => {
    const added = entries(from, to);
    const frames = new ByteWriter();
    for (const { frame } of added) frames.raw(frame);
    const table = new ByteWriter();
    const count = added.length;
    const places = { first: from as Index, truncateFrom: cut as Index, count, frameBytes: frames.length };
    if (from === 1) writeRecord(table, { kind: 'open', group: GROUP });
    writeRecord(table, { kind: 'write', group: GROUP, hardState: null, ...places });
    const head = { sectors: 1, sequence: 1, before: 0, tableBytes: table.length, frameBytes: frames.length };
    const batch = { head, end: { sequence: 1, digest: 0 }, framesAt: 0 };
    const where = { location: 'disk:', segment: 1, offset: 512 };
    replay.apply({ ...batch, table: table.finish(), frames: frames.finish() }, where);
  };
  apply(1, 2, 0);
  return () => {
    apply(first, first + 1, truncateFrom);
    return replay.groups.get(GROUP)?.log.last.index;
  };
}

it('entries that do not continue the log are corruption, even with valid checksums', () => {
  expect(replayed(3)()).toBe(4);
  expect(replayed(2, 2)()).toBe(3);
  expect(replayed(4)).toThrow(/byte 512: a batch is invalid/);
  expect(replayed(2)).toThrow(/byte 512: a batch is invalid/);
});
