import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import { http } from '../../processes/http.ts';

it('nodes with identical flags, each started once the previous one is ready, bootstrap one cluster on fresh volumes', {
  timeout: 60_000,
}, async () => {
  await using cluster = await Cluster.plan({ timing: FAST_ELECTIONS, flags: ['--bootstrap'] });
  const [first, second, third] = ['n1', 'n2', 'n3'].map((id) => cluster.node(id));
  if (first === undefined || second === undefined || third === undefined) throw new Error('there are three');
  for (const { location } of cluster.nodes) mkdirSync(join(location.data, 'lost+found'), { recursive: true });
  for (const node of [first, second]) {
    node.launch();
    const answer = await until(`${node.id} lets others begin`, async () => {
      const { status, body } = await http(node.http, '/readyz');
      return status === 200 && body;
    });
    expect(JSON.parse(answer)).toMatchObject({
      status: 'waiting',
      why: expect.stringMatching(/^waiting for .*n3/),
    });
  }
  third.launch();
  await cluster.ready();
  const born = (await cluster.converge()).map((status) => status.cluster);
  expect(new Set(born).size).toBe(1);

  // The flags are unchanged, but the first node's volume is not mounted.
  await first.kill();
  first.wipe();
  first.launch();
  await first.ready();
  expect((await cluster.converge()).map((status) => status.cluster)).toEqual(born);
});
