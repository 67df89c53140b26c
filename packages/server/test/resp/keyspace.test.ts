import { SmaltiError, silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

let group: FakeGroup;
let server: RespServer;
let port: number;
let client: RawClient;

beforeEach(async () => {
  group = new FakeGroup();
  server = new RespServer(fakeService(group), silentLogger, { maxReplyBytes: 200_000 });
  port = await server.listen('127.0.0.1:0');
  client = new RawClient(port);
});

afterEach(async () => {
  client.socket.destroy();
  await server.close(10);
});

const answers = (...lines: readonly string[]) => new RawClient(port).sendAndQuit(lines);

function fill(count: number): string[] {
  const keys = Array.from({ length: count }, (_, i) => `key:${i}`);
  for (const key of keys) group.machine.apply({ op: 'append', key, value: 'v' }, { time: 0 });
  return keys;
}

/** Returns the bulk strings of a reply. */
function bulks(reply: string): string[] {
  return [...reply.matchAll(/\$\d+\r\n([^\r]*)\r\n/g)].map(([, text = '']) => text);
}

describe('a pipeline', () => {
  it('of requests for all keys is answered one at a time, so that replies do not pile up', async () => {
    fill(1_000);
    await server.close(10);
    const limits = { maxReplyBytes: 200_000, maxOutstandingBytes: 100_000 };
    server = new RespServer(fakeService(group), silentLogger, limits);
    port = await server.listen('127.0.0.1:0');
    for (const [line, most] of [
      ['KEYS *', 1],
      ['SCAN 0 COUNT 60', 2],
    ] as const) {
      const before = server.totalCommands;
      const other = new RawClient(port);
      group.held = true;
      other.send(`${line}\r\n`.repeat(20));
      while (server.totalCommands === before) await new Promise(setImmediate);
      await new Promise((resolve) => setTimeout(resolve, 50));
      expect(server.totalCommands - before, line).toBe(most);
      group.release();
      other.send('QUIT\r\n');
      expect(bulks(await other.rest()).length, line).toBeGreaterThan(20 * 50);
    }
  });
});

describe('SCAN', () => {
  it('returns every key that exists throughout, despite concurrent changes', async () => {
    const keys = fill(500);
    const seen = new Set<string>();
    let cursor = '0';
    let round = 0;
    do {
      const [next = '', ...page] = bulks(await answers(`SCAN ${cursor} COUNT 7`));
      for (const key of page) seen.add(key);
      // Also delete the key that the cursor refers to.
      const last = page.at(-1) ?? '';
      const other = { op: 'append', key: `other:${round++}`, value: 'v' } as const;
      group.machine.apply({ op: 'del', keys: [last] }, { time: 0 });
      group.machine.apply(other, { time: 0 });
      cursor = next;
    } while (cursor !== '0');
    for (const key of keys) expect(seen).toContain(key);
    expect(round).toBeGreaterThan(70);
  });

  it('resumes from a cursor any number of times, on any connection and any node', async () => {
    fill(30);
    const [cursor = ''] = bulks(await answers('SCAN 0'));
    const once = bulks(await answers(`SCAN ${cursor}`)).slice(1);
    expect(once).toHaveLength(10);
    expect(bulks(await answers(`SCAN ${cursor}`)).slice(1)).toEqual(once);
    const here = group;
    // Another node has the same keys, but has not served a scan yet.
    group = new FakeGroup();
    fill(30);
    const other = new RespServer(fakeService(group), silentLogger);
    const at = new RawClient(await other.listen('127.0.0.1:0'));
    at.send(`SCAN ${cursor}\r\nQUIT\r\n`);
    expect(bulks(await at.rest()).slice(1)).toEqual(once);
    await other.close(10);
    group = here;
  });

  it.each(['x', '-1', '4294967297', '140737488355328', '18446744073709551616'])(
    'refuses %s, which is not a valid cursor',
    async (cursor) => {
      expect(await answers(`SCAN ${cursor}`)).toBe('-ERR invalid cursor\r\n');
    },
  );

  it('keeps its position however many other clients scan', async () => {
    const keys = fill(100);
    const seen: string[] = [];
    let cursor = '0';
    do {
      await answers(...Array.from({ length: 2_000 }, () => 'SCAN 0 COUNT 1'));
      const [next = '', ...page] = bulks(await answers(`SCAN ${cursor} COUNT 15`));
      seen.push(...page);
      cursor = next;
    } while (cursor !== '0');
    expect(seen.sort()).toEqual(keys.sort());
  });

  it('filters a large page by pattern and type', async () => {
    fill(2_000);
    group.machine.apply({ op: 'sadd', key: 'key:1x', members: ['a'] }, { time: 0 });
    expect(bulks(await answers('SCAN 0 COUNT 5000 MATCH key:1? TYPE set'))).toEqual(['0', 'key:1x']);
    expect(bulks(await answers('SCAN 0 COUNT 5000 MATCH key:1?')).slice(1)).toHaveLength(11);
  });

  it('returns the keys that match the pattern and the type', async () => {
    fill(30);
    expect(bulks(await answers('SCAN 0 COUNT 100 MATCH key:1?')).slice(1)).toHaveLength(10);
    expect(bulks(await answers('SCAN 0 MATCH key:2 COUNT 100 TYPE String'))).toEqual(['0', 'key:2']);
    expect(bulks(await answers('SCAN 0 COUNT 100 TYPE hash'))).toEqual(['0']);
  });
});

describe('KEYS', () => {
  it('returns the keys of one instant, and serves other clients meanwhile', async () => {
    const keys = fill(5_000);
    client.send('KEYS key:*\r\nFLUSHALL\r\nQUIT\r\n');
    const reply = await client.rest();
    expect(new Set(bulks(reply))).toEqual(new Set(keys));
    expect(reply.endsWith('+OK\r\n+OK\r\n')).toBe(true);
    expect(await answers('KEYS *')).toBe('*0\r\n');
  });

  it('streams a reply beyond maxReplyBytes, which only a transaction refuses', async () => {
    group.machine.apply({ op: 'append', key: 'k', value: 'v'.repeat(100_000) }, { time: 0 });
    const refusal = '-ERR the reply would be longer than 200000 bytes: request less at a time\r\n';
    expect((await answers('MULTI', 'MGET k k k', 'EXEC')).endsWith(refusal)).toBe(true);
    expect(bulks(await answers('MGET k k k')).length).toBe(3);
    for (const key of ['a', 'b', 'c']) {
      group.machine.apply({ op: 'append', key: key.repeat(70_000), value: 'v' }, { time: 0 });
    }
    expect(bulks(await answers('KEYS *')).length).toBe(4);
    expect(bulks(await answers('KEYS k'))).toEqual(['k']);
  });
});

describe('TTL', () => {
  it('counts down by group time, whatever the local clock shows', async () => {
    group.time = 1_000_000;
    expect(await answers('SET k v PX 100000', 'TTL k', 'PTTL k')).toBe('+OK\r\n:100\r\n:100000\r\n');
    group.time += 30_000;
    expect(await answers('TTL k', 'PTTL k')).toBe(':70\r\n:70000\r\n');
  });

  it('is zero, and not negative, for a key that no entry has expired yet', async () => {
    group.time = 1_000;
    expect(await answers('SET k v EX 100')).toBe('+OK\r\n');
    group.time += 200_000;
    expect(await answers('TTL k', 'PTTL k', 'GET k')).toBe(':0\r\n:0\r\n$1\r\nv\r\n');
  });
});

describe('READONLY', () => {
  it('reads local state without contacting peers, until READWRITE', async () => {
    fill(1);
    group.held = true;
    const reply = '+OK\r\n$1\r\nv\r\n*1\r\n$1\r\nv\r\n';
    expect(await client.ask('READONLY\r\nGET key:0\r\nMGET key:0\r\n', reply)).toBe(reply);
    client.send('READWRITE\r\nGET key:0\r\n');
    expect(await client.take(5)).toBe('+OK\r\n');
    expect(client.received).toBe('');
    group.release();
    expect(await client.take(7)).toBe('$1\r\nv\r\n');
  });

  it('sees the earlier writes of its own connection, and none of the later ones', async () => {
    group.held = true;
    const lines = ['READONLY', 'SET a 1', 'GET a', 'INCR a', 'GET a', 'KEYS *', 'FLUSHALL', 'DBSIZE'];
    client.send(`${lines.join('\r\n')}\r\nQUIT\r\n`);
    await client.take(5);
    group.release();
    expect(await client.rest()).toBe(
      '+OK\r\n$1\r\n1\r\n:2\r\n$1\r\n2\r\n*1\r\n$1\r\na\r\n+OK\r\n:0\r\n+OK\r\n',
    );
  });

  it('continues after a failed write, and reports when this node may not answer', async () => {
    const unknown = new SmaltiError('UNKNOWN_OUTCOME', 'gone', { outcome: 'unknown' });
    group.failures.push(unknown, new SmaltiError('MACHINE_FAILED', 'bug'));
    expect(await answers('READONLY', 'SET a 1', 'GET a', 'GET a')).toBe(
      '+OK\r\n-UNKNOWN UNKNOWN_OUTCOME gone\r\n-TRYAGAIN MACHINE_FAILED bug\r\n$-1\r\n',
    );
  });
});

describe('SETNX and SET', () => {
  it('report whether the key already existed', async () => {
    const text = ['SETNX a 1', 'SETNX a 2', 'SET a 3 NX GET', 'SET a 4 XX GET EX 100', 'GET a'];
    expect(await answers(...text)).toBe(':1\r\n:0\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n4\r\n');
  });

  it('keep, set and drop an expiry', async () => {
    const text = [
      'SET a 1 EX 100',
      'SET a 2 KEEPTTL',
      'PERSIST a',
      'PERSIST a',
      'TTL a',
      'EXPIRE a -1',
      'GET a',
    ];
    expect(await answers(...text)).toBe('+OK\r\n+OK\r\n:1\r\n:0\r\n:-1\r\n:1\r\n$-1\r\n');
    expect(await answers(request('SET', 'a', '\r\n\0'), request('APPEND', 'a', '\xff'), 'STRLEN a')).toBe(
      '+OK\r\n:4\r\n:4\r\n',
    );
  });
});
