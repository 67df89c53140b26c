import { silentLogger, toPeerId } from '@smalti/core';
import { NodeMetrics } from '@smalti/node/internal';
import { withInternals } from '@smalti/raft/internal';
import type { Smalti } from 'smalti';
import { testCluster } from 'smalti/testing';
import { expect, it } from 'vitest';

const VALUE_BYTES = 10_000;

/** Returns the samples of a metric, by member and lane. */
function read({ group }: Smalti, name: string): Record<string, number> {
  const metrics = new NodeMetrics({
    node: { id: group.status().id, version: '' },
    group: withInternals(group),
    online: true,
  });
  const { samples = [] } = metrics.read().find(({ metric }) => metric.name === `smalti.member.${name}`) ?? {};
  return Object.fromEntries(samples.map(({ labels, value }) => [`${labels?.member} ${labels?.lane}`, value]));
}

async function start() {
  const cluster = await testCluster({ limits: { windowBytes: 1024 }, logger: silentLogger });
  const leader = await cluster.leader();
  const [follower = '', third = ''] = cluster.ids.filter((id) => id !== leader);
  return { cluster, leader, follower, third };
}

it('counts replication on the control lane, and the same bulk traffic at both ends', async () => {
  const { cluster, leader, follower, third } = await start();
  await using _ = cluster;
  cluster.crash(third);
  await cluster.advance(10_000);
  for (let i = 0; i < 10; i++) await cluster.node(leader).map('texts').set(`${i}`, 'x'.repeat(VALUE_BYTES));
  const sent = read(cluster.node(leader), 'sent');
  expect(sent[`${follower} control`]).toBeGreaterThan(10 * VALUE_BYTES);
  expect(sent[`${third} control`]).toBeLessThan(VALUE_BYTES);
  expect(sent[`${third} bulk`]).toBe(0);
  expect(read(cluster.node(follower), 'received')[`${leader} control`]).toBeGreaterThan(10 * VALUE_BYTES);

  await cluster.restart(third);
  await cluster.advance(5_000);
  for (const [out, into] of [
    ['sent', 'received'],
    ['messages.sent', 'messages.received'],
  ] as const) {
    const served = [leader, follower].map((id) => read(cluster.node(id), out)[`${third} bulk`]);
    const received = read(cluster.node(third), into);
    expect(served).toEqual([received[`${leader} bulk`], received[`${follower} bulk`]]);
    expect(served).not.toEqual([0, 0]);
  }
});

it('keeps the counts of a member that is down, and forgets a removed member', async () => {
  const { cluster, leader, follower, third } = await start();
  await using _ = cluster;
  const node = cluster.node(leader);
  cluster.crash(third);
  await cluster.advance(5_000);
  expect(read(node, 'messages.sent')[`${third} control`]).toBeGreaterThan(0);

  await cluster.restart(third);
  await cluster.run(node.group.members.remove(third));
  await cluster.advance(5_000);
  expect(Object.keys(read(node, 'messages.sent'))).toEqual([`${follower} control`, `${follower} bulk`]);
  expect(withInternals(node.group).traffic?.read(toPeerId(third), 'control').sentMessages).toBe(0);
});
