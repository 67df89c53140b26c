/** A node that joins, loads or replays sees an old machine version. No reply may depend on that version. */
import { silentLogger } from '@smalti/core';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HttpServer } from '../src/http/http-server.ts';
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

async function askRedis(group: FakeGroup, lines: string): Promise<string> {
  const server = new RespServer(fakeService(group), silentLogger);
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

  it('adds no notice about the version to a listing', async () => {
    const { body } = await askHttp(groupAt(3), 'GET', '/queues');
    expect(JSON.parse(body).notices).toEqual([]);
  });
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
