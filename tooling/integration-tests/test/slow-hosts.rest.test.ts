import { often, seeds, THOROUGH } from '@smalti/config/thorough';
import { testCluster } from 'smalti/testing';
import { describe, expect, it } from 'vitest';
import { drawSlowPlan, LOSSES, runSlowHosts, SLOWEST_PLAN } from '../src/slow-hosts/run.ts';

describe('a group on slow hosts serves writes again after it has lost its leader', () => {
  it('at the lowest speed', async () => {
    expect(await runSlowHosts(SLOWEST_PLAN)).toHaveLength(LOSSES.length);
  });

  it.runIf(THOROUGH).each(seeds([1], 100))('with seed %i', async (seed) => {
    const plan = drawSlowPlan(seed);
    expect(await runSlowHosts(plan)).toHaveLength(plan.losses.length);
  });
});

// Two pauses of half an election timeout within 20 seconds would make the leader transfer its leadership.
it.each([
  [490, 3_000],
  [850, 21_000],
])('an idle leader survives pauses of %i ms, whenever they begin', async (pauseMs, gapMs) => {
  const cluster = await testCluster({ skipIdleTime: false });
  const leader = await cluster.leader();
  const { term } = cluster.node(leader).group.status();
  const pauses = often(12, 100);
  for (let i = 0; i < pauses; i++) {
    await cluster.advance(gapMs + (i * 1_000) / pauses);
    cluster.pause(leader, pauseMs);
  }
  await cluster.advance(gapMs);
  expect(cluster.node(leader).group.status()).toMatchObject({ role: 'leader', term });
  await cluster.close();
});

it('a leader that was replaced during a pause applies a write from its grace period once', async () => {
  const cluster = await testCluster({ skipIdleTime: false });
  const paused = await cluster.leader();
  const rows = cluster.node(paused).vec<number>('rows');
  await rows.push(1);
  cluster.pause(paused, 2_500);
  await rows.push(2);
  expect(await cluster.leader()).not.toBe(paused);
  expect(await rows.size()).toBe(2);
  await cluster.close();
});
