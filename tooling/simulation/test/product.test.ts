import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { often, seeds, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { chooseSeeds, missingFeatures } from '../src/product/coverage.ts';
import { FAULTS, WORKLOADS } from '../src/product/plan.ts';

const MAIN = join(import.meta.dirname, '../src/main.ts');
/** The first test prints the seeds to use when the plans have changed. */
const DEFAULT_SEEDS = [
  7562, 15172, 54069, 38349, 16602, 35330, 14630, 71420, 43743, 5320, 74644, 14506, 27863, 315428,
];
const PROCESSES = 2;
/** What the faults must bring about in a thorough run. */
const FAULT_SITUATIONS = ['close that drains', 'close that times out', 'burst longer than a second'];

/** The simulation replaces the global timers, so it runs in a process of its own. */
function sim(...args: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    const command = [
      '--no-warnings',
      '--min-semi-space-size=64',
      '--max-semi-space-size=64',
      MAIN,
      '--product',
      ...args,
    ];
    execFile(process.execPath, command, { maxBuffer: 2 ** 26 }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

describe('the simulation of the whole product', { timeout: often(600_000, 3_600_000) }, () => {
  it('has default seeds that draw every workload, fault and kind of cluster', () => {
    const missing = missingFeatures(DEFAULT_SEEDS);
    const advice = missing.length === 0 ? '' : `set DEFAULT_SEEDS to [${chooseSeeds().join(', ')}]`;
    expect(missing, advice).toEqual([]);
  });

  it('finds that every promise holds, while every fault is injected and every workload runs', async () => {
    const all = seeds(DEFAULT_SEEDS, 100);
    const shares = Array.from({ length: PROCESSES }, (_, i) =>
      all.filter((_, place) => place % PROCESSES === i),
    );
    const results = await Promise.all(shares.map((share) => sim('--seed', share.join())));
    for (const { code, output } of results) expect(code, output).toBe(0);

    const lines = results.flatMap(({ output }) => [...output.matchAll(/^ *[1-9]\d* {2}(.+)$/gm)]);
    const counted = new Set(lines.map(([, name]) => name));
    const expected = [
      ...[...FAULTS.keys(), 'restore'].map((name) => `fault ${name}`),
      ...[...WORKLOADS.values()].flatMap(({ situations }) =>
        situations.slice(0, often(1, situations.length)),
      ),
      ...(THOROUGH ? FAULT_SITUATIONS : []),
    ];
    expect(expected.filter((name) => !counted.has(name))).toEqual([]);
  });

  it.runIf(THOROUGH).each(DEFAULT_SEEDS)('replays seed %i exactly, with a timeline', async (seed) => {
    const [first, second] = await Promise.all([sim('--seed', `${seed}`), sim('--seed', `${seed}`)]);
    expect(first.output).toMatch(/^ +[\d.]+ s {2}fault +[a-z-]+$/m);
    expect(first.output).toMatch(/^seed \d+, digest [0-9a-f]{16}:/m);
    expect(second).toEqual(first);
  });

  it('names an invalid flag', async () => {
    expect(await sim('--seeds', '1.5')).toEqual({
      code: 2,
      output: expect.stringContaining('--seeds must be a whole number of at least 1, not "1.5"'),
    });
  });
});
