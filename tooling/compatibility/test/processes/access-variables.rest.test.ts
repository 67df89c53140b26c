import { Cluster, type ClusterNode, PROGRAM } from '@smalti/integration-tests/processes';
import { expect, it } from 'vitest';
import { findRelease, releasedProgram } from '../../src/released.ts';

it('0.8.0 and this release start with the variables for a node without a password', async () => {
  const env = { SMALTI_ALLOW_ANONYMOUS: 'true', SMALTI_ALLOWED_HOSTS: 'smalti.internal' };
  await using cluster = await Cluster.plan({ nodes: 1, env: () => env });
  const [node] = cluster.nodes as [ClusterNode];
  for (const program of [releasedProgram(findRelease('0.8.0'), cluster.directory), PROGRAM]) {
    node.program = program;
    cluster.launch();
    await cluster.ready();
    expect(await node.status()).toMatchObject({ role: 'leader' });
    await node.stop();
  }
});
