import { describe, expect, it } from 'vitest';
import { barLine } from '../../src/terminal/bar-line.ts';
import { showDuration } from '../../src/terminal/format.ts';
import { withProgress } from '../../src/terminal/progress.ts';
import { isInteractive, StatusLine } from '../../src/terminal/status-line.ts';

const MIB = 1024 * 1024;

/** Returns the lines that a terminal shows after this output. */
function screen(written: string): string[] {
  return written
    .split('\n')
    .map((line) => line.slice(line.lastIndexOf('\u001b[K') + (line.includes('\u001b[K') ? 3 : 0)));
}

describe('a progress bar', () => {
  const stage = { what: 'verifying', unit: 'bytes', done: 40 * MIB, all: 100 * MIB } as const;
  const line = (width: number, changes = {}, perSecond = 5 * MIB): string =>
    barLine({ ...stage, ...changes }, perSecond, width);

  it('shows percentage, rate and remaining time, within the available width', () => {
    expect(line(60)).toBe('verifying  [#######-----------]   40 %  5.0 MiB/s  12 s left');
    expect(line(45)).toBe('verifying  [#####---------]   40 %  5.0 MiB/s');
    expect(line(28)).toBe('verifying  [###-----]   40 %');
    expect(line(20)).toBe('verifying   40 %');
    expect(line(6)).toBe('40 %');
    expect(line(0)).toBe('');
    for (let width = 0; width < 200; width++) expect(line(width).length).toBeLessThanOrEqual(width);
  });

  it('shows what is known if the total is unknown', () => {
    expect(line(60, { all: 0 })).toBe('verifying  40.0 MiB  5.0 MiB/s');
    expect(line(60, { done: 0, all: 0 }, 0)).toBe('verifying');
    expect(line(60, { unit: 'entries', done: 5, all: 10 }, 2)).toMatch(/\] {3}50 % {2}2\/s {2}3 s left$/);
  });

  it('formats durations for humans', () => {
    expect([1, 99_000, 100_000, 3_900_000, 7_200_000].map(showDuration)).toEqual([
      '1 s',
      '99 s',
      '2 min',
      '65 min',
      '2 h 0 min',
    ]);
  });
});

describe('withProgress', () => {
  function world() {
    const seen = { now: 0, written: '' };
    const write = (text: string) => (seen.written += text);
    const statusLine = new StatusLine(write, () => 60);
    const error = (text: string): void => statusLine.printAbove(() => write(text));
    return { seen, output: { error, statusLine }, now: () => seen.now };
  }

  it('shows a bar below all lines, and removes it at the end', async () => {
    const { seen, output, now } = world();
    await withProgress(
      'verifying',
      output,
      async (report) => {
        report(0, 100 * MIB);
        expect(seen.written).toBe('');
        seen.now = 1_000;
        report(10 * MIB, 100 * MIB);
        expect(screen(seen.written)).toEqual([
          expect.stringMatching(/^verifying .* 10 % {2}10.0 MiB\/s {2}9 s left$/),
        ]);
        output.error('something else\n');
        expect(screen(seen.written)).toEqual(['something else', expect.stringContaining('10 %')]);
      },
      now,
    );
    expect(screen(seen.written)).toEqual(['something else', '']);
  });

  it('leaves no bar behind when the work fails', async () => {
    const { seen, output, now } = world();
    const work = withProgress(
      'verifying',
      output,
      async (report) => {
        seen.now = 1_000;
        report(1, 2);
        throw new Error('damaged');
      },
      now,
    );
    await expect(work).rejects.toThrow('damaged');
    expect(screen(seen.written)).toEqual(['']);
  });

  it('prints a line periodically if the output cannot be redrawn', async () => {
    const { seen, now } = world();
    let written = '';
    const error = (text: string) => (written += text);
    await withProgress(
      'verifying',
      { error },
      async (report) => {
        for (; seen.now <= 5_000; seen.now += 500) report(seen.now, 10_000);
        report(10_000, 10_000);
      },
      now,
    );
    expect(written).toBe('verifying: 20 %\nverifying: 40 %\n');
  });

  it('treats the output as a terminal only if a line can be redrawn', () => {
    const tty = { isTTY: true };
    expect(isInteractive(tty, { TERM: 'xterm' })).toBe(true);
    expect(isInteractive({}, {})).toBe(false);
    for (const environment of [{ CI: 'true' }, { NO_COLOR: '1' }, { TERM: 'dumb' }])
      expect(isInteractive(tty, environment)).toBe(false);
  });
});
