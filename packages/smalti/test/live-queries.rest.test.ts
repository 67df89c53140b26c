import { anyInput } from '@smalti/config/any-input';
import { cursor, silentLogger, type TicketValidator } from '@smalti/core';
import { type ServiceHooks, serviceOf } from '@smalti/core-internal';
import { valueCodec } from '@smalti/machine';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { defineService, mapOf } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

/**
 * The text of a ticket is the pattern of the queries that it allows. All expire `lifeMs` after the first use.
 */
function createValidator(lifeMs: number): TicketValidator {
  let expiresAt: number | undefined;
  return {
    descriptor: { name: 'patterns', version: '1', contract: 'ticket-validator', contractVersion: 1 },
    async validate(pattern, now) {
      expiresAt ??= now + lifeMs;
      return { issuer: 'test', subject: 'ada', expiresAt, grants: { query: [pattern] } };
    },
  };
}

async function start(on: string, paging = false, ticketLifeMs = 10_000) {
  const runs: string[] = [];
  const machine = defineService({
    name: 'example.com/counters',
    state: { counts: mapOf<number>() },
    commands: {
      add: ({ counts }, key: string) => counts.update(key, (count = 0) => count + 1),
      rewrite: ({ counts }, key: string) => counts.update(key, (count = 0) => count),
      refuse: (_state, _input, { reject }) => reject('REFUSED'),
    },
    queries: {
      count: {
        schema: anyInput<string>(),
        run({ counts }, key) {
          runs.push(key);
          while (key === 'endless');
          if (counts.has('broken')) throw new TypeError('a secret mistake');
          return counts.get(key) ?? 0;
        },
      },
      caller: (_state, _input, { caller }) => caller,
    },
  });
  const cluster = await testCluster({
    machine,
    paging,
    logger: silentLogger,
    plugins: { ticketValidator: createValidator(ticketLifeMs) },
  });
  onTestFinished(() => cluster.close());
  const { live, commands } = on === 'member' ? cluster.node('n1') : await cluster.connect();
  const next = async (results: AsyncIterator<unknown>) => (await cluster.run(results.next())).value;
  return { machine, cluster, live, commands, runs, next };
}

function collect<T>(results: AsyncIterable<T>) {
  const seen: T[] = [];
  const read = async () => {
    for await (const result of results) seen.push(result);
  };
  return { seen, ended: read() };
}

describe.each(['member', 'client'])('live queries on a %s', (on) => {
  it('reruns none of 1,000 queries that a write does not touch, and yields no equal result', async () => {
    const { cluster, live, commands, runs } = await start(on);
    const readers = Array.from({ length: 1_001 }, (_, key) => collect(live.count(String(key))));
    await cluster.advance(500);
    expect(runs.splice(0)).toHaveLength(1_001);
    for (const write of [commands.add, commands.rewrite, commands.add]) {
      await write('7');
      await cluster.advance(100);
      expect(runs.splice(0)).toEqual(['7']);
    }
    expect(readers.map(({ seen }) => seen)).toEqual(readers.map((_, key) => (key === 7 ? [0, 1, 2] : [0])));
    await cluster.close();
    await Promise.all(readers.map(({ ended }) => ended));
  });

  it('ends an endless query, and only delays the others of its caller', async () => {
    const { cluster, commands, runs, next } = await start(on, false, 60_000);
    const client = on === 'client' ? await cluster.connect({ ticket: '*' }) : null;
    const count = (key: string) =>
      client?.live.count(key) ?? cluster.node('n1').live.count(key, { caller: 'ada' });
    const healthy = count('a');
    expect(await next(healthy)).toBe(0);
    await expect(next(count('endless'))).rejects.toMatchObject({ code: 'TIMEOUT' });
    runs.length = 0;
    const readers = [healthy, count('b')].map(collect);
    await commands.add('a');
    await cluster.advance(5000);
    expect(runs).toEqual([]);
    await cluster.advance(7000);
    expect(readers.map(({ seen }) => seen)).toEqual([[1], [0]]);
  });

  it('gives a slow reader the newest result in one run, and throws when the query does', async () => {
    const { live, commands, runs, next } = await start(on);
    const results = live.count('a');
    expectTypeOf(results).toEqualTypeOf<AsyncIterableIterator<number>>();
    expect(await next(results)).toBe(0);
    for (let write = 0; write < 5; write++) await commands.add('a');
    expect(await next(results)).toBe(5);
    expect(runs).toHaveLength(2);
    await commands.add('broken');
    await expect(next(results)).rejects.toMatchObject({ code: 'REJECTED', cause: { reason: 'exception' } });
  });

  it('ends with its signal, with return, and with its process', async () => {
    const { cluster, commands, runs } = await start(on);
    const api = on === 'member' ? cluster.node('n2') : await cluster.connect();
    expect(() => api.live.count('a', { timeoutMs: 1 } as never)).toThrow('timeoutMs');
    const stop = new AbortController();
    const returned = api.live.count('a');
    const readers = [returned, api.live.count('a', { signal: stop.signal }), api.live.count('b')].map(
      collect,
    );
    await cluster.advance(100);
    stop.abort();
    await returned.return?.();
    await commands.add('a');
    await cluster.advance(100);
    await api.close();
    await Promise.all(readers.map(({ ended }) => ended));
    expect(runs).toEqual(['a', 'b']);
  });

  it('refuses only the query for whose read set the node has no room', async () => {
    const { machine, live, commands, next } = await start(on);
    const track = vi.spyOn(Object.getPrototypeOf(serviceOf(machine())) as ServiceHooks, 'track');
    onTestFinished(() => track.mockRestore());
    const results = live.count('a');
    await next(results);
    (track.mock.contexts[0] as ServiceHooks).limitMemory(() => Number.POSITIVE_INFINITY, 200);
    await expect(next(live.count('b'))).rejects.toMatchObject({ code: 'OVERLOADED' });
    await commands.add('a');
    expect(await next(results)).toBe(1);
    expect(track).toHaveBeenCalledTimes(2);
  });

  it('drops a result from an older state, as after a repair, and asks again', async () => {
    const { machine, live, commands, next } = await start(on);
    const results = live.count('a');
    await next(results);
    await commands.add('a');
    const ask = vi.spyOn(Object.getPrototypeOf(serviceOf(machine())) as ServiceHooks, 'ask');
    onTestFinished(() => ask.mockRestore());
    const outdated = { bytes: valueCodec.encode(-1), at: cursor(1, 1), decode: () => -1 };
    ask.mockImplementationOnce((_, done) => queueMicrotask(() => done(outdated, 0)));
    expect(await next(results)).toBe(1);
    expect(ask).toHaveBeenCalledTimes(2);
  });
});

describe('live queries', () => {
  it('wait on an isolated member, whose first result is never stale', async () => {
    const { cluster, next } = await start('member');
    const leader = await cluster.leader();
    const { live } = cluster.node(leader);
    expect(await next(live.caller(undefined, { caller: 'bob' }))).toBe('bob');
    const early = collect(live.count('a'));
    await cluster.advance(100);
    cluster.partition([leader]);
    await cluster.node(await cluster.leader()).commands.add('a');
    const late = collect(live.count('a'));
    await cluster.advance(11_000);
    cluster.heal();
    await cluster.advance(5_000);
    expect({ early: early.seen, late: late.seen }).toEqual({ early: [0, 1], late: [1] });
  });

  it.each([false, true])(
    'and pipelined commands of a client survive the crash of each node, with paging %s',
    async (paging) => {
      const { cluster, live, commands, next } = await start('client', paging);
      const [busy, untouched, slow] = [collect(live.count('a')), collect(live.count('b')), live.count('a')];
      await next(slow);
      const calls: Promise<unknown>[] = [];
      const send = () => {
        for (let call = 0; call < 10; call++)
          calls.push(
            commands.add('a'),
            commands.refuse().catch(({ cause }) => cause.reason),
          );
      };
      for (const [round, id] of [await cluster.leader(), ...cluster.ids].entries()) {
        send();
        await calls.at(-20);
        send();
        // Each crash meets the pipeline at another stage.
        await cluster.advance(round);
        cluster.crash(id);
        send();
        await Promise.all(calls);
        await cluster.restart(id);
      }
      expect(await Promise.all(calls)).toEqual(
        Array.from({ length: 120 }, (_, at) => [at + 1, 'REFUSED']).flat(),
      );
      await commands.add('a');
      await cluster.advance(100);
      expect(busy.seen).toEqual([...new Set(busy.seen)].sort((a, b) => a - b));
      expect({ busy: busy.seen.at(-1), slow: await next(slow), untouched: untouched.seen }).toEqual({
        busy: 121,
        slow: 121,
        untouched: [0],
      });
    },
  );

  it("count their read sets against the ticket's subject, until they end", async () => {
    const { machine, cluster, next } = await start('member');
    const track = vi.spyOn(Object.getPrototypeOf(serviceOf(machine())) as ServiceHooks, 'track');
    onTestFinished(() => track.mockRestore());
    const client = await cluster.connect({ ticket: '*' });
    await next(client.live.count('a'.repeat(1_000)));
    const share = track.mock.calls[0]?.[2];
    const { used = 0, limit = 0 } = share?.budgets()[0] ?? {};
    expect(used).toBeGreaterThan(2_000);
    share?.add(limit - used);
    await expect(next(client.live.count('b'))).rejects.toThrow("the ticket's subject");
    await client.close();
    await cluster.advance(100);
    expect(share?.budgets()[0]?.used).toBe(limit - used);
  });

  it('run as the holder of the ticket, hide exceptions, and end with the grant or the ticket', async () => {
    const { cluster, commands, next } = await start('member');
    const client = await cluster.connect({ ticket: '*' });
    const [caller, count] = [client.live.caller(), client.live.count('a')];
    expect([await next(caller), await next(count)]).toEqual(['["test","ada"]', 0]);
    await commands.add('broken');
    await expect(next(client.live.count('a'))).rejects.toMatchObject({
      code: 'REJECTED',
      message: expect.not.stringContaining('secret'),
    });
    await client.renew('caller');
    for (const results of [count, client.live.count('a'), caller])
      await expect(next(results)).rejects.toMatchObject({ code: 'DENIED' });
  });
});

it('a paged service runs no query after its group has closed', async () => {
  const { machine, cluster, live, runs, next } = await start('member', true);
  const ask = vi.spyOn(Object.getPrototypeOf(serviceOf(machine())) as ServiceHooks, 'ask');
  onTestFinished(() => ask.mockRestore());
  await next(live.count('a'));
  const [service, query] = [ask.mock.contexts[0] as ServiceHooks, ask.mock.calls[0]?.[0]];
  // A store's step asks the service directly, so it can do so while the group closes its log.
  const { close } = Object.getPrototypeOf(service);
  let outcome: unknown;
  vi.spyOn(service as ServiceHooks & { close(): void }, 'close').mockImplementation(async () => {
    outcome = await new Promise((resolve) => service.ask(query, resolve));
    close.call(service);
  });
  await cluster.run(cluster.node('n1').close());
  expect({ outcome, runs }).toMatchObject({ outcome: { error: { code: 'GROUP_CLOSED' } }, runs: ['a'] });
});

it.each([false, true])(
  'a store shows a failed run until a write to what it has read (paging: %s)',
  async (paging) => {
    let runs = 0;
    const machine = defineService({
      name: 'example.com/titles',
      state: { titles: mapOf<string>() },
      commands: { save: ({ titles }, [key, title]: [string, string]) => void titles.set(key, title) },
      queries: {
        title({ titles }, _, { reject }) {
          runs++;
          if (titles.get('a') === 'bad') throw new TypeError('a secret mistake');
          return titles.get('a') ?? reject('MISSING');
        },
      },
    });
    const plugins = { ticketValidator: createValidator(600_000) };
    const cluster = await testCluster({ machine, paging, logger: silentLogger, plugins });
    onTestFinished(() => cluster.close());
    const store = (await cluster.connect({ ticket: '*' })).stores.title();
    const seen: unknown[] = [];
    store.subscribe(() => seen.push(store.getSnapshot().error?.message ?? store.getSnapshot().data));
    await cluster.advance(100);
    await cluster.node('n1').commands.save(['unread', '']);
    await cluster.advance(5_000);
    expect(runs).toBe(1);

    for (const title of ['good', 'bad', 'bad', 'good']) {
      await cluster.node('n1').commands.save(['a', title]);
      await cluster.advance(100);
    }
    expect(seen).toEqual([
      'MISSING',
      'good',
      expect.stringContaining('a ticket holder may not read'),
      'good',
    ]);
  },
);
