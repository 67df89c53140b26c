import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { actionlintPath, needs } from '@smalti/config/requirements';
import { describe, expect, it } from 'vitest';
import { estimateSeconds, readDurations, updateRows } from '../src/test-durations.ts';
import { findTestFiles, PARTS, partOf, planStages, runOf } from '../src/test-parts.ts';
import { root } from '../src/turbo.ts';

const quick = findTestFiles(root, 'quick');
const thorough = findTestFiles(root, 'thorough');
const packagesOf = (paths: string[]) => new Set(paths.map((path) => path.split('/', 2).join('/')));

it('every package with tests has some in the quick run', () => {
  expect(quick.length).toBeLessThan(thorough.length);
  expect(packagesOf(quick)).toEqual(packagesOf(thorough));
});

it('every test file belongs to one run', () => {
  const exclude = ['**/node_modules', '**/dist', 'packages/create-smalti-plugin/templates'];
  const found = globSync('{packages,apps,tooling}/**/*.{test,spec}.*', { cwd: root, exclude });
  const inRuns = [
    ...quick,
    ...findTestFiles(root, 'rest'),
    ...thorough.filter((path) => runOf(path) === 'thorough'),
  ];
  const advice = 'put it into test/, and name it NAME.test.ts, NAME.rest.test.ts or NAME.thorough.test.ts';
  expect(inRuns.sort(), advice).toEqual(found.map((path) => path.replaceAll('\\', '/')).sort());
});

it.each([
  ['packages/raft/test/node.test.ts', 'quick'],
  ['packages/raft/test/node.rest.test.ts', 'rest'],
  ['packages/raft/test/node.thorough.test.ts', 'thorough'],
  ['packages/raft/test/node.slow.test.ts', undefined],
  ['packages/raft/test/node.test.js', undefined],
])('the run of %s is %s', (path, run) => {
  expect(runOf(path)).toBe(run);
});

it('every test file is in a part, and no part is empty', () => {
  const withFiles = Object.keys(PARTS).filter((name) => PARTS[name]?.files !== undefined);
  expect(new Set(thorough.map(partOf))).toEqual(new Set(withFiles));
});

it('every list of planted bugs is in one part', () => {
  const lists = globSync('tooling/*/src/**/planted-bugs.ts', { cwd: root }).map((path) =>
    basename(dirname(path)),
  );
  expect(
    Object.values(PARTS)
      .flatMap(({ bugs = [] }) => bugs)
      .sort(),
  ).toEqual(lists.sort());
});

it.each([1, 2, 64])('on %i cores, each file runs once, and tests with real processes run last', (cores) => {
  const durations = readDurations();
  const plan = planStages(thorough, cores, (path) => estimateSeconds(durations, 'thorough', path));
  const stages = plan.map(({ batches }) => batches.flatMap(({ files }) => files));
  expect(stages.flat().sort()).toEqual(thorough);
  expect(stages[0]?.filter((path) => /\/test\/(processes|deploy)\//.test(path))).toEqual([]);
  // Vitest would run all files of the package for an empty batch.
  expect(plan.flatMap(({ batches }) => batches.map(({ files }) => files))).not.toContainEqual([]);
});

describe('the schedule', () => {
  const filesIn = (folder: string, count: number) =>
    Array.from({ length: count }, (_, i) => `packages/${folder}/${i}.test.ts`);
  const small = Array.from({ length: 60 }, (_, i) => filesIn(`small-${i}/test`, 2)).flat();
  const files = [...small, ...filesIn('large/test', 11), ...filesIn('large/test/processes', 9)];
  const plan = (cores: number) => planStages(files, cores, (path) => (path.endsWith('/7.test.ts') ? 50 : 10));

  it.each([
    [2, [11]],
    [12, [1, 5, 5]],
  ])('on %i cores, starts with the longest package, in batches of %j files', (cores, sizes) => {
    expect(plan(cores)[0]?.batches.map(({ files }) => files.length)).toEqual([
      ...sizes,
      ...Array(60).fill(2),
    ]);
  });

  it('runs more tests with real processes at once on more cores, the longest first', () => {
    expect([1, 2, 12].map((cores) => plan(cores)[1]?.concurrency)).toEqual([2, 2, 6]);
    expect(plan(2)[1]?.batches[0]?.files).toEqual(['packages/large/test/processes/7.test.ts']);
  });

  it('records only the slow files that exist, and keeps those that did not run', () => {
    const measured = [
      { name: 'faster', ms: 900 },
      { name: 'added', ms: 7_200 },
    ];
    const rows = updateRows({ deleted: 9, faster: 9, notRun: 9 }, measured, ['added', 'faster', 'notRun']);
    expect(rows).toEqual({ added: 7, notRun: 9 });
  });
});

it.each([
  [['--thorough', 'prodcut'], /unknown argument "prodcut".*product/s],
  [['election', '--watch'], /unknown argument "--watch".*pnpm vitest/s],
  [['--rest', 'election'], /unknown argument "election".*pnpm test:rest/s],
  [['election', 'elcetion'], /no test file has "elcetion" in its path/],
])('the test command refuses the arguments %j', (args, message) => {
  const script = join(root, 'tooling/repo-scripts/src/test.ts');
  expect(spawnSync(process.execPath, [script, ...args], { encoding: 'utf8' })).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(message),
  });
});

describe('the workflows', () => {
  const paths = globSync('.github/workflows/*.yml', { cwd: root });
  const text = paths.map((path) => readFileSync(join(root, path), 'utf8')).join('\n');

  it('run every part each night', () => {
    expect(/ part:\n((?: +- .*\n)+)/.exec(text)?.[1]?.match(/\w[\w-]*/g)).toEqual(Object.keys(PARTS));
  });

  it('call only scripts that exist', () => {
    const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
    const called = [...text.matchAll(/pnpm@12 (\S+)/g)].map(([, name = '']) => name);
    expect([...new Set(called)].filter((name) => !(name in scripts))).toEqual(['install']);
  });

  it('pass actionlint', needs('actionlint'), () => {
    const result = spawnSync(actionlintPath() ?? 'actionlint', paths, { cwd: root, encoding: 'utf8' });
    expect(result).toMatchObject({ status: 0, stdout: '' });
  });
});
