import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { FIRST, SECOND } from '@smalti/config/certificates';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { PROGRAM } from '../../processes/program.ts';
import { SteadyWrites } from '../../processes/steady-writes.ts';

const PASSWORD = 'a pässword';
const WRITES_PER_PHASE = 100;

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-tls-'));
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Writes or replaces a certificate and key as Kubernetes mounts a secret: by swapping a symlink. */
function mount(pair: { readonly cert: string; readonly key: string }, version: string): readonly string[] {
  const place = join(directory, version);
  mkdirSync(place);
  writeFileSync(join(place, 'tls.crt'), pair.cert);
  writeFileSync(join(place, 'tls.key'), pair.key);
  symlinkSync(version, join(directory, '..new'));
  renameSync(join(directory, '..new'), join(directory, '..data'));
  return [
    '--tls-cert-file',
    join(directory, '..data', 'tls.crt'),
    '--tls-key-file',
    join(directory, '..data', 'tls.key'),
  ];
}

/** Returns the identity in the certificate served at an address. */
async function servedIdentity(address: string): Promise<string> {
  const [host, port] = address.split(':');
  const socket = connect({ host: host ?? '', port: Number(port), rejectUnauthorized: false });
  await new Promise((resolve, reject) => socket.once('secureConnect', resolve).once('error', reject));
  const { subject } = socket.getPeerCertificate();
  socket.destroy();
  return String(subject.CN);
}

/** Runs a program and returns its output, even if the program fails. */
async function run(name: string, ...args: readonly string[]): Promise<string> {
  const failed = (error: { stdout: string; stderr: string }): typeof error => error;
  const { stdout, stderr } = await promisify(execFile)(name, args).catch(failed);
  return (stdout + stderr).trim();
}

describe('a node with TLS and a password', () => {
  let cluster: Cluster;
  let node: ClusterNode;
  let authority: string;

  beforeAll(async () => {
    authority = join(directory, 'authority.crt');
    writeFileSync(authority, FIRST.cert + SECOND.cert);
    const password = join(directory, 'password');
    writeFileSync(password, `${PASSWORD}\n`);
    cluster = await Cluster.plan({ nodes: 1, flags: [...mount(FIRST, '1'), '--password-file', password] });
    cluster.launch();
    [node] = cluster.nodes as [ClusterNode];
    await until('it leads', async () => (await status()).includes('online'));
  }, 30_000);

  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
  });

  const status = (): Promise<string> => {
    const how = ['--tls-ca-file', authority, '--password-file', join(directory, 'password')];
    return run(process.execPath, PROGRAM, 'status', '--http', node.http, ...how);
  };

  it('serves redis-cli, by its options and by a URL', needs('redisTools'), async () => {
    const how = ['--no-auth-warning', '--tls', '--cacert', authority];
    const port = ['-p', String(node.location.ports.resp)];
    expect(await run('redis-cli', ...port, ...how, '-a', PASSWORD, 'set', 'a', '1')).toBe('OK');
    const url = `rediss://default:${encodeURIComponent(PASSWORD)}@${node.resp}`;
    expect(await run('redis-cli', ...how, '-u', url, 'get', 'a')).toBe('1');
    expect(await run('redis-cli', ...port, 'get', 'a')).toMatch(/this port accepts only TLS connections/);
  });

  it('serves ioredis and node-redis by a URL', async () => {
    const url = `rediss://default:${encodeURIComponent(PASSWORD)}@${node.resp}`;
    const io = new Redis(url, { tls: { ca: FIRST.cert } });
    expect(await io.incr('ioredis')).toBe(1);
    io.disconnect();
    const redis = createClient({ url, socket: { tls: true, ca: FIRST.cert } });
    redis.on('error', () => {});
    await redis.connect();
    expect(await redis.incr('node-redis')).toBe(1);
    redis.destroy();
  });

  it('lets the smalti command explain what is wrong', async () => {
    const ask = (...how: string[]): Promise<string> =>
      run(process.execPath, PROGRAM, 'members', '--http', node.http, ...how);
    expect(await ask()).toMatch(/^smalti: TLS_REQUIRED .*--tls/);
    expect(await ask('--tls')).toMatch(/^smalti: UNREACHABLE .*SELF_SIGNED_CERT.*--tls-ca-file/);
    expect(await ask('--tls-ca-file', authority)).toMatch(/^smalti: UNAUTHORIZED .*password/);
  });

  it('reloads its certificate on all ports without a restart, and ignores an invalid one', async () => {
    const { resp, http, listen } = node;
    const all = async (): Promise<string[]> => Promise.all([resp, http, listen].map(servedIdentity));
    mount({ cert: SECOND.cert, key: FIRST.key }, 'odd');
    await until('it says so', () => Promise.resolve(node.output.includes('does not match the first')));
    expect(await all()).toEqual(Array(3).fill('smalti test'));
    mount(SECOND, '2');
    await until('it is shown', async () => (await servedIdentity(resp)) === 'smalti test 2');
    expect(await all()).toEqual(Array(3).fill('smalti test 2'));
    expect(await status()).toMatch(/online/);
  });
});

describe('a group that enables TLS', () => {
  it('keeps running while its nodes change one by one', {
    timeout: 120_000,
  }, async () => {
    await using cluster = await Cluster.start({ timing: FAST_ELECTIONS });
    await using load = new SteadyWrites(cluster);
    // Finally, the nodes may turn TLS off again.
    for (const flags of [[...mount(FIRST, 'group'), '--tls-optional'], []]) {
      for (const node of cluster.nodes) {
        expect(await node.stop()).toEqual({ code: 0, signal: null });
        node.launch(flags);
        await node.ready();
        await until('it is bonded with both', async () => (await node.status()).bonds.length === 2);
        await load.untilMore(WRITES_PER_PHASE);
      }
    }
    await load.stop();
    expect(load.failed).toEqual([]);
    for (const node of cluster.nodes) expect(await load.audit(node)).toEqual([]);
    await cluster.converge();
  });
});
