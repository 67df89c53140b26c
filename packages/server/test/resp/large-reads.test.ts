import { silentLogger } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import { type KvPage, KvStream } from '@smalti/keyspace/internal';
import { replaceTimers } from '@smalti/platform-node/internal';
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { scheduleStep } from '../../src/resp/execution/time-slices.ts';
import { MAX_STALL_MS } from '../../src/resp/resp-connection.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

beforeAll(() => replaceTimers(globalThis));

let group: FakeGroup;
let server: RespServer;
let port: number;
let client: RawClient;
const warn = vi.fn();

beforeEach(async () => {
  group = new FakeGroup();
  server = new RespServer(fakeService(group), { ...silentLogger, warn });
  port = await server.listen('127.0.0.1:0');
  client = new RawClient(port);
});

afterEach(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  warn.mockClear();
  client.socket.destroy();
  await server.close(10);
});

function apply(command: KvCommand): void {
  group.machine.apply(command, { time: group.time });
}

function fillList(values: readonly string[]): void {
  apply({ op: 'push', key: 'list', side: 'right', when: 'always', values });
}

function arrayReply(values: readonly string[]): string {
  return `*${values.length}\r\n${values.map((value) => `$${value.length}\r\n${value}\r\n`).join('')}`;
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/**
 * Asks for a reply of 1,000 pages and 1 GB, reads none of it, and returns when the server has stopped
 * computing pages.
 */
async function stall(): Promise<{ pages: number; released: () => number }> {
  fillList(Array<string>(1_000).fill('v'.repeat(1_000_000)));
  const { pages: original } = KvStream.prototype;
  let pages = 0;
  vi.spyOn(KvStream.prototype, 'pages').mockImplementation(function* (
    this: KvStream,
  ): Generator<KvPage, undefined> {
    for (const page of original.call(this)) {
      pages++;
      yield page;
    }
  });
  const release = vi.spyOn(KvStream.prototype, 'release');
  client.socket.pause();
  client.send('LRANGE list 0 -1\r\nLRANGE list 0 -1\r\n');
  for (let before = -1; pages === 0 || pages !== before;) {
    before = pages;
    for (let turn = 0; turn < 50; turn++) await nextTurn();
  }
  return { pages, released: () => release.mock.calls.length };
}

describe('a large reply', () => {
  const values = Array.from({ length: 30_000 }, (_, i) => `value ${i}`);

  it.each(['READWRITE', 'READONLY'])('shows the state at its place in a pipeline, after %s', async (mode) => {
    fillList(values);
    const lines = [
      mode,
      'RPUSH list a',
      'LRANGE list 0 -1',
      'LPOP list',
      'LRANGE list 0 -1',
      'DEL list',
      'LLEN list',
      'QUIT',
    ];
    client.send(`${lines.join('\r\n')}\r\n`);
    const all = [...values, 'a'];
    const expected = `+OK\r\n:30001\r\n${arrayReply(all)}$7\r\nvalue 0\r\n${arrayReply(all.slice(1))}:1\r\n:0\r\n+OK\r\n`;
    expect((await client.rest()) === expected).toBe(true);
  });

  it('ends its connection when it keeps too much deleted data', async () => {
    vi.spyOn(server.gateway, 'maxRetainedBytes', 'get').mockReturnValue(1e8);
    const { released } = await stall();
    apply({ op: 'pop', keys: ['list'], side: 'left', count: 10 });
    await nextTurn();
    expect(warn).not.toHaveBeenCalled();
    apply({ op: 'del', keys: ['list'] });
    await vi.waitFor(() => expect(released()).toBe(2));
    expect(warn.mock.calls).toEqual([
      [expect.stringContaining('too much overwritten data'), expect.anything()],
    ]);
  });

  it('is completed for a client that has closed its sending side', async () => {
    fillList(values);
    client.socket.end('LRANGE list 0 -1\r\n');
    expect((await client.rest()) === arrayReply(values)).toBe(true);
  });

  it('cuts long values into pieces without changing them', async () => {
    const value = values.join('\xff').repeat(2);
    apply({ op: 'append', key: 'k', value });
    client.send('GET k\r\nMGET k k\r\nQUIT\r\n');
    const expected = `$${value.length}\r\n${value}\r\n${arrayReply([value, value])}+OK\r\n`;
    expect((await client.rest()) === expected).toBe(true);
  });

  it('is computed only as fast as the client reads, and released when the client disconnects', async () => {
    const { pages, released } = await stall();
    // The kernel's socket buffers hold a few megabytes.
    expect(pages).toBeLessThan(50);
    const other = new RawClient(port);
    expect(await other.ask('DEL list\r\n', ':1\r\n')).toBe(':1\r\n');
    other.socket.destroy();
    expect(released()).toBe(0);
    client.socket.destroy();
    await vi.waitFor(() => expect(released()).toBe(2));
  });

  it('ends the connection of a client that has stopped reading', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const { released } = await stall();
    vi.advanceTimersByTime(MAX_STALL_MS - 1);
    expect(warn).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(warn.mock.calls[0]?.[0]).toContain('stopped reading a large reply');
    while (server.connections > 0) await nextTurn();
    expect(released()).toBe(2);
  });
});

describe('a pipeline of medium replies', () => {
  it('is not encoded in one turn', async () => {
    const values = Array<string>(1_000).fill('v'.repeat(100));
    fillList(values);
    const read = vi.spyOn(group.machine, 'read');
    client.send(`${'LRANGE list 0 -1\r\n'.repeat(100)}QUIT\r\n`);
    expect((await client.rest()) === `${arrayReply(values).repeat(100)}+OK\r\n`).toBe(true);
    expect(read.mock.results.filter(({ value }) => !(value instanceof KvStream)).length).toBeLessThan(10);
  });

  it('is not computed in one turn, even if the replies are short', async () => {
    fillList(Array<string>(1_000).fill('v'));
    let now = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => now++);
    const read = vi.spyOn(group.machine, 'read');
    client.send(`${'LPOS list x\r\n'.repeat(100)}QUIT\r\n`);
    expect(await client.rest()).toBe(`${'$-1\r\n'.repeat(100)}+OK\r\n`);
    expect(read.mock.results.filter(({ value }) => !(value instanceof KvStream)).length).toBeLessThan(10);
  });
});

describe('time slices', () => {
  it('are shared by all work, which takes turns', async () => {
    let now = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => now);
    let order = '';
    for (const name of 'abcdef') {
      let left = 2;
      const step = (): void => {
        now += 1;
        order += name;
        if (--left > 0) scheduleStep(step);
      };
      scheduleStep(step);
    }
    for (let turn = 0; turn < 3; turn++) {
      await nextTurn();
      order += ' ';
    }
    expect(order).toBe('abcd efab cdef ');
  });
});
