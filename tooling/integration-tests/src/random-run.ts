import type { SyncStatus } from '@smalti/raft';
import { expect } from 'vitest';
import { Clients } from './clients.ts';
import { LedgerMachine } from './number-machines.ts';
import { SimCluster } from './sim-cluster.ts';

type LedgerCluster = SimCluster<number, void, number, LedgerMachine>;

/**
 * How long a leader may take to read uncommitted entries from disk. The entries may become committed
 * meanwhile.
 */
const MAX_DISK_READ_MS = 50;

/**
 * Injects a fault. A minority or a majority may be down, and acknowledged writes must survive in both cases.
 */
async function injectFault(cluster: LedgerCluster, durable: boolean): Promise<string> {
  const { sim } = cluster;
  const { random, network } = sim;
  const ids = cluster.ids;
  const any = ids[random.below(ids.length)] ?? 'n1';
  const other = ids[random.below(ids.length)] ?? 'n1';
  const member = cluster.member(any);
  const leader = cluster.leader?.id ?? any;
  const kind = random.below(15);
  if (kind <= 1) {
    const victim = cluster.member(leader);
    if (!victim.sim.running) return '';
    if (durable && kind === 0) cluster.crash(leader);
    else cluster.kill(leader);
    return `${leader} dies`;
  }
  if (kind === 2) {
    if (!member.sim.running) return '';
    cluster.crash(any);
    return `${any} loses power`;
  }
  if (kind <= 5) {
    const down = [...cluster.members.values()].find((one) => !one.sim.running);
    if (down === undefined) return '';
    await cluster.boot(down.id);
    return `${down.id} comes back`;
  }
  if (kind === 6) {
    cluster.member(leader).sim.pause();
    sim.schedule(random.between(100, 4000), 'resume', () => cluster.member(leader).sim.resume());
    return `${leader} is paused`;
  }
  if (kind === 7) {
    network.partition([ids.filter(() => random.chance(0.5))]);
    return 'a partition';
  }
  if (kind === 8) {
    network.cutOneWay(leader, other);
    return `${leader} is not heard by ${other}`;
  }
  if (kind === 9) {
    network.cutOneWay(any, leader);
    return `${any} is not heard by ${leader}`;
  }
  if (kind === 10 && any !== other) {
    network.reset(any, other);
    return `${any} and ${other} are disconnected`;
  }
  if (kind === 11 && durable) {
    const { disk } = cluster.member(leader).sim;
    disk.hangSyncs();
    sim.schedule(random.between(200, 4000), 'disk', () => disk.releaseSyncs());
    return `the disk of ${leader} hangs`;
  }
  network.heal();
  return 'the network heals';
}

/** The result of a run: its clients, its sync sessions, and a digest of all events. */
export interface Run {
  readonly clients: Clients;
  readonly sessions: Pick<SyncStatus['totals'], 'done' | 'failed' | 'entries'>;
  readonly digest: string;
}

/** Injects successive faults into a cluster under load for 20 s, after which it must converge. */
export async function randomRun(
  seed: number,
  size: number,
  storage: 'memory' | 'wal',
  { windowBytes = seed % 2 === 0 ? 2000 : 1_000_000 } = {},
): Promise<Run> {
  const cluster: LedgerCluster = new SimCluster({
    size,
    storage,
    machine: () => new LedgerMachine(),
    tap: { windowBytes, readMs: MAX_DISK_READ_MS },
    simulation: {
      seed,
      network: { delay: [0.2, seed % 3 === 0 ? 40 : 3], loss: seed % 4 === 0 ? 0.001 : 0 },
    },
    join: { limits: { maxAppendBytes: 400, windowBytes } },
  });
  const { sim, tap } = cluster;
  await cluster.ready();
  const clients = new Clients(cluster, { clients: 8, pauseMs: 60 });
  // A process's totals end with it, so remember every process.
  const processes = new Set(cluster.running);
  const over = clients.start();
  const story: string[] = [];
  const end = sim.now + 20_000;
  while (sim.now < end) {
    await sim.runFor(sim.random.between(50, 1500));
    const what = await injectFault(cluster, storage === 'wal');
    for (const member of cluster.running) processes.add(member);
    if (what !== '') story.push(`${Math.round(sim.now)} ${what}`);
  }
  sim.network.set({ loss: 0 });
  cluster.heal();
  for (const member of cluster.members.values()) {
    member.sim.disk.releaseSyncs();
    if (!member.sim.running) await cluster.boot(member.id);
    else member.sim.resume();
  }
  const report = (): string =>
    `seed ${seed}, ${size} nodes, ${storage}\n${story.join('\n')}\n${cluster.describe()}`;
  // Allow ten election timeouts for electing a leader and accepting a write.
  const before = clients.lastAckAt;
  const alive = await sim.runUntil(() => clients.lastAckAt > Math.max(before, sim.now - 50), 20_000);
  expect(alive, `writes go on: ${report()}`).toBe(true);
  clients.stop();
  await sim.complete(over, 30_000);
  await cluster.converge().catch((error: Error) => {
    throw new Error(`${error.message}\n${report()}`);
  });
  expect(clients.check(), report()).toEqual([]);
  expect(tap.violations, report()).toEqual([]);
  for (const { id, faults } of cluster.members.values()) expect(faults, `${id}: ${report()}`).toEqual([]);
  const [first, ...others] = cluster.running;
  expect(others).toHaveLength(size - 1);
  for (const { machine } of others) expect(machine.entries, report()).toEqual(first?.machine.entries);
  const totals = [...new Set([...processes, ...cluster.running])].map(
    ({ group }) => group.status().sync?.totals,
  );
  const sum = (name: keyof Run['sessions']) => totals.reduce((all, each) => all + (each?.[name] ?? 0), 0);
  const sessions = { done: sum('done'), failed: sum('failed'), entries: sum('entries') };
  return { clients, sessions, digest: sim.digest };
}
