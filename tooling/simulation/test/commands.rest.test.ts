import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { runPlans } from '../src/command/outcomes.ts';
import { parseFlags, sim } from '../src/command/sim.ts';
import { draw } from '../src/run/plan.ts';

async function run(...args: string[]): Promise<{ code: number; text: string }> {
  const lines: string[] = [];
  const code = await sim(args, (line) => lines.push(line));
  return { code, text: lines.join('\n') };
}

describe('sim', () => {
  it.each([
    [['--seeds', 'many'], '--seeds must be a whole number of at least 1, not "many"'],
    [['--hours', '0'], '--hours must be a number above 0'],
    [['--trace'], '--trace needs --seed or --plan'],
    [['--seed', '1', '--seeds', '2'], 'exclude each other'],
    [['--sedes', '3'], 'sedes'],
  ])('refuses %j', async (args, why) => {
    const { code, text } = await run(...args);
    expect(code).toBe(2);
    expect(text).toContain(why);
    expect(text).toContain('--plan FILE');
  });

  it('runs 300 seeds by default, or the given seed', () => {
    expect([...parseFlags([]).seeds]).toEqual(Array.from({ length: 300 }, (_, i) => i + 1));
    expect(parseFlags(['--seed', '2', '--trace'])).toMatchObject({ seed: '2', trace: true });
  });

  it('runs a plan from a file, and prints what happened', async () => {
    const file = join(mkdtempSync(join(tmpdir(), 'smalti-plan-')), 'plan.json');
    writeFileSync(file, JSON.stringify(draw(4, { lengthMs: 3_000 })));
    const { code, text } = await run('--plan', file, '--trace');
    expect(code).toBe(0);
    for (const reported of [
      'leads term',
      'everything heals',
      'digest ',
      '1 seeds',
      'times as fast',
      'nothing violated',
    ])
      expect(text).toContain(reported);
  });

  it.runIf(THOROUGH)('reports plans in order, however many run at once', async () => {
    const plans = [1, 2].map((seed) => draw(seed, { lengthMs: 1 }));
    const digests = async (jobs: number): Promise<readonly string[]> => {
      const found: string[] = [];
      for await (const outcome of runPlans(plans, jobs)) found.push(outcome.digest);
      return found;
    };
    expect(await digests(2)).toEqual(await digests(1));
  });
});
