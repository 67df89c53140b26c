import { cursor, type Index } from '@smalti/core';
import { expect, it } from 'vitest';
import type { CapturedState } from '../../src/checkpoints/capture.ts';
import { Pager, type PagerDeps } from '../../src/checkpoints/pager.ts';
import type { StoredCheckpoint } from '../../src/paging/checkpoint-views.ts';

/**
 * Returns a pager, a function that stores the snapshot at an index, and the indexes that the machine was told
 * of.
 */
function storingPager(applier = { paused: false }) {
  const deps = {
    paging: { views: { damage: null, open: () => ({}), adopt() {} } },
    machine: { overlayBytes: 0 },
    applier,
  };
  const pager = new Pager(deps as unknown as PagerDeps, () => expect.unreachable());
  const reported: number[] = [];
  const store = (index: number) => {
    const captured = { at: cursor(1, index), machine: { length: 0, stored: () => reported.push(index) } };
    pager.stored(captured as unknown as CapturedState, {} as StoredCheckpoint);
  };
  return { pager, store, reported };
}

it('never calls stored while an install has paused the applier', () => {
  const applier = { paused: true };
  const { store, reported } = storingPager(applier);
  store(10);
  applier.paused = false;
  store(20);
  expect(reported).toEqual([20]);
});

it('never calls stored on a snapshot that is older than a stored one of the same state', () => {
  const { pager, store, reported } = storingPager();
  for (const index of [20, 10, 20, 30]) store(index);
  pager.reset();
  store(10);
  expect(reported).toEqual([20, 20, 30, 10]);
});

it('forgets a failed private checkpoint when the state is replaced', () => {
  const deps = {
    context: { platform: { clock: { now: () => 0 } }, consensus: {}, note() {}, wake() {} },
    paging: { views: { damage: null }, overlayBytes: 100 },
    machine: { overlayBytes: 350 },
    applier: {},
  };
  const pager = new Pager(deps as unknown as PagerDeps, () => ({
    isIdle: true,
    waitsForSpace: false,
    running: null,
    viewlessBytes: 0,
    enqueue() {},
  }));
  pager.failed('a chunk is damaged');
  expect(pager.mayApply()).toBe(true);
  pager.reset();
  expect(pager.mayApply()).toBe(false);
});

it('writes a private checkpoint while writes can still be admitted, and then requests one marker', () => {
  const deps = {
    context: { consensus: { configuration: { voters: [], outgoing: [], learners: [] } }, note() {} },
    paging: { views: { damage: null }, overlayBytes: 100 },
    machine: { overlayBytes: 151 },
    applier: {},
    capture: () => ({}),
  };
  const writer = {
    isIdle: true,
    waitsForSpace: false,
    running: null,
    viewlessBytes: 0,
    enqueue() {
      writer.isIdle = false;
    },
  };
  const pager = new Pager(deps as unknown as PagerDeps, () => writer);
  const log = { bytes: 100, entries: 1, markerIndex: 5 as Index, lastChangeIndex: 6 as Index };
  pager.poll(0);
  expect([writer.isIdle, pager.wantsMarker(log)]).toEqual([false, true]);
  expect(pager.wantsMarker({ ...log, lastChangeIndex: 4 as Index })).toBe(false);
  pager.onMarkerApplied();
  expect(pager.wantsMarker(log)).toBe(false);
});
