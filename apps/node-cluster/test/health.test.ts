import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

/** Starts a server that answers every request with `status`, and returns its port. */
async function serve(status: number): Promise<number> {
  const server = createServer((_, response) => response.writeHead(status).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

it.each([
  { node: 200, proxy: 502, exitCode: 0 },
  { node: 503, proxy: 200, exitCode: 1 },
])(
  'the health check believes a node that answers $node, and not an HTTP proxy',
  async ({ node, proxy, exitCode }) => {
    const url = `http://127.0.0.1:${await serve(proxy)}`;
    const env = { NODE_USE_ENV_PROXY: '1', HTTP_PROXY: url, HTTPS_PROXY: url };
    const args = [join(import.meta.dirname, '../deploy/health.mjs'), String(await serve(node))];
    expect(await once(spawn(process.execPath, args, { env, stdio: 'ignore' }), 'exit')).toEqual([
      exitCode,
      null,
    ]);
  },
);
