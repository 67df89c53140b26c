import { expect, test } from 'vitest';
import { formatCostTable, type Reading, type Readings } from '../src/costs/meter.ts';
import { Follower, Leader, loadBuild, preparePass } from '../src/costs/replicas.ts';
import { allWorkloads } from '../src/costs/workloads.ts';
import { ROOT } from '../src/systems/smalti.ts';

test('every workload of the cost meter succeeds on this build, and a failing command is noticed', async () => {
  const build = await loadBuild(ROOT);
  for (const workload of allWorkloads()) {
    const { setup, requests, version } = preparePass(build, workload, 2);
    const [leader, follower] = [await Leader.start(build, version), new Follower(build, version)];
    follower.apply(leader.serve(setup));
    const log = leader.serve(requests);
    expect(log.length).toBeGreaterThan(0);
    follower.apply(log);
    expect(() => leader.serve([['EVAL', 'return -1', '0']])).toThrow(/entry \d+ failed/);
  }
});

test('the table has the medians of both builds, and the change', () => {
  const of = (...all: Reading[]): Readings[] => all.map((leader) => ({ SET: { leader, follower: {} } }));
  const own = of({ calls: 150, bytes: 300, fuel: 0 }, { cpuUs: 9 }, { cpuUs: 2 }, { cpuUs: 3 });
  const cells = (text: string): string[] => text.split('\n')[1]?.trim().split(/ {2,}/) ?? [];
  expect(cells(formatCostTable([own]))).toEqual(['SET', 'leader', '150', '300', '3.00']);
  expect(
    cells(formatCostTable([own, of({ calls: 200, bytes: 200, fuel: 0 }, { cpuUs: 3 })])).slice(2),
  ).toEqual([...['150', '200', '-25 %'], ...['300', '200', '+50 %'], ...['3.00', '3.00', '0 %']]);
});
