import { execFile } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { Namespaces } from '../../processes/namespaces.ts';
import { PROGRAM } from '../../processes/program.ts';

const PASSWORD = 'a long pässword: 50 %/@ more';
const LOGIN = `default:${encodeURIComponent(PASSWORD)}`;

let directory: string;
let file: string;
let cluster: Cluster;
let node: ClusterNode;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-passwords-'));
  file = join(directory, 'password');
  // Write the file as Windows editors do, with a byte order mark and CRLF.
  writeFileSync(file, `\ufeff${PASSWORD}\r\n`);
  cluster = await Cluster.start({ nodes: 1, flags: ['--password-file', file] });
  [node] = cluster.nodes as [ClusterNode];
}, 30_000);

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true, force: true });
});

interface ProgramResult {
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program and returns its result, even if the program fails. */
async function run(name: string, ...args: readonly string[]): Promise<ProgramResult> {
  return await promisify(execFile)(name, args).catch((error: ProgramResult) => error);
}

const cli = async (...args: readonly string[]): Promise<string> => {
  const { stdout, stderr } = await run('redis-cli', '-p', String(node.location.ports.resp), ...args);
  return (stdout + stderr).trim();
};

describe('a node with a password', () => {
  it(
    'authenticates redis-cli by its option and by a URL, and refuses it without a password',
    needs('redisTools'),
    async () => {
      expect(await cli('--no-auth-warning', '-a', PASSWORD, 'set', 'a', '1')).toBe('OK');
      expect(await cli('--no-auth-warning', '-3', '--user', 'default', '--pass', PASSWORD, 'get', 'a')).toBe(
        '1',
      );
      const { stdout } = await run(
        'redis-cli',
        '--no-auth-warning',
        '-u',
        `redis://${LOGIN}@${node.resp}`,
        'get',
        'a',
      );
      expect(stdout.trim()).toBe('1');
      expect(await cli('get', 'a')).toBe('NOAUTH Authentication required.');
      expect(await cli('--no-auth-warning', '-a', 'wrong', 'get', 'a')).toMatch(
        /^NOAUTH Authentication required\.\s+AUTH failed: WRONGPASS /,
      );
    },
  );

  it.each([2, 3] as const)('authenticates ioredis, RESP%i', async (protocol) => {
    const clients = [
      new Redis(`redis://${LOGIN}@${node.resp}`, { protocol }),
      new Redis({ host: node.location.host, port: node.location.ports.resp, password: PASSWORD, protocol }),
    ];
    try {
      for (const client of clients) expect(await client.incr('ioredis')).toBeGreaterThan(0);
    } finally {
      for (const client of clients) client.disconnect();
    }
  });

  it.each([2, 3] as const)('authenticates node-redis, RESP%i, which recognizes the errors', async (RESP) => {
    for (const options of [
      { url: `redis://${LOGIN}@${node.resp}` },
      { url: `redis://${node.resp}`, password: PASSWORD },
    ]) {
      const client = createClient({ ...options, RESP });
      client.on('error', () => {});
      await client.connect();
      expect(await client.incr('node-redis')).toBeGreaterThan(0);
      client.destroy();
    }
    const stranger = createClient({
      url: `redis://default:wrong@${node.resp}`,
      RESP,
      socket: { reconnectStrategy: false },
    });
    stranger.on('error', () => {});
    await expect(stranger.connect()).rejects.toThrow(/^WRONGPASS /);
  });

  it('authenticates HTTP clients as with curl --user, and the smalti command', async () => {
    const authorization = `Basic ${Buffer.from(`default:${PASSWORD}`).toString('base64')}`;
    const headers = { authorization };
    expect((await fetch(`http://${node.http}/kv/http`, { method: 'PUT', body: 'x', headers })).status).toBe(
      204,
    );
    expect((await fetch(`http://${node.http}/kv/http`)).status).toBe(401);
    const status = ['status', '--http', node.http];
    const known = await run(process.execPath, PROGRAM, ...status, '--password-file', file);
    expect(known.stdout).toMatch(/^n1 .* online$/m);
    const unknown = await run(process.execPath, PROGRAM, ...status);
    expect(unknown.stderr).toMatch(/^smalti: UNAUTHORIZED .*the password is missing/);
  });

  it(
    'changes its password without a restart, and keeps authenticated clients',
    needs('redisTools'),
    async () => {
      const before = new Redis(`redis://${LOGIN}@${node.resp}`);
      try {
        await before.ping();
        writeFileSync(`${file}.new`, 'another\n');
        renameSync(`${file}.new`, file);
        await until('the other one is known', async () => {
          return (await cli('--no-auth-warning', '-a', 'another', 'ping')) === 'PONG';
        });
        expect(await cli('--no-auth-warning', '-a', PASSWORD, 'ping')).toMatch(/WRONGPASS/);
        expect(await before.ping()).toBe('PONG');
      } finally {
        before.disconnect();
      }
    },
  );
});

/** Requires Linux and root. To a node in a namespace, this process is a remote machine. */
describe('a node without a password, reached from another machine', needs('namespaces', 'redisTools'), () => {
  let namespaces: Namespaces;
  let open: Cluster;
  let shut: Cluster;

  beforeAll(async () => {
    namespaces = new Namespaces(1);
    // Each node waits several seconds before it bootstraps.
    [open, shut] = await Promise.all([
      Cluster.start({ nodes: 1, namespaces }),
      Cluster.start({ nodes: 1, namespaces, flags: ['--protected-mode'] }),
    ]);
  }, 30_000);

  afterAll(async () => {
    for (const each of [open, shut]) await each?.[Symbol.asyncDispose]();
    namespaces?.[Symbol.dispose]();
  });

  it('serves it with --allow-anonymous, and reports that in its status', async () => {
    const [{ location, resp, http }] = open.nodes as [ClusterNode];
    const warning = `anyone who can reach --resp ${resp} or --http ${http} can read and change all data`;
    const status = await (await fetch(`http://${http}/status`)).json();
    expect(status).toMatchObject({ exposed: expect.stringContaining(warning) });
    const client = new Redis({ host: location.host, port: location.ports.resp });
    expect(await client.set('a', '1')).toBe('OK');
    client.disconnect();
  });

  it('refuses it in protected mode, with the reason', async () => {
    const [{ location, http, output }] = shut.nodes as [ClusterNode];
    expect(output).not.toContain('anyone who can reach');
    const { stdout, stderr } = await run(
      'redis-cli',
      '-h',
      location.host,
      '-p',
      `${location.ports.resp}`,
      'get',
      'a',
    );
    expect(stdout + stderr).toMatch(/DENIED this node runs in protected mode/);
    expect((await fetch(`http://${http}/kv/a`)).status).toBe(403);
  });
});
