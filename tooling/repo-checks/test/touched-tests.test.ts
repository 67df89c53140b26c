import { describe, expect, it } from 'vitest';
import type { Repository } from '../src/repository.ts';
import { touchedTests } from '../src/touched-tests.ts';

const packages = ['core', 'raft'].map((name) => ({
  folder: `packages/${name}`,
  manifest: {
    name: `@house/${name}`,
    exports: { '.': { default: './dist/index.js' }, './steps': './dist/steps/index.js' },
  },
}));
const sources = {
  'packages/core/src/index.ts': `export { term } from './term.ts';`,
  'packages/core/src/steps/index.ts': 'export const steps = 1;',
  'packages/core/src/term.ts': 'export const term = 1;',
  'packages/core/test/term.test.ts': `import '../src/term.ts';`,
  'packages/core/test/other.test.ts': '',
  'packages/raft/src/group.ts': `import type { term } from '@house/core'; import '@house/core/steps';`,
  'packages/raft/test/group.test.ts': `import '../src/group.ts';`,
  'packages/raft/test/processes/kill.test.ts': `import '../../src/group.ts';`,
};
const sampleRepo: Repository = {
  root: { name: 'house' },
  catalogs: new Map(),
  packages,
  files: Object.entries(sources).map(([path, text]) => ({ path, text })),
};
const touchedBy = (...changed: readonly string[]) =>
  touchedTests(sampleRepo, changed).map(({ path, distance }) => `${path.split('/').at(-1)} ${distance}`);

describe('a change affects', () => {
  it('tests that import it, also in other packages, nearest first, and no process tests', () => {
    expect(touchedBy('packages/core/src/term.ts')).toEqual(['term.test.ts 1', 'group.test.ts 3']);
    expect(touchedBy('packages/core/src/steps/index.ts')).toEqual(['group.test.ts 2']);
  });

  it('itself if it is a test, and the tests nearest to any of several files', () => {
    expect(touchedBy('packages/core/test/other.test.ts', 'packages/raft/src/group.ts')).toEqual([
      'other.test.ts 0',
      'group.test.ts 1',
    ]);
  });

  it('all tests of its package if it cannot be imported, and none if it is outside all packages', () => {
    expect(touchedBy('packages/core/proto/group.proto')).toEqual(['other.test.ts 1000', 'term.test.ts 1000']);
    expect(touchedBy('README.md')).toEqual([]);
  });
});
