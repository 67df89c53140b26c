import { anyInput } from '@smalti/config/any-input';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger, type TicketValidator } from '@smalti/core';
import type { InputSchema } from '@smalti/machine';
import { describe, expect, expectTypeOf, it, vi } from 'vitest';
import { RejectCommand, SmaltiError } from '../src/client.ts';
import { defineMachine, defineService, type MachineMap, mapOf, openSmalti } from '../src/index.ts';
import { explore, testCluster, testService } from '../src/testing.ts';

const logger = silentLogger;
const digits: InputSchema<string, number> = {
  '~standard': {
    version: 1,
    validate: (value) =>
      /^\d+$/.test(String(value)) ? { value: Number(value) } : { issues: [{ message: 'expected digits' }] },
  },
};

const journal = defineService({
  name: 'example.com/journal',
  state: { lines: mapOf<string>() },
  commands: {
    append: ({ lines }, text: string) =>
      lines.update(String(lines.size).padStart(4, '0'), () => `${text} ${crypto.randomUUID()}`),
    double: { schema: digits, run: (_, amount) => 2 * amount },
    context: (_, __: undefined, { caller, time, random }) => ({ caller, time, number: random() }),
    fail: {
      schema: anyInput<'reject' | 'throw' | 'grow' | 'loop'>(),
      run({ lines }, how, { reject }) {
        lines.set('failed', how === 'grow' ? 'x'.repeat(5 << 20) : how);
        if (how === 'reject') reject('REFUSED');
        if (how === 'throw') throw new TypeError('a secret mistake');
        while (how === 'loop');
      },
    },
    erase: { internal: true, run: ({ lines }) => lines.clear() },
  },
  queries: {
    lines: ({ lines }) => [...lines.values()],
    caller: (_, __: undefined, { caller }) => caller,
    broken: () => JSON.parse('{'),
  },
});
type Journal = Pick<ReturnType<typeof testJournal>, 'commands' | 'queries'>;

const testJournal = (seed = 1) => testService(journal, { seed, now: 1_000, logger });
const rejected = (reason: string) => ({ code: 'REJECTED', cause: { reason } });

async function expectContainedFailures({ commands, queries }: Journal): Promise<void> {
  const first = commands.append('first');
  const failing = [
    commands.fail('reject'),
    commands.fail('throw'),
    commands.fail('grow'),
    commands.double('x'),
    queries.broken(),
  ];
  const last = commands.append('last');
  expect(await Promise.allSettled(failing)).toMatchObject(
    ['REFUSED', 'exception', 'too-large', 'invalid-input', 'exception'].map((reason) => ({
      reason: rejected(reason),
    })),
  );
  // The watchdog waits for seconds of real time.
  if (THOROUGH) await expect(commands.fail('loop')).rejects.toMatchObject(rejected('time-limit'));
  expect(await queries.lines()).toEqual([await first, await last]);
  expect(await commands.double('21')).toBe(42);
}

const ticketValidator: TicketValidator = {
  descriptor: { name: 'names', version: '1', contract: 'ticket-validator', contractVersion: 1 },
  validate: async (subject, now) => ({
    issuer: 'test',
    subject,
    expiresAt: now + 600_000,
    grants: { commands: true, queries: true },
  }),
};

const bank = { name: 'example.com/bank', state: { balances: mapOf<number>() } };
const depositTimes =
  (factor: number) =>
  ({ balances }: { balances: MachineMap<number> }, amount: number) =>
    balances.update('ada', (balance = 0) => balance + factor * amount);

describe.each([{ paging: false }, { paging: true }])('a service with paging $paging', ({ paging }) => {
  it('fails only the call that is at fault', async () => {
    await using cluster = await testCluster({ machine: journal, paging, logger });
    await expectContainedFailures(cluster.node((await cluster.leader()) === 'n1' ? 'n2' : 'n1'));
  });

  it('stores the random values that it has acknowledged, once and in order, across crashes of its leaders', async () => {
    await using cluster = await testCluster({ machine: journal, paging, logger });
    const client = await cluster.connect();
    const acknowledged: string[] = [];
    for (let crash = 0; crash < 3; crash++) {
      const leader = await cluster.leader();
      const append = () => Array.from({ length: 20 }, (_, at) => client.commands.append(`${crash}.${at}`));
      const calls = append();
      await calls[0];
      calls.push(...append());
      cluster.crash(leader);
      acknowledged.push(...(await Promise.all(calls)));
      await cluster.restart(leader);
      await cluster.run(cluster.node(await cluster.leader()).group.checkpoints.take());
    }
    for (const node of cluster.nodes) expect(await node.queries.lines()).toEqual(acknowledged);
  });

  it('discards the run of an isolated leader, and answers with that of its successor', async () => {
    let runs = 0;
    const machine = defineService({
      ...bank,
      commands: { deposit: (state) => depositTimes(1)(state, ++runs) },
    });
    await using cluster = await testCluster({ machine, paging });
    const leader = await cluster.leader();
    cluster.partition([leader]);
    const balance = cluster.node(leader).commands.deposit(undefined, { timeoutMs: 60_000 });
    await cluster.leader();
    expect(runs).toBe(1);
    cluster.heal();
    expect({ balance: await balance, runs }).toEqual({ balance: 2, runs: 2 });
  });

  it('keeps its history when a node restarts with an edited handler, and follows the code of the leader', async () => {
    const machine = defineService({ ...bank, commands: { deposit: depositTimes(1) } });
    const edited = defineService({
      ...bank,
      commands: { deposit: depositTimes(2) },
      queries: { balance: ({ balances }) => balances.get('ada') },
    });
    await using cluster = await testCluster({ machine, paging });
    const leader = await cluster.leader();
    const followers = cluster.ids.filter((id) => id !== leader);
    await cluster.node(leader).commands.deposit(100);
    for (const id of followers) {
      const { queries } = await cluster.restart(id, { machine: edited });
      expect(await queries.balance()).toBe(100);
    }
    const follower = await cluster.restart(followers[0] as string);
    expect(follower.queries).toHaveProperty('balance');
    expect(await follower.commands.deposit(1)).toBe(101);
    cluster.crash(leader);
    expect(await follower.commands.deposit(1)).toBe(103);
  });

  it('takes over the data and the clients of defineMachine, one node at a time', async () => {
    const commands = { deposit: depositTimes(1) };
    const service = defineService({ ...bank, version: 2, logWritesSince: 2, commands });
    await using cluster = await testCluster({
      machine: defineMachine({ ...bank, commands }),
      paging,
      logger,
    });
    const client = await cluster.connect();
    let balance = await client.commands.deposit(100);
    for (const id of cluster.ids) {
      const member = await cluster.restart(id, { machine: service });
      expect(await member.commands.deposit(1)).toBe(++balance);
      expect(await client.commands.deposit(1)).toBe(++balance);
    }
    await cluster.advance(15_000);
    expect(cluster.node('n1').group.status().machineVersion.inForce).toBe(2);
    await expect(client.commands.deposit(1n as never)).rejects.toMatchObject(rejected('exception'));
    expect(await client.commands.deposit(1)).toBe(++balance);
  });

  it('replays a seed of explore with the same random numbers', async () => {
    const runs: number[][] = [];
    await explore(
      { machine: journal, paging, seeds: THOROUGH ? [1, 1, 2, 3, 4, 5] : [1, 1] },
      async ({ cluster, injectFaults, onEachClient }) => {
        const client = await cluster.connect();
        expectTypeOf(client).toHaveProperty('live');
        expectTypeOf(() => onEachClient(({ live }) => live.lines())).returns.toBeVoid();
        const faults = injectFaults(THOROUGH ? 30_000 : 3_000);
        const numbers: number[] = [];
        while (numbers.length < (THOROUGH ? 100 : 10)) {
          numbers.push((await client.commands.context(undefined, { timeoutMs: 120_000 })).number);
          await cluster.sleep(300);
        }
        await faults;
        expect(new Set(numbers).size).toBe(numbers.length);
        runs.push(numbers);
      },
    );
    expect(runs[1]).toEqual(runs[0]);
  });
});

describe('the callers of a service', () => {
  it('are named by a member, which may also call internal commands', async () => {
    await using member = await openSmalti({ machine: journal, logger });
    const { commands, queries } = member;
    expectTypeOf(commands.double).parameter(0).toEqualTypeOf<string>();
    expectTypeOf(commands.double).returns.resolves.toEqualTypeOf<number>();
    expect(await commands.context(undefined, { caller: 'ada', timeoutMs: 30_000 })).toMatchObject({
      caller: 'ada',
    });
    expect(await queries.caller(undefined, { caller: 'bob', consistency: 'weak' })).toBe('bob');
    expect(await queries.caller(undefined)).toBeNull();
    await expect(commands.append('a', 'b' as never)).rejects.toThrow(
      'an object with signal, timeoutMs, caller',
    );
    await expect(commands.append('a', { caller: 7 as never })).rejects.toMatchObject({ code: 'BAD_OPTION' });
    await commands.append('a');
    await commands.erase();
    expect(await queries.lines()).toEqual([]);
  });

  it('are named by the tickets of clients, which see neither internal commands nor the texts of exceptions', async () => {
    await using cluster = await testCluster({
      machine: journal,
      nodes: 1,
      plugins: { ticketValidator },
      logger,
    });
    const { commands, queries } = await cluster.connect({ ticket: 'ada' });
    expect(await commands.context()).toMatchObject({ caller: '["test","ada"]' });
    expect(await queries.caller(undefined)).toBe('["test","ada"]');
    // @ts-expect-error The type of a client lacks internal commands.
    await expect(commands.erase()).rejects.toMatchObject({ code: 'DENIED' });
    await expect(commands.append('no schema')).rejects.toMatchObject({ code: 'DENIED' });
    await expect(commands.fail('throw')).rejects.toMatchObject({
      ...rejected('exception'),
      message: expect.not.stringContaining('secret'),
    });
  });
});

it('restart refuses the code of another machine, and leaves the node running', async () => {
  await using cluster = await testCluster({ machine: journal, nodes: 1 });
  const machine = defineService({ ...bank, commands: {} });
  await expect(cluster.restart('n1', { machine })).rejects.toThrow(
    'that of the cluster, example.com/journal/defined/1',
  );
  await expect(cluster.restart('n1', { machine: 'journal' as never })).rejects.toMatchObject({
    code: 'BAD_OPTION',
  });
  expect(await cluster.node('n1').commands.double('1')).toBe(2);
});

describe('testService', () => {
  it('has the results and errors of a member', () => expectContainedFailures(testJournal()));

  it('gives handlers the caller, the time and the random numbers that the test chooses', async () => {
    const service = testJournal();
    const context = await service.commands.context(undefined, { caller: 'ada' });
    expect(context).toMatchObject({ caller: 'ada', time: 1_000 });
    expect((await testJournal().commands.context()).number).toBe(context.number);
    expect((await testJournal(2).commands.context()).number).not.toBe(context.number);
    service.now += 500;
    expect(await service.commands.context()).toMatchObject({ caller: null, time: 1_500 });
  });

  it('refuses other machines and invalid options', () => {
    expect(() => testService(defineMachine({ ...bank, commands: {} }) as never)).toThrow(
      'needs the result of defineService',
    );
    expect(() => testService(journal, { now: Number.NaN })).toThrow('now must be a Date');
  });
});

describe('a mistake in the use of a service', () => {
  const machine = defineService({
    name: 'example.com/mistakes',
    state: { amounts: mapOf<number>() },
    commands: {
      plan: (_, [delayMs, input]: [number, string], { schedule }) => schedule('k', delayMs, 'store', input),
      store: { internal: true, schema: digits, run: ({ amounts }, amount) => amounts.set('a', amount) },
    },
    queries: {
      amounts: ({ amounts }, range: object) => [...amounts.values(range)],
      refuse(_, rethrows: boolean, { reject }) {
        try {
          reject('REFUSED');
        } catch {
          if (rethrows) throw new Error('another error');
        }
      },
    },
  });

  it('fails the command that schedules an invalid input or delay', async () => {
    const service = testService(machine, { logger });
    await service.commands.plan([1, '21']);
    await expect(service.commands.plan([1, 'x'])).rejects.toThrow(/cannot schedule store: .*expected digits/);
    await expect(service.commands.plan(['5s' as never, '1'])).rejects.toThrow('5s, whose type is string');
    expect(await service.scheduled.list()).toMatchObject([{ input: '21' }]);
    await service.advance(1);
    expect(await service.queries.amounts({})).toEqual([21]);
  });

  it('is refused and logged by testService, as by a node', async ({ onTestFinished }) => {
    const error = vi.spyOn(console, 'error').mockReturnValue();
    onTestFinished(() => error.mockRestore());
    await expect(testService(machine).queries.amounts({ limit: 1 })).rejects.toThrow('the option limit');
    expect(error.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining('limit')]);
  });

  it('points to actions if a command is async', () => {
    expect(() => defineService({ ...bank, commands: { async mail() {} } as never })).toThrow('under actions');
  });

  it('gives a client a typed reason, and advice that reveals no internal command', async ({
    onTestFinished,
  }) => {
    const cluster = await testCluster({ machine, logger });
    onTestFinished(() => cluster.close());
    await expect(cluster.connect({ ticket: 'ada' })).rejects.toThrow('pass plugins.ticketValidator');
    const { commands, queries } = await cluster.connect({ ticket: '' });
    const reasonOf = (error: unknown) =>
      error instanceof SmaltiError && error.cause instanceof RejectCommand ? error.cause.reason : null;
    for (const rethrows of [false, true])
      expect(await queries.refuse(rethrows).catch(reasonOf)).toBe('REFUSED');
    await expect(Reflect.get(commands, 'amounts')()).rejects.toThrow('amounts is a query');
    await expect(Reflect.get(queries, 'plan')()).rejects.toThrow('plan is a command');
    await expect(Reflect.get(queries, 'store')()).rejects.toThrow('no query store: check the name');
  });
});
