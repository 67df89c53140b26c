import { publishedPackages, readRepository } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { coreRangeOf, OLDEST_CORE } from '../src/release/oldest-core.ts';
import { findProvenanceProblem, withWorkflowUrl } from '../src/release/publish.ts';
import { publicManifest } from '../src/release/stage.ts';

const repository = readRepository();
const manifestOf = (name: string) =>
  publishedPackages(repository)
    .map((each) => publicManifest(repository, each))
    .find((each) => each.name === name);
const WORKFLOW = { GITHUB_SERVER_URL: 'https://example.com', GITHUB_REPOSITORY: 'owner/name' };

it('packages are published with versions and ranges that every package manager understands', () => {
  const ranges = publishedPackages(repository).flatMap((each) => {
    const { dependencies, peerDependencies } = publicManifest(repository, each);
    return Object.values({ ...dependencies, ...peerDependencies });
  });
  const core = repository.packages.find(({ folder }) => folder === 'packages/core')?.manifest.version;
  expect(ranges).toEqual(expect.arrayContaining(['^1.4.0', core]));
  const alternatives = ranges.flatMap((range) => range.split(' || '));
  expect(alternatives.filter((range) => !/^\^?\d+\.\d+\.\d+(-dev)?$/.test(range))).toEqual([]);
});

it('smalti is published with the entry points and dependencies of the bundle', () => {
  const { bin, exports, imports, peerDependencies } = repository.root;
  expect(manifestOf('smalti')).toEqual(
    expect.objectContaining({ bin, exports, imports, peerDependencies, dependencies: {} }),
  );
});

it('the root package.json names the same declarations for node10 as the published smalti', () => {
  const { types, typesVersions } = manifestOf('smalti') ?? expect.fail();
  expect([repository.root.types, repository.root.typesVersions]).toEqual([types, typesVersions]);
});

it('packages name their declarations for node10, which ignores exports', () => {
  expect(manifestOf('@smalti/core')).toMatchObject({
    types: './dist/index.d.ts',
    typesVersions: { '*': { steps: ['./dist/building-blocks/steps/index.d.ts'] } },
  });
});

it('raft brings its own core, and a plugin accepts an older one', () => {
  expect(manifestOf('@smalti/raft')?.dependencies?.['@smalti/core']).toBe(
    manifestOf('@smalti/core')?.version,
  );
  const range = coreRangeOf(String(manifestOf('@smalti/core')?.version));
  expect(manifestOf('@smalti/storage-wal')?.peerDependencies).toEqual({ '@smalti/core': range });
  expect([coreRangeOf('0.1.5'), coreRangeOf('0.1.100')]).toEqual(['^0.1.5', `^${OLDEST_CORE}`]);
});

it('packages name the repository of the workflow that publishes them', () => {
  const inWorkflow = withWorkflowUrl(repository, WORKFLOW);
  expect(publishedPackages(inWorkflow).map((each) => publicManifest(inWorkflow, each))).toContainEqual(
    expect.objectContaining({
      repository: { type: 'git', url: 'git+https://example.com/owner/name.git', directory: 'packages/raft' },
      homepage: 'https://example.com/owner/name/blob/HEAD/packages/raft#readme',
    }),
  );
  expect(withWorkflowUrl(repository, {})).toBe(repository);
});

it('provenance needs a workflow that may request an ID token', () => {
  expect(findProvenanceProblem({ CI: 'true' })).toMatch(/GITHUB_SERVER_URL is not set.*--no-provenance/);
  expect(findProvenanceProblem(WORKFLOW)).toMatch(/ACTIONS_ID_TOKEN_REQUEST_URL is not set/);
  expect(findProvenanceProblem({ ...WORKFLOW, ACTIONS_ID_TOKEN_REQUEST_URL: 'set' })).toBeNull();
});
