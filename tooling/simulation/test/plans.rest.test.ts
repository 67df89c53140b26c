import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { formatTimeline } from '../src/run/failure.ts';
import type { Plan } from '../src/run/plan.ts';
import { runPlan } from '../src/run/run-plan.ts';

const FOLDER = join(import.meta.dirname, 'plans');

describe('plans that once caused a violation now pass', () => {
  it.each(readdirSync(FOLDER))('%s', async (file) => {
    const plan = JSON.parse(readFileSync(join(FOLDER, file), 'utf8')) as Plan;
    const outcome = await runPlan(plan);
    expect(outcome.violation?.what ?? '', formatTimeline(outcome).join('\n')).toBe('');
    const missed = plan.faults.filter(({ fault }) => !outcome.counts.faults[fault]);
    expect(missed, 'faults that were never injected').toEqual([]);
  });
});
