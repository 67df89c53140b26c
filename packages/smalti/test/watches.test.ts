import { silentLogger } from '@smalti/core';
import { expect, it } from 'vitest';
import { type Collections, connectSmalti, openSmalti } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

/** Sets each key, and returns the position of the first change. */
async function write(smalti: Collections, keys: string): Promise<string> {
  const changes = smalti.map('m').watch();
  for (const key of keys) await smalti.map('m').set(key, 1);
  for await (const { position } of changes) return position;
  throw new Error('the watch has ended');
}

it('a member that is cut off waits for a position that it lacks, and then resumes exactly', async () => {
  await using cluster = await testCluster();
  const leader = await cluster.leader();
  const behind = cluster.ids.find((id) => id !== leader) as string;
  cluster.partition([behind]);
  const from = await write(cluster.node(leader), 'ab');
  const next = cluster.node(behind).map('m').watch({ from }).next();
  // This outlasts the timeout of one read.
  await cluster.advance(15_000);
  cluster.heal();
  await cluster.advance(5_000);
  expect((await next).value).toMatchObject({ type: 'set', key: 'b' });
});

it('a member and a client get the whole content from a node in memory that was restarted', async () => {
  const open = () => openSmalti({ inMemory: true, http: '127.0.0.1:0', logger: silentLogger });
  const first = await open();
  const stale = await write(first, 'ab').finally(() => first.close());
  await using member = await open();
  await using client = await connectSmalti(member.servers.http as string, { logger: silentLogger });
  const own = await write(client, 'wxyz');
  expect(own).toMatch(new RegExp(`@${member.group.status().cluster}$`));
  for (const smalti of [member, client]) {
    const firstAfter = async (from: string) => (await smalti.map('m').watch({ from }).next()).value;
    expect(await firstAfter(own)).toMatchObject({ type: 'set', key: 'x' });
    for (const from of [stale, '1000:0'])
      expect(await firstAfter(from)).toMatchObject({ type: 'lagged', state: { size: 4 } });
  }
});
