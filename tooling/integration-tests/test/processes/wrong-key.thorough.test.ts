import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { Cluster, SLOW_ELECTIONS } from '../../processes/cluster.ts';
import { Load } from '../../processes/writers.ts';

it('a node with another key is refused with the reason, and disturbs nothing', {
  timeout: 60_000,
}, async () => {
  await using cluster = await Cluster.start({ timing: SLOW_ELECTIONS });
  await using load = new Load(cluster.nodes, 2);
  const leader = await cluster.leader();
  const [member, place] = cluster.others(leader);
  if (member === undefined || place === undefined) throw new Error('there are three');
  await place.kill();
  place.wipe();
  const { term } = await leader.status();
  const key = join(cluster.directory, 'wrong.key');
  writeFileSync(key, `${'w'.repeat(32)}\n`, { mode: 0o600 });
  place.launch(['--key-file', key, '--bootstrap']);
  for (const node of [place, leader, member]) {
    const { code, detail } = await until(`${node.id} says who was refused`, async () =>
      (await node.status()).refusals.find(({ detail: why }) => why.includes('the same group key')),
    );
    expect(code).toBe('UNKNOWN_GROUP');
    // Poll, because the node's log output is written asynchronously.
    await until('its log tells it, too', () => node.output.includes(detail));
  }
  expect((await place.status()).role).toBe('blank');
  expect((await place.status()).trouble).toMatch(/blank/);
  await load.writes.acknowledgedSince(performance.now(), 100);
  for (const node of [leader, member]) {
    const status = await node.status();
    expect([status.term, status.leader, status.online]).toEqual([term, leader.id, true]);
  }
  await load.stop();
});
