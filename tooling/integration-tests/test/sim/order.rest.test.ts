import { jsonCodec } from '@smalti/core';
import type { GroupHandle } from '@smalti/raft';
import { describe, expect, it, vi } from 'vitest';
import { capture, counterCluster, expectEqual } from '../../src/counter-cluster.ts';
import { RegisterMachine } from '../../src/number-machines.ts';
import { SimCluster } from '../../src/sim-cluster.ts';

/** Sends a write and returns its outcome. Nothing is awaited between calls. */
function set(handle: GroupHandle<number, void, number>, value: number, timeoutMs = 10_000) {
  return capture(handle.execute(value, { timeoutMs }));
}

function get(handle: GroupHandle<number, void, number>) {
  return capture(handle.query(undefined, 'strong'));
}

async function registers(join = {}): Promise<SimCluster<number, void, number, RegisterMachine>> {
  return await new SimCluster<number, void, number, RegisterMachine>({
    size: 3,
    machine: () => new RegisterMachine(),
    join,
  }).ready();
}

describe('the calls of one handle', () => {
  it.each([0, 1, 2])('are answered in order, even if none is awaited (node %i)', async (which) => {
    const cluster = await registers();
    const member = cluster.running[which];
    if (member === undefined) throw new Error('no node');
    const handle = member.group.handle();
    const calls = [set(handle, 1), get(handle), set(handle, 2), get(handle), get(handle), set(handle, 3)];
    const ends = await cluster.sim.complete(Promise.all(calls));
    expect(ends.map((end) => end.value?.result)).toEqual([1, 1, 2, 2, 2, 3]);
  });

  it('two handles do not wait for each other', async () => {
    const cluster = await registers();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const slow = leader.group.handle();
    const other = leader.group.handle();
    const followers = cluster.others(leader);
    await sim.complete(set(slow, 1));
    for (const { id } of followers) sim.network.cutOneWay(id, leader.id);
    const stuck = set(slow, 2);
    const behind = get(slow);
    const free = capture(other.query(undefined, 'weak'));
    expect((await sim.complete(free)).value?.result).toBe(1);
    cluster.heal();
    const ends = await sim.complete(Promise.all([stuck, behind]));
    expect(ends[1]?.error).toBeNull();
  });

  it('an abandoned read does not block later calls', async () => {
    const cluster = await registers();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [follower] = cluster.others(leader);
    if (follower === undefined) throw new Error('no follower');
    const handle = follower.group.handle();
    // The first request and its reply are lost. Only later requests are answered immediately.
    sim.network.cutOneWay(leader.id, follower.id);
    const stop = new AbortController();
    const first = capture(handle.query(undefined, 'strong', { signal: stop.signal, timeoutMs: 60_000 }));
    await sim.runFor(10);
    const second = capture(handle.query(undefined, 'strong', { timeoutMs: 60_000 }));
    await sim.runFor(10);
    stop.abort();
    cluster.heal();
    expect((await sim.complete(first)).error?.code).toBe('ABORTED');
    expect((await sim.complete(second)).error).toBeNull();
  });

  it('forwarded writes keep their order when the leader lacks capacity for some of them', async () => {
    const cluster = await registers({ limits: { maxPendingBytes: 2000, maxCommandBytes: 1900 } });
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [one, two] = cluster.others(leader);
    if (one === undefined || two === undefined) throw new Error('no followers');
    // Follower `two` fills the leader's capacity for forwarded commands, while follower `one` sends its
    // commands in small steps.
    const ends: Promise<unknown>[] = [];
    const noise = two.group.handle();
    const handle = one.group.handle();
    const wrote: Promise<{ value: { at: { index: number } } | null }>[] = [];
    for (let i = 1; i <= 60; i++) {
      ends.push(capture(noise.executeMany(Array.from({ length: 30 }, () => -1))));
      wrote.push(set(handle, i));
      wrote.push(capture(handle.executeMany(Array.from({ length: 20 }, () => i))) as never);
      if (i % 3 === 0) await sim.runFor(sim.random.between(0, 1));
    }
    await sim.complete(Promise.all([...ends, ...wrote]));
    const own = one.machine.history.filter((value) => value > 0);
    expect(own.length).toBeGreaterThan(60);
    expect(own).toEqual([...own].sort((a, b) => a - b));
  });

  it('H31: a command that cannot be decoded is refused on the calling node', async () => {
    const cluster = await new SimCluster<number, void, number, RegisterMachine>({
      size: 3,
      machine: () => {
        const machine = new RegisterMachine();
        const { commands } = machine;
        const decode = (bytes: Uint8Array): number => {
          const value = commands.decode(bytes);
          if (value === 13) throw new Error('an unlucky number');
          return value;
        };
        return Object.assign(machine, { commands: { encode: commands.encode, decode } });
      },
    }).ready();
    for (const { group } of cluster.running) {
      const { error } = await capture(cluster.sim.complete(group.execute(13)));
      expect(error).toMatchObject({ code: 'ENCODING', outcome: 'not-applied' });
      expect((await cluster.sim.complete(group.execute(1))).result).toBe(1);
      expect(group.status().trouble).toBeNull();
    }
  });

  it('jsonCodec refuses undefined as a command before it reaches the log', async () => {
    const cluster = await new SimCluster<number, void, number, RegisterMachine>({
      size: 3,
      machine: () => Object.assign(new RegisterMachine(), { commands: jsonCodec<number>() }),
    }).ready();
    for (const { group } of cluster.running) {
      const { error } = await capture(cluster.sim.complete(group.execute(undefined as never)));
      expect(error).toMatchObject({ code: 'ENCODING', outcome: 'not-applied' });
      expect((await cluster.sim.complete(group.execute(1))).result).toBe(1);
    }
  });
});

describe('a run of commands', () => {
  it('whose leader dies after sending part of it has no effect on any replica', async () => {
    let cut = 0;
    for (let seed = 1; seed <= 12; seed++) {
      const cluster = await counterCluster({
        seed,
        join: { limits: { maxAppendBytes: 200 } },
        simulation: { seed, network: { delay: [0.5, 1], bytesPerMs: 200 } },
      }).ready();
      const { sim } = cluster;
      const leader = await cluster.untilLeader();
      const end = capture(leader.group.executeMany(Array.from({ length: 40 }, () => 1)));
      const before = leader.group.status().log.last;
      await sim.runFor(2 + seed);
      cluster.crash(leader.id);
      await cluster.untilLeader();
      const [survivor] = cluster.running;
      if (survivor === undefined) throw new Error('nobody is left');
      const reached = survivor.group.status().log.last - before;
      await sim.complete(survivor.group.execute(1000));
      await cluster.boot(leader.id);
      await cluster.converge();
      expectEqual(cluster);
      const { value } = survivor.machine;
      expect([1000, 1040]).toContain(value);
      if (value === 1000 && reached > 1) cut += 1;
      void end;
    }
    expect(cut, 'seeds in which the run was cut in its middle').toBeGreaterThan(0);
  });

  it('H7: of a follower that is interrupted by a leader change is resent whole, and applied once', async () => {
    let cut = 0;
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = await counterCluster({
        seed,
        join: { limits: { maxAppendBytes: 200 } },
        simulation: { seed, network: { delay: [0.5, 1], bytesPerMs: 200 } },
      }).ready();
      const { sim } = cluster;
      const leader = await cluster.untilLeader();
      const [follower] = cluster.others(leader);
      if (follower === undefined) throw new Error('no follower');
      const before = follower.group.status().log.last;
      const end = capture(follower.group.executeMany(Array.from({ length: 40 }, () => 1)));
      await sim.runFor(4 + seed);
      cluster.crash(leader.id);
      const { value, error } = await sim.complete(end);
      await cluster.converge();
      expect(error).toBeNull();
      expect(value?.results).toEqual(Array.from({ length: 40 }, (_, i) => i + 1));
      expect(value?.last).toBe((value?.first ?? 0) + 39);
      expect(follower.machine.value).toBe(40);
      if ((value?.first ?? 0) > before + 1) cut += 1;
    }
    expect(cut, 'seeds in which it was sent again').toBeGreaterThan(0);
  });
});

describe('a command whose sequence number another caller has used', () => {
  it('lets no earlier strong read miss an acknowledged write', async () => {
    const cluster = await counterCluster().ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [late] = cluster.others(leader);
    if (late === undefined) throw new Error('no follower');
    const as = { session: await sim.complete(leader.group.openSession()), sequence: 1 };
    await cluster.converge();
    cluster.isolate(late.id);
    await sim.complete(leader.group.execute(1, { as }));
    await sim.complete(leader.group.execute(1));
    const handle = late.group.handle();
    const read = handle.query(undefined, 'strong', { timeoutMs: 60_000 });
    const again = handle.execute(1, { as, timeoutMs: 60_000 });
    await sim.runFor(20);
    cluster.heal();
    expect((await sim.complete(read)).result).toBe(2);
    expect((await sim.complete(again)).result).toBe(1);
  });
});

describe('a follower', () => {
  it('starts writing the entries of an append before it applies the commit index in it', async () => {
    const machine = () => new RegisterMachine();
    const cluster = await new SimCluster({ size: 3, machine, storage: 'wal' }).ready();
    const leader = await cluster.untilLeader();
    const [follower] = cluster.others(leader);
    if (follower === undefined) throw new Error('no follower');
    await cluster.sim.runUntil(() => false, 1_000);
    const writesInFlight: number[] = [];
    vi.spyOn(follower.machine, 'apply').mockImplementation((command) => {
      writesInFlight.push(follower.sim.disk.underWay);
      return command;
    });
    // Without the other follower, the first entry commits only after this follower has finished writing it.
    cluster.isolate(cluster.others(leader).find((other) => other !== follower)?.id ?? '');
    const handle = leader.group.handle();
    await cluster.sim.complete(handle.execute(1).then(() => handle.execute(2)));
    await cluster.until('both are applied', () => writesInFlight.length === 2);
    expect(writesInFlight).toEqual([1, 0]);
  });
});
