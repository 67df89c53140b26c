import { type Manifest, publishedPackages, readRepository } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { findProvenanceProblem, withWorkflowUrl } from '../src/release/publish.ts';
import { publicManifest } from '../src/release/stage.ts';

const repository = readRepository();
const WORKFLOW = { GITHUB_SERVER_URL: 'https://example.com', GITHUB_REPOSITORY: 'owner/name' };

it('packages are published with versions and ranges that every package manager understands', () => {
  const ranges = publishedPackages(repository).flatMap((each) => {
    const { dependencies, peerDependencies } = publicManifest(repository, each) as Manifest;
    return Object.values({ ...dependencies, ...peerDependencies });
  });
  const core = repository.packages.find(({ folder }) => folder === 'packages/core')?.manifest.version;
  expect(ranges).toEqual(expect.arrayContaining(['^1.4.0', core, `^${core}`]));
  expect(ranges.filter((range) => !/^\^?\d+\.\d+\.\d+(-dev)?$/.test(range))).toEqual([]);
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
