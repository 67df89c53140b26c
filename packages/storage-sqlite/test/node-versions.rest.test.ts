import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

const NODE_22 = join(import.meta.dirname, '../../../tooling/node-22/node_modules/.bin/node');
const PROGRAM = join(import.meta.dirname, 'program.ts');

const folder = mkdtempSync(join(tmpdir(), 'smalti-sqlite-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Runs the test program, and returns its output, including any warnings from Node.js. */
function run(node: string, ...flags: string[]): { stdout: string; stderr: string } {
  const { stdout, stderr } = spawnSync(node, [...flags, PROGRAM, join(folder, 'log.db')], {
    encoding: 'utf8',
  });
  return { stdout: stdout.trim(), stderr };
}

it('runs on the oldest Node.js and on the newest, on the same file, without a warning', () => {
  expect(run(NODE_22)).toEqual({ stdout: '3', stderr: '' });
  expect(run(process.execPath)).toEqual({ stdout: '6', stderr: '' });
});

it('names the required Node.js version if node:sqlite is missing', () => {
  const { stdout } = run(process.execPath, '--no-experimental-sqlite');
  expect(stdout).toContain('Node.js 22.13 or newer, but this is v');
});
