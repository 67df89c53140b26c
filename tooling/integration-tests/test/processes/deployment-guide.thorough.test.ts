import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { freePort, freePorts } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { connectSmalti } from 'smalti/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { LocalPods, POD_PASSWORD } from '../../processes/deploy/local-pods.ts';
import { statefulSet } from '../../processes/deploy/manifests.ts';
import { DnsServer } from '../../processes/dns-server.ts';
import { runToEnd } from '../../processes/program.ts';
import { SmaltiProgram, withPrograms } from '../../processes/smalti-programs.ts';

const ROOT = resolve(import.meta.dirname, '../../../..');
const SECRETS = { SMALTI_KEY: 'a group key for this test', SMALTI_TOKEN: 'the-admin-token-of-this-test' };
const home = mkdtempSync(join(tmpdir(), 'smalti-deployment-'));
mkdirSync(join(home, 'node_modules'));
symlinkSync(join(ROOT, 'packages/smalti'), join(home, 'node_modules/smalti'));
const children: ChildProcess[] = [];
const dns = new DnsServer(await freePort());

afterAll(async () => {
  for (const child of children) child.kill('SIGKILL');
  await dns.stop();
  rmSync(home, { recursive: true, force: true, maxRetries: 5 });
});

/** Returns a program under this heading of docs/operating/deployment.md. */
function example(heading: string, index = 0): string {
  const [, section = ''] = readFileSync(join(ROOT, 'docs/operating/deployment.md'), 'utf8').split(
    `\n## ${heading}\n`,
  );
  return [...section.matchAll(/```js\n(.*?)```/gs)][index]?.[1] ?? '';
}

function run(program: string, env: Record<string, string>) {
  const file = join(home, `${children.length}.mjs`);
  writeFileSync(file, program);
  const child = spawn(process.execPath, [file], {
    env: { ...process.env, ...SECRETS, ...env },
    stdio: 'pipe',
  });
  children.push(child);
  let errors = '';
  child.stderr.on('data', (text) => {
    errors += text;
    process.stderr.write(text);
  });
  const exited = once(child, 'close').then(([code]) => code);
  return Object.assign(new SmaltiProgram('', child), { exited, errors: () => errors });
}

it('one process keeps its data across a restart', async () => {
  for (const starts of ['1', '2']) {
    const program = run(example('One process'), { DATA: join(home, 'one') });
    expect([await program.readLine(), await program.exited]).toEqual([starts, 0]);
  }
});

it('the workers of node:cluster are clients of the primary', async () => {
  const env = { DATA: join(home, 'primary'), HTTP: `127.0.0.1:${await freePort()}` };
  const program = run(example('Worker processes'), env);
  expect([await program.readLine(), await program.exited]).toEqual(['2', 0]);
});

it('three members get ready, and exit on SIGTERM', async () => {
  await withPrograms(example('Three VMs'), 3, async (programs) => {
    expect(await Promise.all(programs.map((each) => each.readLine()))).toEqual(['ready', 'ready', 'ready']);
    for (const each of programs) each.signal('SIGTERM');
    expect(await Promise.all(programs.map((each) => each.end()))).toEqual([0, 0, 0]);
  });
});

describe('a member in a Worker', () => {
  /** The page's main program, followed by a loop that evaluates each line of its input. */
  const main = `${example('A member in a Worker', 1)}
    import { createInterface } from 'node:readline';
    for await (const line of createInterface({ input: process.stdin })) console.log(JSON.stringify((await eval(line)) ?? null));`;
  /** The page's worker, after a listener through which a test removes another member. */
  const member = `new BroadcastChannel('remove').unref().onmessage = ({ data }) => member.group.members.remove(data);
    ${example('A member in a Worker')}`;
  beforeAll(() => writeFileSync(join(home, 'member.mjs'), member));

  function startApplication(env: { DATA: string; LISTEN: string; PEERS: string }) {
    const program = run(main, env);
    async function evaluate(code: string) {
      program.writeLine(code);
      return JSON.parse(await program.readLine());
    }
    const status = (): Promise<{ id: string; role: string; term: number; members: { role: string }[] }> =>
      evaluate(
        `fetch('http://' + address + '/status', { headers: { authorization: 'Bearer ' + password } }).then((reply) => reply.json())`,
      );
    onTestFinished(() => program.signal('SIGKILL'));
    return Object.assign(program, { env, evaluate, status });
  }

  async function startGroup() {
    const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const all = addresses.map((LISTEN, i) =>
      startApplication({
        DATA: mkdtempSync(join(home, 'worker-')),
        LISTEN,
        PEERS: addresses.toSpliced(i, 1).join(' '),
      }),
    );
    for (const each of all) expect(await each.readLine()).toBe('ready');
    return until('one of three voters leads', async () => {
      const index = (await Promise.all(all.map((each) => each.status()))).findIndex(
        ({ role, members }) =>
          role === 'leader' && members.filter((each) => each.role === 'voter').length === 3,
      );
      const [leader, follower] = [all[index], all.at(index - 1)];
      return leader && follower && { leader, follower };
    });
  }

  it('keeps leading and serving while its main thread is blocked', async () => {
    const { leader, follower } = await startGroup();
    const { term } = await leader.status();
    // The main thread stays in a synchronous read until the test writes to the FIFO.
    const fifo = join(home, 'unblock');
    execFileSync('mkfifo', [fifo]);
    const unblocked = leader.evaluate(`process.getBuiltinModule('fs').readFileSync('${fifo}', 'utf8')`);
    const writer = await open(fifo, 'w');
    // Five seconds are more than twice the longest election timeout.
    let count = 0;
    for (const endAt = performance.now() + 5_000; performance.now() < endAt; count++)
      await follower.evaluate(`smalti.cell('count').increment()`);
    await writer.write('unblocked');
    await writer.close();
    expect(await unblocked).toBe('unblocked');
    expect(await leader.evaluate(`smalti.cell('count').get()`)).toBe(count);
    expect(await leader.status()).toMatchObject({ role: 'leader', term });
  });

  it('releases its locks and exits on SIGTERM, and starts again', async () => {
    const { leader, follower } = await startGroup();
    const releaseOnClose = `held?.signal.addEventListener('abort', () => held.release())`;
    const tryLock = `smalti.lock('report', { ttlMs: 600_000 }).tryAcquire().then((held) => (${releaseOnClose}, Boolean(held)))`;
    expect([await leader.evaluate(tryLock), await follower.evaluate(tryLock)]).toEqual([true, false]);
    leader.signal('SIGTERM');
    expect(await leader.end()).toBe(0);
    expect(await follower.evaluate(tryLock)).toBe(true);
    const restarted = startApplication(leader.env);
    expect([await restarted.readLine(), await restarted.evaluate(tryLock)]).toEqual(['ready', false]);
  });

  it('ends its process with the reason if it cannot start, or fails later', async () => {
    const { leader, follower } = await startGroup();
    for (const [change, code] of [
      [{ LISTEN: 'no address' }, 'BAD_OPTION'],
      [{ DATA: join(home, 'unused') }, 'ADDRESS_IN_USE'],
      [{ LISTEN: `127.0.0.1:${await freePort()}` }, 'STORAGE_FOREIGN'],
    ] as const) {
      const refused = startApplication({ ...follower.env, ...change });
      expect([await refused.readLine(), await refused.exited]).toEqual(['ended', 1]);
      expect(refused.errors()).toContain(`code: '${code}'`);
    }

    const { id } = await follower.status();
    await leader.evaluate(`new BroadcastChannel('remove').postMessage('${id}')`);
    expect(await follower.exited).toBe(1);
    expect(follower.errors()).toContain(`code: 'REMOVED'`);
  });
});

it(
  'the pods of the StatefulSet form a cluster, and a client writes through a rolling update',
  needs('namespaces', 'dnsmasq'),
  async () => {
    const ids = ['smalti-0', 'smalti-1', 'smalti-2'];
    const secrets = { 'group.key': 'k'.repeat(64), 'admin.token': 't'.repeat(64) };
    await using pods = new LocalPods(statefulSet(), 2 * ids.length, secrets);
    for (const id of ids) {
      pods.start(id);
      await pods.until(id, 'livenessProbe');
    }
    for (const id of ids) await pods.until(id, 'readinessProbe');
    // The client knows the addresses of all current and future pods, which stand in for the single address of
    // a Kubernetes service.
    await using smalti = await connectSmalti(
      pods.addresses.map((address) => `${address}:8001`),
      { password: POD_PASSWORD },
    );
    const counter = smalti.cell<number>('counter');
    expect(await counter.increment()).toMatchObject({ value: 1 });

    let [written, isRolling] = [1, true];
    const writes = (async () => {
      while (isRolling) expect(await counter.increment()).toMatchObject({ value: ++written });
    })();
    const roll = async (): Promise<void> => {
      for (const id of ids.toReversed()) {
        expect(await pods.stop(id)).toBe(0);
        pods.start(id);
        await pods.until(id, 'readinessProbe');
      }
      isRolling = false;
    };
    await Promise.all([roll(), writes]);
    expect(await counter.get()).toBe(written);
  },
);

it('a serverless function puts a job', async () => {
  const [HTTP, SMALTI_PASSWORD] = [`127.0.0.1:${await freePort()}`, 'a password for this test'];
  const worker = `import { openSmalti } from 'smalti';
    const smalti = await openSmalti({ inMemory: true, http: process.env.HTTP, password: process.env.SMALTI_PASSWORD });
    console.log('ready');
    console.log((await smalti.queue('mails').take()).value.to);`;
  const node = run(worker, { HTTP, SMALTI_PASSWORD });
  await node.readLine();
  const call = `${example('Serverless functions')}\nawait handler({ to: 'ada' });`;
  expect(await run(call, { SMALTI_URLS: `ws://${HTTP}`, SMALTI_PASSWORD }).exited).toBe(0);
  expect(await node.readLine()).toBe('ada');
});

it(
  'ephemeral members form a cluster, and a removed one joins again with its old directory',
  needs('dnsmasq'),
  async () => {
    const service = '_smalti._tcp.app.test';
    const PASSWORD = 'a password for this test';
    const statusOf = (replica: number) =>
      fetch(`http://${httpOf(replica)}/status?digest=none`, {
        headers: { authorization: `Bearer ${PASSWORD}` },
      });
    const ports = await freePorts(8);
    const httpOf = (replica: number): string => `127.0.0.1:${ports[4 + replica]}`;
    const start = (replica: number) =>
      run(example('Autoscaled containers'), {
        DATA: join(home, `replica-${replica}`),
        LISTEN: `127.0.0.1:${ports[replica]}`,
        HTTP: httpOf(replica),
        DISCOVER: `dns://127.0.0.1:${dns.port}/${service}`,
        SMALTI_PASSWORD: PASSWORD,
      });
    const members = async (): Promise<number> => JSON.parse(await (await statusOf(1)).text()).members.length;
    await dns.servePorts(service, ports.slice(0, 3));
    const first = [0, 1, 2].map(start);
    for (const i of [0, 1, 2])
      await until('a replica listens', async () => (await statusOf(i)).status === 200);
    const init = await runToEnd(['init', '--http', httpOf(0)], { log: join(home, 'init.log'), env: SECRETS });
    expect(init.code, init.output).toBe(0);
    expect((await Promise.all(first.map((each) => each.readLine()))).sort()).toEqual(['1', '2', '3']);

    first[0]?.signal('SIGKILL');
    await dns.servePorts(service, ports.slice(0, 4));
    expect(await start(3).readLine()).toBe('4');
    await until('the killed replica is removed', async () => (await members()) === 3, 60_000);
    expect(await start(0).readLine()).toBe('5');
    expect(await members()).toBe(4);
  },
);
