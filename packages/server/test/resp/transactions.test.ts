import { SmaltiError, silentLogger } from '@smalti/core';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

const MAX_BYTES = 10_000;
const ABORTED = '-EXECABORT Transaction discarded because of previous errors.\r\n';

let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: RespServer;
let port: number;
let client: RawClient;

beforeEach(async () => {
  group = new FakeGroup();
  service = fakeService(group);
  server = new RespServer(service, silentLogger, { maxBulkBytes: MAX_BYTES });
  port = await server.listen('127.0.0.1:0');
  client = new RawClient(port);
});

afterEach(async () => {
  client.socket.destroy();
  await server.close(10);
});

const answers = (...lines: readonly string[]) => client.sendAndQuit(lines);

function stored(key: string): string | null {
  const found = group.machine.query({ op: 'get', key });
  return found.kind === 'value' ? found.value : null;
}

describe('a watched string', () => {
  const COMMITTED = '+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n';

  beforeEach(() => {
    write('a', '1');
  });

  function write(key: string, value: string): void {
    group.machine.apply({ op: 'mset', items: [[key, value]] }, { time: group.time });
  }

  /** Calls `act` when a command of that kind is submitted, before it is applied. */
  function before(op: string, act: () => void): void {
    const submit = group.submit.bind(group);
    group.submit = (command, ...rest) => {
      if (command.op === op) act();
      submit(command, ...rest);
    };
  }

  it.each(['guard', 'transaction'])(
    'aborts on an equal value that the log has just before the %s',
    async (op) => {
      before(op, () => write('a', '1'));
      expect(await answers('WATCH a', 'MULTI', 'SET b 1', 'EXEC', 'GET b')).toBe(
        '+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n$-1\r\n',
      );
    },
  );

  it('keeps the place of EXEC in a pipeline', async () => {
    expect(await answers('WATCH a', 'MULTI', 'SET a 2', 'EXEC', 'APPEND a 3', 'GET a')).toBe(
      `+OK\r\n${COMMITTED}:2\r\n$2\r\n23\r\n`,
    );
  });

  it('does not count its value against maxCommandBytes', async () => {
    write('a', 'v'.repeat(2 * MAX_BYTES));
    expect(await answers('WATCH a', 'MULTI', 'SET a 2', 'EXEC')).toBe(`+OK\r\n${COMMITTED}`);
  });

  it('is compared by value if the guard is refused', async () => {
    before('guard', () => group.failures.push(new SmaltiError('OVERLOADED', 'busy')));
    expect(await answers('WATCH a', 'MULTI', 'SET a 2', 'EXEC')).toBe(`+OK\r\n${COMMITTED}`);
  });

  it('still commits if the client disconnects after EXEC, and then releases the watch and the handle', async () => {
    const watch = group.machine.watch();
    const release = vi.spyOn(watch, 'release');
    vi.spyOn(group.machine, 'watch').mockReturnValue(watch);
    before('guard', () => {
      group.held = true;
      client.socket.resetAndDestroy();
    });
    client.send('WATCH a\r\nMULTI\r\nSET a 2\r\nEXEC\r\n');
    await vi.waitFor(() => expect([group.held, server.connections]).toEqual([true, 0]));
    expect(group.closed).toBe(0);
    group.release();
    await vi.waitFor(() =>
      expect([stored('a'), group.closed, release.mock.calls.length]).toEqual(['2', 1, 1]),
    );
  });
});

describe('a transaction over the Redis protocol', () => {
  it('is one command of the group, and returns the result of each step', async () => {
    const parts = ['set a 1', 'GET a', 'Incr a', 'mget a b', 'TTL a', 'type b', 'PING', 'SELECT 0', 'dbsize'];
    expect(await answers('SET a 0', 'MULTI', ...parts, 'exec', 'GET a')).toBe(
      `+OK\r\n+OK\r\n${'+QUEUED\r\n'.repeat(9)}*9\r\n+OK\r\n$1\r\n1\r\n:2\r\n*2\r\n$1\r\n2\r\n$-1\r\n:-1\r\n+none\r\n+PONG\r\n+OK\r\n:1\r\n$1\r\n2\r\n`,
    );
    expect(group.applied).toBe(2);
  });

  it.each([
    [['EXEC'], '-ERR EXEC without MULTI\r\n'],
    [['DISCARD'], '-ERR DISCARD without MULTI\r\n'],
    [['UNWATCH'], '+OK\r\n'],
    [['MULTI', 'EXEC', 'EXEC'], '+OK\r\n*0\r\n-ERR EXEC without MULTI\r\n'],
    [['MULTI', 'SET a 1', 'DISCARD', 'GET a'], '+OK\r\n+QUEUED\r\n+OK\r\n$-1\r\n'],
    [['MULTI', 'SET a 1', 'RESET', 'GET a'], '+OK\r\n+QUEUED\r\n+RESET\r\n$-1\r\n'],
    [
      ['MULTI', 'MULTI', 'WATCH a', 'SET a 1', 'EXEC', 'GET a'],
      '+OK\r\n-ERR MULTI calls can not be nested\r\n-ERR WATCH inside MULTI is not allowed\r\n+QUEUED\r\n*1\r\n+OK\r\n$1\r\n1\r\n',
    ],
    [
      ['MULTI', 'SET a', 'SET a 1', 'EXEC', 'GET a'],
      `+OK\r\n-ERR wrong number of arguments for 'set' command\r\n+QUEUED\r\n${ABORTED}$-1\r\n`,
    ],
    [
      ['MULTI', 'SET a 1', 'NOPE', 'EXEC', 'GET a'],
      `+OK\r\n+QUEUED\r\n-ERR unknown command 'NOPE', with args beginning with: \r\n${ABORTED}$-1\r\n`,
    ],
    [
      ['MULTI', 'SET a 1', 'EXEC now', 'GET a'],
      "+OK\r\n+QUEUED\r\n-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command\r\n$-1\r\n",
    ],
    [
      ['MULTI', 'SET a x', 'INCR a', 'SET b 1 FOO', 'SET c 1', 'EXEC', 'GET c'],
      `+OK\r\n${'+QUEUED\r\n'.repeat(4)}*4\r\n+OK\r\n-ERR value is not an integer or out of range\r\n-ERR syntax error\r\n+OK\r\n$1\r\n1\r\n`,
    ],
    [
      ['WATCH a', 'SET a 1', 'MULTI', 'INCR a', 'EXEC', 'GET a'],
      '+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n$1\r\n1\r\n',
    ],
    [['SET a 1', 'WATCH a', 'MULTI', 'INCR a', 'EXEC'], '+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:2\r\n'],
    [
      ['READONLY', 'SET a 1', 'WATCH a', 'MULTI', 'GET a', 'EXEC'],
      '+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n$1\r\n1\r\n',
    ],
    [
      ['WATCH a', 'SET a 1', 'UNWATCH', 'MULTI', 'UNWATCH', 'EXEC'],
      '+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n',
    ],
    [['WATCH a', 'SET a 1', 'MULTI', 'EXEC', 'MULTI', 'EXEC'], '+OK\r\n+OK\r\n+OK\r\n*-1\r\n+OK\r\n*0\r\n'],
  ])('answers %j as Redis does', async (lines, expected) => {
    expect(await answers(...lines)).toBe(expected);
  });

  it('is refused without being converted if it has too many commands', async () => {
    vi.spyOn(server.gateway, 'maxElements', 'get').mockReturnValue(1);
    const admit = vi.spyOn(server.gateway, 'admit');
    expect(await answers('WATCH a', 'MULTI', 'INCR a', 'INCR a', 'EXEC')).toMatch(/-EXECABORT .* too large/);
    expect(admit).not.toHaveBeenCalled();
  });

  it('uses RESP3 nulls for an abort and for missing values', async () => {
    const text = await answers('HELLO 3', 'WATCH a', 'SET a 1', 'MULTI', 'EXEC', 'MULTI', 'GET b', 'EXEC');
    expect(text.endsWith('+OK\r\n+OK\r\n+OK\r\n_\r\n+OK\r\n+QUEUED\r\n*1\r\n_\r\n')).toBe(true);
  });

  it('is aborted if a watched key was changed or has expired', async () => {
    const other = new RawClient(port);
    expect(await client.ask('SET a 1 PX 1000\r\nWATCH a b\r\n', '+OK\r\n+OK\r\n')).toBe('+OK\r\n+OK\r\n');
    expect(await other.ask('SET b 1\r\n', '+OK\r\n')).toBe('+OK\r\n');
    const refused = '+OK\r\n+QUEUED\r\n*-1\r\n';
    expect(await client.ask('MULTI\r\nINCR a\r\nEXEC\r\n', refused)).toBe(refused);
    expect(await client.ask('WATCH a\r\n', '+OK\r\n')).toBe('+OK\r\n');
    group.time += 1_000;
    expect(await client.ask('MULTI\r\nINCR a\r\nEXEC\r\n', refused)).toBe(refused);
    other.socket.destroy();
  });

  it('does not start before the state of a watched key is known', async () => {
    group.held = true;
    client.send('WATCH a\r\nGET a\r\nMULTI\r\nSET a 1\r\nEXEC\r\n');
    await vi.waitFor(() => expect(server.totalCommands).toBeGreaterThan(0));
    expect(server.totalCommands).toBe(1);
    group.release();
    const all = '+OK\r\n$-1\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n';
    expect(await client.take(all.length)).toBe(all);
  });

  it('is never executed if its connection ends before EXEC', async () => {
    client.send('MULTI\r\nSET a 1\r\n');
    client.socket.end();
    expect(await client.rest()).toBe('+OK\r\n+QUEUED\r\n');
    expect([group.applied, stored('a')]).toEqual([0, null]);
  });

  it('H20: has a size limit, which is reported immediately and by name', async () => {
    const value = 'v'.repeat(4_000);
    const queued = await answers('MULTI', ...Array<string>(10).fill(`SET a ${value}`), 'PING', 'EXEC');
    expect(queued).toBe(
      `+OK\r\n${'+QUEUED\r\n'.repeat(9)}-ERR the transaction exceeds 40000 bytes, a limit that follows from maxCommandBytes: split it\r\n+QUEUED\r\n${ABORTED}`,
    );
    expect(group.applied).toBe(0);
  });

  it('takes no more bytes in the log than were counted', async () => {
    const many = [...Array<string>(400).fill('INCR n'), 'PEXPIRE n 9', 'MGET a b c d', 'SETNX n 1', 'DBSIZE'];
    const lines = ['WATCH a bb', 'MULTI', ...many, 'EXEC'];
    let longest = 0;
    const { encode } = group.machine.commands;
    group.machine.commands.encode = (command) => {
      const bytes = encode(command);
      longest = Math.max(longest, bytes.length);
      return bytes;
    };
    try {
      expect(await answers(...lines)).toContain('*404\r\n:1\r\n');
    } finally {
      group.machine.commands.encode = encode;
    }
    expect(longest).toBeGreaterThan(1_000);
    expect(longest).toBeLessThan(MAX_BYTES);
  });

  it('does not start after a failed WATCH, which would protect nothing', async () => {
    expect(await client.ask('SET a 1\r\n', '+OK\r\n')).toBe('+OK\r\n');
    group.failures.push(new SmaltiError('OFFLINE', 'no leader'));
    expect(await answers('WATCH a', 'MULTI', 'SET a 2', 'EXEC')).toBe('-TRYAGAIN OFFLINE no leader\r\n');
    expect(stored('a')).toBe('1');
  });

  it('closes the connection of a client that watches more than fits into an entry', async () => {
    const keys = ['a', 'b'].map((letter) => letter.repeat(4_990)).join(' ');
    expect(await answers(`WATCH ${keys}`, 'MULTI', 'SET a 1', 'EXEC')).toMatch(
      /^-ERR the watched keys exceed maxCommandBytes \(10000[^\r]+\r\n$/,
    );
    expect(group.applied).toBe(0);
  });

  it('closes the connection while there is no group, and is not executed once the group is gone', async () => {
    service.group = null;
    expect(await answers('MULTI', 'SET a 1', 'EXEC')).toMatch(/^-LOADING [^\r]+\r\n$/);
  });

  it('H6: reports its outcome like any command', async () => {
    group.failures.push(new SmaltiError('UNKNOWN_OUTCOME', 'gone', { outcome: 'unknown' }));
    expect(await answers('MULTI', 'SET a 1', 'EXEC')).toBe(
      '+OK\r\n+QUEUED\r\n-UNKNOWN UNKNOWN_OUTCOME gone\r\n',
    );
  });

  it('closes the connection at a SELECT of a nonexistent database, and none of it is executed', async () => {
    expect(await answers('MULTI', 'SET a 1', 'SELECT 16', 'SET a 2', 'EXEC')).toBe(
      '+OK\r\n+QUEUED\r\n-ERR DB index is out of range\r\n',
    );
    expect(group.applied).toBe(0);
  });

  it('keeps its place in a pipeline of arbitrary bytes', async () => {
    const key = '\0\xff\r\n';
    const text = [
      ['SET', key, '1'],
      ['MULTI'],
      ['APPEND', key, '2'],
      ['EXEC'],
      ['SET', key, '3'],
      ['GET', key],
    ];
    const expected = '+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:2\r\n+OK\r\n$1\r\n3\r\n';
    expect(await client.ask(text.map((words) => request(...words)).join(''), expected)).toBe(expected);
  });

  it.each([2, 3] as const)('works with ioredis over RESP%i', async (protocol) => {
    const redis = new Redis({ port, host: '127.0.0.1', protocol });
    try {
      expect(await redis.multi().set('a', '1').incr('a').get('nothing').exec()).toEqual([
        [null, 'OK'],
        [null, 2],
        [null, null],
      ]);
      await redis.watch('a');
      await redis.set('a', '5');
      expect(await redis.multi().incr('a').exec()).toBeNull();
      await redis.multi({ pipeline: false });
      expect(await redis.set('a', '6')).toBe('QUEUED');
      expect(await redis.exec()).toEqual([[null, 'OK']]);
      await expect(redis.multi().set('a', '7').call('NOPE').exec()).rejects.toThrow('EXECABORT');
      expect(await redis.getdel('a')).toBe('6');
    } finally {
      redis.disconnect();
    }
  });
});
