/**
 * Runs the last release beside today's code, for longer than the tests do:
 *
 * - A group on the release's data is upgraded node by node, rolled back as far as possible and upgraded
 *   again, while clients write. The leader is restarted each time. No write may be lost, and no client may
 *   wait longer than a change of leader takes.
 * - Library members are upgraded and rolled back in the same way, with locks held, jobs in
 *   flight, a schedule, scripts and the release's clients.
 * - With today's core, the release's plugins pass today's conformance suites, and most of the release's own,
 *   which keep their own host packages.
 * - New plugins of every kind that accepts the release's `core` pass their suites with its packages,
 *   installed from a registry on this machine.
 *
 * Usage: pnpm test:upgrade [--clients 8] [--rounds 2]
 */
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type ClusterNode, PROGRAM } from '@smalti/integration-tests/processes';
import { readRepository, repositoryRoot } from '@smalti/repo-checks';
import {
  FreshMachine,
  LocalRegistry,
  publishTo,
  readPackageName,
  stagePackages,
  tryPlugins,
} from '@smalti/repo-scripts/release';
import { KINDS } from 'create-smalti-plugin';
import { MixedGroup } from './mixed-group.ts';
import { LAST_RELEASE, type Release, releasedProgram } from './released.ts';
import { installOldPlugins, unpackPackages } from './released-packages.ts';
import { upgradeUnderLoad } from './rolling-upgrade.ts';

/**
 * The election timeout is long enough that a busy machine is not mistaken for a dead leader. It does not slow
 * the restarts, because a stopping leader transfers leadership.
 */
const TIMING = { heartbeatMs: 100, electionMinMs: 1_500, electionMaxMs: 3_000 };
/** The time to detect a lost leader and hold up to two elections. */
const CHANGE_OF_LEADER_MS = 3 * TIMING.electionMaxMs;
/**
 * The number of the release's typed clients, each of which is a process. `--clients` counts Redis
 * connections.
 */
const LIBRARY_CLIENTS = 3;
const DELIBERATE_CHANGES = join(import.meta.dirname, '..', 'deliberate-changes.json');
/**
 * The cases to run from the release's own suites. Most state sync cases are left out: they are the slowest,
 * and nearly the same as today's.
 */
const RELEASE_SUITE_CASES = ['log-store/*', 'snapshot-store/*', 'state-sync/gap', 'transport/*'];

/** The new plugins are generated with today's version of this package. */
const GENERATOR_PACKAGE = 'create-smalti-plugin';

const { values } = parseArgs({
  options: {
    clients: { type: 'string', default: '8' },
    rounds: { type: 'string', default: '2' },
  },
});

await tryRelease(LAST_RELEASE);

async function tryRelease(release: Release): Promise<void> {
  using machine = new FreshMachine('old-beside-new');
  try {
    await upgradeAndBack(release, releasedProgram(release, machine.directory));
    const options = {
      clients: LIBRARY_CLIENTS,
      rollbacks: Number(values.rounds),
      lastEnd: 'crash',
    } as const;
    console.log(
      `library members were upgraded with ${await upgradeUnderLoad(release, machine.directory, options)}`,
    );
    const packages = join(machine.directory, 'packages');
    const old = unpackPackages(release, packages);
    const repository = readRepository();
    const generator = repository.packages.filter(({ manifest }) => manifest.name === GENERATOR_PACKAGE);
    await stagePackages(repositoryRoot, repository, packages, generator);
    const names = new Set([GENERATOR_PACKAGE, ...old.map(readPackageName)]);
    const elsewhere = machine.env.npm_config_registry ?? '';
    await using registry = await LocalRegistry.start(elsewhere, (name) => names.has(name));
    const env = await publishTo(registry, machine, packages, machine.env);
    // The package.json files at a release's commit may still have the previous version.
    const versionOf = (name: string): string =>
      JSON.parse(readFileSync(join(packages, name, 'package.json'), 'utf8')).version;
    const isLater = (core = '0.1.0'): boolean =>
      core.localeCompare(versionOf('@smalti/core'), 'en', { numeric: true }) > 0;
    const laterKinds = Object.entries(KINDS).flatMap(([kind, facts]) =>
      isLater(facts.oldestCore) ? kind : [],
    );
    const earlier = { version: release.version, versionOf, laterKinds };
    await Promise.all([
      tryOldPlugins(release, machine, 'new'),
      tryOldPlugins(release, machine, 'old', '--deliberate', DELIBERATE_CHANGES, ...RELEASE_SUITE_CASES),
      tryPlugins(machine, env, earlier),
    ]);
  } catch (error) {
    machine.keepDirectory = true;
    console.log(
      `FAILED with ${release.version}: ${(error as Error).message}\nthe files are in ${machine.directory}`,
    );
    process.exitCode = 1;
  }
}

async function tryOldPlugins(
  release: Release,
  machine: FreshMachine,
  suites: 'old' | 'new',
  ...args: readonly string[]
): Promise<void> {
  const folder = join(machine.directory, `plugins-${suites}`);
  mkdirSync(folder);
  installOldPlugins(release, folder, suites);
  copyFileSync(join(import.meta.dirname, 'old-plugins.ts'), join(folder, 'old-plugins.ts'));
  const output = await machine.run(process.execPath, ['old-plugins.ts', ...args], machine.env, folder);
  const whose = suites === 'new' ? "today's suites" : 'their own suites';
  console.log(`plugins of ${release.version}, ${whose}:\n${output.replace(/^/gm, '  ')}`);
}

async function upgradeAndBack(release: Release, released: string): Promise<void> {
  await using group = await MixedGroup.plan(release, released, 3, Number(values.clients), TIMING);
  const nodes = group.nodes as unknown as readonly [ClusterNode, ClusterNode, ClusterNode];
  await Promise.all(nodes.map((node) => group.start(node, released)));
  await group.write();
  const restart = async (node: ClusterNode, program: string): Promise<void> => {
    await group.makeLeader(node);
    await group.start(node, program);
    const waited = await group.write();
    const version = program === released ? release.version : 'today';
    console.log(
      `${node.id} led, and was restarted with ${version}: no client waited longer than ${waited} ms`,
    );
    if (waited > CHANGE_OF_LEADER_MS)
      throw new Error(`a client waited ${waited} ms, and a change of leader takes ${CHANGE_OF_LEADER_MS} ms`);
  };
  const [n1, n2] = nodes;
  for (let round = 0; round < Number(values.rounds); round++) {
    // Leave the third node on the old release: once the last node is upgraded, rollback is no longer
    // possible.
    for (const node of [n1, n2]) await restart(node, PROGRAM);
    for (const node of [n2, n1]) await restart(node, released);
  }
  for (const node of nodes) await restart(node, PROGRAM);
  await group.cluster.untilUpgraded();
  console.log(`${await group.verify()} writes were acknowledged, and none is lost`);
}
