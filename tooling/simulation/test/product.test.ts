import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { often, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';

const MAIN = join(import.meta.dirname, '../src/main.ts');

/** The simulation replaces global timers and plants bugs in modules, so it runs in a process of its own. */
function sim(...args: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    const command = ['--no-warnings', MAIN, '--product', ...args];
    execFile(process.execPath, command, { maxBuffer: 2 ** 26 }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

describe('the simulation of the whole product', { timeout: often(240_000, 3_600_000) }, () => {
  it('finds that every promise holds', async () => {
    const seeds = often(4, 100);
    expect(await sim('--first', '20', '--seeds', `${seeds}`)).toEqual({
      code: 0,
      output: expect.stringMatching(
        new RegExp(`${seeds} seeds, \\d+ virtual minutes: every promise held\\n$`),
      ),
    });
  });

  it.runIf(THOROUGH)('replays a seed exactly, with a timeline', async () => {
    const first = await sim('--seed', '34');
    expect(first.output).toMatch(/^ +[\d.]+ s {2}fault +[a-z-]+$/m);
    expect(first.output).toMatch(/^seed 34, digest [0-9a-f]{16}:/m);
    expect(await sim('--seed', '34')).toEqual(first);
  });

  it('names an invalid flag', async () => {
    expect(await sim('--seeds', '1.5')).toEqual({
      code: 2,
      output: expect.stringContaining('--seeds must be a whole number of at least 1, not "1.5"'),
    });
  });
});
