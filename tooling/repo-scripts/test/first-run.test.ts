/** Checks that this repository can be used on a machine that has only Node.js and npm. */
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
      /^12\.\d+\.\d+\+sha512\.[0-9a-f]{128}$/,
    );
  });

  it('installs, and leaves standard output to the script', () => {
    const settings = read('pnpm-workspace.yaml');
    expect(settings).toMatch(/^verifyDepsBeforeRun: install$/m);
    expect(settings).toMatch(/^useStderr: true$/m);
  });

  it('needs no install script of any package, which many machines forbid', () => {
    const allowed = /^allowBuilds:\n(( .*\n)+)/m.exec(read('pnpm-workspace.yaml'))?.[1];
    expect(allowed).toMatch(/^( .*: false\n)+$/);
    expect(read('pnpm-lock.yaml')).not.toMatch(/^ {2}node@/m);
  });
});

describe('without the tools', () => {
  const clone = mkdtempSync(join(tmpdir(), 'smalti clone '));
  const scripts = join(clone, 'tooling', 'repo-scripts', 'src');
  mkdirSync(scripts, { recursive: true });
  copyFileSync(join(root, 'tooling/repo-scripts/src/run.js'), join(scripts, 'run.js'));
  const start = (path: string, ...flags: string[]) =>
    spawnSync(process.execPath, [...flags, join(scripts, 'run.js'), 'test'], {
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

  it('an older Node.js is refused', () => {
    const older = "Object.defineProperty(process.versions, 'node', { value: '24.21.0' })";
    const { stderr, status } = start('', `--import=data:text/javascript,${older}`);
    expect([status, stderr]).toEqual([1, expect.stringMatching(/^this needs Node.js 26 or newer, but /)]);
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
