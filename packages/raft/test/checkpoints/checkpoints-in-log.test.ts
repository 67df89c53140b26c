import { type ChunkName, EntryKind, type Index, type Term } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { describe, expect, it } from 'vitest';
import { CheckpointsInLog } from '../../src/checkpoints/checkpoints-in-log.ts';
import { command, configuration, framer, genesis } from '../engine/support/members.ts';

const ROOT = 'ab'.repeat(32) as ChunkName;

function at(index: number) {
  return { index: index as Index, term: 1 as Term };
}

/** Returns the checkpoint state of a log with the genesis entry and commands up to `index`. */
function checkpointsAt(index: number): CheckpointsInLog {
  const checkpoints = new CheckpointsInLog(null);
  checkpoints.onEntryApplied(genesis(configuration(['a', 'b', 'c'])));
  const drafts = Array.from({ length: index - 1 }, () => command('x'));
  for (const entry of framer.seal(drafts, 2 as Index, 1 as Term, 7_000)) checkpoints.onEntryApplied(entry);
  return checkpoints;
}

describe('the checkpoint state in the log', () => {
  it('keeps a marker open until its own outcome is applied', () => {
    const checkpoints = checkpointsAt(9);
    checkpoints.marker(null, at(10));
    expect(checkpoints.openMarker?.at).toEqual(at(10));
    expect(checkpoints.recordOutcome({ verdict: 'agreed', marker: 8 as Index, root: ROOT })).toBeNull();
    expect(checkpoints.openMarker?.at).toEqual(at(10));
    expect(checkpoints.agreed).toBeNull();
    expect(checkpoints.recordOutcome({ verdict: 'agreed', marker: 10 as Index, root: ROOT })?.at).toEqual(
      at(10),
    );
    expect(checkpoints.openMarker).toBeNull();
    expect(checkpoints.agreed).toEqual({ at: at(10), root: ROOT });
    // Two leaders may each have written an outcome. The first one counts.
    expect(checkpoints.recordOutcome({ verdict: 'abandoned', marker: 10 as Index })).toBeNull();
  });

  it('tracks the size and time since the newest marker', () => {
    const checkpoints = checkpointsAt(9);
    expect(checkpoints.entries).toBe(9);
    checkpoints.marker(null, at(10));
    expect([checkpoints.bytes, checkpoints.entries, checkpoints.markerIndex, checkpoints.markerTime]).toEqual(
      [0, 0, 10, 7_000],
    );
    const drafts = [EntryKind.empty, EntryKind.tick, EntryKind.outcome].map((kind) => {
      return { kind, payload: new Uint8Array(0) };
    });
    const entries = framer.seal(drafts, 11 as Index, 1 as Term, 7_000);
    for (const entry of entries) checkpoints.onEntryApplied(entry);
    expect(checkpoints.bytes).toBe(entries.reduce((sum, { frame }) => sum + frame.length, 0));
    expect([checkpoints.entries, checkpoints.lastChangeIndex]).toEqual([3, 9]);
  });

  it('begins with the checkpoint that was loaded, whose outcome comes after it', () => {
    const of = configuration(['a', 'b']);
    const anchor = { at: at(500), root: ROOT };
    const checkpoints = new CheckpointsInLog({
      anchor,
      root: { time: 9_000, format: DEFAULT_CHECKPOINT_FORMAT },
      configuration: genesis(of),
    });
    expect(checkpoints.format).toEqual(DEFAULT_CHECKPOINT_FORMAT);
    expect(checkpoints.openMarker).toEqual({ at: at(500), marker: null, configuration: of });
    expect([checkpoints.agreed, checkpoints.lastChangeIndex, checkpoints.markerTime]).toEqual([
      anchor,
      500,
      9_000,
    ]);
    expect(checkpoints.recordOutcome({ verdict: 'agreed', marker: 500 as Index, root: ROOT })?.at).toEqual(
      at(500),
    );
  });
});
