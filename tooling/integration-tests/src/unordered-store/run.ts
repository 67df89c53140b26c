/**
 * A cluster whose log stores break their contract by completing writes out of order, and which loses power
 * under load.
 */
import type { GroupLog, LogWrite } from '@smalti/core';
import { LogState } from '@smalti/core/storage';
import type { SimNode } from '@smalti/simulator';
import type { MemoryStore } from '@smalti/storage-memory';
import { Clients } from '../clients.ts';
import { LedgerMachine } from '../number-machines.ts';
import { check } from '../scripted-cluster.ts';
import { SimCluster } from '../sim-cluster.ts';

const POWER_LOSSES = 6;
const FAST_WRITE_MS = 1;
const SLOW_WRITE_MS = 40;
const SLOW_WRITE_SHARE = 0.2;

/**
 * Makes a store issue its writes concurrently, as a pool of database connections would. Each write is on disk
 * when it completes, but recovery ends at the first one that is missing. The log must be neither pruned nor
 * reset.
 * @param onOvertake is called when a write completes before an earlier one.
 */
function completeOutOfOrder(store: MemoryStore, { ports }: SimNode, onOvertake: () => void): void {
  const alter = (log: GroupLog): void => {
    const recoverable = store.data.groups.get(log.group)?.clone() ?? new LogState();
    store.data.groups.set(log.group, recoverable);
    const pending: { readonly batch: LogWrite; isOnDisk: boolean }[] = [];
    const makeVisible = log.write.bind(log);
    log.write = (batch, done) => {
      makeVisible(batch, () => {});
      const write = { batch, isOnDisk: false };
      pending.push(write);
      ports.clock.setTimer(ports.random.next() < SLOW_WRITE_SHARE ? SLOW_WRITE_MS : FAST_WRITE_MS, () => {
        write.isOnDisk = true;
        if (pending[0] !== write) onOvertake();
        for (; pending[0]?.isOnDisk; pending.shift()) recoverable.write(pending[0].batch);
        done(null);
      });
    };
  };
  const openGroup = store.openGroup.bind(store);
  store.openGroup = (group, done) =>
    openGroup(group, (error, log) => {
      if (error === null) alter(log);
      done(error, log);
    });
}

/** @throws Error if an acknowledged write is lost, a node fails, or no write has overtaken another. */
export async function run(seed: number): Promise<void> {
  let overtakes = 0;
  const cluster = await new SimCluster<number, void, number, LedgerMachine>({
    seed,
    machine: () => new LedgerMachine(),
    alterStore: (store, host) => completeOutOfOrder(store, host, () => overtakes++),
  }).ready();
  const { sim } = cluster;
  const clients = new Clients(cluster, { clients: 8, pauseMs: 6, reads: 0 });
  const stopped = clients.start();
  for (let round = 0; round < POWER_LOSSES; round++) {
    const before = clients.acknowledged.size;
    const goal = before + sim.random.between(20, 40);
    await cluster.until('more acknowledged writes', () => clients.acknowledged.size > goal);
    const leader = await cluster.untilLeader();
    for (const id of cluster.ids) cluster.crash(id);
    const acknowledged = new Map(clients.acknowledged);
    // The old leader may have a write that the others have lost, so they must elect a leader without it.
    for (const { id } of cluster.others(leader)) await cluster.boot(id);
    await cluster.untilLeader();
    for (const { group } of cluster.running) await sim.complete(group.query(undefined, 'strong'));
    const problems = clients.check(acknowledged);
    check(problems.length === 0, problems.join('; '));
    await cluster.boot(leader.id);
  }
  clients.stop();
  await sim.complete(stopped);
  await cluster.converge();
  check(cluster.running.length === cluster.ids.length, `a node has failed:\n${cluster.describe()}`);
  const problems = clients.check();
  check(problems.length === 0, problems.join('; '));
  check(overtakes > 0, 'no write has overtaken another');
}
