import { connect } from 'node:net';
import { SmaltiError, silentLogger } from '@smalti/core';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: RespServer;
let port: number;
let warnings: unknown[][];
let client: RawClient;

beforeEach(async () => {
  group = new FakeGroup();
  service = fakeService(group);
  warnings = [];
  const logger = { ...silentLogger, warn: (...output: unknown[]) => void warnings.push(output) };
  server = new RespServer(service, logger, {
    maxBulkBytes: 1_000_000,
    maxOutstanding: 100,
    maxConnections: 5,
  });
  port = await server.listen('127.0.0.1:0');
  client = new RawClient(port);
});

afterEach(async () => {
  client.socket.destroy();
  await server.close(10);
});

describe('RespServer', () => {
  it.each([
    ['PING', '+PONG\r\n'],
    ['PING "a b"', '$3\r\na b\r\n'],
    ['PING a b', "-ERR wrong number of arguments for 'ping' command\r\n"],
    ['ECHO hi', '$2\r\nhi\r\n'],
    ['ECHO', "-ERR wrong number of arguments for 'echo' command\r\n"],
    ['SELECT 0', '+OK\r\n'],
    ['SET a 1', '+OK\r\n'],
    ['SET a 1 NX', '+OK\r\n'],
    ['SET a 1 XX', '$-1\r\n'],
    ['SET a 1 NX XX', '-ERR syntax error\r\n'],
    ['SET a 1 GET', '$-1\r\n'],
    ['SET a 1 EX', '-ERR syntax error\r\n'],
    ['SET a 1 EX 1 KEEPTTL', '-ERR syntax error\r\n'],
    ['SET a 1 EX x', '-ERR value is not an integer or out of range\r\n'],
    ['SET a 1 EX 0', "-ERR invalid expire time in 'set' command\r\n"],
    ['SET a 1 PX 9223372036854775807', "-ERR invalid expire time in 'set' command\r\n"],
    ['SETNX a 1', ':1\r\n'],
    ['MGET a b', '*2\r\n$-1\r\n$-1\r\n'],
    ['MSET a 1 b 2', '+OK\r\n'],
    ['MSET a 1 b', "-ERR wrong number of arguments for 'mset' command\r\n"],
    ['INCRBY n 9223372036854775807', ':9223372036854775807\r\n'],
    ['INCRBY n x', '-ERR value is not an integer or out of range\r\n'],
    ['DECRBY n 5', ':-5\r\n'],
    ['DECRBY n -9223372036854775808', '-ERR decrement would overflow\r\n'],
    ['APPEND a xyz', ':3\r\n'],
    ['STRLEN a', ':0\r\n'],
    ['EXPIRE a 10', ':0\r\n'],
    ['EXPIRE a x', '-ERR value is not an integer or out of range\r\n'],
    ['EXPIRE a 10 FOO', '-ERR Unsupported option FOO\r\n'],
    ['EXPIRE a 9223372036854775807', "-ERR invalid expire time in 'expire' command\r\n"],
    ['PEXPIRE a 9223372036854775807', "-ERR invalid expire time in 'pexpire' command\r\n"],
    ['TTL a', ':-2\r\n'],
    ['PTTL a', ':-2\r\n'],
    ['PERSIST a', ':0\r\n'],
    ['KEYS *', '*0\r\n'],
    ['SCAN 0', '*2\r\n$1\r\n0\r\n*0\r\n'],
    ['SCAN x', '-ERR invalid cursor\r\n'],
    ['SCAN 4', '*2\r\n$1\r\n0\r\n*0\r\n'],
    ['SCAN 0 COUNT 0', '-ERR syntax error\r\n'],
    ['FLUSHALL', '+OK\r\n'],
    ['FLUSHALL ASYNC', '+OK\r\n'],
    ['FLUSHALL NOW', '-ERR syntax error\r\n'],
    ['FLUSHDB', '+OK\r\n'],
    ['flushdb Sync', '+OK\r\n'],
    ['FLUSHDB NOW', '-ERR syntax error\r\n'],
    ['FLUSHDB SYNC ASYNC', '-ERR syntax error\r\n'],
    ['SETEX a 10 b', '+OK\r\n'],
    ['SETEX a 0 b', "-ERR invalid expire time in 'setex' command\r\n"],
    ['SetEx a x b', '-ERR value is not an integer or out of range\r\n'],
    ['PSETEX a 10000 b', '+OK\r\n'],
    ['PSETEX a 9223372036854775807 b', "-ERR invalid expire time in 'psetex' command\r\n"],
    ['GETDEL a', '$-1\r\n'],
    ['EXPIREAT a 1 Foo', '-ERR Unsupported option Foo\r\n'],
    ['EXPIREAT a 9223372036854775807', "-ERR invalid expire time in 'expireat' command\r\n"],
    ['PEXPIREAT a 9223372036854775807 nx', ':0\r\n'],
    ['RESET', '+RESET\r\n'],
    ['UNLINK a b', ':0\r\n'],
    ['UNLINK', "-ERR wrong number of arguments for 'unlink' command\r\n"],
    ['TYPE a', '+none\r\n'],
    ['TIME', /^\*2\r\n\$10\r\n\d{10}\r\n\$\d\r\n\d{1,6}\r\n$/],
    ['READONLY', '+OK\r\n'],
    ['READWRITE', '+OK\r\n'],
    ['CLIENT NO-EVICT on', '+OK\r\n'],
    ['CLIENT NO-EVICT maybe', '-ERR syntax error\r\n'],
    ['CLIENT NO-EVICT', "-ERR wrong number of arguments for 'client|no-evict' command\r\n"],
    ['SET a', "-ERR wrong number of arguments for 'set' command\r\n"],
    ['GET a', '$-1\r\n'],
    ['INCR n', ':1\r\n'],
    ['DECR n', ':-1\r\n'],
    ['DEL a b', ':0\r\n'],
    ['EXISTS a a', ':0\r\n'],
    ['DBSIZE', ':0\r\n'],
    ['FOO bar "b z"', "-ERR unknown command 'FOO', with args beginning with: 'bar' 'b z' \r\n"],
    ['AUTH x', /^-ERR AUTH <password> called without any password configured/],
    ['HELLO 4', '-NOPROTO unsupported protocol version\r\n'],
    ['HELLO x', '-ERR Protocol version is not an integer or out of range\r\n'],
    ['HELLO 3 AUTH default x', /^%7\r\n/],
    ['HELLO 3 FOO', "-ERR Syntax error in HELLO option 'FOO'\r\n"],
    ['HELLO 3 SETNAME', "-ERR Syntax error in HELLO option 'SETNAME'\r\n"],
    ['HELLO 3 SETNAME "a b"', /^-ERR Client names cannot contain spaces/],
    ['HELLO', /^\*14\r\n\$6\r\nserver\r\n/],
    ['HELLO 3 SETNAME me', /^%7\r\n\$6\r\nserver\r\n/],
    ['CLIENT SETNAME me', '+OK\r\n'],
    ['CLIENT SETNAME "a b"', /^-ERR Client names cannot/],
    ['CLIENT SETNAME', "-ERR wrong number of arguments for 'client|setname' command\r\n"],
    ['CLIENT GETNAME', '$-1\r\n'],
    ['CLIENT ID', ':1\r\n'],
    ['CLIENT SETINFO LIB-NAME ioredis', '+OK\r\n'],
    ['CLIENT SETINFO LIB-FOO x', "-ERR Unrecognized option 'LIB-FOO'\r\n"],
    ['CLIENT constructor', "-ERR unknown subcommand 'constructor'. Try CLIENT HELP.\r\n"],
    ['CONFIG GET save', '*2\r\n$4\r\nsave\r\n$0\r\n\r\n'],
    ['CONFIG GET appendonly', '*2\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n'],
    ['CONFIG GET nothing', '*0\r\n'],
    ['CONFIG REWRITE', "-ERR unknown subcommand 'REWRITE'. Try CONFIG HELP.\r\n"],
    ['COMMAND COUNT', /^:\d{2,}\r\n$/],
    ['COMMAND', /^\*\d{2,}\r\n\*10\r\n\$3\r\nget\r\n:2\r\n/],
    ['COMMAND INFO nothing', '*1\r\n$-1\r\n'],
    ['COMMAND DOCS GET nothing ttl', /^\*4\r\n\$3\r\nget\r\n\*4\r\n[\s\S]*\r\n\$3\r\nttl\r\n\*4\r\n/],
    ['COMMAND DOCS get', /^\*2\r\n\$3\r\nget\r\n\*4\r\n/],
    ['INFO replication', /^\$\d+\r\n# Replication\r\nrole:master\r\n/],
    ['INFO nothing', '$0\r\n\r\n'],
  ])('answers %s', async (line, expected) => {
    client.send(`${line}\r\nQUIT\r\n`);
    const text = await client.rest();
    expect(text.endsWith('+OK\r\n')).toBe(true);
    const reply = text.slice(0, -'+OK\r\n'.length);
    if (typeof expected === 'string') expect(reply).toBe(expected);
    else expect(reply).toMatch(expected);
  });

  it.each([
    ['SELECT 16', '-ERR DB index is out of range\r\n'],
    ['select x', '-ERR value is not an integer or out of range\r\n'],
    ['Select', "-ERR wrong number of arguments for 'select' command\r\n"],
    ['MULTI now', "-ERR wrong number of arguments for 'multi' command\r\n"],
    ['Watch', "-ERR wrong number of arguments for 'watch' command\r\n"],
    ['CLIENT REPLY NEVER', '-ERR syntax error\r\n'],
    ['client Reply', "-ERR wrong number of arguments for 'client|reply' command\r\n"],
  ])(
    'executes nothing after a refused %s, because later commands would change their meaning',
    async (line, refusal) => {
      client.send(`SET a 1\r\n${line}\r\nSET a 2\r\nFLUSHALL\r\n`);
      expect(await client.rest()).toBe(`+OK\r\n${refusal}`);
      expect(group.machine.query({ op: 'get', key: 'a' })).toEqual({ kind: 'value', value: '1' });
    },
  );

  it.each([
    [
      'AUTH x',
      'HELLO 4',
      'HELLO 3 AUTH a b',
      'SUBSCRIBE',
      'MONITOR now',
      'ASKING',
      'CLIENT TRACKING ON',
      'SELECT 0',
    ],
  ])('continues after %s and other commands whose refusal changes nothing', async (...lines) => {
    client.send([...lines, 'SET a 2', 'QUIT', ''].join('\r\n'));
    expect((await client.rest()).endsWith('\r\n+OK\r\n+OK\r\n+OK\r\n')).toBe(true);
  });

  it.each([
    'POST / HTTP/1.1\r\nHost: a\r\nContent-Type: text/plain\r\n\r\nFLUSHALL\r\n',
    'PUT /a HTTP/1.1\r\nhost: a\r\n\r\nFLUSHALL\r\n',
    'GET / HTTP/1.1\r\nHOST: a\r\n\r\nFLUSHALL\r\n',
    'post\r\nFLUSHALL\r\n',
    request('Post', 'x') + request('FLUSHALL'),
    // A TLS session ticket, whose contents another server chose.
    '\x16\x03\x01\x02\x00\x01\r\nFLUSHALL\r\n',
  ])('executes nothing that a web page sends: %j', async (text) => {
    client.send(`SET a 1\r\n${text}`);
    expect(await client.rest()).toMatch(/^\+OK\r\n(?:-[^\r]+\r\n){1,2}$/);
    expect(group.applied).toBe(1);
  });

  it('logs HTTP requests without flooding the log', async () => {
    for (let i = 0; i < 3; i++) {
      const page = new RawClient(port);
      page.send('POST / HTTP/1.1\r\n');
      expect(await page.rest()).toBe(
        '-ERR this port speaks the Redis protocol, and no HTTP: that is spoken at 127.0.0.1:8001\r\n',
      );
    }
    expect(warnings).toEqual([[expect.stringContaining('sent an HTTP request'), { client: '127.0.0.1' }]]);
  });

  it('answers a pipeline in order, even if some commands take longer', async () => {
    client.send(
      [
        request('SET', 'a', '1'),
        request('PING'),
        request('INCR', 'a'),
        request('GET', 'a'),
        request('NOPE'),
        request('DEL', 'a', 'b'),
        request('GET', 'a'),
        request('QUIT'),
        request('PING'),
      ].join(''),
    );
    expect(await client.rest()).toBe(
      "+OK\r\n+PONG\r\n:2\r\n$1\r\n2\r\n-ERR unknown command 'NOPE', with args beginning with: \r\n:1\r\n$-1\r\n+OK\r\n",
    );
  });

  it('is binary-safe', async () => {
    const bytes = Array.from({ length: 256 }, (_, i) => String.fromCharCode(i)).join('');
    const reply = `+OK\r\n$256\r\n${bytes}\r\n:1\r\n`;
    const asked = request('SET', bytes, bytes) + request('GET', bytes) + request('EXISTS', bytes);
    expect(await client.ask(asked, reply)).toBe(reply);
  });

  it('switches to RESP3 on request', async () => {
    const hello = await client.ask('HELLO 3\r\n', '%7\r\n');
    expect(hello).toBe('%7\r\n');
    client.send('GET a\r\nCONFIG GET save\r\nCLIENT GETNAME\r\nINFO keyspace\r\nQUIT\r\n');
    const text = await client.rest();
    expect(text).toContain(
      '\r\n_\r\n%1\r\n$4\r\nsave\r\n$0\r\n\r\n_\r\n=16\r\ntxt:# Keyspace\r\n\r\n+OK\r\n',
    );
  });

  it.each([
    ['*1\r\n$-5\r\n', '-ERR Protocol error: invalid bulk length\r\n'],
    ['*99999999\r\n', '-ERR Protocol error: invalid multibulk length\r\n'],
    ['*1\r\n:1\r\n', "-ERR Protocol error: expected '$', got ':'\r\n"],
    ['get "a\r\n', '-ERR Protocol error: unbalanced quotes in request\r\n'],
    [
      `*2\r\n$3\r\nGET\r\n$2000000000\r\n`,
      '-ERR Protocol error: an argument of 2000000000 bytes is longer than maxCommandBytes, 1000000\r\n',
    ],
  ])('reports the error in %j after the earlier replies, and closes', async (garbage, reply) => {
    client.send(`SET a 1\r\n${garbage}PING\r\n`);
    expect(await client.rest()).toBe(`+OK\r\n${reply}`);
  });

  it('names the limit to a client whose value is too long, and keeps serving it', async () => {
    const long = request('SET', 'a', 'v'.repeat(1_000_001));
    const refusal = '-ERR an argument of 1000001 bytes is longer than maxCommandBytes, 1000000\r\n';
    client.send(request('SET', 'a', '1') + long + request('GET', 'a'));
    client.send(`MULTI\r\nSET a 2\r\n${long}EXEC\r\nGET a\r\nQUIT\r\n`);
    expect(await client.rest()).toBe(
      `+OK\r\n${refusal}$1\r\n1\r\n+OK\r\n+QUEUED\r\n${refusal}` +
        '-EXECABORT Transaction discarded because of previous errors.\r\n$1\r\n1\r\n+OK\r\n',
    );
  });

  it.each([
    'GET / HTTP/1.1\r\nHost: a\r\n\r\n',
    '\x16\x03\x01\x02\x00\x01',
    '\0\0\0\0',
    '\xff'.repeat(200_000),
  ])('survives garbage %#', async (garbage) => {
    client.send(garbage);
    client.socket.end();
    await client.rest();
    const other = new RawClient(port);
    expect(await other.ask('PING\r\n', '+PONG\r\n')).toBe('+PONG\r\n');
    other.socket.destroy();
  });

  it('answers all requests of a client that has closed its sending side', async () => {
    client.socket.end(request('INCR', 'n').repeat(1_000));
    expect((await client.rest()).endsWith(':999\r\n:1000\r\n')).toBe(true);
  });

  it.each([
    [new SmaltiError('OFFLINE', 'no leader', { outcome: 'not-applied' }), '-TRYAGAIN OFFLINE no leader\r\n'],
    [new SmaltiError('UNKNOWN_OUTCOME', 'gone', { outcome: 'unknown' }), '-UNKNOWN UNKNOWN_OUTCOME gone\r\n'],
    [
      new SmaltiError('COMMAND_TOO_LARGE', 'a\r\nb', { outcome: 'not-applied' }),
      '-ERR COMMAND_TOO_LARGE a b\r\n',
    ],
    [new SmaltiError('TIMEOUT', 'é'), '-TRYAGAIN TIMEOUT \xc3\xa9\r\n'],
    [new SmaltiError('OVERTAKEN', 'another', { outcome: 'not-applied' }), '-TRYAGAIN OVERTAKEN another\r\n'],
    [new SmaltiError('OVERLOADED', 'full', { outcome: 'not-applied' }), '-TRYAGAIN OVERLOADED full\r\n'],
    [new SmaltiError('GROUP_CLOSED', 'bye', { outcome: 'not-applied' }), '-TRYAGAIN GROUP_CLOSED bye\r\n'],
    [new SmaltiError('GROUP_CLOSED', 'bye', { outcome: 'unknown' }), '-UNKNOWN GROUP_CLOSED bye\r\n'],
    [new SmaltiError('STOPPED', 'disk', { outcome: 'unknown' }), '-UNKNOWN STOPPED disk\r\n'],
    [new SmaltiError('MACHINE_FAILED', 'bug', { outcome: 'unknown' }), '-UNKNOWN MACHINE_FAILED bug\r\n'],
  ])('H6: distinguishes %s from other outcomes', async (error, reply) => {
    group.failures.push(error);
    const expected = `${reply}$-1\r\n`;
    expect(await client.ask('INCR a\r\nGET a\r\n', expected)).toBe(expected);
  });

  it('replies that it is loading while there is no group, and answers commands that need none', async () => {
    service.group = null;
    client.send('PING\r\nGET a\r\nINFO persistence\r\nQUIT\r\n');
    const text = await client.rest();
    expect(text).toMatch(/^\+PONG\r\n-LOADING [^\r]+\r\n\$\d+\r\n# Persistence\r\nloading:1\r\n/);
  });

  it('holds a command, and those after it, until the log is open', async () => {
    let open = (): void => {};
    service.group = null;
    service.opened = () => new Promise((resolve) => (open = resolve));
    client.send('PING\r\nINCR a\r\nINCR a\r\nPING\r\nQUIT\r\n');
    while (server.totalCommands < 2) await new Promise(setImmediate);
    service.group = group;
    open();
    expect(await client.rest()).toBe('+PONG\r\n:1\r\n:2\r\n+PONG\r\n+OK\r\n');
  });

  it('limits the requests in flight per client, and eventually runs all', async () => {
    group.held = true;
    client.send(request('INCR', 'n').repeat(1_000));
    await expect.poll(() => server.totalCommands, { timeout: 60_000 }).toBeGreaterThanOrEqual(100);
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(server.totalCommands).toBe(100);
    group.release();
    client.send('QUIT\r\n');
    const text = await client.rest();
    expect(text.split('\r\n')).toEqual([...Array.from({ length: 1_000 }, (_, i) => `:${i + 1}`), '+OK', '']);
  });

  it('does not pile up replies for a client that does not read', async () => {
    const command = { op: 'append', key: 'k', value: 'v'.repeat(500_000) } as const;
    group.machine.apply(command, { time: 0 });
    client.socket.pause();
    client.send(request('GET', 'k').repeat(1_000));
    await new Promise((resolve) => setTimeout(resolve, 200));
    expect(server.totalCommands).toBeLessThan(200);
    client.socket.resume();
    client.send('QUIT\r\n');
    expect((await client.rest()).length).toBe(
      1_000 * (500_000 + '$500000\r\n\r\n'.length) + '+OK\r\n'.length,
    );
  });

  it('answers a client that writes its whole pipeline before it reads', async () => {
    const value = 'v'.repeat(100_000);
    client.socket.pause();
    await new Promise((resolve) =>
      client.socket.write(`${request('ECHO', value).repeat(300)}QUIT\r\n`, resolve),
    );
    expect(server.totalCommands).toBeLessThan(300);
    client.socket.resume();
    expect((await client.rest()).length).toBe(300 * `$100000\r\n${value}\r\n`.length + '+OK\r\n'.length);
  });

  it('closes a client that never reads once its requests exceed maxClientBytes', async () => {
    const logger = { ...silentLogger, warn: (...output: unknown[]) => void warnings.push(output) };
    const small = new RespServer(fakeService(new FakeGroup()), logger, { maxClientBytes: 5_000_000 });
    const { socket } = new RawClient(await small.listen('127.0.0.1:0'));
    socket.pause().write(request('ECHO', 'v'.repeat(100_000)).repeat(400));
    await new Promise((resolve) => socket.once('close', resolve));
    expect(warnings).toEqual([[expect.stringContaining('maxClientBytes'), expect.anything()]]);
    await small.close(10);
  });

  it('holds no value twice for a client that requests many at once and does not read', async () => {
    const command = { op: 'append', key: 'k', value: 'v'.repeat(1_000_000) } as const;
    group.machine.apply(command, { time: 0 });
    client.socket.pause();
    group.held = true;
    const before = process.memoryUsage().heapUsed;
    client.send(request('MGET', ...Array<string>(50).fill('k')).repeat(50));
    while (server.totalCommands < 50) await new Promise(setImmediate);
    group.release();
    await new Promise((resolve) => setTimeout(resolve, 100));
    // Only one reply is in flight, although 2.5 GB were requested.
    expect(process.memoryUsage().heapUsed - before).toBeLessThan(500_000_000);
  });

  it('refuses a client beyond the limit', async () => {
    const clients = Array.from({ length: 5 }, () => new RawClient(port));
    expect(await clients[4]?.rest()).toBe('-ERR max number of clients reached\r\n');
    for (const each of clients) each.socket.destroy();
  });

  it('answers clients that still send while it closes', async () => {
    group.held = true;
    client.send('SET a 1\r\n');
    while (server.totalCommands === 0) await new Promise(setImmediate);
    const closed = server.close();
    client.send('SET a 2\r\nPING\r\n');
    while (server.totalCommands < 3) await new Promise(setImmediate);
    group.release();
    expect(await client.rest()).toBe('+OK\r\n+OK\r\n+PONG\r\n');
    await closed;
  });

  it('starts nothing after the last reply, so that the client can resend it', async () => {
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    const ended = new Promise((resolve) => socket.once('end', resolve).resume());
    socket.write('INCR n\r\n');
    while (group.applied === 0) await new Promise(setImmediate);
    const closed = server.close();
    await ended;
    socket.end('INCR n\r\n');
    await closed;
    expect(group.applied).toBe(1);
  });

  it('lets a client finish its request and its transaction when it is closed', async () => {
    client.send('MULTI\r\nSET a 1\r\n*1\r\n');
    while (server.totalCommands < 2) await new Promise(setImmediate);
    const closed = server.close();
    client.send('$4\r\nEXEC\r\n');
    expect(await client.rest()).toBe('+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n');
    await closed;
  });

  it('answers the requests in flight when it is closed, and accepts no more', async () => {
    group.held = true;
    client.send('INCR n\r\n');
    await expect.poll(() => server.totalCommands, { timeout: 60_000 }).toBe(1);
    const closed = server.close();
    await new Promise((resolve) => setTimeout(resolve, 20));
    group.release();
    expect(await client.rest()).toBe(':1\r\n');
    await closed;
  });

  it('names the flag and the address when it cannot listen', async () => {
    const second = new RespServer(service, silentLogger);
    await expect(second.listen(`127.0.0.1:${port}`)).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: `--resp 127.0.0.1:${port}: address already in use; stop the process that uses it, or choose another port`,
    });
  });

  it.each([2, 3] as const)('works with ioredis over RESP%i', async (protocol) => {
    const redis = new Redis({ port, host: '127.0.0.1', protocol });
    expect(await redis.set('greeting', 'hello')).toBe('OK');
    expect(await redis.get('greeting')).toBe('hello');
    expect(await redis.incr('n')).toBe(1);
    expect(await redis.exists('greeting', 'n', 'nothing')).toBe(2);
    expect(await redis.del('greeting')).toBe(1);
    expect(await redis.get('greeting')).toBeNull();
    await expect(redis.call('NOPE')).rejects.toThrow('ERR unknown command');
    const replies = await redis.pipeline().set('a', '1').incr('a').get('a').exec();
    expect(replies).toEqual([
      [null, 'OK'],
      [null, 2],
      [null, '2'],
    ]);
    await redis.quit();
  });
});
