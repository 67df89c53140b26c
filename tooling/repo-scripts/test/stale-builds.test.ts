import { spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { cleanEnvironment, currentFile, findStaleBuilds } from '@smalti/config/stale-builds';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

/** The files get times in the future, because their status change times cannot be set and would otherwise be the newest. */
const START_MS = Date.now() + 3_600_000;
let root: string;

const timeAt = (second: number) => new Date(START_MS + second * 1_000);
const staleBuilds = (fullBuildMs = 0) => findStaleBuilds(join(root, 'app'), fullBuildMs);

function setTime(path: string, time: Date): void {
  utimesSync(join(root, path), time, time);
}

function write(path: string, text: string, second: number): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
  setTime(path, timeAt(second));
}

function nameApp(name: string): void {
  write(
    'app/package.json',
    JSON.stringify({ name, type: 'module', dependencies: { lib: 'workspace:^' } }),
    1,
  );
}

/** Runs a built file of `app` as a test's child process would. */
function run(file: string) {
  vi.stubEnv('SMALTI_STALE', JSON.stringify(staleBuilds()));
  const env = cleanEnvironment();
  return spawnSync(process.execPath, [join(root, 'app/dist', file)], { env, encoding: 'utf8' });
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'smalti-stale-')));
  nameApp('@smalti/server');
  write('app/src/main.ts', '', 1);
  write('app/src/dashboard/browser/page.ts', '', 1);
  write('app/dist/main.js', "import { origin } from 'lib'; console.log(origin);", 2);
  write('app/dist/command.bundle.js', "console.log('bundle');", 2);
  write('app/dist/dashboard/embedded-files.js', '', 2);
  write('lib/package.json', '{ "type": "module", "exports": "./dist/index.js" }', 1);
  write('lib/src/index.ts', '', 1);
  write('lib/dist/index.js', "export const origin = 'build';", 2);
  mkdirSync(join(root, 'app/node_modules'));
  symlinkSync(join(root, 'lib'), join(root, 'app/node_modules/lib'), 'junction');
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

it('finds nothing after a build, and then preloads nothing', () => {
  expect(staleBuilds()).toEqual({ packages: [], generated: [] });
  vi.stubEnv('SMALTI_STALE', undefined);
  expect(cleanEnvironment()).toEqual({ PATH: process.env.PATH });
});

it('trusts a full build that had no need to rewrite the outputs', () => {
  write('lib/src/index.ts', '', 3);
  expect(staleBuilds(timeAt(4).getTime())).toEqual({ packages: [], generated: [] });
});

it('loads a dependency from its sources if they changed after its build', () => {
  write('lib/src/index.ts', "export const origin: string = 'source';", 3);
  expect(run('main.js').stdout).toBe('source\n');
});

it('notices a source that was restored with its old modification time', () => {
  for (const path of ['lib/src/index.ts', 'lib/src']) setTime(path, new Date(1_000));
  setTime('lib/dist/index.js', new Date(2_000));
  expect(staleBuilds().packages).toEqual([join(root, 'lib')]);
});

it('refuses the output of a deleted source', () => {
  rmSync(join(root, 'lib/src/index.ts'));
  setTime('lib/src', timeAt(3));
  expect(() => currentFile(staleBuilds(), join(root, 'lib/dist/index.js'))).toThrow('was deleted or renamed');
});

it('uses a current generated file of a stale package', () => {
  write('app/src/main.ts', '', 3);
  const file = join(root, 'app/dist/dashboard/embedded-files.js');
  expect(currentFile(staleBuilds(), file)).toBe(file);
});

it.each([
  ['@smalti/server', 'command.bundle.js'],
  ['@smalti/node-cluster', 'main.js'],
])(
  'refuses the bundle of %s if a package in it is newer, even if that package was built again',
  (name, file) => {
    nameApp(name);
    write('lib/src/index.ts', '', 3);
    write('lib/dist/index.js', '', 4);
    expect(run(file)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(`${file} is older than its sources; run \`pnpm build\``),
    });
  },
);

it('refuses a new bundle of a stale build', () => {
  write('lib/src/index.ts', '', 3);
  write('app/dist/command.bundle.js', '', 4);
  expect(staleBuilds().generated).toEqual([join(root, 'app/dist/command.bundle.js')]);
});
