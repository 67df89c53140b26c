import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClusterNode, PROGRAM } from '@smalti/integration-tests/processes';
import { expect, it } from 'vitest';
import { MixedGroup } from '../../src/mixed-group.ts';
import { findRelease, LAST_RELEASE, releasedProgram } from '../../src/released.ts';

/** This release derived the id of a group from its strategies. */
const DATA_RELEASE = findRelease('0.2.0');

/** A small in-memory log window on the leader makes a restarted node catch up through a sync strategy. */
const configModule = (settings: string) => `
import { logReplay } from '${import.meta.resolve('@smalti/log-replay')}';
const replay = logReplay();
const relay = { ...replay, descriptor: { ...replay.descriptor, name: 'relay' }, name: 'relay', signature: 'example.com/relay/1' };
export default { ...${settings}, limits: { windowBytes: 1024 }, plugins: { strategies: [relay] } };
`;

async function strategiesOf(node: ClusterNode): Promise<string[]> {
  const { plugins } = (await node.status()) as unknown as { plugins: { kind: string; name: string }[] };
  return plugins.filter(({ kind }) => kind === 'strategies').map(({ name }) => name);
}

it('a group with the data of 0.2.0 gains and loses a strategy under load, and no write fails', async () => {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-released-'));
  using _ = { [Symbol.dispose]: () => rmSync(scratch, { recursive: true }) };
  const released = releasedProgram(LAST_RELEASE, scratch);
  await using group = await MixedGroup.plan(DATA_RELEASE, released, 3, 2);
  const { nodes, cluster } = group;
  const config = join(cluster.directory, 'relay.mjs');
  writeFileSync(config, configModule(readFileSync(cluster.config, 'utf8')));
  await Promise.all(nodes.map((node) => group.start(node, released)));
  await group.write();

  const builtIn = ['@smalti/log-replay', '@smalti/snapshot-sync'];
  for (const [flags, expected] of [
    [
      ['--config', config],
      ['relay', ...builtIn],
    ],
    [[], builtIn],
  ] as const) {
    for (const node of nodes) {
      await node.stop();
      await group.write();
      await group.start(node, PROGRAM, ...flags);
      expect(await strategiesOf(node)).toEqual(expected);
    }
  }

  expect(await group.verify()).toBeGreaterThan(100);
  // When the last node restarted, both of its peers had the `relay` strategy.
  expect(nodes[2]?.output).toMatch(/relay sync session finished/);
});
