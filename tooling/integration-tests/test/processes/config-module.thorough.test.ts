import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Cluster, type ClusterNode, FAST_ELECTIONS, tokenFlags } from '../../processes/index.ts';
import { runToEnd } from '../../processes/program.ts';

it('a node and the offline commands use the store of a config module', async () => {
  await using cluster = await Cluster.plan({ nodes: 1 });
  const node = cluster.nodes[0] as ClusterNode;
  const at = (name: string): string => join(cluster.directory, name);
  let runs = 0;
  const smalti = (...args: string[]) => runToEnd(args, { log: at(`command-${runs++}.log`) });
  const succeeds = async (...args: string[]): Promise<string> => {
    const { code, output } = await smalti(...args);
    expect(code, output).toBe(0);
    return output;
  };
  const settings = {
    id: node.id,
    data: node.location.data,
    listen: node.listen,
    http: node.http,
    keyFile: cluster.keyFile,
    timing: FAST_ELECTIONS,
  };
  writeFileSync(
    at('smalti.config.mjs'),
    `import { openSqlite } from '${import.meta.resolve('@smalti/storage-sqlite')}';
     export default { ...${JSON.stringify(settings)}, plugins: { logStore: openSqlite } };`,
  );
  const config = ['--config', at('smalti.config.mjs')];
  const token = tokenFlags(cluster.directory);

  node.launch(['--bootstrap', ...config, ...token]);
  await node.ready();
  expect(await node.status()).toMatchObject({
    plugins: expect.arrayContaining([
      { kind: 'logStore', name: '@smalti/storage-sqlite', version: expect.stringMatching(/^\d+\./) },
      { kind: 'transport', name: '@smalti/transport-ws', version: expect.any(String) },
    ]),
  });
  await fetch(`http://${node.http}/kv/colour`, { method: 'PUT', body: 'blue' });
  await succeeds('backup', at('backup'), ...config, '--token-file', token[1] as string);
  await node.stop();

  const [without, , restored] = await Promise.all([
    smalti('doctor', node.location.data),
    succeeds('doctor', node.location.data, ...config),
    succeeds('restore', at('backup'), ...config, '--data', at('restored')),
  ]);
  expect(without.output).toMatch(/STORAGE_FOREIGN .* was written by @smalti\/storage-sqlite.*--config/);
  expect(restored).toContain(`--config ${config[1]}`);
  const { words } = JSON.parse(await succeeds('recover', at('restored'), ...config, '--dry-run', '--json'));
  await succeeds('recover', at('restored'), ...config, '--data', at('recovered'), '--yes', words);

  node.launch(['--bootstrap', ...config, '--data', at('recovered')]);
  await node.ready();
  expect(await (await fetch(`http://${node.http}/kv/colour`)).text()).toBe('blue');
  expect(await succeeds('doctor', at('recovered'), ...config)).toMatch(/in use: process \d+/);
});
