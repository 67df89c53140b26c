import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/collections';
import { type SmaltiError, silentLogger } from '@smalti/core';
import { createResultTrimmer, guardedGroup, TypedCalls } from '@smalti/node/internal';
import { describe, expect, it } from 'vitest';
import { collectionsOf, createGateway } from '../../src/collections-of.ts';
import { type JoinExtras, SimCluster } from '../../src/sim-cluster.ts';

const MIB = 1024 * 1024;
const SMALL_WINDOW: JoinExtras = { limits: { maxHandlePending: 8 } };

function set(key: string, value = 'v'): KvCommand {
  return { op: 'set', key, value, when: 'always', expiry: 'never', get: false };
}

function acquire(when: 'always' | 'held'): KvCommand {
  return { op: 'acquire', name: 'lock', holder: 'me', ttl: 60_000, permits: 1, note: '', when };
}

function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** Resolves to `done`, or to the code and outcome of the error. */
function capture(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'done',
    ({ code, outcome }: SmaltiError) => `${code} ${outcome}`,
  );
}

/** Starts three nodes, and returns the typed API's call interface on a follower. */
async function start({ join = SMALL_WINDOW, maxWaitingBytes = 64 * MIB } = {}) {
  const machine = () => new KvMachine();
  const simulation = { seed: 1, network: { delay: [4, 5] as [number, number] } };
  const cluster = new SimCluster<KvCommand, KvQuery, KvResult, KvMachine>({
    size: 3,
    machine,
    join,
    simulation,
  });
  await cluster.ready();
  const leader = await cluster.untilLeader();
  const member = cluster.others(leader)[0] ?? leader;
  await cluster.converge();
  const gateway = createGateway(member);
  const calls = new TypedCalls(member.group, gateway, member.sim.ports.clock, maxWaitingBytes);
  const ends = (all: Promise<unknown>[]) => cluster.sim.complete(Promise.all(all.map(capture)), 120_000);
  return { cluster, sim: cluster.sim, leader, member, gateway, calls, ends };
}

describe('a burst of typed calls', () => {
  it('takes effect in call order, and each read sees exactly the writes before it', async () => {
    const { sim, calls } = await start();
    const reads = times(100, (index) => {
      void calls.execute(set('key', String(index)));
      return calls.query({ op: 'get', key: 'key' }, index % 2 ? 'strong' : { maxAgeMs: 0 });
    });
    const values = (await sim.complete(Promise.all(reads))).map(({ result }) => result);
    expect(values).toEqual(times(100, (index) => ({ kind: 'value', value: String(index) })));
  });

  it('waits when its values exceed the byte credit of the handle', async () => {
    const { calls, ends } = await start({ join: { limits: { maxHandleBytes: 30_000 } } });
    const burst = times(30, (index) =>
      calls.execute(set(`key ${index}`, 'v'.repeat(index % 2 ? 20_000 : 1))),
    );
    expect(await ends(burst)).toEqual(times(30, () => 'done'));
  });

  it('outlasts the default timeout while it makes progress, but not an explicit one', async () => {
    const { sim, calls, ends } = await start({ join: { limits: { maxHandlePending: 1 } } });
    const began = sim.now;
    const burst = times(800, () => calls.execute(set('key')));
    const hurried = calls.execute(set('hurried'), { timeoutMs: 500 });
    expect(await ends([hurried])).toEqual(['TIMEOUT not-applied']);
    expect(sim.now - began).toBeLessThan(600);
    expect(new Set(await ends(burst))).toEqual(new Set(['done']));
    expect(sim.now - began).toBeGreaterThan(10_000);
  });

  it('fails within the default timeout without a quorum', async () => {
    const { cluster, sim, member, calls, ends } = await start();
    cluster.isolate(member.id);
    const began = sim.now;
    const all = await ends(times(50, () => calls.execute(set('key'))));
    expect(all.slice(8)).toEqual(times(42, () => 'TIMEOUT not-applied'));
    expect(sim.now - began).toBeLessThan(10_100);
  });

  it('drops the waiting calls whose signal aborts, and sends the others', async () => {
    const { member, calls, ends } = await start();
    const controller = new AbortController();
    const sent = times(8, () => calls.execute(set('key')));
    const dropped = times(3, () => calls.execute(set('dropped'), { signal: controller.signal }));
    const last = calls.execute(set('last'));
    controller.abort();
    expect(await ends([...dropped, last, ...sent])).toEqual([
      ...times(3, () => 'ABORTED not-applied'),
      ...times(9, () => 'done'),
    ]);
    expect(member.machine.size).toBe(2);
  });

  it('is overtaken by renewals and weak reads, but not by a release', async () => {
    const { sim, calls, ends } = await start();
    await sim.complete(calls.execute(acquire('always')));
    const order: string[] = [];
    const note = (name: string, call: Promise<unknown>) => call.then(() => order.push(name));
    await ends([
      ...times(50, () => note('write', calls.execute(set('key')))),
      ...times(50, () => note('read', calls.query({ op: 'dbsize' }, 'strong'))),
      note('release', calls.execute({ op: 'release', name: 'lock', holder: 'me' })),
      note('renewal', calls.execute(acquire('held'))),
      note('weak', calls.query({ op: 'dbsize' }, 'weak')),
    ]);
    expect([order[0], order.at(-1)]).toEqual(['weak', 'release']);
    expect(order.indexOf('renewal')).toBeLessThan(10);
  });

  it('is refused beyond its byte bound, where releases still find capacity', async () => {
    const { calls, ends } = await start({ maxWaitingBytes: 10_000 });
    const burst = times(40, () => calls.execute(set('key')));
    const all = await ends([...burst, calls.execute({ op: 'release', name: 'lock', holder: 'me' })]);
    expect([all[20], all[39], all[40]]).toEqual(['done', 'OVERLOADED not-applied', 'done']);
  });

  it('is flushed, and what cannot be flushed fails truthfully when the group closes', async () => {
    const { cluster, sim, member, calls, ends } = await start();
    for (let index = 0; index < 100; index++) void calls.execute(set(`key ${index}`));
    await sim.complete(calls.flush());
    expect(member.machine.size).toBe(100);

    cluster.isolate(member.id);
    const stuck = times(20, () => capture(calls.execute(set('key'))));
    const began = sim.now;
    await sim.complete(calls.flush());
    expect(sim.now - began).toBeCloseTo(2_500);
    await sim.complete(member.group.close());
    expect((await Promise.all(stuck)).slice(8)).toEqual(times(12, () => 'GROUP_CLOSED not-applied'));
    expect(await ends([calls.execute(set('key'))])).toEqual(['GROUP_CLOSED not-applied']);
  });
});

describe('a lease renewal', () => {
  it.each(['leader', 'follower'])(
    'overtakes the writes that many handles have queued on the %s',
    async (role) => {
      const { cluster, sim, leader, member } = await start({
        join: { limits: { maxUncommittedBytes: MIB } },
      });
      sim.network.set({ bytesPerMs: 20_000 });
      const node = role === 'leader' ? leader : member;
      const calls = new TypedCalls(node.group, createGateway(node), node.sim.ports.clock);
      const write = set('key', 'v'.repeat(MIB / 2));
      let written = 0;
      for (const handle of times(60, () => node.group.handle())) handle.submit(write, () => written++);
      await sim.runFor(1);
      await sim.complete(calls.execute(acquire('held')));
      expect(written).toBeLessThan(20);
      expect(await cluster.untilLeader()).toBe(leader);
    },
  );
});

describe('a command whose cost depends on the state', () => {
  const copy = (to: string): KvCommand => ({ op: 'copy', key: 'big', to, when: 'always' });

  it('cannot overshoot the limit, however many are in flight', async () => {
    const { cluster, sim, leader, member, gateway, calls, ends } = await start({ join: {} });
    await ends([calls.execute(set('big', 'v'.repeat(100_000)))]);
    leader.group.memory.report({ used: 0, limit: 500_000 });
    await sim.runFor(50);
    const group = guardedGroup(member.group, gateway);
    await ends(times(20, (index) => group.execute(copy(`copy ${index}`))));
    await cluster.converge();
    const sizes = new Set(cluster.running.map(({ machine }) => machine.size));
    expect([...sizes]).toEqual([4]);
  });

  it('is refused if it is too much work, and so is one with too many arguments', async () => {
    const { sim, calls, ends } = await start();
    await ends([calls.execute({ op: 'sadd', key: 'set', members: ['member'] })]);
    const steps = [{ op: 'srandom', key: 'set', seed: 1, count: -1_000_000 } as const];
    const sample = calls.execute({ op: 'transaction', conditions: [], steps });
    const refusal = await sim.complete(sample.then(({ result }) => JSON.stringify(result), String));
    expect(refusal).toContain('the command is too large');
    const del = calls.execute({ op: 'del', keys: times(100_001, () => '') });
    expect(await ends([del])).toEqual(['COMMAND_TOO_LARGE not-applied']);
  });
});

describe('when another voter is out of memory', () => {
  it('refuses writes at every entry point, and lets locks, workers and deletes continue', async () => {
    const { sim, leader, member, gateway, ends } = await start();
    const collections = collectionsOf(member);
    const [map, queue] = [collections.map('map'), collections.queue('queue')];
    await ends([map.set('a', 1), queue.put('job')]);
    leader.group.memory.report({ used: MIB, limit: MIB });
    await sim.runFor(50);

    const group = guardedGroup(member.group, gateway);
    const writes = [
      map.set('b', 1),
      queue.put('job'),
      collections.transaction(async (tx) => tx.on(map).set('b', 1)),
      group.execute(set('key')),
      group.executeMany([{ op: 'del', keys: ['map'] }, set('key')]),
      group.feed(set('key')),
      group.handle().feedMany([set('key')]),
    ];
    expect(await ends(writes)).toEqual(writes.map(() => 'OUT_OF_MEMORY not-applied'));
    await expect(writes[0]).rejects.toThrow(new RegExp(`^${leader.id} has no memory left.*drain the queues`));

    const before = member.machine.memory;
    const drain = async () => {
      const held = await collections.lock('lock').acquire();
      await (await queue.take())?.done();
      await map.delete('a');
      await held.release();
      return await map.get('a');
    };
    expect(await sim.complete(drain())).toBeUndefined();
    expect(await sim.complete(queue.stats())).toMatchObject({ waiting: 0, running: 0 });
    expect(member.machine.memory).toBeLessThan(before);
  });

  it('counts the bytes in flight, and frees them when they settle', async () => {
    const { sim, leader, member, gateway, calls, ends } = await start({ join: {} });
    leader.group.memory.report({ used: 0, limit: 100_000 });
    await sim.runFor(50);
    const value = 'v'.repeat(10_000);
    const group = guardedGroup(member.group, gateway);
    const direct = await ends(times(20, (index) => group.execute(set(`key ${index}`, value))));
    expect(direct.lastIndexOf('done')).toBe(4);
    expect(direct[5]).toBe('OUT_OF_MEMORY not-applied');
    // These writes all overwrite one key, so they fit in memory if each waits for the previous one.
    expect(await ends(times(20, () => calls.execute(set('key 0', value))))).toEqual(times(20, () => 'done'));
  });
});

it('the leader drops unneeded results of batches on all replicas when a follower is short of memory', async () => {
  const { cluster, sim, leader, member } = await start();
  const smalti = collectionsOf(leader);
  const queue = smalti.queue<string>('parts');
  const produce = async (values: string[]) => {
    const batch = await smalti.batch('b').open();
    await queue.putAll(values, { batch });
    await (await queue.take())?.done({ result: 'result' });
    return batch;
  };
  const batches = [await sim.complete(produce(['done'])), await sim.complete(produce(['done', 'waiting']))];
  member.group.memory.report({ used: 60 * MIB, limit: 64 * MIB });
  await sim.runFor(50);
  const node = { machine: leader.machine, gateway: createGateway(leader) };
  createResultTrimmer(node, leader.group, { clock: leader.sim.ports.clock, logger: silentLogger }).check();
  await cluster.until('the drop', () =>
    [leader, ...cluster.others(leader)].every(
      ({ machine }) => machine.unneededResults(null).runs.length === 0,
    ),
  );
  const firsts = await sim.complete(Promise.all(batches.map((batch) => batch.members().next())));
  expect(firsts).toMatchObject([{ value: { resultDropped: true } }, { value: { result: 'result' } }]);
});
