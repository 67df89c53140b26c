import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { describe, expect, it, onTestFinished } from 'vitest';

const MAIN = join(import.meta.dirname, '../dist/main.js');
const POLL = { timeout: 20_000 };

/**
 * Starts a node, and returns while it is blocked reading its config file from a pipe, before it has set up
 * anything.
 */
async function startBlocked(env: Readonly<Record<string, string>> = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'smalti-signals-'));
  writeFileSync(join(cwd, 'key'), 'k'.repeat(32), { mode: 0o600 });
  execFileSync('mkfifo', ['config'], { cwd });
  const child = spawn(process.execPath, [MAIN, 'node', '--config', 'config'], { cwd, env });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await closed;
    rmSync(cwd, { recursive: true });
  });
  let log = '';
  child.stderr.on('data', (text) => {
    log += text;
  });
  const pipe = await open(join(cwd, 'config'), 'w');
  const config = {
    id: 'n1',
    bootstrap: true,
    listen: await freePort(),
    resp: 0,
    http: 0,
    data: 'data',
    'key-file': 'key',
  };
  const resume = () => pipe.writeFile(JSON.stringify(config)).finally(() => pipe.close());
  return { child, closed, resume, log: () => log };
}

describe.skipIf(process.platform === 'win32')('a node process', () => {
  it('survives SIGHUP while it starts and while it runs', async () => {
    const { child, closed, resume, log } = await startBlocked();
    const reloads = () => log().match(/SIGHUP: nothing to reload/g)?.length;
    child.kill('SIGHUP');
    await resume();
    await expect.poll(reloads, POLL).toBe(1);
    child.kill('SIGHUP');
    await expect.poll(reloads, POLL).toBe(2);
    child.kill('SIGTERM');
    expect(await closed).toEqual([0, null]);
  });

  it('stops gracefully on a SIGTERM that arrives while it starts', async () => {
    const { child, closed, resume, log } = await startBlocked();
    child.kill('SIGTERM');
    await resume();
    expect(await closed).toEqual([0, null]);
    expect(log()).toContain('"because":"SIGTERM"');
  });

  it('exits with a usage error if SMALTI_PASSWORD is empty', async () => {
    const { closed, resume, log } = await startBlocked({ SMALTI_PASSWORD: '' });
    await resume();
    expect(await closed).toEqual([2, null]);
    expect(log()).toMatch(/^smalti: BAD_OPTION SMALTI_PASSWORD: is empty/);
  });
});
