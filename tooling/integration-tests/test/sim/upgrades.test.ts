import { type Logger, silentLogger } from '@smalti/core';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it } from 'vitest';
import { NewTally, OldTally, type Results, upgradableCluster, versionsOf } from '../../src/double-tally.ts';
import { SimCluster } from '../../src/sim-cluster.ts';
import type { TallyCluster } from '../../src/tally-cluster.ts';

const TOO_OLD = /version 2.* too old for its group/;

function recordErrors(errors: string[]): () => Logger {
  const logger: Logger = { ...silentLogger, error: (text) => void errors.push(text), with: () => logger };
  return () => logger;
}

async function writeWord(cluster: TallyCluster, word: string, times: number): Promise<number[]> {
  const output: number[] = [];
  for (let i = 0; i < times; i++) {
    const { group } = cluster.running[i % cluster.running.length] ?? cluster.member('n1');
    output.push((await cluster.sim.complete(group.execute(word))).result);
  }
  return output;
}

describe('a machine that is upgraded in place', () => {
  it('keeps its old behaviour until the last node supports the new version, and then switches everywhere at once', async () => {
    const cluster = await upgradableCluster().ready();
    expect(await writeWord(cluster, 'a', 3)).toEqual([1, 2, 3]);
    await cluster.upgrade('n2');
    await cluster.untilLeader();
    await cluster.upgrade('n1');
    await cluster.untilLeader();
    await cluster.sim.runFor(20_000);
    expect(versionsOf(cluster).sort()).toEqual(['1/1', '1/2', '1/2']);
    expect(await writeWord(cluster, 'a', 3)).toEqual([4, 5, 6]);
    expect(cluster.member('n3').group.status()).not.toHaveProperty('tooOld');
    await cluster.upgrade('n3');
    await cluster.sim.runFor(20_000);
    expect(versionsOf(cluster)).toEqual(['2/2', '2/2', '2/2']);
    expect(await writeWord(cluster, 'a', 3)).toEqual([8, 10, 12]);
    await cluster.converge();
    for (const { machine } of cluster.running) expect(machine.counts.get('a')).toBe(12);
  });

  it('H43: has checkpoints on which old and new nodes agree, and resumes from them', async () => {
    const cluster = await upgradableCluster().ready();
    await writeWord(cluster, 'a', 11);
    const versionOf = async (): Promise<void> => {
      const taken = await cluster.sim.complete(
        Promise.all(cluster.running.map(({ group }) => group.checkpoints.take())),
      );
      expect(new Set(taken.map(({ root }) => root)).size).toBe(1);
    };
    for (const id of cluster.ids) {
      await versionOf();
      await cluster.upgrade(id);
      await cluster.untilLeader();
      await writeWord(cluster, 'a', 2);
    }
    await cluster.sim.runFor(20_000);
    await writeWord(cluster, 'a', 4);
    await versionOf();
    const count = cluster.running[0]?.machine.counts.get('a');
    for (const id of cluster.ids) cluster.kill(id);
    for (const id of cluster.ids) await cluster.boot(id);
    await cluster.untilLeader();
    await cluster.converge();
    expect(versionsOf(cluster)).toEqual(['2/2', '2/2', '2/2']);
    for (const { machine } of cluster.running) expect(machine.counts.get('a')).toBe(count);
    expect(await writeWord(cluster, 'a', 1)).toEqual([(count ?? 0) + 2]);
  });

  it('also switches in groups without checkpoints, and across leader changes', async () => {
    const account: Results = new Map();
    let isNew = false;
    const machine = (): OldTally => (isNew ? new NewTally(account) : new OldTally(account));
    const cluster = await new SimCluster<string, string, number, OldTally>({ size: 3, machine }).ready();
    isNew = true;
    for (const id of cluster.ids) {
      cluster.kill(id);
      await cluster.boot(id);
      await cluster.untilLeader();
    }
    await cluster.sim.runFor(20_000);
    const inForce = cluster.running.map(({ group }) => group.status().machineVersion);
    expect(inForce).toEqual(cluster.ids.map(() => ({ inForce: 2, newest: 2 })));
    expect((await cluster.sim.complete(cluster.member('n1').group.execute('a'))).result).toBe(2);
  });

  it('waits for a node that is down, and writes no further entries after the switch', async () => {
    const cluster = await upgradableCluster().ready();
    cluster.kill('n3');
    await cluster.upgrade('n1');
    await cluster.untilLeader();
    await cluster.upgrade('n2');
    await cluster.untilLeader();
    await cluster.sim.runFor(60_000);
    expect(versionsOf(cluster)).toEqual(['1/2', '1/2']);
    await cluster.upgrade('n3');
    await cluster.sim.runFor(20_000);
    expect(versionsOf(cluster)).toEqual(['2/2', '2/2', '2/2']);
    const { last } = cluster.member('n1').group.status().log;
    await cluster.sim.runFor(60_000);
    expect(cluster.member('n1').group.status().log.last).toBe(last);
  });

  it('stops an old node that arrives later, with the reason, and the others continue', async () => {
    const errors: string[] = [];
    const cluster = await upgradableCluster({ logger: recordErrors(errors) }).ready();
    await writeWord(cluster, 'a', 3);
    for (const id of cluster.ids) {
      await cluster.upgrade(id);
      await cluster.untilLeader();
    }
    await cluster.sim.runFor(20_000);
    cluster.kill('n3');
    cluster.upgraded.delete('n3');
    await cluster.boot('n3');
    await cluster.untilLeader();
    await cluster.sim.runFor(20_000);
    const { group } = cluster.member('n3');
    expect(group.status().machineVersion).toEqual({ inForce: 1, newest: 1 });
    expect(group.status().trouble).toContain('the state machine failed');
    expect(group.status().tooOld).toMatch(TOO_OLD);
    expect(errors).toEqual([expect.stringMatching(TOO_OLD)]);
    await expect(cluster.sim.complete(group.query('a', 'weak'))).rejects.toMatchObject({
      code: 'MACHINE_FAILED',
      message: expect.stringContaining('upgrade this node'),
    });
    const { group: healthy } = cluster.member('n1');
    expect((await cluster.sim.complete(healthy.execute('a'))).result).toBe(5);
    await cluster.upgrade('n3');
    await cluster.untilLeader();
    await cluster.converge();
    expect(cluster.member('n3').machine.counts.get('a')).toBe(5);
  });

  it('reports an old node that must catch up from a newer checkpoint', async () => {
    const errors: string[] = [];
    const cluster = await upgradableCluster({
      logger: recordErrors(errors),
      checkpoints: { keepBytes: 0 },
      sync: () => [snapshotSync()],
    }).ready();
    for (const id of cluster.ids) {
      await cluster.upgrade(id);
      await cluster.untilLeader();
    }
    await cluster.sim.runFor(20_000);
    cluster.kill('n3');
    cluster.wipe('n3');
    cluster.upgraded.delete('n3');
    await cluster.untilLeader();
    for (let i = 0; i < 3; i++) {
      await writeWord(cluster, 'a', 3);
      await cluster.sim.complete(cluster.member('n1').group.checkpoints.take());
    }
    await cluster.boot('n3');
    await cluster.sim.runFor(60_000);
    const { tooOld, machineFailure } = cluster.member('n3').group.status();
    expect(errors).toEqual([expect.stringMatching(TOO_OLD)]);
    expect([tooOld, machineFailure]).toEqual([expect.stringMatching(TOO_OLD), null]);
    await cluster.upgrade('n3');
    await cluster.converge();
    expect(cluster.member('n3').group.status()).not.toHaveProperty('tooOld');
  });

  it('cannot be started by an old node whose checkpoints are newer', async () => {
    const cluster = await upgradableCluster().ready();
    for (const id of cluster.ids) {
      await cluster.upgrade(id);
      await cluster.untilLeader();
    }
    await cluster.sim.runFor(20_000);
    await writeWord(cluster, 'a', 3);
    await cluster.sim.complete(cluster.member('n3').group.checkpoints.take());
    cluster.kill('n3');
    cluster.upgraded.delete('n3');
    await expect(cluster.boot('n3')).rejects.toMatchObject({
      code: 'STORAGE_VERSION',
      message: expect.stringContaining('it uses state machine version 2, but this node supports up to 1'),
    });
  });
});
