import type { Index } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import {
  isCheckpointCheap,
  type MarkerView,
  msUntilMarker,
  REQUEST_GAP_MS,
} from '../../src/checkpoints/marker-policy.ts';

const RULES = {
  everyBytes: 4096,
  everyEntries: 100,
  everyMs: 60_000,
  fullEveryMs: 10_000_000,
  scalesWithState: { bytes: false, entries: false },
};

function view(changes: Partial<Record<keyof MarkerView, unknown>> = {}): MarkerView {
  const quiet = {
    markerIndex: 10 as Index,
    markerTime: 1_000_000,
    lastChangeIndex: 12 as Index,
    bytes: 100,
    entries: 2,
    stateBytes: () => 1_000_000,
    wanted: 0 as Index,
    wroteAt: null,
    now: 5_000,
    groupTime: 1_020_000,
  };
  return { ...quiet, ...changes } as MarkerView;
}

describe('a marker', () => {
  it('is due after the configured bytes, entries or milliseconds', () => {
    expect(msUntilMarker(RULES, view())).toBe(40_000);
    expect(msUntilMarker(RULES, view({ bytes: 4096 }))).toBe(0);
    expect(msUntilMarker(RULES, view({ bytes: 4095 }))).toBe(40_000);
    expect(msUntilMarker(RULES, view({ entries: 100 }))).toBe(0);
    expect(msUntilMarker(RULES, view({ entries: 99 }))).toBe(40_000);
    expect(msUntilMarker(RULES, view({ groupTime: 1_060_000 }))).toBe(0);
  });

  it('is due only for the regular full pass while nothing has changed', () => {
    for (const due of [{ bytes: 9999 }, { entries: 9999 }, { groupTime: 9_999_999 }, { wanted: 12 }]) {
      expect(msUntilMarker(RULES, view(due))).toBe(0);
      const idle = view({ ...due, lastChangeIndex: 9, wanted: 10 });
      expect(msUntilMarker(RULES, idle)).toBe(11_000_000 - idle.groupTime);
    }
    expect(msUntilMarker(RULES, view({ lastChangeIndex: 9, groupTime: 11_000_000 }))).toBe(0);
  });

  it('waits for a log of half the state’s size, unless the threshold was set explicitly', () => {
    const rules = { ...RULES, scalesWithState: { bytes: true, entries: true } };
    expect(msUntilMarker(rules, view({ bytes: 499_999, entries: 9999 }))).toBe(40_000);
    expect(msUntilMarker(rules, view({ bytes: 500_000 }))).toBe(0);
    expect(msUntilMarker(rules, view({ bytes: 4095, stateBytes: () => 0 }))).toBe(40_000);
    expect(msUntilMarker(rules, view({ bytes: 4095, stateBytes: () => 0, entries: 100 }))).toBe(0);
  });

  it('is due without any change if a member requests one because the last one failed there', () => {
    const idle = { lastChangeIndex: 9, bytes: 9999, groupTime: 9_999_999 };
    expect(msUntilMarker(RULES, view({ ...idle, wanted: 11 }))).toBe(0);
    expect(msUntilMarker(RULES, view({ ...idle, wanted: 11, wroteAt: 4_900 }))).toBe(REQUEST_GAP_MS - 100);
  });

  it('H26: is shared by concurrent requests, and keeps a minimum gap to the previous one', () => {
    expect(msUntilMarker(RULES, view({ wanted: 11 }))).toBe(0);
    // A checkpoint marker entry written after the request satisfies the request.
    expect(msUntilMarker(RULES, view({ wanted: 10 }))).toBe(40_000);
    expect(msUntilMarker(RULES, view({ wanted: 11, wroteAt: 4_900 }))).toBe(REQUEST_GAP_MS - 100);
    expect(msUntilMarker(RULES, view({ wanted: 11, wroteAt: 1_000 }))).toBe(0);
  });
});

it.each([
  { load: 'hot keys', logMib: 8, entries: 100, overlayMib: 1, viewlessMib: 0, isCheap: true },
  { load: 'a short log', logMib: 7, entries: 100, overlayMib: 0, viewlessMib: 0, isCheap: false },
  { load: 'small commands', logMib: 1, entries: 15_000, overlayMib: 0, viewlessMib: 0, isCheap: true },
  { load: 'scattered keys', logMib: 12, entries: 100, overlayMib: 12, viewlessMib: 0, isCheap: false },
  {
    load: 'a machine without spans',
    logMib: 20,
    entries: 100,
    overlayMib: 0,
    viewlessMib: 100,
    isCheap: false,
  },
])(
  'an early checkpoint for $load is cheap: $isCheap',
  ({ logMib, entries, overlayMib, viewlessMib, isCheap }) => {
    expect(isCheckpointCheap({ bytes: logMib << 20, entries }, overlayMib << 20, viewlessMib << 20)).toBe(
      isCheap,
    );
  },
);
