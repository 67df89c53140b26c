import { snapshotSync } from '@smalti/snapshot-sync';
import { testCluster } from 'smalti/testing';
import { expect, it } from 'vitest';

it('every call that times out on a node that fetches a checkpoint names the catch-up', async () => {
  await using cluster = await testCluster({
    limits: { windowBytes: 65_536, maxInflightBytes: 16_384, maxAppendBytes: 8_192 },
    checkpoints: { keepBytes: 0 },
    plugins: { strategies: [() => snapshotSync({ servedBytesPerSecond: 65_536, batchBytes: 65_536 })] },
  });
  const leader = await cluster.leader();
  const [behind = '', other = ''] = cluster.ids.filter((id) => id !== leader);
  cluster.partition([behind], [leader, other]);
  await cluster.advance(15_000);
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 10; i++) await cluster.node(leader).cell(`${round} ${i}`).set('x'.repeat(60_000));
    await cluster.run(cluster.node(leader).group.checkpoints.take());
  }
  await cluster.advance(3_000);
  cluster.heal();
  const node = cluster.node(behind);
  const { group } = node;
  while (group.status().sync?.session?.progress?.phase !== 'fetching') await cluster.advance(100);

  const options = { timeoutMs: 300 };
  const calls = {
    read: node.cell('a').get(options),
    write: node.cell('a').set(1, options),
    lock: node.lock('a').acquire(options),
    at: group.at(1_000, () => 0, options),
    online: group.when.online(options),
    stream: group.when.advances('applied', options)[Symbol.asyncIterator]().next(),
  };
  const messages = Object.entries(calls).map(([name, call]) =>
    call.then(
      () => `${name} succeeded`,
      (error) => `${name}: ${error.message}`,
    ),
  );
  for (const message of await cluster.run(Promise.all(messages))) {
    expect.soft(message).toMatch(/timed out.*this node is catching up with/);
    expect.soft(message).not.toContain('waiting for a leader');
  }
});
