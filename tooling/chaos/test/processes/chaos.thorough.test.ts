import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { expect, it } from 'vitest';
import { missingCapabilities, requirementsOf } from '../../src/machine/capabilities.ts';
import { NEMESES } from '../../src/plan/nemesis-name.ts';
import { BRIEF_PACE } from '../../src/plan/schedule.ts';
import { formatSummary } from '../../src/run/chaos-report.ts';
import { runChaos } from '../../src/run/run-chaos.ts';

it('three real nodes return correct results with each fault injected once', {
  ...needs(...requirementsOf(NEMESES)),
  timeout: 300_000,
}, async () => {
  expect(missingCapabilities(NEMESES)).toEqual([]);
  const directory = mkdtempSync(join(tmpdir(), 'smalti-chaos-'));
  const lines: string[] = [];
  const report = await runChaos({
    seed: '7',
    nodes: 3,
    nemeses: NEMESES,
    pace: BRIEF_PACE,
    timing: { heartbeatMs: 50, electionMinMs: 300, electionMaxMs: 600 },
    load: { keys: 12, keyLifeMs: 3_000, pauseMs: [10, 60] },
    shouldContinue: (rounds) => rounds < NEMESES.length,
    expectedMs: 60_000,
    isFullRun: false,
    history: join(directory, 'history.json'),
    print: (line) => lines.push(line),
  });
  console.log([...lines, formatSummary(report)].join('\n'));
  expect(report.problems).toEqual([]);
  expect(report.nemeses).toEqual(Object.fromEntries(NEMESES.map((name) => [name, 1])));
  expect(report.judgement.operations).toBeGreaterThan(1_000);
  rmSync(directory, { recursive: true });
});
