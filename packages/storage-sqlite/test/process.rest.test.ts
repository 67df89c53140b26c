import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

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

it('names the remedy if node:sqlite is missing', () => {
  const { stdout } = run('--no-experimental-sqlite');
  expect(stdout).toContain('use a build that includes it, without --no-experimental-sqlite');
});
