import type { SmaltiError } from '@smalti/core';
import type { CommandId } from '@smalti/core-internal';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it } from 'vitest';
import { capture } from '../../src/counter-cluster.ts';
import { failedIndexOf, POISON, poisonCluster, untilFailed } from '../../src/poison-cluster.ts';
import { statesOf, type TallyCluster, type TallyMember } from '../../src/tally-cluster.ts';

const REASON = 'ticket 17: a word that the machine chokes on';

/** Returns a cluster in which every state machine has failed on a command sent through one node. */
async function poisonedCluster(
  cluster: TallyCluster,
): Promise<{ leader: TallyMember; at: number; error: SmaltiError }> {
  await cluster.ready();
  const { sim } = cluster;
  await sim.complete((await cluster.untilLeader()).group.execute('before'));
  const end = await sim.complete(capture(cluster.member('n2').group.execute(POISON)));
  const at = await untilFailed(cluster);
  return { leader: await cluster.untilLeader(), at, error: end.error as SmaltiError };
}

function reasonOf(error: Error | null): unknown {
  const { code, details } = error as SmaltiError;
  return code === 'SKIP_REFUSED' ? details.reason : error;
}

describe('a command that no replica can apply', () => {
  it.each(['memory', 'wal'] as const)(
    'H47: is skipped on all replicas, and they continue (%s)',
    async (storage) => {
      const cluster = poisonCluster({ storage });
      const { leader, at, error } = await poisonedCluster(cluster);
      const { sim } = cluster;
      expect(error).toMatchObject({ code: 'MACHINE_FAILED', outcome: 'unknown' });
      const reported: unknown[] = [];
      const events = leader.group.events();
      void (async () => {
        for await (const event of events) if (event.type === 'skip') reported.push(event);
      })().catch(() => {});
      const skipped = await sim.complete(leader.group.skip(at, { reason: REASON }));
      expect(skipped).toMatchObject({ entry: { index: at }, by: leader.id, reason: REASON });
      expect(skipped.at.index).toBeGreaterThan(at);
      await sim.runFor(1_000);
      expect(reported).toEqual([expect.objectContaining({ ...skipped })]);
      for (const { group } of cluster.running) {
        const { skipped: all, trouble, machineFailure } = group.status();
        expect(all).toEqual([skipped]);
        expect(machineFailure).toEqual({ at: skipped.entry, skippable: true, skippedBy: skipped.at });
        expect(trouble).toContain('start this node again');
      }
      // Repeating the request has no effect, even with a different reason.
      expect(await sim.complete(leader.group.skip(at, { reason: 'again' }))).toEqual(skipped);
      for (const id of cluster.ids) await cluster.restart(id);
      const next = await cluster.untilLeader();
      await sim.complete(next.group.execute('after', { timeoutMs: 60_000 }), 90_000);
      await cluster.converge();
      expect(new Set(statesOf(cluster))).toEqual(
        new Set([
          JSON.stringify([
            ['after', 1],
            ['before', 1],
          ]),
        ]),
      );
      expect(cluster.running.map(({ group }) => group.status().machineFailure)).toEqual([null, null, null]);
      // The sender can look up the command's outcome on any node.
      const { id } = error.details as { id: CommandId };
      const asked = await sim.complete(capture(next.group.outcome(id)));
      expect(asked.error).toMatchObject({ code: 'COMMAND_SKIPPED', outcome: 'not-applied' });
      expect(asked.error?.message).toContain(REASON);
    },
  );

  it('is skipped with its whole atomic run', async () => {
    const cluster = poisonCluster();
    await cluster.ready();
    const { sim } = cluster;
    const { error } = await sim.complete(
      capture(cluster.member('n1').group.executeMany(['one', POISON, 'two'])),
    );
    const at = await untilFailed(cluster);
    const leader = await cluster.untilLeader();
    const early = await sim.complete(capture(leader.group.skip(at - 1, { reason: REASON })));
    expect(reasonOf(early.error)).toBe('not-failed');
    await sim.complete(leader.group.skip(at, { reason: REASON }));
    // Wait until the skip entry is in every log. A node restarted earlier would fail on the command again.
    await sim.runFor(1_000);
    for (const id of cluster.ids) await cluster.restart(id);
    await cluster.untilLeader();
    await cluster.converge();
    expect(new Set(statesOf(cluster))).toEqual(new Set(['[]']));
    const { id } = (error as SmaltiError).details as { id: CommandId };
    const asked = await sim.complete(capture(cluster.member('n3').group.outcome(id)));
    expect(asked.error).toMatchObject({
      code: 'COMMAND_SKIPPED',
      outcome: 'not-applied',
      details: { refused: [0, 1, 2], of: 3 },
    });
  });

  it('is not applied even by a node that could, once its log has the skip', async () => {
    const cluster = poisonCluster();
    const { leader, at } = await poisonedCluster(cluster);
    await cluster.sim.complete(leader.group.skip(at, { reason: REASON }));
    await cluster.sim.runFor(1_000);
    for (const id of cluster.ids) cluster.upgraded.add(id);
    for (const id of cluster.ids) await cluster.restart(id);
    await cluster.untilLeader();
    await cluster.converge();
    expect(new Set(statesOf(cluster))).toEqual(new Set([JSON.stringify([['before', 1]])]));
  });

  it('is also skipped by nodes that join later, however they catch up', async () => {
    const cluster = poisonCluster({
      checkpoints: { everyEntries: 20, keepBytes: 0 },
      join: { limits: { windowBytes: 4_096 } },
    });
    const { leader, at } = await poisonedCluster(cluster);
    const { sim } = cluster;
    await sim.complete(leader.group.skip(at, { reason: REASON }));
    for (const id of cluster.ids) await cluster.restart(id);
    const next = await cluster.untilLeader();
    for (let i = 0; i < 100; i++)
      await sim.complete(next.group.execute(`word ${i % 3}`, { timeoutMs: 60_000 }), 90_000);
    await sim.runFor(20_000);
    expect(cluster.running.map(({ group }) => group.checkpoints.list().some(({ agreed }) => agreed))).toEqual(
      [true, true, true],
    );
    expect(cluster.running.map(({ group }) => group.status().checkpoints?.diverged)).toEqual([
      null,
      null,
      null,
    ]);
    // After a restart, the log may hold the skip entry without the skipped command, or neither.
    for (const id of cluster.ids) await cluster.restart(id);
    await cluster.untilLeader();
    await cluster.converge();
    expect(new Set(statesOf(cluster)).size).toBe(1);
    expect(statesOf(cluster)[0]).not.toContain(POISON);
    expect(cluster.running.map(({ group }) => group.status().trouble)).toEqual([null, null, null]);
  });
});

describe('a node that has failed at a command, and was away when the others skipped it', () => {
  it('reports that it must be restarted after it has caught up by a checkpoint', async () => {
    const cluster = poisonCluster({
      checkpoints: { everyEntries: 20, keepBytes: 0 },
      join: { limits: { windowBytes: 4_096 }, sync: [snapshotSync()] },
    });
    const { leader, at } = await poisonedCluster(cluster);
    const { sim } = cluster;
    const [away, other] = cluster.others(leader).map(({ id }) => id) as [string, string];
    const end = leader.group.status().log.last;
    const skip = capture(leader.group.skip(at, { reason: REASON }));
    await sim.runUntil(() => leader.group.status().log.last > end, 1_000);
    cluster.isolate(away);
    expect((await sim.complete(skip)).error).toBeNull();
    await sim.runFor(1_000);
    for (const id of [leader.id, other]) await cluster.restart(id);
    const next = await cluster.untilLeader();
    for (let i = 0; i < 100; i++)
      await sim.complete(next.group.execute(`word ${i % 3}`, { timeoutMs: 60_000 }), 90_000);
    cluster.heal();
    const { group } = cluster.member(away);
    expect(await sim.runUntil(() => group.status().log.first > at, 60_000), cluster.describe()).toBe(true);
    expect(group.status().skipped).toEqual([]);
    expect(group.status().trouble).toContain('start this node again');
    await cluster.restart(away);
    await cluster.converge();
    expect(new Set(statesOf(cluster)).size).toBe(1);
  });
});

describe('a leader that fails while it skips a command', () => {
  it('H47: leaves the skip to the next leader, whenever it fails', async () => {
    for (const afterMs of [0, 1, 2, 3, 4, 6, 8, 12, 20]) {
      const cluster = poisonCluster({ simulation: { seed: 40 + afterMs } });
      const { leader, at } = await poisonedCluster(cluster);
      const { sim } = cluster;
      void capture(leader.group.skip(at, { reason: REASON }));
      await sim.runFor(afterMs);
      cluster.crash(leader.id);
      await cluster.untilLeader();
      await cluster.boot(leader.id);
      await sim.runFor(5_000);
      const isDone = (): boolean => cluster.running.every(({ group }) => group.status().skipped.length === 1);
      for (let tries = 0; tries < 20 && !isDone(); tries++) {
        await sim.complete(capture((await cluster.untilLeader()).group.skip(at, { reason: REASON })), 30_000);
        await sim.runFor(1_000);
      }
      for (const id of cluster.ids) if (failedIndexOf(cluster, id) > 0) await cluster.restart(id);
      await cluster.untilLeader();
      await cluster.converge();
      const states = statesOf(cluster);
      expect(states, `after ${afterMs} ms`).toEqual(states.map(() => JSON.stringify([['before', 1]])));
      expect(states.length).toBe(3);
    }
  });

  it('does not apply it afterwards either, as long as its log has a skip that may yet be committed', async () => {
    const cluster = poisonCluster();
    const { leader, at } = await poisonedCluster(cluster);
    const { sim } = cluster;
    // Only this node has the skip entry, and the node restarts with a program that could apply the command.
    cluster.isolate(leader.id);
    void capture(leader.group.skip(at, { reason: REASON }));
    await sim.runFor(20);
    cluster.upgraded.add(leader.id);
    const back = await cluster.restart(leader.id);
    await sim.runFor(3_000);
    expect(back.group.status()).toMatchObject({ applied: { index: at - 1 }, skipped: [], trouble: null });
    expect(back.group.status().committed.index).toBeGreaterThanOrEqual(at);
    // The other nodes continued without the skip entry, so that entry is truncated and the command is
    // applied.
    await cluster.untilLeader();
    cluster.heal();
    expect(await sim.runUntil(() => back.machine.query(POISON) === 1, 30_000)).toBe(true);
    for (const id of cluster.ids) cluster.upgraded.add(id);
    for (const id of cluster.ids) await cluster.restart(id);
    await cluster.untilLeader();
    await cluster.converge();
    expect(new Set(statesOf(cluster)).size).toBe(1);
    expect(cluster.running.map(({ group }) => group.status().skipped)).toEqual([[], [], []]);
  });
});

describe('a skip is refused', () => {
  it('by a node that does not lead, where the machine has not failed, and without a reason', async () => {
    const cluster = poisonCluster();
    const { leader, at } = await poisonedCluster(cluster);
    const { sim } = cluster;
    const ask = async (member: TallyMember, index: number, reason = REASON): Promise<unknown> => {
      const { error } = await sim.complete(capture(member.group.skip(index, { reason })));
      return reasonOf(error);
    };
    const [other] = cluster.others(leader);
    expect(await ask(other as TallyMember, at)).toBe('not-leader');
    expect(await ask(leader, at + 1)).toBe('not-failed');
    expect(await ask(leader, at - 1)).toBe('not-failed');
    for (const [index, reason] of [
      [0, REASON],
      [1.5, REASON],
      [at, ' '],
      [at, 'x'.repeat(1025)],
    ] as const) {
      expect(await ask(leader, index, reason)).toMatchObject({ code: 'BAD_OPTION' });
    }
    expect(leader.group.status().skipped).toEqual([]);
  });

  it('if a member is unreachable and may have applied the command, until it is removed', async () => {
    const cluster = poisonCluster();
    await cluster.ready();
    const { sim } = cluster;
    cluster.upgraded.add('n3');
    await cluster.restart('n3');
    await cluster.untilLeader();
    await cluster.converge();
    const reported = await sim.complete(cluster.member('n3').group.execute(POISON, { timeoutMs: 30_000 }));
    expect(reported.result).toBe(1);
    cluster.kill('n3');
    const at = await untilFailed(cluster, ['n1', 'n2']);
    const leader = await cluster.untilLeader();
    const ask = () => sim.complete(capture(leader.group.skip(at, { reason: REASON })));
    const { error } = await ask();
    expect(error).toMatchObject({
      code: 'SKIP_REFUSED',
      details: { reason: 'not-all-failed', members: ['n3'] },
    });
    // The node returns and may lead. The result that it gave its client remains valid.
    await cluster.boot('n3');
    await sim.runUntil(() => cluster.leader?.id === 'n3', 60_000);
    await sim.runFor(1_000);
    const now = await cluster.untilLeader();
    const again = await sim.complete(capture(now.group.skip(at, { reason: REASON })));
    expect(['not-failed', 'not-all-failed']).toContain(reasonOf(again.error));
    // The operator removes n3, which discards the effect of the command that only n3 applied.
    cluster.kill('n3');
    const led = await cluster.untilLeader();
    await sim.complete(led.group.members.remove('n3', { timeoutMs: 30_000 }), 60_000);
    await sim.runFor(1_000);
    const skipped = await sim.complete((await cluster.untilLeader()).group.skip(at, { reason: REASON }));
    expect(skipped.entry.index).toBe(at);
    for (const id of ['n1', 'n2']) await cluster.restart(id);
    await cluster.untilLeader();
    await cluster.converge();
    expect(statesOf(cluster)).toEqual(['[]', '[]']);
  });

  it('if a member has restarted since its report, with code that can apply the command', async () => {
    const cluster = poisonCluster();
    const { leader, at } = await poisonedCluster(cluster);
    const { sim } = cluster;
    const [other] = cluster.others(leader) as [TallyMember];
    cluster.upgraded.add(other.id);
    await cluster.restart(other.id);
    await sim.runFor(2_000);
    const now = await cluster.untilLeader();
    const { error } = await sim.complete(capture(now.group.skip(at, { reason: REASON })));
    expect(['not-failed', 'not-all-failed']).toContain(reasonOf(error));
    expect(cluster.running.map(({ group }) => group.status().skipped)).toEqual([[], [], []]);
  });
});

describe('a member that restarts with code that can apply the command, before its leader has noticed', () => {
  it.each([
    ['when it has bonded', false],
    ['much later, when disks work again', true],
  ])('answers no strong read from that state: the skip is committed %s', async (_, hangs) => {
    const cluster = poisonCluster({ storage: 'wal' });
    const { leader, at } = await poisonedCluster(cluster);
    const { sim } = cluster;
    const [one, two] = cluster.others(leader) as [TallyMember, TallyMember];
    cluster.upgraded.add(one.id);
    // The restarted node finds the commit index on its disk, and no peer has noticed yet that the node was
    // down.
    const back = await cluster.restart(one.id);
    await sim.runUntil(() => back.group.status().applied.index >= at, 1_000);
    expect(back.machine.query(POISON)).toBe(1);
    expect(leader.group.status().role).toBe('leader');
    // Both nodes receive and confirm the leader's requests long before the skip entry is durable on their
    // disks.
    if (hangs) for (const { sim: node } of [back, two]) node.disk.hangSyncs();
    const skip = leader.group.skip(at, { reason: REASON, timeoutMs: 20_000 });
    const ask = () => capture(back.group.query(POISON, 'strong', { timeoutMs: 20_000 }));
    const asked = Promise.all([ask(), sim.runFor(2_500).then(ask), skip]);
    await sim.runFor(5_000);
    expect(back.group.status().leader).toBe(leader.id);
    for (const { sim: node } of [back, two]) node.disk.releaseSyncs();
    const [first, second] = await sim.complete(asked, 60_000);
    for (const { error } of [first, second]) {
      expect(error).toMatchObject({ code: 'MACHINE_FAILED' });
      expect(error?.message).toContain('start this node again');
    }
    for (const id of cluster.ids) await cluster.restart(id);
    await cluster.untilLeader();
    await cluster.converge();
    expect(new Set(statesOf(cluster))).toEqual(new Set([JSON.stringify([['before', 1]])]));
  });
});
