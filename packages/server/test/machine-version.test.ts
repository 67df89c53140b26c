/** A node that joins, loads or replays sees an old machine version. No reply may depend on that version. */
import { SmaltiError, silentLogger } from '@smalti/core';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { HttpServer } from '../src/http/http-server.ts';
import { sha1Hex } from '../src/resp/execution/script-calls.ts';
import { RespServer } from '../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from './support/fake-group.ts';
import { RawClient } from './support/raw-client.ts';

const OLD_VERSIONS = [1, 2, 3, 4, 5, 6];

function groupAt(inForce: number): FakeGroup {
  const group = new FakeGroup();
  const hash = { op: 'hset', key: 'h', when: 'always', expiry: 'never', items: [['a', '1']] } as const;
  group.machine.apply(hash, { time: group.time });
  group.machine.apply({ ...hash, db: 1 }, { time: group.time });
  group.machine.apply(
    { op: 'push', key: 'l', side: 'right', when: 'always', values: ['x'] },
    { time: group.time },
  );
  group.machineVersion = { inForce, newest: 7 };
  return group;
}

/** Returns a replica that sees the version `inForce` until a read has made it catch up. */
function laggingReplica(inForce: number): FakeGroup {
  const group = groupAt(inForce);
  const ask = group.ask.bind(group);
  group.ask = (query, done) =>
    ask(query, (error, answer) => {
      group.machineVersion = { inForce: 7, newest: 7 };
      done(error, answer);
    });
  return group;
}

async function askRedis(group: FakeGroup, lines: string, service = fakeService(group)): Promise<string> {
  const server = new RespServer(service, silentLogger);
  onTestFinished(() => server.close(10));
  return await new RawClient(await server.listen('127.0.0.1:0')).sendAndQuit(lines.split('; '));
}

async function askHttp(group: FakeGroup, method: string, path: string, headers = {}) {
  const server = new HttpServer(fakeService(group), silentLogger);
  onTestFinished(() => server.close(10));
  const url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}${path}`;
  const response = await fetch(url, { method, headers, ...(method === 'PUT' && { body: 'new' }) });
  return { status: response.status, body: await response.text() };
}

describe('a node that has not caught up', () => {
  it.each([
    ['TYPE h', '+hash\r\n'],
    ['HGET h a', '$1\r\n1\r\n'],
    ['SET k 1; INCR k; GET k', '+OK\r\n:2\r\n$1\r\n2\r\n'],
    ['SELECT 1; HLEN h', '+OK\r\n:1\r\n'],
    ['FLUSHALL; SELECT 1; HLEN h', '+OK\r\n+OK\r\n:0\r\n'],
    ['COPY h c DB 2', ':1\r\n'],
    ['HEXPIRE h 100 FIELDS 1 a', '*1\r\n:1\r\n'],
    [
      'MULTI; SELECT 1; HSET h b 2; PUBLISH c m; EXEC',
      `+OK\r\n${'+QUEUED\r\n'.repeat(3)}*3\r\n+OK\r\n:1\r\n:0\r\n`,
    ],
    ['PUBLISH c m', ':0\r\n'],
    ['BLPOP l 1', '*2\r\n$1\r\nl\r\n$1\r\nx\r\n'],
  ])('answers %s as every other node does', async (lines, replies) => {
    for (const version of OLD_VERSIONS) expect(await askRedis(laggingReplica(version), lines)).toBe(replies);
  });

  it.each([
    ['PUT', '/kv/k', {}, 204],
    ['PUT', '/kv/h', {}, 409],
    ['PUT', '/kv/k', { 'if-none-match': '*' }, 204],
    ['DELETE', '/kv/h', {}, 204],
  ])('answers %s %s with %j as every other node does', async (method, path, headers, status) => {
    for (const version of OLD_VERSIONS)
      expect(await askHttp(laggingReplica(version), method, path, headers)).toMatchObject({ status });
  });

  it('says that a refused write has not used up its sequence number', async () => {
    const group = laggingReplica(1);
    const service = fakeService(group);
    vi.spyOn(service.gateway, 'admit').mockReturnValue({ refused: 'work' });
    expect(await askRedis(group, 'SMALTI.EXEC s 1 0 INCR a', service)).toMatch(/^-NOEXEC ERR /);
  });

  it('keeps the source of a script that it could not send', async () => {
    const group = laggingReplica(1);
    group.failures.push(new SmaltiError('TIMEOUT', 'no leader', { outcome: 'none' }));
    expect(await askRedis(group, `EVAL return(1) 0; SCRIPT EXISTS ${sha1Hex('return(1)')}`)).toBe(
      '-TRYAGAIN TIMEOUT no leader\r\n*1\r\n:1\r\n',
    );
  });

  it('adds no notice about the version to a listing', async () => {
    const { body } = await askHttp(groupAt(3), 'GET', '/queues');
    expect(JSON.parse(body).notices).toEqual([]);
  });
});

it.each([
  ['SUBSCRIBE c', '*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n'],
  ['PUBLISH c m', ':0\r\n'],
  ['SELECT 1; HLEN h', '+OK\r\n:1\r\n'],
  ['MULTI; HLEN h; EXEC', '+OK\r\n+QUEUED\r\n*1\r\n:1\r\n'],
  ['BLPOP l 1', '*2\r\n$1\r\nl\r\n$1\r\nx\r\n'],
  ['HSCAN h 0', '*2\r\n$1\r\n0\r\n*2\r\n$1\r\na\r\n$1\r\n1\r\n'],
  ['XREAD BLOCK 1 STREAMS s $', '*-1\r\n'],
])('a node that is opening its log holds %s until the log is open', async (lines, replies) => {
  const group = laggingReplica(1);
  const service = fakeService(group);
  service.group = null;
  service.opened = async () => {
    service.group = group;
  };
  expect(await askRedis(group, lines, service)).toBe(replies);
});

describe.each(OLD_VERSIONS)('a group whose leader has not raised version %i', (version) => {
  it('serves the reads of Redis clients, and asks for a retry of each write', async () => {
    const group = groupAt(version);
    expect(await askRedis(group, 'TYPE h; SET a 1; SET b 1; MULTI; INCR a; EXEC')).toMatch(
      /^\+hash\r\n(-LOADING set needs version 7 [^\r]+\r\n){2}\+OK\r\n\+QUEUED\r\n-LOADING transaction /,
    );
    expect(group.applied).toBe(0);
  });

  it('asks HTTP clients for a retry', async () => {
    const group = groupAt(version);
    const { status, body } = await askHttp(group, 'PUT', '/kv/k');
    expect([status, JSON.parse(body), group.applied]).toMatchObject([
      503,
      { code: 'OFFLINE', outcome: 'not-applied' },
      0,
    ]);
  });
});
