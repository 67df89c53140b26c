import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { describe, expect, it, onTestFinished } from 'vitest';

const ROOT = join(import.meta.dirname, '../../../..');
const SCRIPTS = ['packages/smalti/bin/smalti.js', 'apps/node-cluster/bin/smalti.js'];

/**
 * Makes a program process 1, as in a container. Where that is not permitted, an unhandled signal shows in the
 * exit status instead.
 */
const UNSHARE = ['unshare', '--map-root-user', '--pid', '--fork', '--kill-child'];
const AS_PROCESS_1 = spawnSync('unshare', [...UNSHARE.slice(1), 'true']).status === 0 ? UNSHARE : [];

const SEND = "console.error('signal sent'); process.kill(process.pid, process.env.SIGNAL);";

/**
 * A preloaded module that sends `SIGNAL` to its own process when the first large module has been read, before
 * it is compiled.
 */
const SIGNAL_WHILE_LOADING = `
import { registerHooks } from 'node:module';
let isSent = false;
registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    if (isSent || !(loaded.source?.length > 100_000)) return loaded;
    isSent = true;
    ${SEND}
    return loaded;
  },
});`;

/** A configuration module that sends `SIGNAL` to its own process, and never finishes loading. */
const SIGNAL_FROM_CONFIG = `
${SEND}
await new Promise(() => setInterval(() => {}, 60_000));`;

/**
 * Starts a node, and resolves with its exit status, or with 'reloaded' or 'running' as soon as its log shows
 * that.
 */
async function startNode(script: string, signal: string, from: 'loader' | 'config'): Promise<unknown> {
  const cwd = mkdtempSync(join(tmpdir(), 'smalti-signals-'));
  writeFileSync(join(cwd, 'key'), 'k'.repeat(32), { mode: 0o600 });
  writeFileSync(join(cwd, 'signal.mjs'), from === 'loader' ? SIGNAL_WHILE_LOADING : SIGNAL_FROM_CONFIG);
  const [program = '', ...args] = [
    ...AS_PROCESS_1,
    process.execPath,
    ...(from === 'loader' ? ['--import=./signal.mjs'] : []),
    join(ROOT, script),
    ...`node --id=n1 --bootstrap --listen=${await freePort()} --resp=0 --http=0 --data=data --key-file=key`.split(
      ' ',
    ),
    ...(from === 'config' ? ['--config=signal.mjs'] : []),
  ];
  const child = spawn(program, args, { cwd, env: { PATH: process.env.PATH, SIGNAL: signal } });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await closed;
    rmSync(cwd, { recursive: true });
  });
  let log = '';
  const logged = new Promise((resolve) =>
    child.stderr.on('data', (text) => {
      log += text;
      if (log.includes('SIGHUP: nothing to reload')) resolve('reloaded');
      else if (signal !== 'SIGHUP' && log.includes('"msg":"online"')) resolve('running');
    }),
  );
  const result = await Promise.race([closed, logged]);
  expect(log).toContain('signal sent');
  return result;
}

describe.skipIf(process.platform === 'win32').each(SCRIPTS)('a node that %s starts', (script) => {
  it('exits on a SIGTERM that arrives while its program loads', async () => {
    expect(await startNode(script, 'SIGTERM', 'loader')).toEqual([0, null]);
  });

  it('reloads after a SIGHUP that arrives while its program loads', async () => {
    expect(await startNode(script, 'SIGHUP', 'loader')).toBe('reloaded');
  });

  it('exits on a SIGINT that arrives while its configuration module loads', async () => {
    expect(await startNode(script, 'SIGINT', 'config')).toEqual([0, null]);
  });
});
