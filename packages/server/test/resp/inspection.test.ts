import { silentLogger } from '@smalti/core';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MAX_PUSHED_BYTES } from '../../src/resp/resp-connection.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

let group: FakeGroup;
let server: RespServer;
let port: number;
let admin: Redis;
let client: RawClient;
const warn = vi.fn();

beforeEach(async () => {
  group = new FakeGroup();
  server = new RespServer(fakeService(group), { ...silentLogger, warn });
  port = await server.listen('127.0.0.1:0');
  client = new RawClient(port);
  await client.ask('CLIENT SETNAME worker\r\n', '+OK\r\n');
  admin = new Redis({ host: '127.0.0.1', port, protocol: 2, retryStrategy: () => null });
  await admin.ping();
});

afterEach(async () => {
  admin.disconnect();
  client.socket.destroy();
  await server.close(10);
});

/** Returns the fields of `client`'s line in `CLIENT LIST`. */
async function listed(): Promise<Record<string, string>> {
  const line = String(await admin.call('CLIENT', 'LIST', 'ID', '1'));
  return Object.fromEntries(
    line
      .trim()
      .split(' ')
      .map((pair) => pair.split('=')),
  );
}

async function info(...sections: string[]): Promise<Record<string, string>> {
  const text = await admin.info(...sections);
  return Object.fromEntries([...text.matchAll(/^(\w+):(.*)$/gm)].map(([, name, value]) => [name, value]));
}

async function block(command: string): Promise<void> {
  client.send(`${command}\r\n`);
  await vi.waitFor(async () => expect(await listed()).toMatchObject({ flags: 'b' }));
}

describe('CLIENT', () => {
  it('LIST describes another connection', async () => {
    await client.ask(
      'CLIENT SETINFO lib-name mine\r\nSELECT 3\r\nMULTI\r\nGET a\r\n',
      '+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n',
    );
    expect(await listed()).toMatchObject({
      addr: `127.0.0.1:${client.socket.localPort}`,
      laddr: `127.0.0.1:${port}`,
      name: 'worker',
      flags: 'x',
      db: '3',
      multi: '1',
      cmd: 'get',
      'lib-name': 'mine',
    });
    expect(String(await admin.call('CLIENT', 'LIST')).match(/^id=\d+/gm)).toEqual(['id=1', 'id=2']);
    expect(await admin.call('CLIENT', 'INFO')).toMatch(/^id=2 .*\n$/);
  });

  it('LIST and INFO count subscriptions, and KILL can select subscribers', async () => {
    client.send('SUBSCRIBE a b\r\nPSUBSCRIBE c*\r\n');
    await vi.waitFor(async () =>
      expect(await listed()).toMatchObject({ flags: 'P', sub: '2', psub: '1', ssub: '0' }),
    );
    expect(await info('stats')).toMatchObject({ pubsub_channels: '2', pubsub_patterns: '1' });
    expect(await admin.call('CLIENT', 'KILL', 'TYPE', 'normal')).toBe(0);
    expect(await admin.call('CLIENT', 'KILL', 'TYPE', 'pubsub')).toBe(1);
  });

  it.each(['BLPOP q 0', 'BZPOPMIN q 0', 'XREAD BLOCK 0 STREAMS q $'])('UNBLOCK ends %s', async (command) => {
    await block(command);
    expect(await admin.call('CLIENT', 'UNBLOCK', 1)).toBe(1);
    expect(await client.take(5)).toBe('*-1\r\n');
    await block(command);
    expect(await admin.call('CLIENT', 'UNBLOCK', 1, 'ERROR')).toBe(1);
    const expected = '-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n+PONG\r\n';
    expect(await client.ask('PING\r\n', expected)).toBe(expected);
    expect(await admin.call('CLIENT', 'UNBLOCK', 1)).toBe(0);
  });

  it('UNBLOCK does not discard an element that is being popped', async () => {
    await admin.rpush('q', 'job');
    group.held = true;
    await block('BLPOP q 0');
    await admin.call('CLIENT', 'UNBLOCK', 1, 'ERROR');
    group.release();
    expect(await client.take(20)).toBe('*2\r\n$1\r\nq\r\n$3\r\njob\r\n');
  });

  it.each([
    ['ID', () => '1'],
    ['ADDR', () => `127.0.0.1:${client.socket.localPort}`],
    ['LADDR', () => `127.0.0.1:${port}`],
    ['TYPE', () => 'normal'],
    ['USER', () => 'default'],
  ])('KILL by %s closes the other connection, and spares the caller', async (filter, value) => {
    await block('BLPOP q 0');
    expect(await admin.call('CLIENT', 'KILL', filter, value())).toBe(1);
    await client.rest();
    await admin.rpush('q', 'job');
    expect(await admin.llen('q')).toBe(1);
  });

  it("KILL of the caller's own connection replies first", async () => {
    client.send(`CLIENT KILL 127.0.0.1:${client.socket.localPort}\r\nPING\r\n`);
    expect(await client.rest()).toBe('+OK\r\n');
  });
});

describe('INFO', () => {
  it('counts calls and errors until CONFIG RESETSTAT, which leaves the metrics alone', async () => {
    client.send('SET a x\r\nSET a\r\nINCR a\r\nLPUSH a 1\r\nNOPE\r\nQUIT\r\n');
    await client.rest();
    expect(await info('all')).toMatchObject({
      cmdstat_set: expect.stringMatching(
        /^calls=1,usec=\d+,usec_per_call=[\d.]+,rejected_calls=1,failed_calls=0$/,
      ),
      cmdstat_incr: expect.stringMatching(/^calls=1,.*rejected_calls=0,failed_calls=1$/),
      errorstat_ERR: 'count=3',
      errorstat_WRONGTYPE: 'count=1',
      total_error_replies: '4',
      total_connections_received: '2',
    });
    expect(await info()).not.toHaveProperty('cmdstat_set');
    await admin.config('RESETSTAT');
    const after = await info('everything');
    expect(after).toMatchObject({
      total_error_replies: '0',
      total_commands_processed: '1',
      total_net_output_bytes: '5',
    });
    expect(Object.keys(after).filter((name) => /^(cmd|error)stat_/.test(name))).toEqual(['cmdstat_config']);
    expect(server.counts.accepted).toBe(2);
  });

  it('counts a bounded number of error codes', () => {
    for (let code = 0; code < 1_000; code++) server.stats.recordError(`-E${code} failed\r\n`);
    expect([server.stats.errors.size, server.stats.errorReplies]).toEqual([128, 1_000]);
  });
});

describe('SLOWLOG', () => {
  const logged = async (): Promise<unknown[]> =>
    ((await admin.call('SLOWLOG', 'GET', -1)) as unknown[][]).map((entry) => entry[3]);

  it('keeps the newest commands, shortened and without passwords', async () => {
    await admin.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0, 'slowlog-max-len', 4);
    for (let at = 0; at < 10; at++) await admin.ping();
    await admin.set('k', 'v'.repeat(130));
    await admin.del(...Array.from({ length: 40 }, () => 'k'));
    await admin.call('auth', 'default', 'secret');
    await admin.call('config', 'set', 'requirepass', 'secret').catch(() => {});
    expect(await logged()).toEqual([
      ['config', 'set', 'requirepass', '(redacted)'],
      ['auth', '(redacted)', '(redacted)'],
      ['del', ...Array.from({ length: 30 }, () => 'k'), '... (10 more arguments)'],
      ['set', 'k', `${'v'.repeat(128)}... (2 more bytes)`],
    ]);
  });

  it('includes the wait for the commit, but not the wait of a blocking command', async () => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(1_000);
    try {
      group.held = true;
      client.send('SET a 1\r\n');
      await block('BLPOP q 0');
      now.mockReturnValue(1_250);
      group.release();
      await admin.rpush('q', 'job');
      await client.take(25);
      expect(await admin.call('SLOWLOG', 'GET')).toEqual([
        [0, expect.any(Number), 250_000, ['SET', 'a', '1'], `127.0.0.1:${client.socket.localPort}`, 'worker'],
      ]);
    } finally {
      now.mockRestore();
    }
  });
});

describe('MONITOR', () => {
  beforeEach(() => client.ask('MONITOR\r\n', '+OK\r\n'));

  it('shows the accepted commands of other clients without passwords, until RESET', async () => {
    const other = new RawClient(port);
    other.send(
      'AUTH default secret\r\nHELLO 2 AUTH default secret\r\nACL SETUSER a >secret\r\nCONFIG GET save\r\n',
    );
    other.send(
      `SELECT 2\r\n${request('SET', 'a "b"', '\r\n\xff')}${request('ECHO', 'x'.repeat(20_000))}QUIT\r\n`,
    );
    await other.rest();
    client.send('RESET\r\nQUIT\r\n');
    const lines = (await client.rest()).replace(/^\+\d+\.\d{6} \[(\d+) 127\.0\.0\.1:\d+\]/gm, '$1');
    expect(lines.replace(/x{16000,}/, 'x').split('\r\n')).toEqual([
      '0 "AUTH" "(redacted)" "(redacted)"',
      '0 "HELLO" "2" "AUTH" "(redacted)" "(redacted)"',
      '0 "SELECT" "2"',
      '2 "SET" "a \\"b\\"" "\\r\\n\\xff"',
      '2 "ECHO" "x... (3623 more bytes)"',
      '2 "QUIT"',
      '+RESET',
      '0 "RESET"',
      '+OK',
      '',
    ]);
  });

  it('disconnects a monitor that does not read, and keeps serving the others', async () => {
    client.socket.pause();
    const value = 'v'.repeat(16_000);
    const count = (2 * MAX_PUSHED_BYTES) / value.length;
    await Promise.all(Array.from({ length: count }, () => admin.exists(value)));
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('does not keep up'), expect.anything());
    expect(server.monitors.size).toBe(0);
  });
});

it.each([
  ['GEOADD k 1 1 a', 'geospatial'],
  ['pfadd k a', 'HyperLogLog'],
  ['FCALL f 0', 'functions'],
  ['ACL SETUSER a >secret', 'ACL users'],
])('%s is refused with the name of its feature', async (line, feature) => {
  const [name = '', ...args] = line.split(' ');
  await expect(admin.call(name, ...args)).rejects.toThrow(
    `ERR unknown command '${name}': Smalti does not support ${feature}`,
  );
});
