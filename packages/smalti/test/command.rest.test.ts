import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const run = promisify(execFile);
const folder = join(import.meta.dirname, '..');

it('the package includes the command', async () => {
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const { stdout } = await run(process.execPath, [join(folder, 'bin/smalti.js'), '--version']);
  expect(stdout).toBe(`${version}\n`);
});

const LOADED = `
import { registerHooks } from 'node:module';
const loaded = [];
registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) });
await import('smalti');
console.log(JSON.stringify(loaded));
`;

it('programs load neither the command nor servers that they do not open', async () => {
  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', LOADED], { cwd: folder });
  const loaded: readonly string[] = JSON.parse(stdout);
  expect(loaded.some((url) => /\/raft\/(dist|src)\//.test(url))).toBe(true);
  const heavy = /\/(hono|commander|pino)\/|\/(server|cli)\/(dist|src)\//;
  expect(loaded.filter((url) => heavy.test(url))).toEqual([]);
});
