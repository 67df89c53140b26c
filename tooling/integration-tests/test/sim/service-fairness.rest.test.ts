/**
 * These handlers move only the clock of their service, so a call's latency on the simulation's clock is the
 * time that it waits for pauses and commits.
 */
import { type ServiceHooks, serviceOf } from '@smalti/core-internal';
import {
  defineService,
  type MachineCommand,
  type MachineQuery,
  mapOf,
  type ReadonlyMachineMap,
} from '@smalti/machine';
import { decodeMessage } from '@smalti/wire';
import { encodeMessage } from '@smalti/wire/internal';
import { describe, expect, it } from 'vitest';
import { type JoinExtras, SimCluster } from '../../src/sim-cluster.ts';

const PATIENT = { timeoutMs: 600_000 };
const ENDLESS_MS = 260;
const NAMES = ['a', 'b', 'c', 'd', 'e'] as const;
type Name = (typeof NAMES)[number];

async function start(join: JoinExtras = {}) {
  /** The label of each run of a handler. */
  const runs: string[] = [];
  let spentMs = 0;
  const spend = ({ rows }: { rows: ReadonlyMachineMap<number> }, [label, ms]: [string, number]) => {
    runs.push(label);
    spentMs += ms;
    return rows.get('row') ?? 0;
  };
  const handlers = { a: spend, b: spend, c: spend, d: spend, e: spend };
  const service = defineService({
    name: 'example.com/fairness',
    state: { rows: mapOf<number>() },
    commands: {
      ...handlers,
      set: ({ rows }, value: number) => void rows.set('row', value),
      plan: (_, [name, label, ms]: [string, string, number], { schedule }) =>
        schedule(label, 100, name, [label, ms]),
    },
    queries: handlers,
    actions: { act: async ([label]: [string]) => void runs.push(label) },
  });
  const machine = () => {
    const replica = service();
    const hooks = serviceOf(replica) as ServiceHooks;
    const attach = hooks.attach.bind(hooks);
    hooks.attach = (host) =>
      attach({ ...host, clock: { ...host.clock, now: () => host.clock.now() + spentMs } });
    return replica;
  };
  const cluster = await new SimCluster<MachineCommand, MachineQuery, unknown, ReturnType<typeof machine>>({
    machine,
    join,
    tap: {},
  }).ready();
  const { sim } = cluster;
  const [[follower, other], leader] = [await cluster.followers(), await cluster.untilLeader()];
  const as = (caller?: string) => (caller === undefined ? {} : { caller });
  return {
    ...{ cluster, sim, leader, follower, other, runs, service },
    command: (name: Name, label: string, ms = 0, caller?: string) =>
      service.command(name, [label, ms], as(caller)),
    query: (name: Name, label: string, ms = 0, caller?: string) =>
      service.query(name, [label, ms], as(caller)),
    async latencyOf(call: Promise<unknown>) {
      const since = sim.now;
      await sim.complete(call);
      return sim.now - since;
    },
    /** Makes the followers forward as members do that run no service. */
    hideHandleOrder() {
      cluster.tap.arrive = (deliver, _lane, bytes) => {
        const { cluster: id, body } = decodeMessage(bytes);
        if (body.type === 'forward') bytes.set([...encodeMessage(id, body).subarray(0, -1), 0]);
        deliver();
      };
    },
  };
}

const times = <T>(length: number, create: (i: number) => T) => Array.from({ length }, (_, i) => create(i));
const outcomeOf = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    (error) => error.cause?.reason ?? error.details?.reason ?? error.code,
  );

describe('slow commands', () => {
  it.each(['leader', 'follower'] as const)(
    'of a %s delay only their own session, which keeps its order',
    async (role) => {
      const { sim, runs, command, latencyOf, [role]: node } = await start();
      const burst = times(12, (i) => node.group.execute(command(i % 3 ? 'b' : 'a', `${i}`, i % 3 ? 0 : 200)));
      await sim.runFor(50);
      expect(await latencyOf(node.group.handle().execute(command('b', 'other')))).toBeLessThan(50);
      expect(await latencyOf(Promise.all(burst))).toBeGreaterThan(1_500);
      expect(runs.filter((label) => label !== 'other')).toEqual(times(12, String));
    },
  );

  it('delay other callers of their handler for one pause, even between quick inputs', async () => {
    const { sim, follower, other, command, latencyOf } = await start();
    void times(20, (i) => outcomeOf(follower.group.execute(command('a', 'mixed', i % 2 ? 0 : 200))));
    await sim.runFor(50);
    expect(await latencyOf(other.group.execute(command('a', 'other')))).toBeLessThan(700);
    for (let i = 0; i < 5; i++) {
      await sim.runFor(300);
      expect(await latencyOf(other.group.execute(command('a', 'other')))).toBeLessThan(50);
    }
  });

  it.each([70, 200])('of %i ms from ever new sessions do not go first', async (ms) => {
    const { sim, follower, runs, command } = await start();
    const send = (call: MachineCommand) => follower.group.handle().execute(call, PATIENT);
    await sim.complete(
      Promise.all([...times(10, () => send(command('a', 'slow', ms))), send(command('b', 'quick'))]),
    );
    expect(runs.indexOf('quick')).toBe(1);
  });

  it('take turns by caller, however many sessions a caller has', async () => {
    const { sim, follower, runs, command } = await start();
    const send = (caller: string) => follower.group.handle().execute(command('a', caller, 100, caller));
    await sim.complete(Promise.all([...times(8, () => send('ann')), ...times(3, () => send('bob'))]));
    expect(runs.slice(0, 6)).toEqual(['ann', 'bob', 'ann', 'bob', 'ann', 'bob']);
  });

  it('get their turns in a flood of quick ones', async () => {
    const { sim, leader, follower, runs, command } = await start();
    const slow = times(3, () => follower.group.execute(command('a', 'slow', 30)));
    await sim.runUntil(() => runs.length > 0, 1_000);
    await sim.complete(
      Promise.all([...slow, ...times(300, () => leader.group.execute(command('b', 'quick', 0.9)))]),
    );
    expect(runs.lastIndexOf('slow')).toBeLessThan(200);
  });

  it('stop all handlers if several block in a row', async () => {
    const { leader, command, latencyOf } = await start();
    const calls = NAMES.map((name) => leader.group.handle().execute(command(name, name, 240)));
    expect(await latencyOf(Promise.all(calls))).toBeGreaterThan(150);
  });

  it.each([true, false])(
    "are not overtaken by their handle's other session (order announced: %s)",
    async (isAnnounced) => {
      const { sim, leader, follower, runs, command, hideHandleOrder } = await start();
      const as = { session: await sim.complete(follower.group.openSession()), sequence: 1 };
      if (!isAnnounced) hideHandleOrder();
      // A sender that keeps no order forwards the sessions of one handle as this one forwards two handles.
      const second = isAnnounced ? follower.group : follower.group.handle();
      const calls = [
        ...times(3, () => follower.group.execute(command('a', 'slow', 200))),
        second.execute(command('b', 'last'), { as }),
      ];
      await sim.runFor(50);
      await sim.complete(Promise.all([...calls, leader.group.execute(command('b', 'own'))]));
      expect(runs).toEqual(['slow', 'own', 'slow', 'slow', 'last']);
    },
  );

  it('keep their order if their session moves to a sender that keeps no order', async () => {
    const { sim, leader, follower, runs, command, hideHandleOrder } = await start();
    const session = await sim.complete(leader.group.openSession());
    hideHandleOrder();
    const calls = [1, 2].map((sequence) =>
      leader.group.execute(command('a', 'slow', 200), { as: { session, sequence } }),
    );
    await sim.runFor(50);
    await sim.complete(
      Promise.all([...calls, follower.group.execute(command('b', 'last'), { as: { session, sequence: 3 } })]),
    );
    expect(runs).toEqual(['slow', 'slow', 'last']);
  });

  it('run once on the next leader if they were deferred', async () => {
    const { cluster, sim, leader, follower, runs, command } = await start();
    const calls = times(4, (i) => follower.group.execute(command('a', `${i}`, 200), PATIENT));
    await sim.runFor(100);
    cluster.kill(leader.id);
    await sim.complete(Promise.all(calls));
    expect(runs).toEqual(times(4, String));
  });

  it('do not run once the leader knows that their caller has given up', async () => {
    const { sim, leader, follower, runs, command } = await start();
    const as = { session: await sim.complete(leader.group.openSession()), sequence: 1 };
    const calls = times(5, () =>
      outcomeOf(leader.group.execute(command('a', 'slow', 200), { timeoutMs: 100 })),
    );
    calls.push(outcomeOf(follower.group.execute(command('a', 'slow', 200), { as, timeoutMs: 100 })));
    expect(await sim.complete(Promise.all(calls))).toEqual(['ok', ...times(5, () => 'UNKNOWN_OUTCOME')]);
    expect(await sim.complete(follower.group.outcome(as))).toMatchObject({ applied: false });
    await sim.complete(leader.group.execute(command('b', 'next')));
    expect(runs).toEqual(['slow', 'next']);
  });

  it('are rejected before others time out behind a full queue', async () => {
    const { sim, follower, other, command } = await start({
      limits: { maxCommandBytes: 1_024, maxPendingBytes: 16_384 },
    });
    const calls = times(100, () => outcomeOf(follower.group.execute(command('a', 's', 200), PATIENT)));
    await sim.runFor(50);
    await sim.complete(other.group.execute(command('b', 'other')));
    expect(new Set(await sim.complete(Promise.all(calls)))).toEqual(new Set(['ok', 'not-run']));
  });

  it('that are scheduled keep the order of their times across names', async () => {
    const { sim, leader, runs, service } = await start();
    const plan = (...input: [string, string, number]) => leader.group.execute(service.command('plan', input));
    await sim.complete(Promise.all([...times(3, (i) => plan('a', `open ${i}`, 30)), plan('b', 'close', 0)]));
    await sim.runFor(500);
    expect(runs.indexOf('close')).toBe(3);
  });

  it('that are scheduled hold up the rest of their batch only briefly, and it runs once', async () => {
    const { sim, leader, runs, service } = await start();
    const plan = (...input: [string, string, number]) => leader.group.execute(service.command('plan', input));
    await sim.complete(Promise.all([...times(8, (i) => plan('a', `${i}`, 200)), plan('b', 'other', 0)]));
    await sim.runFor(1_500);
    expect(runs).toContain('other');
    await sim.runFor(6_000);
    expect(runs).toHaveLength(9);
  });

  it.each(['b', 'act'])('that are scheduled do not hold up the task %s', async (name) => {
    const { sim, leader, runs, service } = await start();
    const plan = (...input: [string, string, number]) => leader.group.execute(service.command('plan', input));
    await sim.complete(Promise.all(times(30, (i) => plan('a', `${i}`, 200))));
    await sim.runFor(200);
    await sim.complete(plan(name, 'other', 0));
    await sim.runFor(2_000);
    expect(runs).toContain('other');
    await sim.runFor(25_000);
    expect(runs).toHaveLength(31);
  });
});

describe.each(['command', 'query'] as const)('the turn of a %s', (kind) => {
  /** Each caller has its own handle. `repeat` sends the next call when the last one has settled. */
  async function startCallers() {
    const { sim, leader, runs, command, query } = await start();
    const connect = (name: Name, label: string) => {
      const handle = leader.group.handle();
      const send = (ms: number): Promise<unknown> =>
        kind === 'command'
          ? handle.execute(command(name, label, ms), PATIENT)
          : handle.query(query(name, label, ms), 'weak');
      const repeat = async (count: number, ms: number) => {
        for (let i = 0; i < count; i++) await send(ms);
      };
      return { send, repeat };
    };
    return { sim, runs, connect };
  }

  it('is not lost to the quick calls of its handler', async () => {
    const { sim, runs, connect } = await startCallers();
    const [greedy, unlucky, quick] = [connect('a', 'greedy'), connect('b', 'unlucky'), connect('b', 'quick')];
    await sim.complete(Promise.all([unlucky.send(2), greedy.send(30), quick.send(0)]));
    await sim.complete(
      Promise.all([
        ...times(20, () => greedy.send(30)),
        unlucky.send(0),
        ...times(300, () => quick.send(0.9)),
      ]),
    );
    expect(
      runs.slice(0, runs.lastIndexOf('unlucky')).filter((label) => label === 'greedy').length,
    ).toBeLessThan(5);
  });

  it('of a new caller comes before the next turns of the busy ones', async () => {
    const { sim, runs, connect } = await startCallers();
    await sim.complete(Promise.all(times(10, (i) => connect('a', `${i}`).repeat(3, 30))));
    expect(runs.slice(0, 10)).toEqual(times(10, String));
  });
});

describe('slow queries', () => {
  it('delay no other handler, and still read the state at which they were queued', async () => {
    const {
      sim,
      leader: { group },
      query,
      service,
      latencyOf,
    } = await start();
    const answers: Promise<unknown>[] = [];
    for (const value of [1, 2, 3]) {
      expect(await latencyOf(group.execute(service.command('set', value)))).toBeLessThan(50);
      answers.push(group.query(query('a', 'slow', 200), 'weak').then(({ result }) => result));
      expect(await latencyOf(group.query(query('b', 'quick')))).toBeLessThan(50);
    }
    expect(await sim.complete(Promise.all(answers))).toEqual([1, 2, 3]);
  });

  it('of 60 callers fail after two runs each, while the long calls of other handlers get their turns', async () => {
    const {
      sim,
      leader: { group },
      runs,
      query,
      command,
      latencyOf,
    } = await start();
    const endless = times(60, (i) =>
      outcomeOf(group.query(query('a', 'endless', ENDLESS_MS, `${i}`), 'weak')),
    );
    for (let i = 0; i < 3; i++) {
      expect(await latencyOf(group.query(query('b', 'long', 100), 'weak'))).toBeLessThan(3_000);
      expect(await latencyOf(group.execute(command('b', 'long', 100)))).toBeLessThan(3_000);
    }
    await sim.runFor(100_000);
    expect(await sim.complete(Promise.all(endless))).toEqual(times(60, () => 'query-limit'));
    expect(runs.filter((label) => label === 'endless')).toHaveLength(120);
  });

  it.each(['strong', 'weak'] as const)(
    'that are %s leave the queue at their timeout or abort',
    async (consistency) => {
      const {
        sim,
        leader: { group },
        runs,
        query,
        latencyOf,
      } = await start();
      await sim.complete(group.query(query('a', 'first', 200)));
      const controller = new AbortController();
      const calls = [{ timeoutMs: 300 }, { signal: controller.signal }].map((options) =>
        outcomeOf(group.query(query('a', 'late', 200), consistency, options)),
      );
      await sim.runFor(50);
      controller.abort();
      expect(await latencyOf(Promise.all(calls))).toBeLessThan(300);
      expect(await Promise.all(calls)).toEqual(['unanswered', 'ABORTED']);
      await sim.runFor(2_000);
      expect(runs).toEqual(['first']);
    },
  );
});

it.each(['a', 'b'] as const)(
  'a backlog of nearly costly queries of b lets a costly query of %s pass',
  async (name) => {
    const { sim, leader, runs, query } = await start();
    const [greedy, other] = [leader.group.handle(), leader.group.handle()];
    const askGreedily = (ms: number) => greedy.query(query('b', 'greedy', ms), 'weak');
    const ask = () => other.query(query(name, 'other', 2), 'weak');
    await sim.complete(askGreedily(2));
    await sim.complete(ask());
    await sim.complete(Promise.all([...times(300, () => askGreedily(0.9)), ask()]));
    expect(runs.lastIndexOf('other')).toBeLessThan(100);
  },
);

it('a scheduled command that held up a batch fires again before the rest of that batch has ended', async () => {
  const { sim, leader, runs, service } = await start();
  const plan = (...input: [string, string, number]) => leader.group.execute(service.command('plan', input));
  await sim.complete(
    Promise.all([...times(4, (i) => plan('a', `a${i}`, 200)), ...times(30, (i) => plan('b', `b${i}`, 200))]),
  );
  while (!runs.includes('a3')) await sim.runFor(100);
  await sim.complete(plan('a', 'late', 0));
  await sim.runFor(2000);
  expect(runs).toContain('late');
});
