import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeBase } from '@smalti/config/free-port';
import { expect, onTestFailed, onTestFinished } from 'vitest';

export const TIMEOUT_MS = 60_000;
export const REPLICAS = [1, 2, 3];

/** Runs the three replicas with these environment variables until the test ends. */
export async function startService(variables: Record<string, string>) {
  const [data, port] = [mkdtempSync(join(tmpdir(), 'smalti-web-service-')), (await freeBase(6)) + 1];
  const env = { ...process.env, DATA: data, PORT: String(port), ...variables };
  const service = spawn(process.execPath, [join(import.meta.dirname, '../../src/start.ts')], { env });
  const closed = once(service, 'close');
  let output = '';
  for (const stream of [service.stdout, service.stderr]) {
    stream.on('data', (chunk) => {
      output += chunk;
    });
  }
  async function stop(): Promise<void> {
    service.kill();
    await closed;
  }
  onTestFailed(() => console.log(output));
  onTestFinished(() => stop().then(() => rmSync(data, { recursive: true })));
  const request = (replica: number, path: string, cookie = '', form?: Record<string, string>) =>
    fetch(`http://127.0.0.1:${port + replica - 1}${path}`, {
      headers: { cookie, connection: 'close' },
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    });
  return {
    stop,
    /** Returns the regex capture groups of each match in the output. */
    matches: (pattern: string) =>
      [...output.matchAll(new RegExp(pattern, 'g'))].map((match) => match.slice(1)),
    request,
    /** Returns the cookie of a new session. */
    async logIn(replica: number, user: string): Promise<string> {
      const response = await request(replica, '/login', '', { user, password: `the password of ${user}` });
      expect(response.status, await response.text()).toBe(200);
      return response.headers.get('set-cookie')?.split(';')[0] ?? '';
    },
  };
}
