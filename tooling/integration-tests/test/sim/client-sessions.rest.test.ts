import { oneIn } from '@smalti/config/thorough';
import type { CommandId } from '@smalti/core-internal';
import type { GroupHandle } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import {
  type CounterCluster,
  type CounterMember,
  capture,
  counterCluster,
  expectEqual,
} from '../../src/counter-cluster.ts';

interface Scenario {
  readonly cluster: CounterCluster;
  readonly leader: CounterMember;
  readonly follower: CounterMember;
}

async function setUp(seed = 1): Promise<Scenario> {
  const cluster = await counterCluster({ seed }).ready();
  const leader = await cluster.untilLeader();
  const [follower] = cluster.others(leader);
  if (follower === undefined) throw new Error('no follower');
  return { cluster, leader, follower };
}

function idIn(error: unknown): CommandId {
  const { id } = (error as { details: { id?: CommandId } }).details;
  if (id === undefined) throw new Error('the error names no command');
  return id;
}

/**
 * Kills the leader every virtual second, unless the leader is the node `spared`, and restarts the killed node
 * half a second later.
 */
function killLeaders(cluster: CounterCluster, spared: string): () => number {
  const { sim } = cluster;
  let kills = 0;
  let on = true;
  const strike = (): void => {
    if (!on) return;
    const { leader } = cluster;
    if (leader !== null && leader.id !== spared && cluster.running.length === cluster.ids.length) {
      kills += 1;
      cluster.kill(leader.id);
      sim.schedule(500, 'a node comes back', () => void cluster.boot(leader.id));
    } else if (leader !== null && leader.id === spared) {
      kills += 1;
      sim.network.partition([[leader.id]]);
      sim.schedule(3000, 'the network heals', () => cluster.heal());
    }
    sim.schedule(1000, 'the leader dies', strike);
  };
  sim.schedule(1000, 'the leader dies', strike);
  return () => {
    on = false;
    return kills;
  };
}

describe('H7: commands are applied exactly once', () => {
  it.each(oneIn(3, [1, 2, 3]))('one after the other, while leaders fail (seed %i)', async (seed) => {
    const { cluster, follower } = await setUp(seed);
    const { sim } = cluster;
    const stop = killLeaders(cluster, follower.id);
    const handle = follower.group.handle();
    const results: number[] = [];
    const over = (async () => {
      for (let n = 0; n < 1000; n++) {
        results.push((await handle.execute(1, { timeoutMs: 60_000 })).result);
        await new Promise<void>((resolve) => sim.schedule(10, 'pause', resolve));
      }
    })();
    await sim.complete(over, 600_000);
    expect(stop()).toBeGreaterThan(5);
    expect(results).toEqual(Array.from({ length: 1000 }, (_, i) => i + 1));
    cluster.heal();
    await cluster.converge();
    expect(cluster.running.every(({ machine }) => machine.value === 1000)).toBe(true);
  });

  it.each(oneIn(3, [1, 2, 3]))('all at once, while leaders fail (seed %i)', async (seed) => {
    const { cluster, follower } = await setUp(seed);
    const { sim } = cluster;
    const stop = killLeaders(cluster, follower.id);
    const handle = follower.group.handle();
    const calls: Promise<{ readonly result: number }>[] = [];
    for (let n = 0; n < 1000; n++) {
      calls.push(handle.execute(1, { timeoutMs: 60_000 }));
      if (n % 20 === 0) await sim.runFor(200);
    }
    const results = await sim.complete(Promise.all(calls), 600_000);
    expect(stop()).toBeGreaterThan(3);
    expect(results.map(({ result }) => result)).toEqual(Array.from({ length: 1000 }, (_, i) => i + 1));
  });

  it('a command that waits on an isolated leader is applied only by the next leader', async () => {
    const { cluster, leader } = await setUp();
    const { sim } = cluster;
    cluster.isolate(leader.id);
    const call = capture(leader.group.execute(5, { timeoutMs: 60_000 }));
    await sim.runFor(6000);
    cluster.heal();
    expect((await sim.complete(call)).value?.result).toBe(5);
    await cluster.converge();
    expectEqual(cluster);
  });
});

describe('an abandoned call', () => {
  it('has its sequence number filled, so that later commands of its handle are applied', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    const handle = follower.group.handle();
    await sim.complete(handle.execute(1));
    cluster.isolate(leader.id);
    const lost = capture(handle.execute(10, { timeoutMs: 300 }));
    expect((await sim.complete(lost)).error).toMatchObject({ code: 'UNKNOWN_OUTCOME', outcome: 'unknown' });
    expect((await sim.complete(handle.execute(100, { timeoutMs: 60_000 }))).result).toBe(101);
    const { error } = await lost;
    expect(await sim.complete(follower.group.outcome(idIn(error)))).toEqual({ applied: false });
    cluster.heal();
    await cluster.converge();
    expect(leader.machine.value).toBe(101);
  });

  it('H6: can get its outcome from any node', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    const handle = follower.group.handle();
    await sim.complete(handle.execute(1));
    const stop = new AbortController();
    const lost = capture(handle.executeMany([10, 20, 30], { signal: stop.signal }));
    await sim.runUntil(() => leader.group.status().log.last > follower.group.status().log.last, 1000);
    stop.abort();
    const { error } = await sim.complete(lost);
    expect(error).toMatchObject({ code: 'ABORTED', outcome: 'unknown' });
    // Later commands acknowledge earlier replies, except those of commands with an unknown outcome.
    for (let n = 0; n < 5; n++) await sim.complete(handle.execute(1));
    const outcome = await sim.complete(leader.group.outcome(idIn(error)));
    expect(outcome).toMatchObject({ applied: true, results: [11, 31, 61] });
  });

  it('can get its rejection, too', async () => {
    const { cluster, leader } = await setUp();
    const { sim } = cluster;
    await sim.complete(leader.group.execute(1));
    const stop = new AbortController();
    const lost = capture(leader.group.execute(0, { signal: stop.signal }));
    await sim.runUntil(() => leader.group.status().log.last > leader.group.status().applied.index, 1000);
    stop.abort();
    const id = idIn((await sim.complete(lost)).error);
    const { error } = await capture(sim.complete(leader.group.outcome(id)));
    expect(error).toMatchObject({ code: 'REJECTED', message: 'adding nothing is refused' });
  });

  it('gets an unknown outcome once its reply is no longer kept', async () => {
    const { cluster, leader } = await setUp();
    const { sim } = cluster;
    const stop = new AbortController();
    const lost = capture(leader.group.execute(5, { signal: stop.signal }));
    await sim.runUntil(() => leader.group.status().log.last > leader.group.status().applied.index, 1000);
    stop.abort();
    const id = idIn((await sim.complete(lost)).error);
    for (let n = 0; n < 1100; n++) await sim.complete(leader.group.execute(1));
    const { error } = await capture(sim.complete(leader.group.outcome(id)));
    expect(error).toMatchObject({ code: 'REPLY_GONE', outcome: 'unknown' });
  });

  it('that was never sent is certainly not applied, and uses no sequence number', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    cluster.isolate(follower.id);
    await sim.runFor(5000);
    const { error } = await sim.complete(capture(follower.group.execute(7, { timeoutMs: 100 })));
    expect(error).toMatchObject({ code: 'OFFLINE', outcome: 'not-applied' });
    cluster.heal();
    expect((await sim.complete(follower.group.execute(1, { timeoutMs: 30_000 }))).result).toBe(1);
    expect(leader.machine.value).toBe(1);
  });
});

describe('a session that a client manages itself', () => {
  it('gives the same answer to the same sequence number, on every node and after a restart', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    const session = await sim.complete(leader.group.openSession());
    const as = { session, sequence: 1 };
    const first = await sim.complete(leader.group.execute(5, { as }));
    expect(first.result).toBe(5);
    expect(await sim.complete(follower.group.execute(5, { as }))).toEqual(first);
    cluster.kill(follower.id);
    const again = await cluster.boot(follower.id);
    expect(await sim.complete(again.group.execute(5, { as, timeoutMs: 30_000 }))).toEqual(first);
    const many = { as: { session, sequence: 2 } };
    const run = await sim.complete(leader.group.executeMany([1, 0, 2], many).catch((error) => error.details));
    expect(run).toEqual({ refused: [1], of: 3 });
    expect(
      await sim.complete(again.group.executeMany([1, 0, 2], many).catch((error) => error.details)),
    ).toEqual(run);
    await cluster.converge();
    expect(cluster.running.map(({ machine }) => machine.value)).toEqual([8, 8, 8]);
  });

  it('applies two concurrent calls with one sequence number once, and answers both', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    const session = await sim.complete(leader.group.openSession());
    const as = { session, sequence: 1 };
    const calls = [leader, leader, follower, follower].map(({ group }) => group.execute(3, { as }));
    for (const { result } of await sim.complete(Promise.all(calls))) expect(result).toBe(3);
    expect(leader.machine.value).toBe(3);
  });

  it('refuses calls that are out of order, of an unknown session, or whose number was dropped or filled', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    const session = await sim.complete(leader.group.openSession());
    const call = async (sequence: number, through = 0, group = follower.group) =>
      (await sim.complete(capture(group.execute(1, { as: { session, sequence }, through })))).error;
    expect(await call(2)).toMatchObject({ code: 'OUT_OF_ORDER', outcome: 'not-applied' });
    expect(await call(1)).toBeNull();
    expect(await call(2, 1, leader.group)).toBeNull();
    expect(await call(1)).toMatchObject({ code: 'REPLY_GONE', outcome: 'unknown' });
    expect(await sim.complete(leader.group.outcome({ session, sequence: 3 }))).toEqual({ applied: false });
    expect(await call(3)).toMatchObject({ code: 'OVERTAKEN', outcome: 'not-applied' });
    expect(leader.machine.value).toBe(2);
    const as = { session: 'ab'.repeat(16) as typeof session, sequence: 1 };
    const unknown = await sim.complete(capture(follower.group.execute(1, { as })));
    expect(unknown.error).toMatchObject({ code: 'SESSION_UNKNOWN', outcome: 'unknown' });
    const asked = await sim.complete(capture(follower.group.outcome(as)));
    expect(asked.error).toMatchObject({ code: 'SESSION_UNKNOWN' });
    expect(leader.machine.value).toBe(2);
  });

  it('refuses an invalid sequence number immediately', async () => {
    const { cluster, leader } = await setUp();
    const session = await cluster.sim.complete(leader.group.openSession());
    for (const [id, sequence, through] of [
      ['no session', 1, 0],
      [session, 0, 0],
      [session, 1.5, 0],
      [session, 2, 2],
    ] as const) {
      const as = { session: id as typeof session, sequence };
      const { error } = await cluster.sim.complete(capture(leader.group.execute(1, { as, through })));
      expect(error).toMatchObject({ code: 'BAD_OPTION', outcome: 'not-applied' });
    }
  });
});

describe('a handle', () => {
  it('that is closed ends its session after the calls in flight, and accepts no more calls', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    const handle: GroupHandle<number, void, number> = follower.group.handle();
    const stop = new AbortController();
    const lost = capture(handle.execute(1, { signal: stop.signal }));
    const last = handle.execute(2);
    await sim.runUntil(() => leader.group.status().log.last > follower.group.status().log.last, 1000);
    stop.abort();
    const id = idIn((await sim.complete(lost)).error);
    await sim.complete(handle.close());
    expect((await last).result).toBe(3);
    const { error } = await sim.complete(capture(handle.execute(1)));
    expect(error).toMatchObject({ code: 'GROUP_CLOSED', outcome: 'not-applied' });
    await sim.complete(leader.group.execute(1));
    await cluster.converge();
    const asked = await sim.complete(capture(leader.group.outcome(id)));
    expect(asked.error).toMatchObject({ code: 'SESSION_UNKNOWN' });
    await sim.complete(handle.close());
  });

  it('opens a new session after it was idle for half of the session timeout', async () => {
    const { cluster, leader } = await setUp();
    const { sim } = cluster;
    const sessionOf = async (): Promise<string> => {
      const stop = new AbortController();
      const call = capture(leader.group.execute(1, { signal: stop.signal }));
      await sim.runUntil(() => leader.group.status().log.last > leader.group.status().applied.index, 1000);
      stop.abort();
      const { error } = await sim.complete(call);
      await cluster.converge();
      return idIn(error).session;
    };
    const first = await sessionOf();
    expect(await sessionOf()).toBe(first);
    await sim.runFor(31 * 60_000);
    expect(await sessionOf()).not.toBe(first);
  });
});

describe('an unused sequence number', () => {
  it('is answered immediately by the node that owns the session, and is not consumed', async () => {
    const { cluster, follower } = await setUp();
    const { sim } = cluster;
    const handle = follower.group.handle();
    await sim.complete(handle.execute(1));
    cluster.isolate(follower.id);
    const lost = capture(handle.execute(10, { timeoutMs: 300 }));
    const id = idIn((await sim.complete(lost)).error);
    for (const more of [1, 2, 1_000]) {
      const next = { ...id, sequence: id.sequence + more };
      const [asked, began] = [capture(follower.group.outcome(next)), sim.now];
      expect((await sim.complete(asked)).error).toMatchObject({ code: 'OUT_OF_ORDER', outcome: 'unknown' });
      expect(sim.now).toBe(began);
    }
    cluster.heal();
    await sim.complete(handle.execute(100, { timeoutMs: 30_000 }));
    await sim.complete(handle.execute(1_000));
    expect(await sim.complete(follower.group.outcome(id))).toEqual({ applied: false });
  });
});

describe('H6: an outcome request that fails', () => {
  it('implies nothing about the command, which may still be applied', async () => {
    const cluster = await counterCluster({ join: { limits: { maxPending: 1 } } }).ready();
    const { sim } = cluster;
    const { group } = await cluster.untilLeader();
    const session = await sim.complete(group.openSession());
    const ask = async (options = {}) =>
      (await sim.complete(capture(group.outcome({ session, sequence: 2 }, options)))).error;
    expect(await ask()).toMatchObject({ code: 'OUT_OF_ORDER', outcome: 'unknown' });
    expect(await ask({ signal: AbortSignal.abort() })).toMatchObject({
      code: 'ABORTED',
      outcome: 'unknown',
    });
    const [waiting, asked] = [group.execute(1), ask()];
    expect(await asked).toMatchObject({ code: 'OVERLOADED', outcome: 'unknown' });
    await sim.complete(waiting);
    for (const sequence of [1, 2]) await sim.complete(group.execute(1, { as: { session, sequence } }));
    expect(await sim.complete(group.outcome({ session, sequence: 2 }))).toMatchObject({ applied: true });
  });
});

describe('H6: an outcome request before the session has begun', () => {
  it('implies nothing about the waiting commands', async () => {
    const { cluster, leader, follower } = await setUp();
    const { sim } = cluster;
    const handle = follower.group.handle();
    // Drop the follower's messages. Its first command times out, and the error gives that command's id.
    sim.network.cutOneWay(follower.id, leader.id);
    const lost = capture(handle.execute(1, { timeoutMs: 200 }));
    const next = capture(handle.execute(2, { timeoutMs: 60_000 }));
    const id = idIn((await sim.complete(lost)).error);
    const asked = await sim.complete(capture(leader.group.outcome(id)));
    expect(asked.error).toMatchObject({ code: 'SESSION_UNKNOWN', outcome: 'unknown' });
    cluster.heal();
    expect((await sim.complete(next)).value?.result).toBe(2);
    expect(await sim.complete(leader.group.outcome(id))).toEqual({ applied: false });
  });
});
