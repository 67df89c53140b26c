import type { GroupEvent } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { type TallyCluster, type TallyMember, tallyCluster } from '../../src/tally-cluster.ts';

async function setUp(options = {}): Promise<TallyCluster> {
  const cluster = await tallyCluster({ checkpoints: options }).ready();
  for (let i = 0; i < 50; i++)
    await cluster.sim.complete(cluster.member('n1').group.execute(`word ${i % 7}`));
  await cluster.converge();
  return cluster;
}

/** All events of a member from now on. */
function listen({ group }: TallyMember): GroupEvent[] {
  const events: GroupEvent[] = [];
  void (async () => {
    for await (const event of group.events()) events.push(event);
  })();
  return events;
}

describe('checkpoints of a group', () => {
  it('are taken on request from any node, and are the same on all', async () => {
    const cluster = await setUp();
    const asked = [...cluster.running, ...cluster.running].map(({ group }) => group.checkpoints.take());
    const taken = await cluster.sim.complete(Promise.all(asked));
    expect(new Set(taken.map(({ marker, root }) => `${marker.index} ${root}`)).size).toBe(1);
    await cluster.sim.runFor(10_000);
    for (const { group } of cluster.running) {
      expect(group.checkpoints.list()).toMatchObject([{ root: taken[0]?.root, agreed: true }]);
      expect(group.status().checkpoints).toMatchObject({ open: null, cutting: null, diverged: null });
    }
    const again = await cluster.sim.complete(cluster.member('n2').group.checkpoints.take());
    expect(again).toEqual(taken[0]);
  });

  it('are taken automatically while clients write, and continue across leader changes', async () => {
    const cluster = await setUp({ everyEntries: 20 });
    await cluster.sim.runFor(10_000);
    const before = cluster.member('n2').group.checkpoints.list().at(-1)?.anchor.index ?? 0;
    expect(before).toBeGreaterThan(0);
    const leader = await cluster.untilLeader();
    cluster.isolate(leader.id);
    const other = cluster.others(leader)[0] as TallyMember;
    for (let i = 0; i < 50; i++) await cluster.sim.complete(other.group.execute(`word ${i}`));
    await cluster.sim.runFor(20_000);
    expect(other.group.checkpoints.list().at(-1)?.anchor.index).toBeGreaterThan(before);
    cluster.heal();
    await cluster.converge();
    await cluster.sim.runFor(20_000);
    const roots = cluster.running.map(({ group }) => group.checkpoints.list().at(-1)?.root);
    expect(new Set(roots).size).toBe(1);
  });

  it('cost nothing in an idle group', async () => {
    const rest = async (everyEntries: number): Promise<number> => {
      const cluster = await setUp({ everyEntries });
      await cluster.sim.runFor(60_000);
      const { events } = cluster.sim;
      await cluster.sim.runFor(600_000);
      return cluster.sim.events - events;
    };
    expect(await rest(20)).toBeLessThanOrEqual((await rest(1_000_000)) * 1.01);
  });

  it('H40: reveal a leader whose state differs from the majority’s: it answers nothing, and another node leads', async () => {
    const cluster = await setUp();
    const odd = await cluster.untilLeader();
    const events = listen(odd);
    odd.machine.counts = new Map([...odd.machine.counts, ['rot', 1]]);
    const others = cluster.others(odd) as TallyMember[];
    const [taken] = await cluster.sim.complete(
      Promise.all(others.map(({ group }) => group.checkpoints.take())),
    );
    await cluster.sim.runFor(5_000);
    const { group } = odd;
    await expect(cluster.sim.complete(group.query('rot', 'weak'))).rejects.toMatchObject({
      code: 'DIVERGED',
    });
    await expect(cluster.sim.complete(group.query('rot', 'strong'))).rejects.toMatchObject({
      code: 'DIVERGED',
    });
    await expect(cluster.sim.complete(group.execute('x'))).rejects.toMatchObject({
      code: 'DIVERGED',
      outcome: 'not-applied',
    });
    await expect(cluster.sim.complete(group.checkpoints.take())).rejects.toMatchObject({ code: 'DIVERGED' });
    expect(group.status()).toMatchObject({
      trouble: expect.stringContaining('diverged from the majority'),
      checkpoints: { diverged: expect.stringContaining('diverged from the majority') },
    });
    const reported = events.filter((event) => event.type === 'checkpoint');
    expect(reported).toMatchObject([{ stage: 'agreed' }, { stage: 'diverged', root: taken?.root }]);
    expect((await cluster.untilLeader()).id).not.toBe(odd.id);
    // The diverged node continues as a replica, so the group still commits when one of the other nodes is
    // down.
    const [one, other] = others as [TallyMember, TallyMember];
    cluster.crash(one.id);
    await cluster.sim.complete(other.group.execute('still', { timeoutMs: 30_000 }), 60_000);
    expect(other.machine.counts.get('still')).toBe(1);
    expect(odd.faults).toEqual([]);
  });

  it('end with the group: the store is closed, and waiting calls fail', async () => {
    const cluster = await setUp();
    const { group } = cluster.member('n2');
    cluster.isolate('n2');
    await cluster.sim.runFor(5_000);
    const waiting = group.checkpoints.take();
    const reported = expect(waiting).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
    await cluster.sim.complete(group.close());
    await reported;
    const error = await new Promise((resolve) => {
      cluster.store('n2').put(new Map(), resolve);
      cluster.sim.runSync(cluster.sim.now + 100);
    });
    expect(error).toMatchObject({ code: 'STORAGE_CLOSED' });
    await expect(group.checkpoints.take()).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
  });
});

describe('a group in which one node keeps no checkpoints', () => {
  it('reports that, and agrees on checkpoints without that node', async () => {
    const cluster = tallyCluster();
    await cluster.boot('n1', { bootstrap: true });
    await cluster.boot('n2');
    await cluster.boot('n3', { checkpoints: undefined } as never);
    await cluster.untilLeader();
    await cluster.converge();
    const [kept, none] = [cluster.member('n1').group, cluster.member('n3').group];
    await expect(none.checkpoints.take()).rejects.toMatchObject({ code: 'BAD_OPTION' });
    expect(none.status().checkpoints).toBeNull();
    await cluster.sim.complete(kept.members.transfer('n1')).catch(() => {});
    await cluster.sim.runFor(1_000);
    expect((await cluster.sim.complete(kept.checkpoints.take())).marker.index).toBeGreaterThan(0);
    await cluster.sim.runFor(1_000);
    expect(none.checkpoints.list()).toEqual([]);
  });
});
