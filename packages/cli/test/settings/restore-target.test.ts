import { describe, expect, it } from 'vitest';
import { parseRestoreTarget } from '../../src/settings/restore-target.ts';

const TIME = Date.UTC(2026, 11, 27, 10, 14, 59);

describe('the value of --to', () => {
  it.each([
    ['2026-12-27 10:14:59Z', TIME],
    ['2026-12-27t10:14:59z', TIME],
    [" '2026-12-27  10:14:59 UTC' ", TIME],
    ['2026-12-27T11:14:59+01:00', TIME],
    ['2026-12-27 11:14:59.25+01', TIME + 250],
    ['2026-12-27 4:44:59.123456 -0530', TIME + 123],
    ['2026-12-27 10:14:59.0123456789Z', TIME + 12],
    ['2026-12-27 11:14:59 +0100 CET', TIME],
    ['2026-12-27 10:14Z', TIME - 59_000],
    [`${TIME + 250}`, TIME + 250],
    [`${TIME}123456`, TIME],
    [`${TIME / 1_000}.25`, TIME + 250],
    [`@${TIME / 1_000}`, TIME],
  ])('%j is a time', (text, time) => {
    expect(parseRestoreTarget(text)).toEqual({ time });
  });

  it('can be a log index', () => {
    expect(parseRestoreTarget('4711')).toEqual({ index: 4_711 });
  });

  it.each([
    ['2026-12-27 10:14:59', /needs a time zone/],
    ['2026-12-27 10:14:59 CET', /needs a time zone/],
    ['2026-12-27 10:14:59+25', /needs a time zone/],
    ['2026-02-30 10:14:59Z', /not a date and time that exists/],
    ['2026-12-27', /neither a log index nor a date with a time.*with the quotes/],
    ['0', /neither a log index/],
  ])('%j is refused', (text, message) => {
    expect(() => parseRestoreTarget(text)).toThrow(message);
  });
});
