import { type Manifest, publishedPackages, readRepository } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { publicManifest } from '../src/release/stage.ts';

it('packages are published with versions and ranges that every package manager understands', () => {
  const repository = readRepository();
  const ranges = publishedPackages(repository).flatMap((each) => {
    const { dependencies, peerDependencies } = publicManifest(repository, each) as Manifest;
    return Object.values({ ...dependencies, ...peerDependencies });
  });
  expect(ranges).toContain('^1.4.0');
  expect(ranges.filter((range) => !/^\^?\d+\.\d+\.\d+(-dev)?$/.test(range))).toEqual([]);
});
