import { SmaltiError, silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ConnectionBatcher } from '../../src/resp/batching/connection-batcher.ts';
import { WriteBatcher } from '../../src/resp/batching/write-batcher.ts';
import { DEFAULT_RESP_LIMITS } from '../../src/resp/protocol/limits.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

/** How many times a client must wait for its replies before its writes are batched with others. */
const WAITS = 16;

describe('the commands that clients send in one turn', () => {
  let group: FakeGroup;
  let endOfTurn: (() => void)[];
  let replies: string[];
  /** Counts the unbatched sends. */
  let alone: number;
  /** The pending timers, with their delays and callbacks. */
  let timers: { ms: number; fire: () => void }[];
  let now: number;

  beforeEach(() => {
    group = new FakeGroup();
    endOfTurn = [];
    replies = [];
    alone = 0;
    timers = [];
    now = 1_000;
  });

  /**
   * Returns clients that have waited for their replies often enough for their writes to be batched together.
   */
  function clients(count: number, limits = DEFAULT_RESP_LIMITS): readonly ConnectionBatcher[] {
    alone = 0;
    const scheduler = { endOfTurn: (work: () => void) => void endOfTurn.push(work), nextTurn: setImmediate };
    const clock = {
      now: () => now,
      setTimer(ms: number, fire: () => void) {
        const timer = { ms, fire };
        timers.push(timer);
        const cancel = (): void => {
          timers = timers.filter((other) => other !== timer);
        };
        return { cancel };
      },
    };
    const writeBatcher = new WriteBatcher({ ...fakeService(group), scheduler }, limits, clock);
    const server = { maxCommandBytes: 1_000, connections: count, writeBatcher };
    const runs = Array.from({ length: count }, () => {
      return new ConnectionBatcher(server, (command, answered) => {
        alone++;
        group.submit(command, (error, executed) => answered(error, executed?.result ?? null));
      });
    });
    for (const run of runs) for (let i = 0; i < WAITS; i++) say(run, '');
    expect(alone).toBe(count * WAITS);
    group.release();
    [group.applied, alone, replies] = [0, 0, []];
    return runs;
  }

  /** Appends to a key, or increments it if the value is a number. */
  function say(run: ConnectionBatcher, value: string, isAll = true): void {
    const command =
      value === '+1'
        ? ({ op: 'incrby', key: 'a', delta: 1 } as const)
        : ({ op: 'append', key: 'a', value } as const);
    run.begin();
    run.tryAdd(command, [value], (error, result) => {
      const { code } = (error ?? {}) as SmaltiError;
      replies.push(code ?? (result?.kind === 'integer' ? String(result.value) : String(result?.kind)));
    });
    run.end(isAll);
  }

  function turn(): void {
    for (const work of endOfTurn.splice(0)) work();
    group.release();
  }

  it('are one entry, in which each has its own result', () => {
    const [first, second, third] = clients(3) as [ConnectionBatcher, ConnectionBatcher, ConnectionBatcher];
    say(first, 'x');
    say(second, '+1');
    say(third, 'yz');
    expect([first, second, third].every((run) => run.isShared)).toBe(true);
    turn();
    expect(replies).toEqual(['1', 'error', '3']);
    expect([group.applied, alone, first.isShared]).toEqual([1, 0, false]);
  });

  it('accumulate while many clients await replies, until those arrive or for a few milliseconds', () => {
    const runs = clients(20);
    const send = (from: number, to: number): void => {
      for (const run of runs.slice(from, to)) say(run, 'x');
      for (const work of endOfTurn.splice(0)) work();
    };
    group.held = true;
    send(0, 7);
    send(7, 10);
    expect([group.applied, timers.length]).toEqual([0, 0]);
    send(10, 14);
    send(14, 17);
    expect(timers.map(({ ms }) => ms)).toEqual([4]);
    group.release();
    expect(group.applied).toBe(2);
    send(17, 18);
    now += 2;
    send(18, 19);
    group.release();
    expect([group.applied, replies.length, timers.length]).toEqual([3, 19, 0]);

    group.held = true;
    send(0, 10);
    send(10, 12);
    timers[0]?.fire();
    group.release();
    expect([group.applied, replies.length, timers.length]).toEqual([5, 31, 0]);
  });

  it('wait briefly for other recently active clients', () => {
    const runs = clients(20);
    const send = (from: number, to: number): number => {
      for (const run of runs.slice(from, to)) say(run, 'x');
      turn();
      return group.applied;
    };
    expect(send(0, 20)).toBe(1);
    now += 1;
    expect(send(0, 2)).toBe(1);
    expect(timers.map(({ ms }) => ms)).toEqual([1]);
    expect(send(2, 20)).toBe(2);
    expect([replies.length, timers.length]).toEqual([40, 0]);

    send(0, 2);
    timers[0]?.fire();
    group.release();
    expect([group.applied, replies.length]).toEqual([3, 42]);
    now += 3;
    expect(send(0, 1)).toBe(4);

    // By now, few clients count as active.
    for (const ms of [8, 8, 0]) {
      now += ms;
      send(0, 10);
    }
    expect([group.applied, timers.length]).toEqual([7, 0]);
  });

  it('are split into several entries if they exceed the command size limit', () => {
    for (const [at, run] of clients(5, { ...DEFAULT_RESP_LIMITS, maxBulkBytes: 1_000 }).entries())
      say(run, String(at).repeat(400));
    turn();
    expect(replies).toEqual(['400', '800', '1200', '1600', '2000']);
    expect(group.applied).toBe(3);
  });

  it('are sent separately for a client with more in flight, until it waits for replies again', () => {
    const [first, second] = clients(2) as [ConnectionBatcher, ConnectionBatcher];
    say(first, 'x', false);
    say(second, 'y');
    second.onData();
    turn();
    for (let i = 0; i < WAITS; i++) for (const run of [first, second]) say(run, '');
    expect(alone).toBe(1 + 2 * WAITS);
    say(first, 'z');
    expect([alone, first.isShared]).toEqual([1 + 2 * WAITS, true]);
  });

  it('are sent separately if there is only one client', () => {
    for (const run of clients(1)) say(run, 'x');
    expect(alone).toBe(1);
  });

  it('are sent separately while too much is in flight', () => {
    for (const run of clients(2, { ...DEFAULT_RESP_LIMITS, maxOutstandingBytes: 10 })) say(run, 'x');
    expect(alone).toBe(2);
    for (const run of clients(2, { ...DEFAULT_RESP_LIMITS, maxOutstanding: 1 })) say(run, 'x');
    expect(alone).toBe(2);
  });

  it('are resent one by one if one cannot be encoded, and never if they may have been applied', () => {
    const runs = clients(2);
    const failWith = (outcome: 'not-applied' | 'unknown'): void => {
      group.failures.push(new SmaltiError('ENCODING', 'no', { outcome }));
      for (const run of runs) say(run, 'x');
      turn();
      group.release();
    };
    failWith('not-applied');
    expect([replies, alone]).toEqual([['1', '2'], 2]);
    failWith('unknown');
    expect([replies, alone]).toEqual([['1', '2', 'ENCODING', 'ENCODING'], 2]);
  });
});

describe('a client that stops waiting for its replies', () => {
  let group: FakeGroup;
  let server: RespServer;
  let client: RawClient;
  let other: RawClient;

  beforeEach(async () => {
    group = new FakeGroup();
    server = new RespServer(fakeService(group), silentLogger);
    const port = await server.listen('127.0.0.1:0');
    [client, other] = [new RawClient(port), new RawClient(port)];
    await other.ask('PING\r\n', '+PONG\r\n');
  });

  afterEach(async () => {
    for (const { socket } of [client, other]) socket.destroy();
    await server.close(10);
  });

  it('has its requests executed in order', async () => {
    for (let i = 1; i <= WAITS; i++) expect(await client.ask('INCR n\r\n', `:${i}\r\n`)).toBe(`:${i}\r\n`);
    group.held = true;
    client.send('INCR n\r\n');
    while (server.totalCommands === WAITS) await new Promise(setImmediate);
    client.send('GETSET n 5\r\nGET n\r\nINCR n\r\n');
    client.socket.end();
    await new Promise((resolve) => client.socket.once('finish', resolve));
    group.release();
    expect(await client.rest()).toBe(':17\r\n$2\r\n17\r\n$1\r\n5\r\n:6\r\n');
  });
});
