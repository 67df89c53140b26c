import { silentLogger } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { defineService, mapOf, openSmalti, type ServiceActionContext } from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';

type Context = ServiceActionContext<Record<'note' | 'refuse', unknown>, Record<'notes', unknown>>;

const mailer = (run: (context: Context) => unknown, timeoutMs = 30_000) =>
  defineService({
    name: 'example.com/mailer',
    state: { notes: mapOf<unknown>() },
    commands: {
      start: (_, key: string, { schedule }) => schedule(key, 0, 'mail'),
      note: {
        internal: true,
        run: ({ notes }, note: unknown, { caller }) => notes.set(`${notes.size}`, caller ?? note),
      },
      refuse: (_, __, { reject }) => reject('NO'),
    },
    queries: { notes: ({ notes }) => [...notes.values()] },
    actions: { mail: { maxAttempts: 1, timeoutMs, run: (_: unknown, context) => run(context) } },
  });

describe('the calls of an action', () => {
  async function attempt(...args: Parameters<typeof mailer>) {
    const errors: unknown[] = [];
    const service = testService(mailer(...args), {
      logger: { error: (...line: unknown[]) => void errors.push(line) },
    });
    await service.commands.start('a', { caller: 'ada' });
    await service.advance(0);
    return { errors, notes: service.queries.notes };
  }

  it('keep their order and their inputs, and have no caller', async () => {
    const { notes } = await attempt(async ({ commands, queries }) => {
      for (const input = { n: 1 }; input.n < 3; input.n++) void commands.note(input);
      void commands.note(await queries.notes());
    });
    expect(await notes()).toEqual([{ n: 1 }, { n: 2 }, [{ n: 1 }, { n: 2 }]]);
  });

  it('are logged if they fail and were not awaited', async () => {
    const { errors } = await attempt(async ({ commands }) => {
      const awaitedLater = commands.refuse();
      void commands.note(new Map());
      await commands.note(1);
      await awaitedLater.catch(() => {});
    });
    expect(errors).toEqual([
      [expect.stringContaining('did not await its call of note'), expect.objectContaining({ task: 'a' })],
    ]);
  });

  it('give their name and their reason to the error of the task', async () => {
    const { errors } = await attempt(({ commands }) => commands.refuse());
    expect(errors).toEqual([
      ['the action mail threw the rejection NO from the command refuse', expect.anything()],
    ]);
  });

  it.each(['timed out', 'ended'])('fail once the attempt has %s', async (end) => {
    const contexts: Context[] = [];
    const { notes } = await attempt(
      (context) => contexts.push(context) && (end === 'ended' || new Promise(() => {})),
      1,
    );
    await expect(contexts[0]?.commands.note(1)).rejects.toMatchObject({
      code: 'ABORTED',
      outcome: 'not-applied',
      message: expect.stringContaining(end),
    });
    expect(await notes()).toEqual([]);
  });
});

it('a repeating task runs again after an exception, and after a hold', async () => {
  const times: number[] = [];
  const machine = defineService({
    name: 'example.com/digest',
    state: {},
    commands: { digest: (_, __, { time }) => times.push(time / 3_600_000) > 1 || JSON.parse('') },
    repeat: { digest: '@every 1h' },
  });
  const service = testService(machine, { now: 0, logger: silentLogger });
  await service.advance(2 * 3_600_000);
  await service.scheduled.hold();
  await service.advance(2.5 * 3_600_000);
  await service.scheduled.release();
  await service.advance(3_600_000);
  expect(times).toEqual([1, 2, 4.5, 5]);
});

describe('a leader with a running action', () => {
  /** The attempts run until `finish`, and then store a note. */
  async function start(nodes = 3) {
    const signals: AbortSignal[] = [];
    let finish = (): void => {};
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const machine = mailer(async ({ commands, signal }) => {
      signals.push(signal);
      await finished;
      await commands.note('sent');
    });
    const cluster = await testCluster({ machine, nodes, logger: silentLogger });
    const id = await cluster.leader();
    const [leader, other] = [cluster.node(id), cluster.node(id === 'n1' && nodes > 1 ? 'n2' : 'n1')];
    await leader.commands.start('a');
    await cluster.advance(100);
    return { cluster, id, leader, other, signals, finish, [Symbol.asyncDispose]: () => cluster.close() };
  }
  type Setup = Awaited<ReturnType<typeof start>>;

  it.each<[string, (setup: Setup) => Promise<unknown>]>([
    ['a transfer', ({ other }) => other.group.members.transfer()],
    ['its removal', ({ other, id }) => other.group.members.remove(id)],
    ['leaving', ({ leader }) => leader.group.members.leave({ force: true })],
    ['closing its group', ({ leader }) => leader.group.close()],
  ])('lets it finish before %s, and starts no other', async (_, handOver) => {
    await using setup = await start();
    const { cluster, other, signals } = setup;
    const done = handOver(setup);
    await cluster.advance(100);
    await other.commands.start('b');
    await cluster.advance(2000);
    expect(signals).toMatchObject([{ aborted: false }]);
    setup.finish();
    await cluster.advance(1500);
    await done;
    expect([await other.queries.notes(), await other.scheduled.list()]).toEqual([['sent', 'sent'], []]);
  });

  it('aborts it only for a transfer that takes place, and keeps the timeout of that transfer', async () => {
    await using setup = await start();
    const { cluster, other, signals } = setup;
    const { members } = other.group;
    const withdrawal = new AbortController();
    const codes = [members.transfer('n9'), members.transfer(undefined, { signal: withdrawal.signal })].map(
      (each) => each.catch(({ code }) => code),
    );
    await cluster.advance(100);
    withdrawal.abort();
    expect(await Promise.all(codes)).toEqual(['MEMBERSHIP_REFUSED', 'ABORTED']);
    await other.commands.start('b');
    await cluster.advance(1000);
    expect(signals).toMatchObject([{ aborted: false }, { aborted: false }]);
    await Promise.all([members.transfer(undefined, { timeoutMs: 2000 }), cluster.advance(2000)]);
    expect(signals).toMatchObject([{ aborted: true }, { aborted: true }]);
  });

  it.each([
    [3, undefined, 4],
    [1, 7000, 7],
  ])('of %i nodes waits once when it closes with the timeout %s', async (nodes, timeoutMs, seconds) => {
    await using setup = await start(nodes);
    const since = setup.cluster.now;
    await setup.leader.close({ timeoutMs });
    expect(Math.floor((setup.cluster.now - since) / 1000)).toBe(seconds);
  });

  it('refuses to run it again, but the next leader restarts even its last attempt', async () => {
    await using setup = await start();
    const { cluster, other, signals } = setup;
    await expect(other.scheduled.runNow('a')).rejects.toMatchObject({ cause: { reason: 'running' } });
    await Promise.all([other.group.members.transfer(undefined, { timeoutMs: 2000 }), cluster.advance(2000)]);
    expect(await other.scheduled.list()).toMatchObject([{ state: 'pending', hasOpenAttempt: true }]);
    await other.scheduled.runNow('a');
    await cluster.advance(100);
    expect(signals).toMatchObject([{ aborted: true }, { aborted: false }]);
    setup.finish();
  });

  it('keeps starting actions while it waits for a replacement in order to leave', async () => {
    await using setup = await start();
    void setup.leader.group.members.leave().catch(() => {});
    await setup.other.commands.start('b');
    await setup.cluster.advance(300);
    expect(setup.signals).toHaveLength(2);
  });

  it('takes the limit of its wait from the option actionDrainTimeoutMs', async () => {
    let close = (): void => {};
    const machine = mailer(async ({ commands }) => {
      await null;
      close();
      await commands.note('sent');
    });
    const warnings: unknown[] = [];
    const member = await openSmalti({
      machine,
      actionDrainTimeoutMs: 0,
      logger: { warn: (...line: unknown[]) => void warnings.push(line) },
    });
    await expect(member.close({ timeoutMs: -1 })).rejects.toMatchObject({ code: 'BAD_OPTION' });
    await new Promise((resolve) => {
      close = () => resolve(member.close());
      void member.commands.start('a');
    });
    expect(warnings).toContainEqual([
      expect.stringContaining('the wait for running actions has timed out'),
      expect.objectContaining({ tasks: '"a"' }),
    ]);
  });

  it('still serves the calls of its member while it closes', async () => {
    await using setup = await start(1);
    const closed = setup.leader.close();
    await setup.leader.commands.note('direct');
    setup.finish();
    await closed;
    const { queries, scheduled } = await setup.cluster.restart(setup.id);
    expect([await queries.notes(), await scheduled.list()]).toEqual([['direct', 'sent'], []]);
  });

  it('lets it finish under a hold, which the next leader keeps', async () => {
    await using setup = await start();
    const { cluster, other } = setup;
    await other.scheduled.hold();
    await other.commands.start('b');
    setup.finish();
    await cluster.advance(100);
    await cluster.crash(setup.id);
    await cluster.advance(5000);
    expect(await other.scheduled.list()).toMatchObject([{ key: 'b', attempts: 0 }]);
    await other.scheduled.release();
    await cluster.advance(100);
    expect(await other.queries.notes()).toEqual(['sent', 'sent']);
  });
});
