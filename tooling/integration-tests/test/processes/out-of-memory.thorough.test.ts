import { type Reply, RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';

const MIB = 1024 * 1024;
const VALUE = 'v'.repeat(MIB / 2);

async function connectTo(node: ClusterNode): Promise<RespClient> {
  return await RespClient.connect(node.resp);
}

it('H50: the node with the least memory limits the size of the state, and all nodes keep running', {
  timeout: 120_000,
}, async () => {
  await using cluster = await Cluster.plan({ timing: FAST_ELECTIONS, flags: ['--max-memory', '512'] });
  const [first, second, small] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  first.launch(['--bootstrap']);
  second.launch();
  small.launch(['--max-memory', '64']);
  await cluster.ready();

  const set = async (writer: RespClient, key: string): Promise<Reply> => await writer.call('SET', key, VALUE);
  const isRefused = (reply: Reply): boolean =>
    reply instanceof Error && /^OOM command not/.test(reply.message);
  // Write through this node, so that it applies each write before the next. Otherwise the other nodes could
  // get ahead by more data than this node has memory for.
  const filler = await connectTo(small);
  let keys = 0;
  while (!isRefused(await set(filler, `key ${keys}`))) {
    keys += 1;
    expect(keys).toBeLessThan(128);
  }
  filler.close();
  expect(keys).toBeGreaterThan(32);

  // Every node refuses the write and names the member that is out of memory. A few more writes may succeed
  // first, because V8 may still find some space.
  for (const node of cluster.nodes) {
    const client = await connectTo(node);
    let extra = 0;
    const more = (): string => `more ${extra++}`;
    await until('it refuses', async () => isRefused(await client.call('SET', more(), VALUE)));
    const answer = await until('it refuses over HTTP, too', async () => {
      const put = await fetch(`http://${node.http}/kv/${more()}`, { method: 'PUT', body: VALUE });
      return put.status === 507 ? ((await put.json()) as { code: string; message: string }) : null;
    });
    expect(answer).toMatchObject({ code: 'OUT_OF_MEMORY', message: expect.stringMatching(/^n3 has no/) });
    expect(await client.call('STRLEN', 'key 0')).toBe(VALUE.length);
    client.close();
  }

  // A restarted node determines its memory capacity again.
  await small.kill();
  const writer = await connectTo(first);
  await until('its place is kept', async () => isRefused(await set(writer, `key ${keys++}`)));
  small.launch(['--max-memory', '64']);
  await small.ready();

  for (let i = 0; i < keys / 2; i++) expect(await writer.call('DEL', `key ${i}`)).toBe(1);
  await until('there is free memory again', async () => (await set(writer, 'more')) === 'OK');
  writer.close();
  await cluster.converge();
});
