import { connectService } from '@smalti/client';
import {
  decodeNodeFrame,
  encodeClientFrame,
  type OutgoingRequest,
  type Reply,
} from '@smalti/client/internal';
import { anyInput } from '@smalti/config/any-input';
import type { RejectCommand } from '@smalti/core';
import { bytesCodec, type SmaltiError } from '@smalti/core';
import { ANY_SERVICE, serviceOf } from '@smalti/core-internal';
import { defineService, type InputSchema } from '@smalti/machine';
import { CallFlag, encodeCall, Form, orderedValueCodec } from '@smalti/machine/internal';
import type { IssuedGrants } from '@smalti/node';
import { withInternals } from '@smalti/raft/internal';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import {
  connectSmalti,
  defineMachine,
  issueTicket,
  type MachineDefinition,
  mapOf,
  openSmalti,
} from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

const password = 'the-password-of-these-tests';
const ticketKey = 'k'.repeat(32);
const ADA = '["","ada"]';
const name = 'example.com/shop';

/** This schema turns euros into cents, so a second run would show. */
const euros = {
  '~standard': {
    version: 1,
    validate: (value: number) =>
      value > 0 ? { value: value * 100 } : { issues: [{ message: 'not positive' }] },
  },
} as InputSchema<number>;
const echoCents = { schema: euros, run: (_: unknown, cents: number) => cents };
const crash = (): number => {
  throw new TypeError('the card 4111 is secret');
};

const shop = defineService({
  name,
  state: { holds: mapOf<string>() },
  commands: {
    hold: {
      schema: anyInput<string>(),
      run({ holds }, seat, { caller, reject }) {
        holds.set(seat, caller ?? reject('ANONYMOUS', 'sign in first'));
        return caller;
      },
    },
    release: { internal: true, run: ({ holds }, seat: string) => holds.delete(seat) },
    pay: echoCents,
    crash,
  },
  queries: {
    seatCount: ({ holds }) => holds.size,
    whoAmI: (_state, _input: undefined, { caller }) => caller,
    quote: echoCents,
    crash,
    spin(): number {
      for (;;);
    },
  },
});
/** The clients of a group that has switched may still have its former definition. */
const former = defineMachine({
  name,
  state: {},
  commands: { hold: (_, seat: string) => seat, release: (_, seat: string) => seat, pay: echoCents },
  queries: { quote: echoCents },
});
/** A copy lacks the original input, as a call does whose input is not plain data. */
const released = structuredClone;

const ticketOf = (grants: IssuedGrants = { commands: true, queries: true }, subject = 'ada') =>
  issueTicket({ key: ticketKey, subject, ttlMs: '5m', grants });

async function closedLater<T extends { close(): Promise<void> }>(opening: Promise<T>): Promise<T> {
  const opened = await opening;
  onTestFinished(() => opened.close());
  return opened;
}

async function serve(definition: () => unknown = shop) {
  const warnings: string[] = [];
  const logger = { warn: (text: string) => void warnings.push(text) };
  const machine = definition as MachineDefinition;
  const node = await closedLater(
    openSmalti({ inMemory: true, machine, password, ticketKey, http: '127.0.0.1:0', logger }),
  );
  const url = `ws://${node.servers.http}`;
  const connect = async (grants?: IssuedGrants, subject?: string) =>
    closedLater(connectService<typeof shop>(url, { ticket: await ticketOf(grants, subject) }));
  const connectFormer = async (grants?: IssuedGrants) =>
    closedLater(connectSmalti(url, { machine: former, ticket: await ticketOf(grants) }));
  return { url, connect, connectFormer, warnings, node };
}

/** Resolves with the result of each call, or with the reason or else the code of its error. */
const outcomesOf = (...calls: Promise<unknown>[]) =>
  Promise.all(
    calls.map((call) =>
      call.catch(({ code, cause }: SmaltiError) => (cause as RejectCommand | undefined)?.reason ?? code),
    ),
  );

describe('connectService', () => {
  it('follows a live query over a real socket', async () => {
    const { commands, live } = await (await serve()).connect();
    const counts = live.seatCount();
    expect(await counts.next()).toMatchObject({ value: 0 });
    expect(await Promise.all([counts.next(), commands.hold('A1')])).toMatchObject([{ value: 1 }, ADA]);
  });

  it('gets a rejection that later results evict from its session', async () => {
    const machine = defineService({
      name,
      state: {},
      commands: { take: (_, bytes: number, { reject }) => new Uint8Array(bytes || reject('MISSING')) },
    });
    const cluster = await closedLater(testCluster({ nodes: 1, machine }));
    const { commands } = await cluster.connect();
    const calls = Array.from({ length: 61 }, (_, i) => commands.take(i && 300_000));
    expect((await outcomesOf(...calls))[0]).toBe('MISSING');
  });

  it('types the public calls, and keeps a pipeline in order around failed ones', async () => {
    const { commands, queries } = await (await serve()).connect();
    expectTypeOf(commands).not.toHaveProperty('release');
    expectTypeOf(commands.hold).parameter(0).toEqualTypeOf<string>();
    expectTypeOf(queries.seatCount).returns.toEqualTypeOf<Promise<number>>();
    const outcomes = await outcomesOf(
      queries.seatCount(),
      commands.hold('A1'),
      commands.pay(-1),
      commands.pay(new Set() as never),
      Reflect.get(commands, 'missing')(),
      Reflect.get(queries, 'missing')(),
      queries.seatCount(),
      commands.pay(2),
    );
    expect(outcomes).toEqual([
      0,
      ADA,
      'invalid-input',
      'ENCODING',
      'unknown-command',
      'unknown-query',
      1,
      200,
    ]);
    expect([(await commands) === commands, JSON.stringify(commands), `${commands}`]).toEqual([
      true,
      '{}',
      '[object Object]',
    ]);
  });

  it('can be a provider of NestJS, and still calls a command that is named like a lifecycle hook', async () => {
    const hooks = [
      'onModuleInit',
      'onApplicationBootstrap',
      'onModuleDestroy',
      'beforeApplicationShutdown',
      'onApplicationShutdown',
    ];
    const machine = defineService({ name, state: {}, commands: { onModuleInit: () => 'called' } });
    const client = await closedLater(
      connectService<typeof machine>((await serve(machine)).url, { password }),
    );
    expect(hooks.filter((hook) => Reflect.get(client, hook) !== undefined)).toEqual([]);
    expect(await client.commands.onModuleInit()).toBe('called');
  });

  it('names the right function if the nodes run something else', async () => {
    await expect(connectService((await serve(former)).url, { password })).rejects.toThrow(
      'use connectSmalti',
    );
    await expect(connectSmalti((await serve()).url, { password })).rejects.toThrow('use connectService');
    await expect(connectService([])).rejects.toThrow('connectService: ');
  });

  it('fails only the query that never ends', async () => {
    const { commands, queries } = await (await serve()).connect({ all: true });
    const order: string[] = [];
    const calls = { spin: queries.spin(), count: queries.seatCount(), hold: commands.hold('A1') };
    const settled = Object.entries(calls).map(([call, result]) => result.finally(() => order.push(call)));
    expect(await outcomesOf(...settled)).toEqual(['TIMEOUT', 0, ADA]);
    expect(order).toEqual(['spin', 'count', 'hold']);
  });
});

describe('the caller', () => {
  it('is the holder of the ticket, or null with a password', async () => {
    const { url, connect } = await serve();
    const trusted = await closedLater(connectService<typeof shop>(url, { password }));
    const calls = [await connect(), await connect(undefined, 'bob'), trusted].flatMap(
      ({ commands, queries }) => [commands.hold('A1'), queries.whoAmI(undefined)],
    );
    expect(await outcomesOf(...calls)).toEqual([ADA, ADA, '["","bob"]', '["","bob"]', 'ANONYMOUS', null]);
  });

  it('cannot be claimed, and a client can neither send writes nor make internal calls', async () => {
    const { url } = await serve();
    const machine = () => ({
      signature: shop.signature,
      commands: bytesCodec,
      queries: bytesCodec,
      results: orderedValueCodec,
    });
    const holder = await closedLater(connectSmalti(url, { machine, ticket: await ticketOf({ all: true }) }));
    const trusted = await closedLater(connectSmalti(url, { machine, password }));
    const hold = [4, ...Buffer.from('hold')];
    for (const [client, caller] of [
      [holder, ADA],
      [trusted, null],
    ] as const) {
      const outcomes = await outcomesOf(
        client.execute(Uint8Array.of(0, 0, Form.writes, ...hold, 0, 1, 0, 0, 0)),
        client.execute(Uint8Array.of(0, 0, Form.rejection, ...hold, ...hold, ...hold)),
        client.execute(encodeCall(shop.command('release', 'A1'))),
        client.query(encodeCall({ ...shop.query('seatCount', undefined), name: '@list' })),
        client.execute(encodeCall(shop.command('hold', 'A1'), 0, 'bob')),
        client.query(encodeCall(shop.query('whoAmI', undefined), 0, 'bob')),
        client.execute(encodeCall(shop.command('pay', 1), CallFlag.schemaOutput)),
      );
      expect(outcomes).toEqual([...Array(4).fill('DENIED'), caller ?? 'ANONYMOUS', caller, 100]);
    }
  });
});

describe('grants by name', () => {
  it('allow only those calls of a service, and change with the ticket', async () => {
    const client = await (await serve()).connect({ command: ['hold'], query: [{ prefix: 'seat' }] });
    const { commands, queries } = client;
    const tryAll = () =>
      outcomesOf(commands.pay(1), commands.hold('A1'), queries.quote(1), queries.seatCount());
    expect(await tryAll()).toEqual(['DENIED', ADA, 'DENIED', 1]);
    await client.renew(await ticketOf({ command: ['pay'], query: ['quote'] }));
    expect(await tryAll()).toEqual([100, 'DENIED', 100, 'DENIED']);
  });

  it('serve a defined machine too', async () => {
    const { commands, queries } = await (await serve(former)).connectFormer({ command: ['pay'] });
    expect(await outcomesOf(commands.hold('A1'), commands.pay(1), queries.quote(1))).toEqual([
      'DENIED',
      100,
      'DENIED',
    ]);
  });
});

describe('the text of an exception', () => {
  const hidden = expect.stringMatching(/^the service threw an exception[^\d]*$/);

  it('reaches a client with a password, but no ticket holder', async () => {
    const { url, connect } = await serve();
    const trusted = await closedLater(connectService<typeof shop>(url, { password }));
    const holder = await connect({ all: true });
    for (const kind of ['commands', 'queries'] as const) {
      await expect(trusted[kind].crash()).rejects.toThrow('4111');
      await expect(holder[kind].crash()).rejects.toMatchObject({
        code: 'REJECTED',
        message: hidden,
        cause: { reason: 'exception' },
      });
    }
    await expect(holder.commands.pay(-1)).rejects.toThrow('not positive');
  });

  it('stays hidden when the client session answers a resent command', async () => {
    const socket = new WebSocket(`${(await serve()).url}/client`);
    socket.binaryType = 'arraybuffer';
    onTestFinished(() => socket.close());
    await new Promise((resolve) => socket.addEventListener('open', resolve));
    const exchange = (request: OutgoingRequest) =>
      new Promise<Reply>((resolve) => {
        socket.onmessage = ({ data }) => decodeNodeFrame(new Uint8Array(data)).replies.map(resolve);
        socket.send(new Uint8Array(encodeClientFrame([{ id: 1, ...request }])));
      });
    await exchange({
      hello: { minVersion: 1, maxVersion: 1, ticket: await ticketOf(), machine: ANY_SERVICE },
    });
    await exchange({ openSession: true });
    const command = encodeCall(shop.command('crash', undefined));
    for (const write of [{ command, first: true }, { command }, { fill: true }]) {
      const { failure } = await exchange({ write: { sequence: 1, ...write } });
      expect(failure).toMatchObject({ reason: 'exception', message: hidden });
    }
  });
});

describe('a client of the former machine', () => {
  const payments = (client: Awaited<ReturnType<Awaited<ReturnType<typeof serve>>['connectFormer']>>) =>
    outcomesOf(
      client.commands.pay(1),
      client.queries.quote(1),
      client.execute(released(former.command('pay', 1))),
      client.query(released(former.query('quote', 1))),
    );

  it('has a caller after the switch, and is refused only where its input cannot be checked', async () => {
    const client = await (await serve()).connectFormer();
    expect(await payments(client)).toEqual([100, 100, 'invalid-input', 'invalid-input']);
    const hold = client.execute(released(former.command('hold', 'A1')));
    expect(await outcomesOf(hold, client.commands.release('A1'))).toEqual([ADA, 'DENIED']);
  });

  it("waits while the node does not know the group's version, and then has its caller", async () => {
    const commands = {
      whoAmI: (_: unknown, _input: undefined, { caller }: { caller: string | null }) => caller,
    };
    const switched = defineService({ name, version: 2, logWritesSince: 2, state: {}, commands });
    const replica = switched();
    const { connect, node } = await serve(() => replica);
    const client = await connect({ command: ['whoAmI'] });
    const group = withInternals(node.group);
    const status = { ...group.briefStatus(), machineVersion: { inForce: 1, isSettled: false } };
    const logsWrites = vi
      .spyOn(serviceOf(replica) ?? expect.unreachable(), 'logsWrites', 'get')
      .mockReturnValue(false);
    const briefStatus = vi.spyOn(group, 'briefStatus').mockReturnValue(status);
    const call = (client.commands as unknown as { whoAmI(): Promise<string> }).whoAmI();
    await vi.waitFor(() => expect(logsWrites.mock.calls.length).toBeGreaterThan(3), 10_000);
    for (const spy of [logsWrites, briefStatus]) spy.mockRestore();
    expect(await call).toBe(ADA);
  });

  it('is served until the switch, beside clients of the service', async () => {
    const switching = defineService({
      name,
      version: 2,
      logWritesSince: 2,
      state: {},
      commands: { pay: echoCents },
      queries: { quote: echoCents },
    });
    // A replica that advertises version 1 keeps its group from switching, as an older member would.
    const { connect, connectFormer } = await serve(() =>
      Object.defineProperty(switching(), 'version', { value: 1 }),
    );
    expect(await payments(await connectFormer())).toEqual([100, 100, 'BAD_OPTION', 'BAD_OPTION']);
    const client = await connect();
    const onChange = vi.fn();
    client.onConnectionChange(onChange);
    const { commands, queries } = client;
    const outcomes = await outcomesOf(
      commands.pay(-1),
      commands.hold('A1'),
      commands.pay(2),
      queries.quote(2),
    );
    expect(outcomes).toEqual(['invalid-input', 'unknown-command', 200, 200]);
    expect(onChange).not.toHaveBeenCalled();
  });
});
