import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { readRepository, repositoryRoot } from '@smalti/repo-checks';
import { expect, it } from 'vitest';

const { catalogs, root } = readRepository();
const oldest = catalogs.get('catalog:oldest');
const REGISTER = pathToFileURL(join(repositoryRoot, 'tooling/oldest-peers/src/register.ts'));

/** The test files of the integrations, by the folder of their package. */
const TESTS = {
  'packages/storage-s3': ['roles.test'],
  'packages/server': ['open-telemetry.test', 'ended-series.test'],
  'packages/smalti': ['test/adapters/', 'job-tracing.test', 'test/react/'],
};

function runWithOldestPeers(folder: string, args: readonly string[]): string {
  // The inner run must not overwrite the reports of this one.
  const { SMALTI_TEST_REPORTS: _, NODE_OPTIONS = '', ...inherited } = process.env;
  const env = { ...inherited, NODE_OPTIONS: `${NODE_OPTIONS} --import=${REGISTER}` };
  const cwd = join(repositoryRoot, folder);
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  return stdout;
}

it('each range of a peer library starts at the version that is tested', () => {
  const ranges = catalogs.get('catalog:peers') ?? new Map<string, string>();
  expect(ranges.size).toBeGreaterThan(0);
  for (const [name, range] of ranges) expect(range.split(' || ')[0], name).toBe(`^${oldest?.get(name)}`);
  expect(root.peerDependencies).toEqual(Object.fromEntries(ranges));
});

it('a package resolves each library to its oldest version', () => {
  const names = [...(oldest?.keys() ?? [])];
  const script = `console.log(JSON.stringify(${JSON.stringify(names)}.map((name) => import.meta.resolve(name))))`;
  expect(
    JSON.parse(runWithOldestPeers('packages/smalti', ['--input-type=module', '--eval', script])),
  ).toEqual(names.map((name) => expect.stringContaining(`@${oldest?.get(name)?.split('@').at(-1)}`)));
});

it.each(Object.entries(TESTS))(
  'the integrations of %s pass their tests with the oldest libraries',
  (folder, filters) => {
    runWithOldestPeers(folder, [
      join(repositoryRoot, 'node_modules/vitest/vitest.mjs'),
      'run',
      '--maxWorkers=1',
      ...filters,
    ]);
  },
);
