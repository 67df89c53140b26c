import { expect, it } from 'vitest';
import { Cluster, SLOW_ELECTIONS } from '../../processes/cluster.ts';
import { SteadyWrites } from '../../processes/steady-writes.ts';

const ROUNDS = 4;

it('a leader that is stopped transfers leadership, so writes pause for less than an election timeout', {
  timeout: 120_000,
}, async () => {
  await using cluster = await Cluster.start({ timing: SLOW_ELECTIONS });
  await using load = new SteadyWrites(cluster);
  const gaps: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    await load.untilMore(200);
    const leader = await cluster.leader();
    const { term } = await leader.status();
    load.takeLongestDelays();
    expect(await leader.stop()).toEqual({ code: 0, signal: null });
    await load.untilMore(200);
    const { gapMs } = load.takeLongestDelays();
    // Without a leadership transfer, the gap in writes would be longer.
    expect(gapMs).toBeLessThan(SLOW_ELECTIONS.electionMinMs);
    gaps.push(gapMs);
    const next = await cluster.leader(cluster.others(leader));
    expect((await next.status()).term).toBe(term + 1);
    leader.launch();
    await leader.ready();
  }
  await load.stop();
  expect(load.failed).toEqual([]);
  for (const node of cluster.nodes) expect(await load.audit(node)).toEqual([]);
  const { acknowledged, refused, unknown } = load.writes;
  console.log(
    `leader stopped: at most ${gaps.join(', ')} ms without a write; ` +
      `${acknowledged} acknowledged, ${refused} refused, ${unknown} unknown: ${[...new Set(load.clientErrors)].join(' | ')}`,
  );
});
