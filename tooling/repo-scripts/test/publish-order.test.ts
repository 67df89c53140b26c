import { publishedPackages, readRepository } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { inDependencyOrder } from '../src/release/publish.ts';
import { publicManifest } from '../src/release/stage.ts';

it('publishes each package after all that its published manifest or its templates need', () => {
  const repository = readRepository();
  const packages = publishedPackages(repository);
  const order = inDependencyOrder(packages.map(({ manifest }) => manifest)).map(({ name }) => name);
  expect(order.toSorted()).toEqual(packages.map(({ manifest }) => manifest.name).sort());
  const later = (name: string) => order.slice(order.indexOf(name) + 1);
  for (const each of packages) {
    const { name, dependencies, peerDependencies } = publicManifest(repository, each);
    const needed = { ...dependencies, ...peerDependencies };
    expect(
      later(name).filter((other) => other in needed),
      name,
    ).toEqual([]);
  }
  for (const needed of ['@smalti/core', '@smalti/compliance'])
    expect(later(needed)).toContain('create-smalti-plugin');
});
