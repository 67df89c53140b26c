import { silentLogger } from '@smalti/core';
import { Access } from '@smalti/node/internal';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

const NO_AUTH = '-NOAUTH Authentication required.\r\n';
const WRONG = '-WRONGPASS invalid username-password pair or user is disabled.\r\n';

let group: FakeGroup;
let access: Access;
let server: RespServer;
let port: number;
let client: RawClient;

beforeEach(async () => {
  group = new FakeGroup();
  access = new Access(['secret', 'pässword with blanks']);
  server = new RespServer(fakeService(group), silentLogger, {}, access);
  port = await server.listen('127.0.0.1:0');
  client = new RawClient(port);
});

afterEach(async () => {
  client.socket.destroy();
  await server.close(10);
});

describe('a server with passwords', () => {
  // The expected replies are those of Redis 7.0.15.
  it.each([
    ['SET a 1\r\nGET a\r\nPING\r\nCOMMAND\r\nCLIENT ID\r\nINFO\r\nSUBSCRIBE a', NO_AUTH.repeat(7)],
    ['SELECT 0\r\nMULTI\r\nSET a 1\r\nWATCH a\r\nPING', NO_AUTH.repeat(5)],
    ['SET a 1\r\nAUTH secret\r\nGET a', `${NO_AUTH}+OK\r\n$-1\r\n`],
    ['AUTH default secret\r\nPING', '+OK\r\n+PONG\r\n'],
    ['AUTH wrong\r\nPING', `${WRONG}${NO_AUTH}`],
    ['AUTH other secret\r\nAUTH default wrong\r\nPING', `${WRONG}${WRONG}${NO_AUTH}`],
    ['AUTH secret\r\nAUTH wrong\r\nPING', `+OK\r\n${WRONG}+PONG\r\n`],
    ['AUTH a b c', '-ERR syntax error\r\n'],
    ['AUTH', "-ERR wrong number of arguments for 'auth' command\r\n"],
    ['GET', "-ERR wrong number of arguments for 'get' command\r\n"],
    ['HELLO 3 AUTH default wrong\r\nPING', `${WRONG}${NO_AUTH}`],
    ['AUTH secret\r\nRESET\r\nPING', `+OK\r\n+RESET\r\n${NO_AUTH}`],
    ['QUIT', '+OK\r\n'],
  ])('%j', async (sent, expected) => {
    expect(await client.ask(`${sent}\r\n`, expected)).toBe(expected);
    expect(group.machine.size).toBe(0);
  });

  it('HELLO authenticates and selects the protocol, and does neither without a password', async () => {
    client.send('HELLO 3\r\n');
    expect(await client.take(8)).toBe('-NOAUTH ');
    const [, name] = ['%7\r\n', '$1\r\nx\r\n'];
    client.send('HELLO 3 AUTH default secret SETNAME x\r\nCLIENT GETNAME\r\n');
    while (!client.received.endsWith(name)) await client.take(1);
    expect(client.received).not.toContain('NOAUTH');
  });

  it('buffers little from an unauthenticated client, as Redis does', async () => {
    client.send('*11\r\n');
    expect(await client.rest()).toBe('-ERR Protocol error: unauthenticated multibulk length\r\n');
    const other = new RawClient(port);
    other.send('*2\r\n$16385\r\n');
    expect(await other.rest()).toBe('-ERR Protocol error: unauthenticated bulk length\r\n');
    const long = new RawClient(port);
    const expected = '+OK\r\n+OK\r\n';
    expect(
      await long.ask(request('AUTH', 'secret') + request('SET', 'a', 'x'.repeat(20_000)), expected),
    ).toBe(expected);
    long.socket.destroy();
  });

  it('accepts a URL with any of its passwords', async () => {
    for (const login of [
      'default:secret',
      ':secret',
      `default:${encodeURIComponent('pässword with blanks')}`,
    ]) {
      const redis = new Redis(`redis://${login}@127.0.0.1:${port}/0`);
      expect(await redis.set('a', '1')).toBe('OK');
      await redis.quit();
    }
  });

  it('sends ioredis the errors that it recognizes', async () => {
    for (const [login, wrong] of [
      ['default:wrong', /^WRONGPASS /],
      ['other:secret', /^WRONGPASS /],
      ['', /^NOAUTH /],
    ] as const) {
      const redis = new Redis(`redis://${login}@127.0.0.1:${port}`, {
        lazyConnect: true,
        retryStrategy: null,
        enableReadyCheck: login !== '',
      });
      const reported = new Promise<Error>((resolve) => redis.once('error', resolve));
      const asked = redis.get('a').catch((error: Error) => error);
      expect(String(login === '' ? await asked : await reported).replace(/^\w*Error: /, '')).toMatch(wrong);
      redis.disconnect();
      await asked;
    }
  });

  it('accepts new passwords, and keeps clients that authenticated with an old one', async () => {
    expect(await client.ask('AUTH secret\r\n', '+OK\r\n')).toBe('+OK\r\n');
    access.accept(['new']);
    expect(await client.ask('PING\r\n', '+PONG\r\n')).toBe('+PONG\r\n');
    expect(await client.ask('AUTH secret\r\n', WRONG)).toBe(WRONG);
    expect(await client.ask('AUTH new\r\n', '+OK\r\n')).toBe('+OK\r\n');
  });
});

describe('a server without a password', () => {
  let open: RespServer;
  let openPort: number;
  let stranger: RawClient;

  async function serve(rule: Access): Promise<void> {
    open = new RespServer(fakeService(group), silentLogger, {}, rule);
    openPort = await open.listen('127.0.0.1:0');
    stranger = new RawClient(openPort);
  }

  afterEach(async () => {
    stranger.socket.destroy();
    await open.close(10);
  });

  it('accepts any password for the default user, so that clients can be configured first', async () => {
    await serve(new Access());
    const none =
      '-ERR AUTH <password> called without any password configured for the default user. ' +
      'Are you sure your configuration is correct?\r\n';
    // The expected replies are those of Redis 7.0.15.
    const expected = `${none}+OK\r\n${WRONG}${WRONG}+PONG\r\n`;
    const sent = 'AUTH x\r\nAUTH default x\r\nAUTH other x\r\nHELLO 3 AUTH other x\r\nPING\r\n';
    expect(await stranger.ask(sent, expected)).toBe(expected);
    stranger.send('HELLO 3 AUTH default x\r\n');
    expect(await stranger.take(2)).toBe('%7');
  });

  it('in protected mode explains the refusal to remote clients', async () => {
    const rule = new Access([], true);
    const keepsOut = vi.spyOn(rule, 'keepsOut').mockReturnValue(true);
    await serve(rule);
    expect(await stranger.rest()).toMatch(/^-DENIED .*--password-file.*\r\n$/);
    expect(keepsOut).toHaveBeenCalledWith('127.0.0.1');
    keepsOut.mockRestore();
    const own = new RawClient(openPort);
    expect(await own.ask('PING\r\n', '+PONG\r\n')).toBe('+PONG\r\n');
    own.socket.destroy();
  });
});
