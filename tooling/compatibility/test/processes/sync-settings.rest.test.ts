/** Two nodes catch up from each other only if they build strategies with the same names and signatures. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { THOROUGH } from '@smalti/config/thorough';
import {
  Cluster,
  type ClusterNode,
  FAST_ELECTIONS,
  fill,
  PROGRAM,
} from '@smalti/integration-tests/processes';
import { afterAll, expect, it } from 'vitest';
import {
  LAST_RELEASE,
  recordedFile,
  releasedPackage,
  releasedProgram,
  scratchFolder,
} from '../../src/released.ts';

/** This unchanged copy of the release's reference app runs on today's packages. */
const OLD_MAIN = recordedFile(LAST_RELEASE, 'library/cluster-main.ts');

const scratch = scratchFolder();
afterAll(() => scratch[Symbol.dispose]());
/** The `smalti` command, which lists no plugins. */
const PLAIN_MAIN = join(scratch.path, 'main.mjs');
writeFileSync(
  PLAIN_MAIN,
  `await (await import('${import.meta.resolve('@smalti/server/command')}')).runCommand();`,
);

interface Case {
  readonly name: string;
  readonly program: string;
  /** The source text of `plugins` in the config module. */
  readonly plugins?: string;
  readonly flags?: readonly string[];
  /** The strategy with which a lagging node must catch up. */
  readonly strategy: string;
}

const CASES: readonly Case[] = [
  { name: 'its reference app', program: OLD_MAIN, strategy: 'log-replay|snapshot-sync' },
  { name: '--sync snapshot', program: PROGRAM, flags: ['--sync', 'snapshot'], strategy: 'snapshot-sync' },
  {
    name: '--sync snapshot and the default strategies',
    program: PLAIN_MAIN,
    flags: ['--sync', 'snapshot'],
    strategy: 'snapshot-sync',
  },
  { name: '--sync replay', program: PROGRAM, flags: ['--sync', 'replay'], strategy: 'log-replay' },
  {
    name: 'its reference app and a further strategy',
    program: OLD_MAIN,
    plugins: '{ strategies: [relay] }',
    strategy: 'relay',
  },
  {
    name: 'a tuned strategy',
    program: PROGRAM,
    plugins: '{ strategies: [logReplay({ batchBytes: 8192 })] }',
    strategy: 'log-replay|snapshot-sync',
  },
  {
    name: 'a plain list',
    program: PROGRAM,
    plugins: '{ sync: [snapshotSync, logReplay()] }',
    strategy: 'snapshot-sync',
  },
  {
    name: 'its own autoSync',
    program: PROGRAM,
    plugins: "{ sync: [autoSync([relay, snapshotSync()], { name: 'own', choose: 'first' })] }",
    strategy: 'relay',
  },
];

it.each(THOROUGH ? CASES : CASES.slice(0, 2))(
  `a group that ${LAST_RELEASE.version} has created with $name opens, and its nodes catch up across releases`,
  async ({ program, plugins = '{}', flags = [], strategy }) => {
    // The leader keeps so little of the log in memory that a restarted node needs a strategy.
    await using cluster = await Cluster.plan({
      timing: FAST_ELECTIONS,
      limits: { windowBytes: 1024 },
      checkpoints: { everyEntries: 5 },
      flags,
    });
    const launch = (node: ClusterNode, isOld: boolean): void => {
      const toolkit = isOld
        ? pathToFileURL(join(releasedPackage(LAST_RELEASE, scratch.path), 'dist', 'toolkit.js'))
        : import.meta.resolve('smalti/toolkit');
      const config = join(cluster.directory, `${node.id}.mjs`);
      writeFileSync(
        config,
        `import { autoSync, logReplay, snapshotSync } from '${toolkit}';
        const relay = { ...logReplay(), name: 'relay', signature: 'example.com/relay/1' };
        export default { ...${readFileSync(cluster.config, 'utf8')}, plugins: ${plugins} };`,
      );
      node.program = isOld ? releasedProgram(LAST_RELEASE, scratch.path) : program;
      node.launch(['--config', config]);
    };
    const restartBehind = async (node: ClusterNode, isOld: boolean): Promise<void> => {
      await node.stop();
      const leader = await cluster.leader(cluster.others(node));
      for (let round = 0; round < 20; round++) await fill(leader, 20, `${node.id}-${round}`.repeat(20));
      const before = node.output.length;
      launch(node, isOld);
      await node.ready(60_000);
      await cluster.converge();
      expect(node.output.slice(before)).toMatch(
        new RegExp(`catching up with (${strategy})|(${strategy}) sync session finished`),
      );
    };
    const [first, second, third] = cluster.nodes as readonly [ClusterNode, ClusterNode, ClusterNode];
    for (const node of cluster.nodes) launch(node, true);
    await cluster.ready(60_000);
    const { group } = await first.status();

    // The first node has only old peers, and the third one only new peers.
    await restartBehind(first, false);
    await restartBehind(second, false);
    await restartBehind(third, true);

    expect((await cluster.converge()).map((status) => status.group)).toEqual([group, group, group]);
  },
);
