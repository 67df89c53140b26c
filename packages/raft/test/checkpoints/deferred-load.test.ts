import { cursor } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { DeferredLoad } from '../../src/checkpoints/start/deferred-load.ts';

it('a load is dropped for the first fetch, but not for the fetches of later sessions', async () => {
  const sim = new Simulation();
  const manifest = { anchor: cursor(2, 10), root: 'root', format: 1, bytes: 1, agreed: true };
  let [sessions, attempts] = [1, 0];
  const load = new DeferredLoad({
    ...sim.node('a').ports,
    timing: { heartbeatMs: 100, electionMaxMs: 1_000 },
    driver: { commit: 10, termAt: () => 2 },
    // Each attempt waits for its first read.
    store: { manifests: () => [manifest], get: () => attempts++ },
    fetch: {
      sync: () => ({ session: {}, totals: { sessions } }),
      progressCount: () => sim.now,
      isInstalling: () => false,
      stopEarlyLoad() {},
    },
    onProgress() {},
  } as never);
  load.begin();
  expect(load.yieldToFetch()).toBe(true);
  await sim.runFor(5_000);
  expect(attempts).toBe(1);
  for (sessions = 2; sessions < 5; sessions++) {
    await sim.runFor(200);
    expect(load.yieldToFetch()).toBe(false);
  }
  expect(attempts).toBe(2);
});
