import { expect, test } from 'vitest';
import { type Figures, formatRanking, formatSection } from '../src/breadth/report.ts';
import { breadthRows } from '../src/breadth/rows.ts';
import { timeStep } from '../src/breadth/timing.ts';

const BUILDS = [{ name: 'smalti', about: '', root: '' }];
const cellsOf = (table: string): string[][] => table.split('\n').map((line) => line.trim().split(/ {2,}/));

test('a step is timed after it has warmed up, with the given number in flight', async () => {
  let [cpuUs, inFlight, maxInFlight] = [0, 0, 0];
  async function step(): Promise<void> {
    // The step gets faster during its first four windows.
    cpuUs += [80, 40, 20, 10][Math.floor(cpuUs / 10_000)] ?? 5;
    maxInFlight = Math.max(maxInFlight, ++inFlight);
    await Promise.resolve();
    inFlight -= 1;
  }
  const us = await timeStep(step, { readCpuUs: () => cpuUs, windowUs: 10_000, width: 4, isCold: false });
  expect([us, maxInFlight]).toEqual([5, 4]);
});

test('each operation has its own name, and a pattern selects by section and name', () => {
  const namesOf = (pattern: RegExp) =>
    breadthRows(BUILDS, pattern, () => {}).flatMap(({ name, lines }) =>
      lines.map((line) => `${name}: ${line}`),
    );
  const all = namesOf(/./);
  expect([...new Set(all)]).toEqual(all);
  expect(namesOf(/^service: scan/)).toEqual([
    'service: scan of 100,000 values',
    'service: scan of 100,000 keys',
  ]);
});

const COMMON = { section: 's', floor: { name: 'JSON' }, floorUs: 1, otherUs: null };
const FIGURES: readonly Figures[] = [
  { ...COMMON, name: 'far', called: 'rarely', us: 1_024 },
  { ...COMMON, name: 'frequent', called: 'constantly', us: 4, otherUs: 8 },
  { ...COMMON, name: 'faster', called: 'constantly', us: 0.5 },
  { ...COMMON, name: 'alone', called: 'constantly', us: 9, floorUs: null },
];

test('the ranking weighs the doublings above the floor, and omits the operations without any', () => {
  const [, ...lines] = cellsOf(formatRanking(FIGURES, 9));
  expect(lines.map((cells) => cells.slice(0, 2))).toEqual([
    ['16.0', 's: frequent'],
    ['10.0', 's: far'],
  ]);
});

test("a section's table has the ratios to the floor and to the other build", () => {
  expect(cellsOf(formatSection(FIGURES))[2]).toEqual([
    'frequent',
    'call',
    '4.00',
    'JSON',
    '1.00',
    '4.0',
    '8.00',
    '0.50',
  ]);
});
