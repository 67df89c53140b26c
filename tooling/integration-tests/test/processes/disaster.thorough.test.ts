import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import type { ArchiveStatus } from '@smalti/node/internal';
import { expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { http } from '../../processes/http.ts';
import { Operator } from '../../processes/operator.ts';
import { writeSampleBackup } from '../../processes/sample-backup.ts';

/** Writes a key, and waits until the age of the last backup shows that the archive has it. */
async function writeAndBackUp(cluster: Cluster, key: string): Promise<void> {
  await until('the key is written', async () => {
    const { status } = await http((await cluster.leader()).http, `/kv/${key}`, {
      method: 'PUT',
      body: 'paid',
    });
    return status < 300;
  });
  const since = performance.now();
  await until('the key is archived', async () => {
    const elapsedMs = performance.now() - since;
    const { archive } = (await (await cluster.leader()).status()) as unknown as { archive: ArchiveStatus };
    return (archive.ageMs ?? Number.POSITIVE_INFINITY) < elapsedMs;
  });
}

async function loseAllDisks({ nodes }: Cluster): Promise<void> {
  await Promise.all(nodes.map((node) => node.kill()));
  for (const node of nodes) if (existsSync(node.location.data)) node.wipe();
}

it('an operator who follows the printed commands gets the data back, on three voters that back up again', {
  timeout: 120_000,
}, async () => {
  await using cluster = await Cluster.plan();
  const operator = new Operator(cluster);
  const archive = join(cluster.directory, 'archive');
  writeFileSync(cluster.config, JSON.stringify({ timing: FAST_ELECTIONS, archive, 'archive-every': '1s' }));
  const [first, second, third] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  // The old cluster comes from a backup file, which saves the seconds for which a bootstrap listens.
  const file = join(cluster.directory, 'old.backup');
  await writeSampleBackup(file, 10);
  const place = ['--id', 'n1', '--data', first.location.data, '--listen', first.listen];
  await operator.mustRun('restore', file, ...place, '--key-file', cluster.keyFile);
  first.launch();
  await writeAndBackUp(cluster, 'order');
  const { cluster: lost } = await first.status();

  // A supervisor restarts the nodes on new disks, and the one that would bootstrap refuses.
  await loseAllDisks(cluster);
  for (const node of cluster.nodes) node.launch();
  const [, restore = ''] = await until('the founder refuses', () =>
    /ALREADY_BORN .*: smalti (restore [^"\n]*)/.exec(first.output),
  );
  expect(restore).toContain(`--cluster ${lost}`);
  await loseAllDisks(cluster);

  const restored = await operator.run(restore.split(' '), []);
  expect(restored.code, restored.error).toBe(0);
  const [, flags = ''] = /\n {2}smalti node (--id .*)\n/.exec(restored.out) ?? [];
  const [, made = ''] = /--cluster (\w+)/.exec(flags) ?? [];
  for (const node of [second, third]) node.launch();
  first.launch([...flags.split(' '), '--resp', first.resp, '--http', first.http]);
  await until('all three vote', async () => {
    const statuses = await Promise.all(cluster.nodes.map((node) => node.status()));
    return statuses.every((status) => status.voter && status.cluster === made);
  });
  await cluster.ready();
  expect(await http(third.http, '/kv/order')).toMatchObject({ status: 200, body: 'paid' });
  expect(existsSync(join(first.location.data, 'restored'))).toBe(false);

  await second.kill();
  await writeAndBackUp(cluster, 'next');
  const verified = await operator.run(['verify', archive, '--cluster', made], []);
  expect(verified.code, verified.error).toBe(0);
});
