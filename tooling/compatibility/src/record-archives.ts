/**
 * Records `archives.tar.gz` of release 0.9.0. It needs the program and the packages of 0.8.0, and a checkout
 * whose reader and archive model are those of 0.9.0.
 *
 * Usage: node --conditions=@smalti/source src/record-archives.ts PROGRAM_OF_0.9.0 FOLDER (handovers | SEED...)
 */
import assert from 'node:assert/strict';
import { cpSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runRestores } from '@smalti/integration-tests/archive-restores';
import { Cluster, until } from '@smalti/integration-tests/processes';
import { SimRandom } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { CLUSTER } from '../../integration-tests/src/archive/model-log.ts';
import { RestoreOracle } from '../../integration-tests/src/archive/restore-oracle.ts';
import { readSnapshot } from './archive-snapshots.ts';
import { readArchive } from './record-readings.ts';
import { findRelease, releasedProgram, scratchFolder } from './released.ts';
import { unpackPackages } from './released-packages.ts';

const [ninth, folder, ...subjects] = process.argv.slice(2) as [string, string, ...string[]];
using scratch = scratchFolder();
mkdirSync(folder, { recursive: true });

async function recordSeeds(seeds: number[]): Promise<void> {
  const modules = join(scratch.path, 'node_modules');
  unpackPackages(findRelease('0.8.0'), modules);
  const uploaders = await import(join(modules, '@smalti/backup/dist/index.js'));
  const [{ audit }, { list }] = [RestoreOracle.prototype, MemoryArchive.prototype];
  for (const seed of seeds) {
    let archive: MemoryArchive;
    let audits = 0;
    MemoryArchive.prototype.list = function (...args) {
      archive = this;
      return list.apply(this, args);
    };
    const [random, all, taken] = [new SimRandom(`times ${seed}`), new Map<string, number>(), []];
    RestoreOracle.prototype.audit = async function (isComplete) {
      await audit.call(this, isComplete);
      // The twelfth audit still sees the days around the fork, which retention later thins out.
      if (++audits !== 12 && !isComplete) return;
      const objects = [...archive.objects].map(([key, bytes]) =>
        all.getOrInsert(JSON.stringify([key, archive.storedAt.get(key), bytes.toBase64()]), all.size),
      );
      const points = this.logs.flatMap((log) => log.points);
      const wrong = points.filter((each) => each.calendarTime !== each.trueTime);
      const times = [points, points.slice(-60), wrong]
        .flatMap((pool) => random.shuffle(pool).slice(0, 20))
        .map((each) => random.pick([each.calendarTime, each.trueTime]) + random.pick([-1, 0, 1_000]));
      taken.push({ objects, times });
    };
    const { problems, counts } = await runRestores(seed, uploaders);
    assert.deepEqual(problems, []);
    const record = { cluster: CLUSTER, objects: [...all.keys()].map((each) => JSON.parse(each)) };
    const snapshots = [];
    for (const each of taken) snapshots.push({ ...each, histories: await readSnapshot(record, each) });
    writeFileSync(join(folder, `seed-${seed}.json`), JSON.stringify({ ...record, snapshots }));
    console.log(seed, counts, snapshots.length);
  }
}

async function recordHandovers(): Promise<void> {
  await using cluster = await Cluster.plan({ nodes: 1 });
  const node = cluster.node('n1');
  const states = [];
  const put = async (key: string): Promise<number> => {
    const { headers } = await fetch(`http://${node.http}/kv/${key}`, { method: 'PUT', body: 'paid' });
    return Number(headers.get('smalti-index'));
  };
  const archived = (index: number) =>
    until('the write is archived', async () => (await node.status('?digest=none')).archive.logIndex >= index, 60_000);

  // A key of layout 1 makes 0.8.0 write that layout.
  const old = join(scratch.path, 'old');
  mkdirSync(join(old, 'v1', 'ab'.repeat(16)), { recursive: true });
  writeFileSync(join(old, 'v1', 'ab'.repeat(16), 'object'), 'x');
  node.program = releasedProgram(findRelease('0.8.0'), scratch.path);
  node.launch(['--archive', old, '--archive-every', '5s', '--bootstrap']);
  await node.ready(60_000);
  const first = await put('first');
  await archived(first);
  const second = await put('second');
  await archived(second);
  await node.stop();
  rmSync(join(old, 'v1', 'ab'.repeat(16)), { recursive: true });
  cpSync(node.location.data, `${old}-node`, { recursive: true });

  node.program = ninth;
  for (const [name, fatal] of [['killed-before-checkpoint', 'manifests'], ['killed-before-end', 'ends'], ['finished', null]]) {
    const archive = join(folder, name);
    cpSync(old, archive, { recursive: true });
    rmSync(node.location.data, { recursive: true });
    cpSync(`${old}-node`, node.location.data, { recursive: true });
    const preload = join(scratch.path, 'kill.mjs');
    writeFileSync(
      preload,
      `import fs from 'node:fs/promises'; import { syncBuiltinESMExports } from 'node:module';
      const { rename } = fs;
      fs.rename = (from, to) => /\\/v2\\/.*\\/${fatal}\\//.test(to) ? process.kill(process.pid, 'SIGKILL') : rename(from, to);
      syncBuiltinESMExports();`,
    );
    process.env.NODE_OPTIONS = `--import ${preload}`;
    node.launch(['--archive', archive, '--archive-every', '5s', '--archive-layout', '2']);
    delete process.env.NODE_OPTIONS;
    const keys = ['first', 'second'];
    states.push({ archive: name, flags: ['--to', String(first + 1)], keys: ['first'] });
    if (fatal === null) {
      await node.ready(60_000);
      await until('the end', () => globSync('v2/*/ends/*', { cwd: archive }).length > 0, 60_000);
      await archived(await put('third'));
      await node.stop();
      keys.push('third');
    } else await node.ended;
    states.push({ archive: name, flags: [], keys });
    cpSync(node.location.data, `${archive}-node`, { recursive: true });
  }
  const readings = [];
  for (const { archive, flags } of states)
    for (const each of flags.length > 0 ? [flags] : [[], ['--list']])
      readings.push(await readArchive(ninth, folder, archive, each));
  writeFileSync(join(folder, 'facts.json'), JSON.stringify({ at: Date.now(), readings, states }));
}

if (subjects[0] === 'handovers') await recordHandovers();
else await recordSeeds(subjects.map(Number));
