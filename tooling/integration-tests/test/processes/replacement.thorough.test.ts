import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePort, freePorts } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { afterAll, expect, it } from 'vitest';
import { DnsServer } from '../../processes/dns-server.ts';
import { http } from '../../processes/http.ts';
import { killAll, Program, runToEnd } from '../../processes/program.ts';

const SERVICE = '_smalti._tcp.app.test';
const REPLACEMENTS = 30;
const home = mkdtempSync(join(tmpdir(), 'smalti-replacement-'));
const env = { SMALTI_TOKEN: 'the-admin-token-of-this-test' };
const dns = new DnsServer(await freePort());
const replicas: { id: string; port: number; http: string; program: Program }[] = [];

afterAll(async () => {
  killAll();
  await dns.stop();
  rmSync(home, { recursive: true, force: true, maxRetries: 5 });
});

const publish = () =>
  dns.servePorts(
    SERVICE,
    replicas.map(({ port }) => port),
  );

async function start(): Promise<string> {
  const [port = 0, httpPort, resp] = await freePorts(3);
  const [id, address] = [`r${port}`, `127.0.0.1:${httpPort}`];
  const flags = `node --id ${id} --listen ${port} --http ${httpPort} --resp ${resp} --voters 3 --ephemeral --promote-after 500ms`;
  const places = [
    '--data',
    join(home, id),
    '--key-file',
    join(home, 'key'),
    '--discover',
    `dns://127.0.0.1:${dns.port}/${SERVICE}`,
  ];
  const program = new Program([...flags.split(' '), ...places], { log: join(home, `${id}.log`), env });
  replicas.push({ id, port, http: address, program });
  await publish();
  await until(`${id} is running`, async () => (await http(address, '/status?digest=none')).status === 200);
  return address;
}

async function stopOldest(signal: NodeJS.Signals): Promise<void> {
  const oldest = replicas.shift();
  oldest?.program.signal(signal);
  expect((await oldest?.program.ended)?.code).toBe(signal === 'SIGKILL' ? null : 0);
  await publish();
}

const ready = (address: string) =>
  until(`${address} is ready`, async () => (await http(address, '/readyz')).status === 200, 60_000);
const newest = (): string => replicas.at(-1)?.http ?? '';
const fetchStatus = async (
  address: string,
): Promise<{ cluster: string; members: { id: string; role: string }[] }> =>
  JSON.parse((await http(address, '/status?digest=none')).body);

async function runCli(...words: string[]): Promise<void> {
  const { code, output } = await runToEnd([...words, '--http', newest()], {
    log: join(home, 'cli.log'),
    env,
  });
  expect(code, output).toBe(0);
}

const onlyRunningVoters = () =>
  until('the members are the running replicas, and all vote', async () => {
    const members = (await fetchStatus(newest())).members.map(({ id, role }) => `${id} ${role}`);
    return (
      members.sort().join() ===
      replicas
        .map(({ id }) => `${id} voter`)
        .sort()
        .join()
    );
  });

it('replicas that find each other in DNS are replaced under load, and lose no write', {
  ...needs('dnsmasq'),
  timeout: 900_000,
}, async () => {
  writeFileSync(join(home, 'key'), 'a group key for this test\n', { mode: 0o600 });
  const first = [await start(), await start(), await start()];
  await runCli('init');
  await Promise.all(first.map(ready));
  const { cluster } = await fetchStatus(newest());
  const acknowledged: number[] = [];
  let isWriting = true;
  const load = (async () => {
    for (let n = 0; isWriting; n++) {
      const address = replicas[n % replicas.length]?.http ?? '';
      const answer = await http(address, `/kv/k${n}`, { method: 'PUT', body: String(n) }).catch(() => null);
      if (answer?.status === 204) acknowledged.push(n);
      await pause(10);
    }
  })();
  try {
    for (let step = 0; step < REPLACEMENTS; step++) {
      await ready(await start());
      expect((await fetchStatus(newest())).cluster).toBe(cluster);
      await stopOldest(step % 4 === 1 ? 'SIGKILL' : 'SIGTERM');
    }
    await onlyRunningVoters();
    await runCli('voters', '5');
    for (const _ of [4, 5]) await ready(await start());
    await onlyRunningVoters();
    await runCli('voters', '3');
    for (const _ of [5, 4]) await stopOldest('SIGTERM');
    await onlyRunningVoters();
  } finally {
    isWriting = false;
    await load;
  }
  expect(acknowledged.length).toBeGreaterThan(REPLACEMENTS);
  for (const n of acknowledged) expect((await http(newest(), `/kv/k${n}`)).body).toBe(String(n));
  for (const replica of replicas) expect((await fetchStatus(replica.http)).cluster).toBe(cluster);
});
