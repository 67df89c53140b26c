import { expect, it } from 'vitest';
import { OverlayPace } from '../../src/checkpoints/overlay-pace.ts';

const allowances = (pace: OverlayPace, progresses = [0, 0.5, 0.9999]) =>
  progresses.map((each) => pace.allowedBytes(each));

it.each([
  { checkpoint: 'requested at the limit', overlay: 100, captured: 100, allowed: [100, 150, 200] },
  { checkpoint: 'that is private', overlay: 150, captured: 150, allowed: [150, 175, 200] },
  { checkpoint: 'that frees little', overlay: 5, captured: 5, allowed: [100, 115, 130] },
  { checkpoint: 'after a huge entry', overlay: 900, captured: 900, allowed: [200, 200, 200] },
])('the overlay grows with the progress of a checkpoint $checkpoint', ({ overlay, captured, allowed }) => {
  const pace = new OverlayPace(100);
  pace.beginRamp(overlay, captured);
  expect(allowances(pace)).toEqual(allowed);
  expect(pace.allowedBytes(null)).toBe(150);
});

it('a catch-up doubles the limit, and its end does not stop applying', () => {
  const pace = new OverlayPace(100);
  pace.enter('offline', 0, null);
  expect(pace.allowedBytes(null)).toBe(300);
  pace.beginRamp(100, 100);
  expect(allowances(pace)).toEqual([400, 400, 400]);
  pace.enter('settling', 320, 0.5);
  expect(allowances(pace, [0.5, 0.75, 0.9999])).toEqual([320, 360, 400]);
  pace.enter('done', 80, 0.5);
  expect(allowances(pace, [0.5, 0.75, 0.9999])).toEqual([100, 150, 200]);
});
