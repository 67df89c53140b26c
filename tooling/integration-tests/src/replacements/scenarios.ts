/**
 * Scenarios in which a node takes the place of a lost one, on virtual time. Each throws an error that names
 * the broken rule.
 */
import { autopilot } from '@smalti/raft';
import type { SimDisk } from '@smalti/simulator';
import {
  bulkWrite,
  items,
  KvCluster,
  type KvClusterOptions,
  type KvMember,
  singleWrites,
} from '../kv-cluster.ts';
import { check } from '../scripted-cluster.ts';

const KIB = 1024;
const JOIN = { peers: {}, join: ['n1', 'n2', 'n3'] };

/** The disks of one machine at one moment. */
interface Image {
  readonly log: SimDisk;
  readonly chunks: SimDisk;
}

class ReplacingCluster extends KvCluster {
  constructor(seed: number, options: KvClusterOptions = {}) {
    super({ seed, storage: 'wal', hasChunkStore: true, ...options });
  }

  /** Kills a node, and copies its disks. */
  async takeImage(id: string): Promise<Image> {
    this.kill(id);
    await this.sim.runFor(100);
    return { log: this.copyDisk(id), chunks: this.chunkDisk(id).clone() };
  }

  /** Starts a node that is down from an image, or from empty disks. */
  async startFrom(
    id: string,
    image: Image | null,
    join: Parameters<KvCluster['boot']>[1] = {},
    address = id,
  ) {
    this.member(id).sim.disk.format();
    this.chunkDisk(id).format();
    if (image !== null) {
      this.restoreDisk(id, image.log);
      this.chunkDisk(id).putBack(image.chunks);
    }
    return await this.boot(id, join, address);
  }

  /** Returns true if the leader lists this process's incarnation as a voter. */
  votes({ group }: KvMember): boolean {
    const { incarnation } = group.status();
    const members = this.leader?.group.status().members ?? [];
    return members.some((member) => member.incarnation === incarnation && member.role === 'voter');
  }

  /** Replaces the disks of a follower, and returns the image of the old ones once it votes again. */
  async rebuild(id: string, join: Parameters<KvCluster['boot']>[1] = {}): Promise<Image> {
    const image = await this.takeImage(id);
    const rebuilt = await this.startFrom(id, null, join);
    await this.until('the rebuilt node votes', () => this.votes(rebuilt) && rebuilt.group.status().voter);
    await this.sim.runFor(1_000);
    return image;
  }
}

/**
 * Stops a voter for good, and starts its replacement behind a link with this round trip, while the leader
 * commits `rate` entries a second. Returns when the replacement votes, or after `limitMs`.
 */
async function replaceFromAfar(seed: number, roundTripMs: number, rate: number, limitMs: number) {
  const cluster = await new KvCluster({
    seed,
    join: { policy: autopilot({ replaceAfterMs: 2_000 }) },
  }).ready();
  const { sim } = cluster;
  const leader = await cluster.untilLeader();
  const [gone] = await cluster.followers();
  cluster.kill(gone.id);
  const far = await cluster.boot('n4', JOIN);
  const delay = [0.49 * roundTripMs, 0.51 * roundTripMs] as const;
  await cluster.until('the replacement is a member', () => far.group.status().members.length === 4);
  for (const id of cluster.ids) sim.network.setDirection(id, 'n4', { delay });
  for (const id of cluster.ids) sim.network.setDirection('n4', id, { delay });
  const batch = singleWrites(items(rate / 50));
  const votes = () => leader.group.status().members.some(({ id, role }) => id === 'n4' && role === 'voter');
  let lag = 0;
  for (const end = sim.now + limitMs; sim.now < end && !votes(); await sim.runFor(20)) {
    for (const command of batch) leader.group.execute(command).catch(() => {});
    lag = leader.group.status().members.find(({ id }) => id === 'n4')?.lag ?? 0;
  }
  return { votes: votes(), lag, trouble: leader.group.status().trouble, gone: gone.id };
}

/** Starts a rebuilt follower from the image of its earlier disks. */
async function restoreEarlierImage(seed: number, compacts: 'never' | 'others', hasTickets = false) {
  const checkJoiner = async (_: string, ticket: string) =>
    check(ticket === 'valid', 'the ticket has expired');
  const cluster = await new ReplacingCluster(seed, { join: hasTickets ? { checkJoiner } : {} }).ready();
  const [{ id }] = await cluster.followers();
  await cluster.writeEach(singleWrites(items(10)));
  const earlier = await cluster.rebuild(id, { ticket: 'valid' });
  await cluster.writeEach(singleWrites(items(10, 10)));
  if (compacts === 'others') await cluster.compactLogs();
  const newer = await cluster.takeImage(id);
  // In every third seed, the image runs on a machine with another address.
  const restored = await cluster.startFrom(id, earlier, {}, seed % 3 === 0 ? `${id}-moved` : id);
  const isSettled = () => restored.group.status().removed || cluster.votes(restored);
  const hasSettled = await cluster.runUntil(isSettled, 30_000);
  check(hasSettled, `the node neither votes nor stops: ${restored.group.status().trouble}`);
  const { removed, trouble } = restored.group.status();
  if (removed) {
    check(/another data directory/.test(`${trouble}`), `the node does not name the cause: ${trouble}`);
    // Both remedies of the message must work.
    await cluster.takeImage(id);
    const again = await cluster.startFrom(id, seed % 2 === 0 ? newer : null, { ticket: 'valid' });
    await cluster.until('the node votes again', () => cluster.votes(again));
  }
  await cluster.expectEqual(20);
}

/**
 * Fills the disk of a new node with part of a state of 100 values, and then shrinks the state to `keptValues`
 * of them, so that it fits.
 */
async function shrinkStateBehindFullDisk(seed: number, keptValues: number, restarts: boolean) {
  const cluster = await new ReplacingCluster(seed).ready();
  const values = items(100, 0, 20 * KIB);
  await cluster.writeEach(bulkWrite(values));
  await cluster.compactLogs();
  // This is less than one pack, so the store can free nothing while it keeps a single chunk.
  cluster.chunkDisk('n4').capacity = 1_500 * KIB;
  let late = await cluster.boot('n4', JOIN);
  await cluster.until('the disk is full', () => /no space/.test(`${late.group.status().trouble}`));
  const filledBytes = cluster.chunkDisk('n4').used;
  // The store collects nothing in its first minute, so some seeds go on before its end, and some after.
  await cluster.sim.runFor((seed % 3) * 45_000);
  cluster.isolate('n4');
  await cluster.writeEach([{ op: 'del', keys: values.slice(keptValues).map(([key]) => key) }]);
  const { group } = cluster.member('n1');
  const { marker } = await cluster.sim.complete(group.checkpoints.take());
  // A little free space lets the node store the root of the new checkpoint among the old chunks. The new
  // state needs up to 1 MiB, because a pack grows in steps of 256 KiB.
  cluster.chunkDisk('n4').capacity = Math.max(filledBytes, 1_024 * KIB) + 16 * KIB;
  cluster.heal();
  if (restarts) {
    cluster.kill('n4');
    late = await cluster.boot('n4', JOIN);
  }
  const isEqual = () => late.group.status().applied.index >= marker.index;
  const hasCaughtUp = await cluster.runUntil(isEqual, 80_000);
  check(hasCaughtUp, `a useless download keeps the disk full: ${late.group.status().trouble}`);
  await cluster.expectEqual(keptValues);
}

export const SCENARIOS = {
  'a distant learner that keeps up under load replaces a voter': async (seed: number) => {
    const { votes, lag } = await replaceFromAfar(seed, 400 + 50 * (seed % 5), 3_000, 8_000);
    check(votes, `the learner gets no vote, although its lag of ${lag} entries is one round trip`);
    check(lag > 1_000, `the load is too low: the learner lags by ${lag} entries`);
  },

  'a learner that lags by more than an election timeout gets no vote, and the leader reports it': async (
    seed: number,
  ) => {
    const { votes, trouble, gone } = await replaceFromAfar(seed, 1_300, 50, 10_000);
    check(!votes, 'a learner has got a vote, although it would delay commits beyond an election timeout');
    const report = new RegExp(`^the voter ${gone} is down, and the learner n4 .* lags by 1\\d{3} ms`);
    check(report.test(`${trouble}`), `the leader does not report the learner: ${trouble}`);
  },

  'a node that starts from the image of an earlier disk stops': (seed: number) =>
    restoreEarlierImage(seed, 'never'),

  'a node that starts from the image of an earlier disk stops, even without a ticket': (seed: number) =>
    restoreEarlierImage(seed, 'never', true),

  'a node that starts from the image of an earlier disk, and installs a checkpoint, votes or stops': (
    seed: number,
  ) => restoreEarlierImage(seed, 'others'),

  'a disk of one pack is freed of a download that shares little with the new state': (seed: number) =>
    shrinkStateBehindFullDisk(seed, 5, false),

  'a disk of one pack is freed of a download that shares much with the new state': (seed: number) =>
    shrinkStateBehindFullDisk(seed, 45, false),

  'a disk of one pack is freed of the download of an earlier process': (seed: number) =>
    shrinkStateBehindFullDisk(seed, 45, true),
} as const;

export type ScenarioName = keyof typeof SCENARIOS;
