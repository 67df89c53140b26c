import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';

const MODULE = JSON.stringify(new URL('../../src/runtime/permissions.ts', import.meta.url));

it.each([
  ['--permission', null, 'with --allow-net'],
  ['--permission --allow-net', null, 'allowed'],
  ['--permission-audit', null, 'allowed'],
  ['--permission --permission-audit', null, 'allowed'],
  // Node.js disables fsync even during an audit.
  ['--permission-audit', '/data', 'without --permission and --permission-audit'],
])('a node with a port under %s, with the directory %s', (flags, logDirectory, expected) => {
  const program = `const { checkPermissions } = await import(${MODULE});
    try {
      checkPermissions(${JSON.stringify({ logDirectory, listens: true })});
      console.log('allowed');
    } catch (error) {
      console.log(error.message);
    }`;
  const env = { ...process.env, NODE_OPTIONS: `${flags} --allow-fs-read=* --conditions=@smalti/source` };
  const args = ['--no-warnings', '--input-type=module', '-e', program];
  expect(execFileSync(process.execPath, args, { env, encoding: 'utf8' })).toContain(expected);
});
