import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import { fill } from '../../processes/fill.ts';
import { PacedWrites } from '../../processes/paced-writes.ts';

const MISSED_WRITES = 100_000;
/** Keep so little of the log in memory that missing entries must be fetched. */
const LIMITS = { windowBytes: 1024 * 1024, maxInflightBytes: 512 * 1024 };

it('a node that lacks 100,000 writes fetches them from two peers while writes continue', {
  timeout: 120_000,
}, async () => {
  await using cluster = await Cluster.start({ limits: LIMITS });
  const leader = await cluster.leader();
  const behind = cluster.others(leader)[0];
  if (behind === undefined) throw new Error('there are three');
  await behind.kill();
  const before = await leader.status();
  await fill(leader, MISSED_WRITES, 'x'.repeat(100));
  const { committed } = await leader.status();
  const writes = new PacedWrites(leader, 1_000);
  behind.launch();
  const sync = await until(
    'it has what was missing',
    async () => {
      const status = await behind.status();
      return status.applied >= committed && status.sync?.session === null && status.sync;
    },
    60_000,
  );
  expect(sync.failure).toBeNull();
  // Several writes can share one entry.
  expect(sync.totals.entries).toBeGreaterThan(0.9 * (committed - before.committed));
  // Both nodes that have the entries served some.
  const sources = cluster.others(behind).map(({ id }) => sync.totals.bySource[id] ?? 0);
  for (const served of sources) expect(served).toBeGreaterThan(0);
  const fetched = sources.reduce((sum, served) => sum + served, 0);
  expect(fetched).toBeGreaterThanOrEqual(sync.totals.entries);
  // Once caught up, the node keeps up: new writes reach it by normal replication.
  await behind.ready();
  await writes.stop();
  expect(writes.faults).toEqual([]);
  expect(writes.acknowledged.length).toBeGreaterThan(100);
  await cluster.converge();
  const client = await RespClient.connect(behind.resp);
  const values = await client.call('MGET', ...writes.acknowledged);
  expect(values).toEqual(writes.acknowledged);
  client.close();
});
