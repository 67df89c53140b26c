import type { SimDisk } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { LedgerMachine } from '../../src/number-machines.ts';
import { SimCluster } from '../../src/sim-cluster.ts';

type Cluster = SimCluster<number, void, number, LedgerMachine>;

async function cluster(size = 3, seed = 1): Promise<Cluster> {
  const made = new SimCluster<number, void, number, LedgerMachine>({
    size,
    storage: 'wal',
    machine: () => new LedgerMachine(),
    simulation: { seed },
  });
  return await made.ready();
}

/** Writes through the node `id`, and waits for the answers. */
async function write(of: Cluster, id: string, ...numbers: readonly number[]): Promise<void> {
  for (const number of numbers) await of.sim.complete(of.member(id).group.execute(number));
}

/**
 * Restarts a node, so that its directory has a new generation. All peers remember that generation, and older
 * copies of the directory lack it.
 */
async function restart(of: Cluster, id: string): Promise<void> {
  of.kill(id);
  await of.boot(id);
  await of.sim.runFor(3_000);
}

describe('a directory that was rolled back from a copy', () => {
  it('H48: does not help a peer that was away to lead without acknowledged entries', async () => {
    const all = await cluster();
    await write(all, 'n1', 1);
    await all.converge();
    const copy = all.copyDisk('n2');
    await restart(all, 'n2');
    all.kill('n3');
    await all.untilLeader();
    await write(all, 'n2', 2, 3, 4);
    all.kill('n1');
    all.kill('n2');
    all.restoreDisk('n2', copy);
    await all.boot('n2');
    await all.boot('n3');
    await all.sim.runFor(30_000);
    expect(all.leader?.id, all.describe()).toBeUndefined();
    const { doubt, trouble } = all.member('n2').group.status();
    expect(doubt).toBe(true);
    expect(trouble).toContain('this directory was rolled back (n3 saw a later generation of it)');

    await all.boot('n1');
    await all.untilLeader();
    await all.converge();
    for (const { machine, group, faults } of all.running) {
      expect(machine.entries).toEqual([1, 2, 3, 4]);
      expect(group.status()).toMatchObject({ doubt: false, trouble: null });
      expect(faults).toEqual([]);
    }
  });

  it('catches up, and is a normal member from then on', async () => {
    const all = await cluster();
    const copy = all.copyDisk('n2');
    await restart(all, 'n2');
    await write(all, 'n1', 1, 2, 3);
    all.kill('n2');
    all.restoreDisk('n2', copy);
    await all.boot('n2');
    await all.sim.runFor(5_000);
    await all.converge();
    expect(all.member('n2').machine.entries).toEqual([1, 2, 3]);
    expect(all.member('n2').group.status()).toMatchObject({ doubt: false, trouble: null });
    // The node has started a new series of generations, so peers that remember older generations do not
    // report a rollback again.
    await restart(all, 'n2');
    all.kill('n1');
    all.kill('n3');
    await all.boot('n3');
    await all.untilLeader(10_000);
  });

  it('is detected a second time, and also as a copy from in between', async () => {
    const all = await cluster();
    const copies = [all.copyDisk('n2')];
    await restart(all, 'n2');
    all.kill('n2');
    all.restoreDisk('n2', copies[0] as never);
    await all.boot('n2');
    await all.sim.runFor(5_000);
    copies.push(all.copyDisk('n2'));
    await restart(all, 'n2');
    for (const copy of copies) {
      all.kill('n2');
      all.kill('n1');
      all.restoreDisk('n2', copy);
      await all.boot('n2');
      await all.sim.runFor(3_000);
      expect(all.member('n2').group.status().doubt, all.describe()).toBe(true);
      await all.boot('n1');
      await all.sim.runFor(8_000);
      expect(all.member('n2').group.status().doubt, all.describe()).toBe(false);
    }
  });

  it('on all nodes, each to a different moment, elects a leader again once all are present', async () => {
    const all = await cluster();
    const copies = new Map<string, SimDisk>();
    for (const id of all.ids) {
      await restart(all, id);
      await write(all, id, copies.size + 1);
      await all.converge();
      copies.set(id, all.copyDisk(id));
    }
    await write(all, 'n1', 4);
    for (const id of all.ids) all.kill(id);
    for (const [id, copy] of copies) all.restoreDisk(id, copy);
    for (const id of all.ids) await all.boot(id);
    await all.untilLeader();
    await all.sim.runFor(5_000);
    await all.converge();
    for (const { machine, group } of all.running) {
      expect(machine.entries).toEqual([1, 2, 3]);
      expect(group.status().doubt).toBe(false);
    }
  });

  it('and served while the original was down: the original detects that when it returns', async () => {
    const all = await cluster();
    all.kill('n1');
    const original = all.copyDisk('n1');
    await all.boot('n1');
    await all.sim.runFor(3_000);
    // The peers cannot tell whether the running n1 uses the original directory or the copy. Kill n3, so that
    // it misses the write that n1 acknowledges.
    all.kill('n3');
    await all.untilLeader();
    await write(all, 'n1', 1);
    all.kill('n1');
    all.restoreDisk('n1', original);
    await all.boot('n1');
    await all.sim.runFor(3_000);
    await all.boot('n3');
    await all.untilLeader();
    await all.converge();
    expect(all.running.map(({ machine }) => machine.entries)).toEqual([[1], [1], [1]]);
  });
});

describe('a node with newer data than its group continued from', () => {
  it('reports that, advises keeping its directory, and leaves it unchanged', async () => {
    const all = await cluster();
    const [n2, n3] = [all.copyDisk('n2'), all.copyDisk('n3')];
    await write(all, 'n1', 1, 2);
    await all.converge();
    for (const id of all.ids) all.kill(id);
    // No running node has received a generation since the directories were copied.
    all.restoreDisk('n2', n2);
    all.restoreDisk('n3', n3);
    await all.boot('n2');
    await all.boot('n3');
    await all.untilLeader();
    await write(all, 'n2', 7);
    await all.boot('n1');
    await all.sim.runFor(5_000);
    const [fault = ''] = all.member('n1').faults;
    expect(fault).toMatch(/^STORAGE_AHEAD: /);
    expect(fault).toContain('keep it unchanged');
    expect(fault).not.toContain('invariant');
    expect(all.member('n1').group.status().log.last).toBeGreaterThanOrEqual(4);
  });
});
