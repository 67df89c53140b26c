import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, type ClusterNode, Operator, PROGRAM, QUICK } from '@smalti/cluster-tests/processes';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asClient, call, type Item, readContent, type StoredFacts } from '../../src/content.ts';
import { expectContent } from '../../src/expect-content.ts';
import { factsIn, PATIENCE_MS, startKeptGroup } from '../../src/kept-group.ts';
import { findRelease, keptFile, unpack } from '../../src/released.ts';
import { goneFrom } from '../../src/surface/form.ts';
import { seeSurface } from '../../src/surface/see.ts';
import { deliberateChanges } from '../deliberate-changes.ts';

const release = findRelease('0.1.0');

describe('a group in directories of the release', () => {
  let cluster: Cluster;
  let facts: StoredFacts;

  beforeAll(async () => {
    cluster = await startKeptGroup(release, PROGRAM);
    facts = factsIn(cluster.directory);
  });

  afterAll(() => cluster?.[Symbol.asyncDispose]());

  it('has all that was there', async () => {
    const [status] = await cluster.agree();
    expect(status?.cluster).toBe(facts.cluster);
    const members = status?.members.map(({ id, role }) => `${id} ${role}`).sort();
    expect(members).toEqual(['n1 voter', 'n2 voter', 'n3 voter']);
    // The log begins after a checkpoint: what is before that is nowhere else.
    expect(status?.log.first).toBeGreaterThan(1);
    for (const node of cluster.nodes) expectContent(await readContent(node), facts.stored, facts.at);
  });

  it('goes on, and has it all after a loss of power', async () => {
    await asClient(cluster.node('n1'), async (client) => {
      const count = (...words: string[]) => call(client, 'SMALTI.EXEC', facts.session, ...words);
      // Its number was used: it is answered with what it came to then, and counts no second time.
      expect(await count('2', '1', 'INCRBY', 'counted once', '10')).toBe(15);
      expect(await count('3', '2', 'INCRBY', 'counted once', '1')).toBe(16);
      expect(await call(client, 'SET', 'written today', 'yes')).toBe('OK');
    });
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    cluster.launch();
    await cluster.ready(PATIENCE_MS);
    const lasting = (value: string): Item => ({ value, expires: null });
    const now = { ...facts.stored, 'counted once': lasting('16'), 'written today': lasting('yes') };
    for (const node of cluster.nodes) expectContent(await readContent(node), now, facts.at);
  });

  it('answers programs and operators as the release did', async () => {
    const then = JSON.parse(readFileSync(keptFile(release, 'surface.json'), 'utf8'));
    // Whatever is found here breaks programs: CONTRIBUTING.md says what to do.
    expect(goneFrom(then, await seeSurface(cluster)).sort()).toEqual(deliberateChanges('surface'));
  });
});

it('a backup of the release is verified, and begins a group', async () => {
  await using cluster = await Cluster.plan({ nodes: 1, joining: true, timing: QUICK });
  const [node] = cluster.nodes as [ClusterNode];
  const operator = new Operator(cluster);
  unpack(keptFile(release, 'data.tar.gz'), cluster.directory);
  const facts = factsIn(cluster.directory);
  const file = join(cluster.directory, 'state.backup');
  const { file: _, ...said } = JSON.parse(facts.summary);
  expect(JSON.parse(await operator.does('verify', file, '--json'))).toMatchObject(said);
  node.wipe();
  const places = ['--data', node.place.data, '--id', node.id, '--listen', node.listen];
  await operator.does('restore', file, ...places, '--key-file', cluster.keyFile);
  node.launch(['--bootstrap']);
  await node.ready(PATIENCE_MS);
  expectContent(await readContent(node), facts.backedUp, facts.at);
});

it('what one node of the release has begins a group', async () => {
  await using cluster = await Cluster.plan({ timing: QUICK });
  const operator = new Operator(cluster);
  unpack(keptFile(release, 'data.tar.gz'), cluster.directory);
  const facts = factsIn(cluster.directory);
  const node = cluster.node('n3');
  const data = join(cluster.directory, 'recovered');
  const look = ['recover', node.place.data, '--id', 'n3', '--key-file', cluster.keyFile, '--json'];
  const { words, ...found } = JSON.parse(await operator.does(...look, '--dry-run'));
  expect(found).toMatchObject({ cluster: facts.cluster, members: ['n1', 'n2', 'n3'], lost: 0 });
  await operator.does(...look, '--data', data, '--listen', node.listen, '--yes', words);
  node.launch(['--data', data]);
  await node.ready(PATIENCE_MS);
  expectContent(await readContent(node), facts.stored, facts.at);
});
