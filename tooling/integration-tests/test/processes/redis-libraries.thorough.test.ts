import { setTimeout as pause } from 'node:timers/promises';
import { needs, unmet } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import {
  rateLimiterFlexible,
  rateLimitRedis,
  redlock,
  socketIo,
} from '../../processes/libraries/coordination.ts';
import { bull, bullmq } from '../../processes/libraries/queues.ts';
import { bullmqWithSentinel, redisPy, sentinelClients } from '../../processes/libraries/sentinel.ts';
import { LibraryClients, type Round } from '../../processes/libraries/workload.ts';

const NODE_WORKLOADS = {
  bullmq,
  bull,
  redlock,
  rateLimiterFlexible,
  rateLimitRedis,
  socketIo,
  sentinelClients,
  bullmqWithSentinel,
};

const WORKLOADS = { ...NODE_WORKLOADS, ...(unmet('redisPy').length === 0 ? { redisPy } : {}) };

/** Keeps the quick rounds from taking the CPU that the slow ones need. */
const PACE_MS = 20;

let cluster: Cluster;
let setup: LibraryClients;
/** For each workload, the errors of its rounds. */
const failures = new Map<string, string[]>();

/**
 * Each round (one use of a library) repeats in its own loop, and all loops run concurrently. The leader is
 * killed once every round has completed once. Each loop ends with a round that began after the next election.
 */
beforeAll(async () => {
  cluster = await Cluster.start();
  await cluster.untilUpgraded();
  const leader = await cluster.leader();
  setup = new LibraryClients(leader, cluster.others(leader));
  const rounds: { name: string; round: Round; errors: string[] }[] = [];
  for (const [workload, open] of Object.entries(WORKLOADS)) {
    const errors: string[] = [];
    failures.set(workload, errors);
    for (const [name, round] of Object.entries(await open(setup))) rounds.push({ name, round, errors });
  }
  const warm = new Set<string>();
  let hasFailedOver = false;
  const loops = rounds.map(async ({ name, round, errors }) => {
    for (let count = 1, isLast = false; !isLast && errors.length === 0; count++) {
      isLast = hasFailedOver;
      await round(count).catch((error) =>
        errors.push(`${name}, ${leader.alive ? 'before' : 'after'} the kill: ${error}`),
      );
      warm.add(name);
      await pause(PACE_MS);
    }
  });
  await until('each round has run once', () => warm.size === rounds.length, 60_000);
  await leader.kill();
  await cluster.leader(cluster.others(leader));
  hasFailedOver = true;
  await Promise.all(loops);
}, 120_000);

afterAll(async () => {
  await setup?.close();
  await cluster?.[Symbol.asyncDispose]();
}, 60_000);

describe('Redis libraries on three nodes, while the leader is killed', () => {
  it.each(Object.keys(NODE_WORKLOADS))('%s gives correct results', (workload) => {
    expect(failures.get(workload)).toEqual([]);
  });

  it('redisPy gives correct results', needs('redisPy'), () => {
    expect(failures.get('redisPy')).toEqual([]);
  });

  it('the clients of the surviving nodes emit no error', () => {
    expect(setup.errors).toEqual([]);
  });
});
