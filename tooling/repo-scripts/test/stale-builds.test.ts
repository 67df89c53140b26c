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
import { findStaleBuilds } from '@smalti/config/stale-builds';
import { afterEach, beforeEach, expect, it } from 'vitest';

const PRELOAD = new URL('load-sources.ts', import.meta.resolve('@smalti/config/stale-builds'));
let root: string;

function write(path: string, text: string, second: number): void {
  const file = join(root, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  utimesSync(file, second, second);
}

/** Runs a built file of `app` as a test's child process would. */
function run(file: string) {
  const SMALTI_STALE = JSON.stringify(findStaleBuilds(join(root, 'app'), 0));
  const env = { ...process.env, SMALTI_STALE, NODE_OPTIONS: `--import=${PRELOAD}` };
  return spawnSync(process.execPath, [join(root, 'app/dist', file)], { env, encoding: 'utf8' });
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'smalti-stale-')));
  write('app/package.json', '{ "type": "module", "dependencies": { "lib": "workspace:^" } }', 1);
  write('app/src/main.ts', '', 1);
  write('app/dist/main.js', "import { origin } from 'lib'; console.log(origin);", 2);
  write('app/dist/command.bundle.js', "console.log('bundle');", 2);
  write('lib/package.json', '{ "type": "module", "exports": "./dist/index.js" }', 1);
  write('lib/src/index.ts', '', 1);
  write('lib/dist/index.js', "export const origin = 'build';", 2);
  mkdirSync(join(root, 'app/node_modules'));
  symlinkSync(join(root, 'lib'), join(root, 'app/node_modules/lib'), 'junction');
});

afterEach(() => rmSync(root, { recursive: true }));

it('finds nothing after a build', () => {
  expect(findStaleBuilds(join(root, 'app'), 0)).toEqual({ packages: [], generated: [] });
});

it('trusts a full build that had no need to rewrite the outputs', () => {
  write('lib/src/index.ts', '', 3);
  expect(findStaleBuilds(join(root, 'app'), 4_000)).toEqual({ packages: [], generated: [] });
});

it('loads a dependency from its sources if they changed after its build', () => {
  write('lib/src/index.ts', "export const origin: string = 'source';", 3);
  expect(run('main.js').stdout).toBe('source\n');
});

it('refuses a bundle that is older than a package in it, even if that package was built again', () => {
  write('lib/src/index.ts', '', 3);
  write('lib/dist/index.js', '', 4);
  expect(run('command.bundle.js')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('command.bundle.js is older than its sources; run `pnpm build`'),
  });
});
