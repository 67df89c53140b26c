import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodePlatform } from '@smalti/platform-node';
import { afterAll, expect, it } from 'vitest';
import { openSqlite } from '../src/index.ts';
import { awaitCallback, NODE, open } from './writing.ts';

const PROGRAM = join(import.meta.dirname, 'program.ts');

const folder = mkdtempSync(join(tmpdir(), 'smalti-sqlite-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Runs the test program, and returns its output, including any warnings from Node.js. */
function run(...flags: string[]): { stdout: string; stderr: string } {
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, PROGRAM, join(folder, 'log.db')], {
    encoding: 'utf8',
  });
  return { stdout: stdout.trim(), stderr };
}

it('continues in a second process on the same file, without a warning', () => {
  expect(run()).toEqual({ stdout: '3', stderr: '' });
  expect(run()).toEqual({ stdout: '6', stderr: '' });
});

it('refuses a second process after the first has copied the database', async () => {
  const store = await open(join(folder, 'log.db'));
  cpSync(join(folder, 'log.db'), join(folder, 'copy.db'));
  expect(run().stdout).toContain(`process ${process.pid} on`);
  await awaitCallback<void>((done) => store.close(done));
  expect(run().stdout).toMatch(/^\d+$/);
}, 30_000);

it("adds no lock in a node's directory", async () => {
  const directory = join(folder, 'data');
  const store = await openSqlite({
    ...nodePlatform(),
    directory,
    file: join(directory, 'log.db'),
    node: NODE,
  });
  await awaitCallback<void>((done) => store.close(done));
  expect(readdirSync(directory)).toEqual(['log.db', 'log.db-reserve']);
});

it('names the remedy if node:sqlite is missing', () => {
  const { stdout } = run('--no-experimental-sqlite');
  expect(stdout).toContain('use a build that includes it, without --no-experimental-sqlite');
});
