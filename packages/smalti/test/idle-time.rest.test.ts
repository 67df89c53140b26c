import { often, THOROUGH } from '@smalti/config/thorough';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { defineMachine, jsonCodec, mapOf, type NodeMachine, type Smalti } from '../src/index.ts';
import { type TestCluster, type TestClusterOptions, testCluster } from '../src/testing.ts';

const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000];
const START = Date.UTC(2031, 0, 1, 0, 0, 30);

type Process = Pick<Smalti, 'map' | 'queue' | 'lock' | 'schedule' | 'elect'>;

/** Starts a cluster that records its warnings, and measures how much of its time is really simulated. */
async function start(options: TestClusterOptions = {}) {
  const warnings: string[] = [];
  const warn = (...parts: unknown[]) =>
    void warnings.push(parts.map((part) => JSON.stringify(part)).join(' '));
  const cluster = await testCluster({ now: START, logger: { warn, error: warn }, ...options });
  const term = () => cluster.nodes[0]?.group.status().term;
  return { cluster, warnings, term, [Symbol.asyncDispose]: () => cluster.close() };
}

const DAILY_RUNS = often(4, 31);

/** Each of these tests would simulate heartbeats for many minutes of real time if no time were skipped. */
describe('a long advance', () => {
  it.each([
    ['0 3 31 * *', 31, [30]],
    ['0 3 * * *', DAILY_RUNS, Array.from({ length: DAILY_RUNS }, (_, day) => day)],
  ])(
    'runs the schedule %s on time and once, without an election or a warning',
    async (expression, length, days) => {
      await using test = await start();
      const { cluster } = test;
      const [runs, term] = [[] as number[], test.term()];
      for (const node of cluster.nodes)
        void node.schedule('report', expression, () => void runs.push(cluster.now));
      const began = cluster.now;
      await cluster.advance(length * DAY);
      expect(cluster.now - began).toBeCloseTo(length * DAY, 0);
      expect(runs.map((at) => Math.round(at / 200) * 200)).toEqual(
        days.map((day) => Date.UTC(2031, 0, 1 + day, 3)),
      );
      expect([test.term(), test.warnings]).toEqual([term, []]);
    },
  );

  it.each(['nodes', 'clients'])('keeps the locks, the jobs and the waiters of %s', async (kind) => {
    await using test = await start();
    const { cluster } = test;
    const processes: Process[] = [...cluster.nodes];
    if (kind === 'clients') for (const at of processes.keys()) processes[at] = await cluster.connect();
    const seen: string[] = [];
    const note = (text: string) =>
      void seen.push(`${text} on day ${((cluster.now - START) / DAY).toFixed(3)}`);
    for (const [at, process] of [...processes.entries()].reverse()) {
      void process.lock('report', { ttlMs: MINUTE }).run(async (held) => {
        await cluster.sleep(10 * DAY);
        held.check();
        note(`holder ${at}`);
      });
      void process.queue('exports').work(async (job) => {
        await cluster.sleep(15 * DAY);
        note(`attempt ${job.attempt}`);
      });
      await cluster.advance(SECOND);
    }
    await processes[0]?.queue('exports').put('all', { delayMs: 2 * DAY });
    await cluster.advance(40 * DAY);
    expect(seen).toEqual([
      'holder 2 on day 10.000',
      'attempt 1 on day 17.000',
      'holder 1 on day 20.000',
      'holder 0 on day 30.000',
    ]);
    for (const process of processes) await process.map('users').increment('count', 1);
    expect(await processes[0]?.map('users').get('count')).toBe(3);
    expect(test.warnings).toEqual([]);
  });

  it.each([10, 30, 50])('keeps the order of two waiters that arrived %i s apart', async (gap) => {
    await using cluster = await testCluster();
    const order: string[] = [];
    const ids = ['n2', 'n3', 'n1'];
    for (const id of ids) {
      const work = () => cluster.sleep(DAY).then(() => void order.push(id));
      void cluster
        .node(id)
        .lock('report', { ttlMs: 2 * MINUTE })
        .run(work);
      await cluster.advance(gap * SECOND);
    }
    await cluster.advance(3 * DAY);
    expect(order).toEqual(ids);
  });

  it('ends the lease of a worker that crashes after a skip, before anything is written', async () => {
    await using cluster = await testCluster();
    const worker = (await cluster.connect()).queue('exports', { leaseMs: 6 * MINUTE });
    await worker.put('all');
    void worker.work(() => cluster.sleep(DAY));
    await cluster.advance(10 * MINUTE);
    cluster.crash('c1');
    await cluster.advance(7 * MINUTE);
    expect(await cluster.node('n1').queue('exports').take({ timeoutMs: 0 })).toMatchObject({ value: 'all' });
  });

  it('works while a node is down, and that node catches up without a clock warning', async () => {
    await using test = await start();
    const { cluster } = test;
    await cluster
      .node('n1')
      .map('sessions')
      .set('ada', 1, { ttlMs: 30 * DAY });
    cluster.crash('n3');
    await cluster.advance(30 * DAY - MINUTE);
    const sessions = (await cluster.restart('n3')).map('sessions');
    expect(await sessions.get('ada')).toBe(1);
    await cluster.advance(MINUTE);
    expect(await sessions.get('ada')).toBeUndefined();
    expect(test.warnings.filter((text) => text.includes('clock'))).toEqual([]);
  });

  it.each([1, 3])('moves the time of a custom machine on %i nodes', async (nodes) => {
    const machine = defineMachine({
      name: 'example.com/stamps',
      state: { stamps: mapOf<number>() },
      commands: { stamp: (_state, _input: null, { time }) => time },
      queries: {},
    });
    const logged: unknown[] = [];
    const log = (...parts: unknown[]) => void logged.push(parts);
    await using cluster = await testCluster({ nodes, machine, logger: { warn: log, error: log } });
    await cluster.advance(365 * DAY);
    for (const node of cluster.nodes) expect(await node.commands.stamp(null)).toBeCloseTo(cluster.now, -2);
    expect(logged).toEqual([]);
  });

  it('sends no query to a hand-written machine', async () => {
    const queries: unknown[] = [];
    const machine = (): NodeMachine<number, string, number> => ({
      descriptor: { name: 'spy', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
      signature: 'example.com/spy/1',
      commands: jsonCodec(),
      queries: jsonCodec(),
      results: jsonCodec(),
      apply: (value) => value,
      query: (query) => queries.push(query),
    });
    await using cluster = await testCluster({ machine });
    await cluster.advance(DAY);
    expect(queries).toEqual([]);
  });

  it('replaces a crashed voter with a learner, so that the cluster survives a second crash', async () => {
    await using cluster = await testCluster({ nodes: 4 });
    const voters = () =>
      cluster.nodes[0]?.group.status().members.flatMap(({ id, role }) => (role === 'voter' ? [id] : []));
    const [first = '', second = ''] = voters() ?? [];
    cluster.crash(first);
    await cluster.advance(DAY);
    expect(voters()?.sort()).toEqual(cluster.ids.filter((id) => id !== first));
    cluster.crash(second);
    expect(await cluster.nodes[0]?.map('users').increment('count', 1)).toMatchObject({ value: 1 });
  });

  it.runIf(THOROUGH)('lets a node and a client write after their client sessions have expired', async () => {
    await using cluster = await testCluster({ nodes: 1, now: START });
    const counters = [cluster.node('n1'), await cluster.connect()].map((process) => process.map('users'));
    for (const counter of counters) await counter.increment('count', 1);
    // Client sessions age only while the log grows.
    const busy = await cluster.connect();
    void busy.schedule('report', '0 * * * *', () => {});
    await busy.lock('report', { ttlMs: 3 * SECOND }).acquire();
    await cluster.advance(39 * HOUR);
    for (const counter of counters) await counter.increment('count', 1);
    expect(await counters[0]?.get('count')).toBe(4);
  });
});

it('skips no time while a call waits for its default timeout', async () => {
  await using cluster = await testCluster();
  const sessions = (await cluster.connect({ nodes: ['n3'] })).map('sessions');
  await sessions.set('ada', 1, { ttlMs: DAY });
  cluster.crash('n3');
  const began = cluster.now;
  for (let call = 0; call < 12; call++) await expect(sessions.get('ada')).rejects.toThrow('timed out');
  expect(cluster.now - began).toBeLessThan(3 * MINUTE);
});

describe("a skip does not stretch a worker's wait of one lease", () => {
  it.each(['a throw', 'giveBack'])('for a long step after %s', async (how) => {
    await using test = await start({ nodes: 1 });
    const { cluster } = test;
    const [queue, starts] = [cluster.node('n1').queue('videos'), [] as number[]];
    void queue.work(async (job) => {
      if (starts.push(cluster.now) > 1) return;
      const encode = job.step('encode', () => cluster.sleep(10 * MINUTE));
      await Promise.race([
        encode,
        how === 'giveBack' ? job.giveBack(SECOND) : Promise.reject(new Error('busy')),
      ]);
    });
    await queue.put('video', { backoff: SECOND });
    await cluster.advance(12 * MINUTE);
    expect((Number(starts[1]) - Number(starts[0])) / SECOND).toBeCloseTo(31, 0);
  });

  it('beside a job that keeps losing its lease', async () => {
    await using test = await start({ nodes: 1 });
    const { cluster } = test;
    const [queue, starts] = [cluster.node('n1').queue('videos', { maxLostLeases: 2 }), [] as number[]];
    await queue.put('suspect');
    await queue.take();
    await cluster.advance(MINUTE);
    void queue.work(
      async (job) => {
        starts.push(cluster.now);
        if (job.value === 'suspect') await Promise.all([queue.put('other'), cluster.sleep(10 * MINUTE)]);
      },
      { concurrency: 2 },
    );
    await cluster.advance(12 * MINUTE);
    expect((Number(starts[1]) - Number(starts[0])) / SECOND).toBeCloseTo(30, 0);
  });
});

/**
 * Runs a story in which the seed chooses who does what and when, and returns the time of each thing that
 * happened.
 */
async function runScenario(seed: number, skipIdleTime: boolean): Promise<Map<string, number>> {
  await using test = await start({ seed, skipIdleTime });
  const { cluster } = test;
  const happened = new Map<string, number>();
  const began = cluster.now;
  const note = (what: string): void => {
    expect(happened.has(what), `${what} happened twice`).toBe(false);
    happened.set(what, cluster.now - began);
  };
  const random = new SimRandom(seed);
  const later = (): number => MINUTE + random.below(24 * MINUTE);
  const clients = [await cluster.connect(), await cluster.connect()];
  const any = (): Process => [...cluster.nodes, ...clients][random.below(5)] as Process;

  await any().map('sessions').set('ada', 1, { ttlMs: later() });
  void (async () => {
    for await (const change of any().map('sessions').watch()) note(`watched ${change.type}`);
  })();
  // Both draws may be one process, which accepts only one handler for a schedule.
  const report = (job: { value: { scheduledAt: Date } }) =>
    note(`run ${job.value.scheduledAt.toISOString()}`);
  for (const process of [any(), any()]) {
    void process.schedule('report', '*/11 * * * *', report);
    void process.queue<number>('mails').work(async (job) => {
      note(`job ${job.value} began`);
      await Promise.race([cluster.sleep(job.value), aborted(job.signal)]);
      note(`job ${job.value} ended`);
    });
  }
  await any()
    .queue('mails')
    .put(2 * MINUTE, { delayMs: later(), priority: 1 });
  await any()
    .queue('mails')
    .put(HOUR, { delayMs: later(), timeLimitMs: 3 * MINUTE, attempts: 1 });
  const held = await any()
    .lock('kept', { ttlMs: 5 * SECOND + random.below(MINUTE) })
    .acquire();
  held.lostSignal.addEventListener('abort', () => note('lost the kept lock'));
  any()
    .lock('kept')
    .acquire({ timeoutMs: later() })
    .catch(({ code }) => note(`the waiter got ${code}`));
  void any()
    .queue('empty')
    .take({ timeoutMs: later() })
    .then(() => note('gave up on the empty queue'));
  void cluster.sleep(later()).then(() => note('woke up'));

  // A process crashes while it holds a lock and a job.
  const doomed = await cluster.connect({ id: 'doomed' });
  await cluster.advance(later());
  await doomed.queue('orphans', { leaseMs: 3 * MINUTE }).put('orphan');
  await doomed.queue('orphans', { leaseMs: 3 * MINUTE }).take();
  await doomed.lock('orphan', { ttlMs: 2 * MINUTE }).acquire();
  cluster.crash('doomed');
  void any()
    .lock('orphan')
    .run(() => note('got the orphaned lock'));
  void any()
    .queue('orphans')
    .work(() => note('got the orphaned job'));
  const term = test.term();
  await cluster.advance(began + 30 * MINUTE - cluster.now);
  note(`${Number(test.term()) - Number(term)} elections`);
  await held.release();
  await electAnother(cluster);
  happened.set(`${test.warnings.filter((text) => text.includes('clock')).length} clock warnings`, 0);
  return happened;
}

function aborted(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => signal.addEventListener('abort', resolve));
}

async function electAnother(cluster: TestCluster): Promise<void> {
  const old = await cluster.leader();
  cluster.partition([old]);
  await cluster.advance(MINUTE);
  const leaders = cluster.nodes.map((node) => node.group.status().leader);
  expect(leaders.filter((leader) => leader !== null && leader !== old)).toHaveLength(2);
}

it.runIf(THOROUGH).each([1, 2])(
  'seed %i gives the same events at the same times with and without skipping',
  async (seed) => {
    const [skipped, waited] = [await runScenario(seed, true), await runScenario(seed, false)];
    expect([...skipped.keys()].sort()).toEqual([...waited.keys()].sort());
    expect([...skipped.keys()]).toEqual(expect.arrayContaining(['0 elections', '0 clock warnings']));
    expect(skipped.size).toBe(14);
    // Estimates of group time are refreshed at other moments, and a tick may wait 25 ms.
    for (const [what, at] of waited) expect(Math.abs(Number(skipped.get(what)) - at), what).toBeLessThan(250);
  },
);
