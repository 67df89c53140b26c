import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { expect, it } from 'vitest';
import { missingAbilities, requirementsOf } from '../../src/machine/abilities.ts';
import { NEMESES } from '../../src/plan/nemesis-name.ts';
import { BRIEF } from '../../src/plan/schedule.ts';
import { summary } from '../../src/run/chaos-report.ts';
import { runChaos } from '../../src/run/run-chaos.ts';

it('three real nodes return correct results with each fault injected once', {
  ...needs(...requirementsOf(NEMESES)),
  timeout: 300_000,
}, async () => {
  expect(missingAbilities(NEMESES)).toEqual([]);
  const directory = mkdtempSync(join(tmpdir(), 'smalti-chaos-'));
  const lines: string[] = [];
  const report = await runChaos({
    seed: '7',
    nodes: 3,
    nemeses: NEMESES,
    pace: BRIEF,
    timing: { heartbeatMs: 50, electionMinMs: 300, electionMaxMs: 600 },
    load: { keys: 12, keyLifeMs: 3_000, pauseMs: [10, 60] },
    goesOn: (rounds) => rounds < NEMESES.length,
    expectedMs: 60_000,
    whole: false,
    history: join(directory, 'history.json'),
    say: (line) => lines.push(line),
  });
  console.log([...lines, summary(report)].join('\n'));
  expect(report.faults).toEqual([]);
  expect(report.nemeses).toEqual(Object.fromEntries(NEMESES.map((name) => [name, 1])));
  expect(report.judgement.operations).toBeGreaterThan(1_000);
  rmSync(directory, { recursive: true });
});
