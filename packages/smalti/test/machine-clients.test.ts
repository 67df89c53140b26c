import {
  decodeNodeFrame,
  encodeClientFrame,
  type OutgoingRequest,
  type Reply,
} from '@smalti/client/internal';
import { anyInput } from '@smalti/config/any-input';
import { silentLogger } from '@smalti/core';
import type { InputSchema, MachineQuery } from '@smalti/machine';
import type { MemberOptions } from '@smalti/node/internal';
import { Access, openMember } from '@smalti/node/internal';
import { nodeClock, nodeRandom } from '@smalti/platform-node';
import { ClientConnection, type ClientContext, createClientContext, Shares } from '@smalti/server/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  connectSmalti,
  defineMachine,
  issueTicket,
  jsonCodec,
  type MachineDefinition,
  mapOf,
  openSmalti,
} from '../src/index.ts';

const TICKETS = { password: 'the-password-of-these-tests', ticketKey: 'k'.repeat(32) };

/** Opens a node in memory with a client port, and records its warnings. */
async function serve<Commands, Queries>(
  machine: MachineDefinition<Commands, Queries>,
  options: Pick<MemberOptions, 'password' | 'limits' | 'requireCheckedInput' | 'clientQueryTimeoutMs'> = {},
) {
  const warnings: string[] = [];
  const logger = { warn: (text: string) => void warnings.push(text) };
  const node = await openSmalti({ inMemory: true, ...options, machine, http: '127.0.0.1:0', logger });
  onTestFinished(() => node.close());
  async function connect<C, Q>(machine: MachineDefinition<C, Q>, ticket?: string) {
    const client = await connectSmalti(`ws://${node.servers.http}`, { machine, ...(ticket && { ticket }) });
    onTestFinished(() => client.close());
    return client;
  }
  return { node, connect, warnings };
}

const outcomesOf = (...calls: Promise<unknown>[]) =>
  Promise.all(calls.map((call) => call.catch(({ code }) => code)));

/** Answers a query with itself, but loops for ever on `spin`. */
const handWritten = (() => ({
  descriptor: { name: 'echo', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
  signature: 'echo/1',
  commands: jsonCodec(),
  queries: jsonCodec(),
  results: jsonCodec(),
  apply: () => 0,
  query(query: unknown) {
    while (query === 'spin');
    return query;
  },
})) as unknown as MachineDefinition;

describe("a node's schema", () => {
  const schemaOf = <T>(validate: (value: T) => unknown) =>
    ({ '~standard': { version: 1, validate } }) as InputSchema<T>;
  const positive = (factor: number) =>
    schemaOf<number>((value) =>
      value > 0 ? { value: value * factor } : { issues: [{ message: 'not positive' }] },
    );
  const run = (_: unknown, amount: number) => amount;
  const base = { name: 'example.com/till', state: {} };
  const loose = defineMachine({ ...base, commands: { pay: run, count: run }, queries: { quote: run } });
  const strict = defineMachine({
    ...base,
    commands: {
      pay: { run, schema: positive(100) },
      count: { run, schema: positive(1) },
      note: {
        run: (_, text: string) => text.length,
        schema: schemaOf<string>((text) => ({ value: text.trim() })),
      },
    },
    queries: { quote: { run, schema: positive(100) } },
  });
  /** A copy lacks the original input, as a call does whose input is not plain data. */
  const released = structuredClone;

  it('refuses invalid calls among valid ones, and transforms each input once', async () => {
    const { connect, warnings } = await serve(strict);
    for (const client of [await connect(loose), await connect(strict)]) {
      const {
        commands: { pay },
        queries: { quote },
      } = client;
      expect(await outcomesOf(pay(1), pay(-1), pay(2), quote(-1), quote(3))).toEqual([
        100,
        'BAD_OPTION',
        200,
        'BAD_OPTION',
        300,
      ]);
      await expect(client.execute(loose.command('pay', 0))).rejects.toMatchObject({
        outcome: 'not-applied',
        details: { issues: [{ message: 'not positive' }] },
      });
    }
    expect(warnings).toEqual([]);
  });

  it.each([{}, { requireCheckedInput: true }])(
    'with %o refuses calls that it cannot check',
    async (options) => {
      const { connect, warnings } = await serve(strict, options);
      const client = await connect(strict);
      const calls = [
        strict.command('count', 1),
        strict.command('pay', 1),
        strict.command('pay', 1),
        loose.command('pay', -1),
      ];
      expect(await outcomesOf(...calls.map((call) => client.execute(released(call))))).toEqual([
        1,
        'BAD_OPTION',
        'BAD_OPTION',
        'BAD_OPTION',
      ]);
      expect(warnings).toEqual([]);
    },
  );

  it('accepts a call whose original input does not fit into a frame', async () => {
    const { connect } = await serve(strict, { limits: { maxCommandBytes: 4_096 } });
    expect(await (await connect(strict)).commands.note('a'.padEnd(600_000))).toBe(1);
  });

  it('runs only for a client that may make the call', async () => {
    const { connect } = await serve(strict, TICKETS);
    const ticket = await issueTicket({
      key: TICKETS.ticketKey,
      subject: 'ada',
      ttlMs: '5m',
      grants: { commands: true },
    });
    const { commands, queries } = await connect(loose, ticket);
    expect(await outcomesOf(commands.pay(-1), queries.quote(-1))).toEqual(['BAD_OPTION', 'DENIED']);
  });

  it("is required for a ticket holder's input", async () => {
    const { connect } = await serve(loose, TICKETS);
    const ticket = await issueTicket({ key: TICKETS.ticketKey, subject: 'ada', grants: { all: true } });
    // The client's own schema proves nothing.
    for (const { commands, queries } of [await connect(loose, ticket), await connect(strict, ticket)])
      expect(await outcomesOf(commands.pay(1), queries.quote(1))).toEqual(['DENIED', 'DENIED']);
    expect(await (await connect(loose, ticket)).commands.pay(undefined as never)).toBeUndefined();
  });

  it('cannot be turned off', async () => {
    await expect(serve(strict, { requireCheckedInput: false })).rejects.toThrow('cannot be turned off');
  });
});

describe("the time limit of a client's query", () => {
  let now = 0;
  const machine = defineMachine({
    name: 'example.com/slow',
    state: { counts: mapOf<number>() },
    commands: { add: ({ counts }) => counts.update('all', (count = 0) => count + 1) },
    queries: {
      work: {
        schema: anyInput<number>(),
        run({ counts }, ms: number) {
          for (const end = now + ms; now < end; now += 10) counts.has('all');
          return counts.get('all') ?? 0;
        },
      },
      stubborn({ counts }) {
        now += 3_000;
        expect(() => counts.size).toThrow('timed out');
      },
      spin() {
        for (;;);
      },
    },
  });
  const readOf = (query: MachineQuery, weak = false) => ({
    read: { query: machine.codecs.queries.encode(query), weak },
  });
  const work = (ms: number, weak = false) => readOf(machine.query('work', ms), weak);
  const command = machine.codecs.commands.encode(machine.command('add', undefined));
  const add = (sequence: number) => ({ write: { sequence, first: true, command } });

  /** Connects a ticket holder without a socket. Only handlers and timers advance the endpoint's clock. */
  async function connectOnFakeClock(options: Pick<MemberOptions, 'clientQueryTimeoutMs'> = {}) {
    const service = await openMember({ ...options, machine, logger: silentLogger });
    const clock = {
      now: () => now,
      wallNow: () => 0,
      setTimer: (ms: number, fire: () => void) =>
        ms > 60_000
          ? { cancel() {} }
          : nodeClock.setTimer(0, () => {
              now += 100;
              fire();
            }),
    };
    const access = new Access([TICKETS.password]);
    access.tickets = {
      descriptor: { name: 'any', version: '1.0.0', contract: 'ticket-validator', contractVersion: 1 },
      validate: async () => ({ subject: 'ada', expiresAt: 1e9, grants: { commands: true, queries: true } }),
    };
    const shares = new Shares(clock);
    const watchdog = vi.fn((_: number, work: () => void) => {
      work();
      return true;
    });
    const context = createClientContext({
      watchdog,
      service,
      group: service.group,
      access,
      clock,
      shares,
      random: nodeRandom,
      logger: silentLogger,
      maxCommandBytes: 4_096,
    });
    onTestFinished(() => service.close());
    return { ...(await connectTo(context)), context, watchdog, group: context.group };
  }

  async function connectTo(context: ClientContext) {
    const frames: { at: number; replies: readonly Reply[] }[] = [];
    const connection = new ClientConnection(context, {
      remoteAddress: '127.0.0.1',
      unsentBytes: 0,
      send: (bytes) => void frames.push({ at: now, replies: decodeNodeFrame(new Uint8Array(bytes)).replies }),
      close() {},
      defer: (work) => void setImmediate(work),
    });
    onTestFinished(() => connection.closed());
    async function exchange(...requests: OutgoingRequest[]): Promise<Reply[]> {
      frames.length = 0;
      connection.receive(encodeClientFrame(requests.map((each, at) => ({ id: at + 1, ...each }))));
      const replies = () => frames.flatMap((frame) => frame.replies);
      await vi.waitFor(() => expect(replies()).toHaveLength(requests.length), {
        interval: 2,
        timeout: 10_000,
      });
      expect(connection.isOpen).toBe(true);
      return replies();
    }
    await exchange({ hello: { minVersion: 1, maxVersion: 1, ticket: 'any', machine: machine.signature } });
    await exchange({ openSession: true });
    const call = async (...requests: OutgoingRequest[]) =>
      (await exchange(...requests)).map(
        ({ failure, answer }) =>
          failure?.code ?? machine.codecs.results.decode(answer?.results[0] as Uint8Array),
      );
    return { call, frames, connection };
  }

  it.each([false, true])(
    'is 2 s for each query of a pipeline, with a pause between them (weak: %s)',
    async (weak) => {
      const { call, frames } = await connectOnFakeClock();
      expect(await call(work(2_100, weak), work(1_900, weak), work(150, weak))).toEqual(['TIMEOUT', 0, 0]);
      expect(frames.filter(({ replies }) => replies.length > 0)).toHaveLength(3);
    },
  );

  it('keeps the client from leaving meanwhile', async () => {
    const { call, frames } = await connectOnFakeClock({ clientQueryTimeoutMs: '5s' });
    const startedAt = now;
    expect(await call(work(9_000))).toEqual(['TIMEOUT']);
    expect(now - startedAt).toBeGreaterThan(5_000);
    expect(Math.max(...frames.map(({ at }, i) => at - (frames[i - 1]?.at ?? startedAt)))).toBeLessThan(1_000);
  });

  it('does not let a query see a later write', async () => {
    const { call } = await connectOnFakeClock();
    expect(await call(work(3_000), work(0), add(1), work(0))).toEqual(['TIMEOUT', 0, 1, 1]);
  });

  it.each([false, true])('needs one watchdog for the queries of all connections (weak: %s)', async (weak) => {
    const { call, context, watchdog } = await connectOnFakeClock();
    const other = await connectTo(context);
    const reads = [work(0, weak), work(0, weak)];
    expect((await Promise.all([call(...reads), other.call(...reads)])).flat()).toEqual([0, 0, 0, 0]);
    expect(watchdog).toHaveBeenCalledOnce();
  });

  it('needs one watchdog for the queries between two writes', async () => {
    const { call, watchdog } = await connectOnFakeClock();
    expect(await call(add(1), work(0), work(0), add(2), work(0), work(0), add(3))).toEqual([
      1, 1, 1, 2, 2, 2, 3,
    ]);
    expect(watchdog).toHaveBeenCalledTimes(2);
  });

  it('holds a write that arrives during a pause, until the earlier queries have run', async () => {
    const { connection, frames, watchdog } = await connectOnFakeClock();
    frames.length = 0;
    watchdog.mockImplementationOnce((_, run) => {
      queueMicrotask(() => connection.receive(encodeClientFrame([{ id: 9, ...add(1) }])));
      run();
      return true;
    });
    const ids = [1, 2, 3, 4, 5, 6, 7, 8];
    connection.receive(encodeClientFrame(ids.map((id) => ({ id, ...work(300) }))));
    const answered = () => frames.flatMap(({ replies }) => replies.map(({ id }) => id));
    await vi.waitFor(() => expect(answered()).toHaveLength(9), { timeout: 10_000 });
    expect(answered()).toEqual([...ids, 9]);
  });

  it('holds for a handler that catches the error, but not for a member', async () => {
    const { call, group } = await connectOnFakeClock();
    expect(await call(readOf(machine.query('stubborn', undefined)))).toEqual(['TIMEOUT']);
    expect(await group.query(machine.query('work', 9_000))).toMatchObject({ result: 0 });
  });

  it('can be turned off', async () => {
    const { call } = await connectOnFakeClock({ clientQueryTimeoutMs: 0 });
    expect(await call(work(9_000))).toEqual([0]);
  });

  it('ends a loop that reads no map, and warns once', async () => {
    const { node, connect, warnings } = await serve(machine, { clientQueryTimeoutMs: 1 });
    const { commands, queries } = await connect(machine);
    for (let i = 0; i < 2; i++)
      await expect(queries.spin()).rejects.toMatchObject({
        code: 'TIMEOUT',
        retryable: false,
        details: { reason: 'query-limit' },
      });
    expect([await commands.add(), await node.queries.work(0)]).toEqual([1, 1]);
    expect(warnings).toEqual([expect.stringContaining('query spin timed out')]);
  });

  it('ends the query of a hand-written machine if the setting is given', async () => {
    const { connect } = await serve(handWritten, { clientQueryTimeoutMs: 300 });
    const client = await connect(handWritten);
    expect(await outcomesOf(client.query('spin' as never), client.query('echo' as never))).toEqual([
      'TIMEOUT',
      'echo',
    ]);
  });
});
