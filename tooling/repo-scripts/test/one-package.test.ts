import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../src/turbo.ts';

it('the root becomes one package that can be imported, and has the command', () => {
  const run = (...args: readonly string[]) =>
    execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' }).trim();
  run('tooling/repo-scripts/src/one-package.js');
  const { bin, exports, version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  // Within a package its own name stands for what others import.
  const program = "import { openSmalti } from 'smalti'; console.log(typeof openSmalti);";
  expect(run('--input-type=module', '--eval', program)).toBe('function');
  expect(run(bin.smalti, '--version')).toBe(version);
  const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2023', '--types', 'node'];
  expect(run('node_modules/typescript/bin/tsc', ...options, exports['.'].import.types)).toBe('');
});
