import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClusterNode, PROGRAM } from '@smalti/integration-tests/processes';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MixedGroup } from '../../src/mixed-group.ts';
import { LAST_RELEASE, releasedProgram } from '../../src/released.ts';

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
