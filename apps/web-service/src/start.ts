/** Runs three replicas on this machine, and restarts one that dies, as Kubernetes or systemd would. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';

const RESTART_MS = 2_000;
const data = process.env.DATA ?? join(import.meta.dirname, '..', '.smalti');
/** The replicas serve HTTP on this port and the next two, and reach each other on the three after those. */
const firstPort = Number(process.env.PORT ?? 3001);
const addresses = [3, 4, 5].map((offset) => `127.0.0.1:${firstPort + offset}`);

const stopping = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stopping.abort());

await Promise.all(
  addresses.map(async (address, i) => {
    const env = {
      // These two secrets are only for demonstration. Generate real secrets with `openssl rand -hex 32`.
      CLUSTER_KEY: 'the cluster key of the example service',
      SESSION_SECRET: 'the session secret of the example service',
      ...process.env,
      DATA: join(data, `replica-${i + 1}`),
      LISTEN: address,
      PEERS: addresses.filter((other) => other !== address).join(','),
      HOST: '127.0.0.1',
      PORT: String(firstPort + i),
    };
    while (!stopping.signal.aborted) {
      const replica = spawn(process.execPath, [join(import.meta.dirname, 'replica.ts')], {
        env,
        signal: stopping.signal,
      });
      for (const input of [replica.stdout, replica.stderr])
        createInterface({ input }).on('line', (line) => console.log(`replica ${i + 1}: ${line}`));
      await new Promise((resolve) => replica.on('error', () => {}).on('close', resolve));
      console.log(`replica ${i + 1}: exited with ${replica.signalCode ?? replica.exitCode}`);
      await setTimeout(RESTART_MS, undefined, { signal: stopping.signal }).catch(() => {});
    }
  }),
);
