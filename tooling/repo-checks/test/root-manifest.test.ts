import { expect, it } from 'vitest';
import type { Manifest, Repository } from '../src/repository.ts';
import { checkRootManifest } from '../src/root-manifest.ts';

const root: Manifest = {
  name: 'smalti',
  version: '1.2.3',
  bin: { smalti: './dist/smalti/bin/smalti.js' },
  exports: { './s3': './dist/esm/s3.js' },
  dependencies: { ws: '8.0.0' },
  devDependencies: { typescript: '7.0.0', turbo: '2.0.0' },
};
const packages = [
  {
    name: 'smalti',
    version: '1.2.3',
    bin: { smalti: './bin/smalti.js' },
    exports: { './s3': './dist/s3.js', './internal': './dist/internal.js' },
    dependencies: { '@smalti/a': 'workspace:^' },
  },
  {
    name: '@smalti/a',
    dependencies: { ws: 'catalog:' },
    peerDependencies: { optional: 'catalog:peers' },
    peerDependenciesMeta: { optional: { optional: true } },
    devDependencies: { vitest: 'catalog:' },
  },
  { name: '@smalti/other', dependencies: { hono: 'catalog:' } },
].map((manifest) => ({ folder: `packages/${manifest.name}`, manifest }));
const catalog = new Map([
  ['ws', '8.0.0'],
  ['hono', '4.0.0'],
  ['typescript', '7.0.0'],
]);
const catalogs = new Map([['catalog:', catalog]]);

function problemsWith(fields: Partial<Manifest>): string {
  const repository: Repository = { root: { ...root, ...fields }, catalogs, packages, files: [] };
  return checkRootManifest(repository)
    .map(({ message }) => message)
    .join();
}

it('the root manifest lists what the bundled packages need from npm', () => {
  expect(problemsWith({})).toBe('');
  const missing = 'dependencies have undefined of ws, and smalti needs 8.0.0';
  expect(problemsWith({ dependencies: {} })).toBe(missing);
  expect(problemsWith({ dependencies: { ws: '7.0.0' } })).toBe(missing.replace('undefined', '7.0.0'));
  expect(problemsWith({ version: '1.2.2' })).toBe('version is not that of smalti: 1.2.3');
  expect(problemsWith({ exports: {} })).toBe('exports has no ./s3, which smalti has');
  expect(problemsWith({ bin: {} })).toBe('bin has no smalti, which smalti has');
  expect(problemsWith({ devDependencies: { typescript: '6.0.0' } })).toBe(
    'typescript is 6.0.0, and 7.0.0 in pnpm-workspace.yaml',
  );
});
