/**
 * Checks that this repository can be used on a machine that has only npm and an arbitrary version of Node.js.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { StatusLine } from '../src/status-line.ts';
import { root } from '../src/turbo.ts';

const read = (path: string) => readFileSync(join(root, path), 'utf8');

describe('the first command', () => {
  it('runs with any pnpm, including the one that corepack pins by hash', () => {
    const manifest = JSON.parse(read('package.json'));
    expect(manifest, 'is downloaded, or refused, before anything runs').not.toHaveProperty('packageManager');
    const { name, version, onFail } = manifest.devEngines.packageManager;
    expect([name, onFail]).toEqual(['pnpm', 'ignore']);
    expect(version, 'corepack takes no range, and no mirror has signatures').toMatch(
      /^10\.\d+\.\d+\+sha512\.[0-9a-f]{128}$/,
    );
  });

  it('installs, and leaves standard output to the script', () => {
    const settings = read('pnpm-workspace.yaml');
    expect(settings).toMatch(/^verifyDepsBeforeRun: install$/m);
    expect(settings).toMatch(/^useStderr: true$/m);
    expect(settings, 'or it ends where there is no terminal').toMatch(/^confirmModulesPurge: false$/m);
  });

  it('needs no install script of any package, which many machines forbid', () => {
    expect(read('pnpm-workspace.yaml')).not.toMatch(/^(onlyBuiltDependencies|allowBuilds):/m);
    expect(read('pnpm-lock.yaml')).not.toMatch(/^ {2}node@/m);
  });

  it('has a lockfile that pnpm 12 can read: platforms are lists', () => {
    expect(read('pnpm-lock.yaml').match(/^ +(os|cpu|libc): [^[].*$/gm)).toBeNull();
  });
});

describe('without the tools', () => {
  const clone = mkdtempSync(join(tmpdir(), 'smalti clone '));
  const scripts = join(clone, 'tooling', 'repo-scripts', 'src');
  mkdirSync(scripts, { recursive: true });
  copyFileSync(join(root, 'tooling/repo-scripts/src/run.js'), join(scripts, 'run.js'));
  const start = (path: string) =>
    spawnSync(process.execPath, [join(scripts, 'run.js'), 'test'], {
      encoding: 'utf8',
      env: { PATH: path, npm_lifecycle_event: 'start' },
    });
  afterAll(() => rmSync(clone, { recursive: true }));

  it('one line shows the command to run', () => {
    const needs = 'this needs pnpm, and the tools that it installs';
    const byNpm = start('');
    expect(byNpm.stderr).toBe(`${needs}; type: npx pnpm@12 start\n`);
    expect(byNpm.status).toBe(1);
    const modules = join(clone, 'node_modules');
    mkdirSync(modules);
    writeFileSync(join(clone, 'pnpm'), '');
    expect(start(clone).stderr).toBe(`${needs}; remove ${modules}, then type: npx pnpm@12 start\n`);
  });
});

describe('the status line', () => {
  const output = (isTTY: boolean) => {
    const written: string[] = [];
    const write = (text: string | Uint8Array) => written.push(String(text)) > 0;
    const line = new StatusLine({ isTTY, columns: 10, write });
    line.clear();
    line.show('building all of it');
    line.clear();
    return written;
  };

  it('fits the terminal, and is cleared', () =>
    expect(output(true)).toEqual(['\r\x1b[Kbuilding ', '\r\x1b[K']));
  it('is not printed to a pipe', () => expect(output(false)).toEqual([]));
});
