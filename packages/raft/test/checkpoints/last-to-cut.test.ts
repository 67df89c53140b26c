import type { Index, MemberKey, PartName } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { OpenMarker } from '../../src/checkpoints/checkpoints-in-log.ts';
import { LastToCut } from '../../src/checkpoints/last-to-cut.ts';
import { configuration, key } from '../engine/support/members.ts';

const ABANDON_MS = 80_000;
const MARKER = { at: { index: 9, term: 1 }, configuration: configuration(['a', 'b', 'c']) } as OpenMarker;

/** Returns how long the leader `a` waits, at a given time after the marker. */
function waitMs(bonded: readonly string[], reported: readonly string[], afterMs = 0): number {
  const roots = new Map(reported.map((name) => [key(name), 'root' as PartName]));
  const reports = { get: () => null, of: (_: Index) => roots } as never;
  const isBonded = (member: MemberKey): boolean => bonded.some((name) => key(name) === member);
  return new LastToCut(ABANDON_MS, reports, key('a'), isBonded).waitMs(MARKER, 0, afterMs);
}

describe('a leader chunks its checkpoint', () => {
  it('after the other nodes, for as long as it may wait', () => {
    expect(waitMs(['b', 'c'], [])).toBe(ABANDON_MS / 4);
    expect(waitMs(['b', 'c'], [], 5_000)).toBe(ABANDON_MS / 4 - 5_000);
    expect(waitMs(['b', 'c'], [], ABANDON_MS)).toBe(0);
  });

  it('sooner if agreement needs its report', () => {
    expect(waitMs(['b'], [])).toBe(ABANDON_MS / 8);
  });

  it('immediately if there is no follower to wait for, or a majority has reported', () => {
    expect(waitMs([], [])).toBe(0);
    expect(waitMs(['b', 'c'], ['b', 'c'])).toBe(0);
  });
});
