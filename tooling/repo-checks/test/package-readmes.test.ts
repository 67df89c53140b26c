import { expect, it } from 'vitest';
import { checkPackageReadmes } from '../src/package-readmes.ts';
import { format, type Package } from '../src/repository.ts';
import { sampleRepo } from './fixture.ts';

const INSTALL = '```sh\nnpx -y pnpm@12 plugin-kit ../my-app @smalti/core \\\n  @smalti/node\n```\n';
const EXAMPLE = "```ts\nimport { adaptMeter } from '@smalti/node';\n```\n";
const OTHER_EXAMPLE = EXAMPLE.replace('/node', '/node-cluster');

function findViolations(readme: string | undefined, fields: Partial<Package> = {}): string[] {
  const packages = [{ folder: 'packages/node', manifest: { name: '@smalti/node' }, readme, ...fields }];
  return checkPackageReadmes({ ...sampleRepo(), packages }).map(format);
}

it('accepts a README with an installation command and a compiled example', () => {
  expect(findViolations(INSTALL + EXAMPLE)).toEqual([]);
  expect(findViolations(INSTALL + EXAMPLE.replace('/node', '/node/view'))).toEqual([]);
});

it('lets an app install and import its components instead of itself', () => {
  const app = { folder: 'apps/cluster', manifest: { name: '@smalti/cluster' } };
  expect(findViolations(INSTALL + EXAMPLE, app)).toEqual([]);
  expect(findViolations('# Cluster', app)).toHaveLength(2);
});

it.each([
  ['no command', EXAMPLE, 'no command installs @smalti/node'],
  ['the command of another package', INSTALL.replace('/node', '/node-cluster') + EXAMPLE, 'no command'],
  ['a JavaScript example', INSTALL + EXAMPLE.replace('```ts', '```js'), 'no example is compiled'],
  ['the example of another package', INSTALL + OTHER_EXAMPLE, 'no compiled example imports @smalti/node'],
])('refuses a README with %s', (_, readme, message) => {
  expect(findViolations(readme)).toEqual([expect.stringContaining(`packages/node/README.md: ${message}`)]);
});

it('requires a README only of a published package', () => {
  expect(findViolations(undefined)).toHaveLength(2);
  expect(findViolations(undefined, { manifest: { name: '@smalti/node', private: true } })).toEqual([]);
});
