import { cpSync, globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { runRestore } from '@smalti/cli/internal';
import { silentLogger } from '@smalti/core';
import {
  Cluster,
  type ClusterNode,
  FAST_ELECTIONS,
  freePort,
  Operator,
  PROGRAM,
  until,
} from '@smalti/integration-tests/processes';
import { type ArchiveStatus, readKeyFile } from '@smalti/node/internal';
import { openSmalti } from 'smalti';
import { afterEach, expect, it } from 'vitest';
import { call, readContent, withClient } from '../../src/content.ts';
import { type Reading, readArchive, unpackArchives } from '../../src/record-readings.ts';
import { readHandoverFacts, unpackHandovers } from '../../src/recorded-archives.ts';
import { readFacts, WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import {
  hasClient,
  LAST_RELEASE,
  RELEASES,
  recordedJson,
  releasedProgram,
  scratchFolder,
} from '../../src/released.ts';
import { readSampleFacts, unpackSamples } from '../../src/sample-facts.ts';
import { run } from '../../src/surface/run.ts';
import { resetClocks, setClocksAfter } from '../clocks.ts';

/** An upload yields to requests, so frequent polls would delay it on a busy machine. */
const STATUS_POLL_MS = 500;

afterEach(resetClocks);

/** Expects today's command to list or select what a release's command did. It may add fields. */
async function expectReading(folder: string, then: Reading): Promise<void> {
  const now = await readArchive(PROGRAM, folder, then.archive, then.flags);
  // Release 0.6.0 counts only the root among the chunks.
  const result = JSON.parse(JSON.stringify(then.result), (key, value) =>
    key === 'parts' ? expect.any(Number) : value,
  );
  expect(now, now.error).toMatchObject({ archive: then.archive, flags: then.flags, code: then.code, result });
  expect(now.error !== '', now.error || then.error).toBe(then.error !== '');
}

it.each(RELEASES.filter(hasClient))(
  'the archives of $version are read as they were recorded',
  async (release) => {
    setClocksAfter(readFacts(release).at);
    using scratch = scratchFolder();
    unpackArchives(release, scratch.path);
    const readings: Reading[] = JSON.parse(recordedJson(release, 'readings'));
    expect(readings.length).toBeGreaterThan(1);
    for (const reading of readings) await expectReading(scratch.path, reading);
  },
);

const SAMPLES = { ...readSampleFacts(), unpack: unpackSamples };
const HANDOVERS = { ...readHandoverFacts(), unpack: unpackHandovers };

it.each(
  [SAMPLES, HANDOVERS].flatMap((samples) =>
    [...new Set(samples.states.map(({ archive }) => archive))].map((name) => ({ name, samples })),
  ),
)(
  'the sample $name of layout 1 is read as its release read it, and its states are restored',
  async ({ name, samples }) => {
    setClocksAfter(samples.at);
    using scratch = samples.unpack();
    for (const reading of samples.readings.filter(({ archive }) => archive === name))
      await expectReading(scratch.path, reading);
    for (const { flags, keys } of samples.states.filter(({ archive }) => archive === name)) {
      await using cluster = await Cluster.plan({ nodes: 1, joining: true, timing: FAST_ELECTIONS });
      const node = cluster.node('n1');
      const place = [
        '--data',
        node.location.data,
        '--id',
        node.id,
        '--listen',
        node.listen,
        '--key-file',
        cluster.keyFile,
      ];
      await new Operator(cluster).mustRun('restore', join(scratch.path, name), ...place, ...flags);
      cluster.launch();
      await cluster.ready(WAIT_TIMEOUT_MS);
      expect(Object.keys(await readContent(node)), flags.join(' ')).toEqual(keys);
    }
  },
);

async function archiveOf(node: ClusterNode): Promise<ArchiveStatus> {
  return ((await node.status('?digest=none')) as unknown as { archive: ArchiveStatus }).archive;
}

/** Restores an index in this process, starts the node, and returns its keys. */
async function restoreKeys(
  { directory, keyFile }: Cluster,
  file: string,
  index: number,
): Promise<Set<string>> {
  const [data, resp, keys] = [
    join(directory, 'restored'),
    `127.0.0.1:${await freePort()}`,
    readKeyFile(keyFile),
  ];
  const node = { data, id: 'n1', listen: '', address: '', network: 'smalti', keyFile };
  await runRestore(
    { file, ...node, to: { index }, json: true },
    { ...keys, warning: null },
    { out: () => {}, error: expect.fail },
  );
  const restored = await openSmalti({
    data,
    key: keys.keys[0] as Uint8Array,
    redis: resp,
    logger: silentLogger,
  });
  try {
    return new Set((await withClient({ resp }, (client) => call(client, 'KEYS', '*'))) as string[]);
  } finally {
    await restored.close();
    rmSync(data, { recursive: true });
  }
}

/** Starts the node with this archive, writes the key `today`, and stops it once a checkpoint has that key. */
async function continueBackups(node: ClusterNode, archive: string): Promise<number> {
  node.launch(['--archive', archive, '--archive-every', '5s', '--archive-layout', '2']);
  await node.ready(WAIT_TIMEOUT_MS);
  const { headers } = await fetch(`http://${node.http}/kv/today`, { method: 'PUT', body: 'paid' });
  const index = Number(headers.get('smalti-index'));
  let archived = 0;
  await until(
    'the key is archived',
    async () => {
      archived = (await archiveOf(node)).index ?? 0;
      return archived > index;
    },
    WAIT_TIMEOUT_MS,
    STATUS_POLL_MS,
  );
  await node.stop();
  return archived;
}

it.each([
  { name: 'switched', samples: SAMPLES, keys: ['sixth', 'seventh'] },
  { name: 'killed-before-end', samples: HANDOVERS, keys: ['first', 'second'] },
  { name: 'finished', samples: HANDOVERS, keys: ['first', 'second', 'third'] },
])('the handover $name is continued as one history', async ({ name, samples, keys }) => {
  setClocksAfter(samples.at);
  using scratch = samples.unpack();
  const archive = join(scratch.path, name);
  await using cluster = await Cluster.plan({ nodes: 1 });
  const node = cluster.node('n1');
  cpSync(`${archive}-node`, node.location.data, { recursive: true });
  const index = await continueBackups(node, archive);

  for (const program of [releasedProgram(LAST_RELEASE, scratch.path), PROGRAM])
    expect(await run(program, ['verify', archive])).toMatchObject({ code: 0, error: '' });
  expect(await restoreKeys(cluster, archive, 5)).toEqual(new Set(keys.slice(0, 1)));

  // The new objects need none of the old ones.
  const [id = ''] = globSync('*', { cwd: join(archive, 'v2') });
  const forgotten = await run(PROGRAM, ['forget', archive, '--cluster', id, '--old-layout', '--yes']);
  if (name === 'killed-before-end') {
    expect(forgotten.error).toContain(`delete the folders v1/${id}/ and log/${id}/ yourself`);
    for (const folder of ['v1', 'log']) rmSync(join(archive, folder, id), { recursive: true });
  }
  expect(globSync('{v1,log}/**/{manifests,segments-1}/*', { cwd: archive })).toEqual([]);
  expect(await restoreKeys(cluster, archive, index)).toEqual(new Set([...keys, 'today']));
});

it('a handover without a checkpoint is refused, and the last release or a new location takes over', async () => {
  setClocksAfter(HANDOVERS.at);
  using scratch = unpackHandovers();
  const [archive, newArchive] = [join(scratch.path, 'killed-before-checkpoint'), join(scratch.path, 'new')];
  await using cluster = await Cluster.plan({ nodes: 1 });
  const node = cluster.node('n1');
  cpSync(`${archive}-node`, node.location.data, { recursive: true });
  const objects = globSync('**', { cwd: archive });
  node.launch(['--archive', archive, '--archive-layout', '2']);
  expect((await node.ended).code).not.toBe(0);
  expect(node.output).toMatch(/only in layout 1.*a new archive location/);

  // The refusal has preceded the activation.
  node.program = releasedProgram(LAST_RELEASE, scratch.path);
  node.launch();
  await node.ready(WAIT_TIMEOUT_MS);
  await node.stop();

  node.program = PROGRAM;
  const index = await continueBackups(node, newArchive);
  expect(await restoreKeys(cluster, newArchive, index)).toEqual(new Set(['first', 'second', 'today']));
  expect(globSync('**', { cwd: archive })).toEqual(objects);
});
