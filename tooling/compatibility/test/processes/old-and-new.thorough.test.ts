import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { Cluster, type ClusterNode, fill, PROGRAM } from '@smalti/integration-tests/processes';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MixedGroup } from '../../src/mixed-group.ts';
import { WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import { LAST_ACTIVATION, LAST_RELEASE, releasedProgram } from '../../src/released.ts';

type Five = readonly [ClusterNode, ClusterNode, ClusterNode, ClusterNode, ClusterNode];

let scratch: string;

beforeAll(() => {
  scratch = mkdtempSync(join(tmpdir(), 'smalti-released-'));
});

afterAll(() => rmSync(scratch, { recursive: true }));

it(`nodes of ${LAST_RELEASE.version} and today's form one group, with either as leader or joiner`, async () => {
  const released = releasedProgram(LAST_RELEASE, scratch);
  await using group = await MixedGroup.plan(LAST_RELEASE, released, 5, 1);
  const [n1, n2, n3, n4, n5] = group.nodes as unknown as Five;
  await Promise.all([group.start(n1, PROGRAM), group.start(n2, released), group.start(n3, released)]);
  expect(await group.startOnUsedDirectory(n1, n5, released)).toContain('smalti: STORAGE_LOCKED');
  expect(await group.startOnUsedDirectory(n2, n5, PROGRAM)).toContain('smalti: STORAGE_LOCKED');
  await group.makeLeader(n2);
  await group.join(n4, PROGRAM);
  await group.makeLeader(n1);
  await group.join(n5, released);
  // Until all nodes are upgraded, an upgraded node can be rolled back.
  await group.start(n1, released);
  await group.write();
  await group.verify();
});

it.each([
  ['today', 'released', 'released'],
  ['today', 'today', 'released'],
  ['released', 'today', 'today'],
] as const)(
  'empty nodes of %s, %s and %s found a group, which is activated after its upgrade',
  async (...codes) => {
    const programs = { today: PROGRAM, released: releasedProgram(LAST_RELEASE, scratch) };
    await using cluster = await Cluster.plan({});
    for (const [i, code] of codes.entries()) cluster.node(`n${i + 1}`).program = programs[code];
    cluster.launch();
    await cluster.ready(WAIT_TIMEOUT_MS);
    const writeAndReadActivations = async (): Promise<number[]> => {
      for (const node of cluster.nodes) await fill(node, 5, node.id);
      return (await cluster.converge()).map(({ activation }) => activation.inForce);
    };
    expect(await writeAndReadActivations()).toEqual(Array(3).fill(LAST_ACTIVATION));

    for (const node of cluster.nodes.filter(({ program }) => program !== PROGRAM)) {
      await node.stop();
      node.program = PROGRAM;
      node.launch();
      await cluster.ready(WAIT_TIMEOUT_MS);
    }
    await expect
      .poll(writeAndReadActivations, { timeout: WAIT_TIMEOUT_MS })
      .toEqual(Array(3).fill(NEWEST_ACTIVATION));
  },
);
