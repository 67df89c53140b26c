/**
 * Runs the web server and three nodes on this machine, and restarts a node that dies, as Kubernetes or
 * systemd would.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { createApp } from './app.ts';

const HOST = '127.0.0.1';
const RESTART_MS = 2_000;
/**
 * The page has this port. The nodes serve clients on the next three, and reach each other on the three after
 * those.
 */
const port = Number(process.env.PORT ?? 3100);
const nodes = [1, 2, 3].map((n) => ({ n, http: `${HOST}:${port + n}`, listen: `${HOST}:${port + 3 + n}` }));
const createSecret = () => randomBytes(16).toString('hex');
const secrets = { CLUSTER_KEY: createSecret(), TICKET_KEY: createSecret(), PASSWORD: createSecret() };

for (let offset = 0; offset < 7; offset++) await exitIfTaken(port + offset);
const urls = nodes.map(({ http }) => `ws://${http}`);
const server = (await createApp(urls, secrets.TICKET_KEY)).listen(port, HOST);
await once(server, 'listening');

const stopping = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stopping.abort());
const data = mkdtempSync(join(tmpdir(), 'smalti-seats-'));
console.log(`Book seats at http://${HOST}:${port}`);
console.log(`The dashboard is at http://${HOST}:${port + 1} (user default, password ${secrets.PASSWORD})`);
console.log(`Ctrl-C stops the nodes, and deletes ${data}`);

await Promise.all(nodes.map(superviseNode));
server.close().closeAllConnections();
rmSync(data, { recursive: true });

async function exitIfTaken(wanted: number): Promise<void> {
  const probe = createServer();
  try {
    await once(probe.listen(wanted, HOST), 'listening');
    await once(probe.close(), 'close');
  } catch (error) {
    console.error(`Cannot use port ${wanted} (${(error as Error).message}).`);
    console.error('Set PORT to the first of seven free ports.');
    process.exit(1);
  }
}

async function superviseNode({ n, http, listen }: (typeof nodes)[number]): Promise<void> {
  const { signal } = stopping;
  const env = {
    ...process.env,
    ...secrets,
    DATA: join(data, `node-${n}`),
    LISTEN: listen,
    PEERS: nodes.map((node) => node.listen).join(','),
    HTTP: http,
    ALLOWED_ORIGINS: `http://${HOST}:${port},http://localhost:${port}`,
  };
  while (!signal.aborted) {
    const node = spawn(process.execPath, [join(import.meta.dirname, 'node.ts')], { env, signal });
    for (const input of [node.stdout, node.stderr])
      createInterface({ input }).on('line', (line) => console.log(`node ${n}: ${line}`));
    await new Promise((resolve) => node.on('error', () => {}).on('close', resolve));
    console.log(`node ${n}: exited with ${node.signalCode ?? node.exitCode}`);
    await setTimeout(RESTART_MS, undefined, { signal }).catch(() => {});
  }
}
