import { needs } from '@smalti/config/requirements';
import { expect, test } from 'vitest';
import { median } from '../src/report/result.ts';
import { TINY } from '../src/rows/row.ts';
import { missingPrerequisites, runRow } from '../src/run-row.ts';
import { until } from '../src/systems/child.ts';
import { contender, row } from './results.ts';

/** `runRow` reads the CPU times from `/proc`. */
const READS_PROC = needs('linux');

test('the median is the middle value, or the mean of the two middle values', () => {
  expect(median([9, 1, 2])).toBe(2);
  expect(median([9, 1, 2, 4])).toBe(3);
  expect(median([7])).toBe(7);
});

test('systems take turns, and each figure is the median of its rounds', READS_PROC, async () => {
  const turns: string[] = [];
  const systems = row('a second', contender('smalti', 200, 100, 300), contender('etcd', 90, 100, 1_000));
  const { result, failures } = await runRow(systems, 3, TINY, (turn) =>
    turns.push(turn.split(': ')[1] ?? ''),
  );
  expect(turns).toEqual(['smalti', 'etcd', 'smalti', 'etcd', 'smalti', 'etcd']);
  expect(failures).toEqual([]);
  expect(result.lines[0]?.systems).toMatchObject([
    { name: 'smalti', value: 200, spread: [100, 300], firstIs: 1 },
    { name: 'etcd', value: 100, spread: [90, 1_000], firstIs: 2 },
  ]);
});

test('a sequential row closes each system before it starts the next', READS_PROC, async () => {
  const events: string[] = [];
  const close = async () => void events.push('close');
  const systems = ['smalti', 'etcd'].map((name) => ({ ...contender(name, 1, 2), close }));
  await runRow({ ...row('ms', ...systems), isSequential: true }, 2, TINY, (turn) =>
    events.push(turn.split(': ')[1] ?? ''),
  );
  expect(events).toEqual(['smalti', 'smalti', 'close', 'etcd', 'etcd', 'close']);
});

test('a shorter time is a higher speed', READS_PROC, async () => {
  const { result } = await runRow(
    row('ms', contender('smalti', 200), contender('etcd', 100)),
    1,
    TINY,
    () => {},
  );
  expect(result.lines[0]?.systems.map(({ firstIs }) => firstIs)).toEqual([1, 0.5]);
});

test('a failure in a round is reported, and affects only that round', READS_PROC, async () => {
  const systems = row(
    'ms',
    contender('smalti', 5, new Error('it has no port'), 7),
    contender('etcd', 1, 2, 3),
  );
  const { result, failures } = await runRow(systems, 3, TINY, () => {});
  expect(failures).toEqual(['row, round 2: smalti: it has no port']);
  expect(result.lines[0]?.systems.map(({ value }) => value)).toEqual([6, 2]);
  expect(result.failed).toEqual({ smalti: 1 });
});

test('a hung system is stopped, and the others get their turns', READS_PROC, async () => {
  const hanging = { ...contender('etcd'), measure: () => until('it leads', async () => false, 0) as never };
  const { result, failures } = await runRow(row('ms', contender('smalti', 1), hanging), 1, TINY, () => {}, 1);
  expect(failures).toEqual(['row, round 1: etcd: not within 0.001 s: given up: it leads']);
  expect(result.lines[0]?.systems.map(({ name }) => name)).toEqual(['smalti']);
});

test('a system whose program is not installed has no turn', READS_PROC, async () => {
  const programs = [{ what: 'a-program-that-nobody-has', install: 'apt-get install it' }];
  const etcd = { ...contender('etcd', 1), needs: programs };
  expect(missingPrerequisites(etcd)).toEqual(programs);
  const { result, failures } = await runRow(row('ms', contender('smalti', 1), etcd), 1, TINY, () => {});
  expect(result.lines[0]?.systems.map(({ name }) => name)).toEqual(['smalti']);
  expect(failures).toEqual([]);
});
