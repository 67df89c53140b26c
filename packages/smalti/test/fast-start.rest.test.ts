import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';

const COMMAND = join(import.meta.dirname, '../bin/smalti.js');
const LOG_THREADS = `--import=data:text/javascript,process.on('worker', () => console.log('new thread'))`;
let folder: string;
let cache: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-fast-start-'));
  cache = join(folder, '.cache');
  mkdirSync(cache, 0o700);
  writeFileSync(join(folder, 'key'), 'k'.repeat(32), { mode: 0o600 });
});
afterEach(() => rmSync(folder, { recursive: true }));

const cachedFiles = () =>
  readdirSync(cache, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());

describe('the command', needs('linux'), () => {
  function launch(args: readonly string[], options: readonly string[] = []) {
    const child = spawn(process.execPath, [...options, LOG_THREADS, COMMAND, ...args], {
      cwd: folder,
      env: { HOME: folder },
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].on('data', (text) => (output[name] += text));
    const ended = once(child, 'close').then(([code]) => ({
      code,
      threads: output.stdout.split('new thread').length - 1,
      stderr: output.stderr,
    }));
    return { child, output, ended };
  }

  it('starts the threads of a node before it reads the flags', async () => {
    expect(await launch(['node', '--help']).ended).toEqual({ code: 0, threads: 2, stderr: '' });
  });

  it('gives these threads to the stores, and writes the cache of a node that is then killed', async () => {
    const flags = `--id n1 --bootstrap --listen ${await freeAddress()} --resp 0 --http 0 --data data --key-file key`;
    const { child, output, ended } = launch(['node', ...flags.split(' ')]);
    await until('the node is online', () => output.stderr.includes('"msg":"online"'));
    child.kill('SIGKILL');
    expect(await ended).toMatchObject({ threads: 2 });
    expect(cachedFiles()).not.toEqual([]);
  });

  it('keeps no copy of a config module', async () => {
    writeFileSync(join(folder, 'config.mjs'), "export default { unknown: 'a secret' };");
    expect(await launch(['node', '--config=config.mjs']).ended).toMatchObject({ code: 2 });
    expect(readdirSync(cache)).toEqual([]);
  });

  it.each([
    ['another command', ['status', '--help'], []],
    ['the permission model', ['node', '--help'], ['--permission', '--allow-fs-read=*', '--allow-fs-write=*']],
  ])('has neither threads nor a cache with %s', async (_, args, options) => {
    expect(await launch(args, options).ended).toEqual({ code: 0, threads: 0, stderr: '' });
    expect(readdirSync(cache)).toEqual([]);
  });
});
