/**
 * Simulates ten days of backups under store faults, leader changes, wrong clocks and a second writer. Every
 * point that the archive offers must restore to the state that a cluster had there, and must stay on offer
 * for as long as the default retention promises.
 */
import { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { type Environment, ModelCluster, type ModelNode } from './model-cluster.ts';
import { CALENDAR_SPEEDUP, DAY_MS, type LogPoint, ModelLog, trueTimeOf } from './model-log.ts';
import { RestoreOracle } from './restore-oracle.ts';

/** A day, in the time of timers. */
const TIMER_DAY_MS = DAY_MS / CALENDAR_SPEEDUP;
const FAULT_PHASE_MS = 8.5 * TIMER_DAY_MS;
/** A request can take a minute, and so can the wait before a retry. */
const CALM_MS = 130_000;
const AUDIT_EVERY_MS = 15_000;
const LAST_UPLOAD_MS = 5_000;
/** A restore may lack the writes of this period. */
const PROMISED_LAG_MS = 10_000;
const CLOCK_ERRORS_MS = [2 * 3_600_000, 3 * DAY_MS, 400 * DAY_MS];

/** The violated invariants of a run, and what happened during the run. */
export interface RestoreRun {
  /**
   * True if retention may have had no checkpoint to delete. The past that two histories share is kept, and so
   * is the history of an original that has ended. The remaining days can all be retained, especially while
   * group time is days ahead.
   */
  readonly mayKeepAllCheckpoints: boolean;
  readonly problems: readonly string[];
  readonly counts: RestoreOracle['counts'];
  readonly timeline: readonly string[];
}

/** The workload and the faults of one cluster. */
class ClusterWorkload {
  readonly cluster: ModelCluster;
  isEnded = false;
  /** The last leader, if it has lost its quorum at the end of the run. */
  deposedLeader: ModelNode | null = null;
  readonly #sim: Simulation;

  constructor(cluster: ModelCluster) {
    this.cluster = cluster;
    this.#sim = cluster.site.sim;
  }

  /**
   * Starts the nodes. Each kind of fault is frequent, rare or absent, so that rare combinations occur often.
   */
  start(): void {
    const { cluster } = this;
    const { random, log } = cluster;
    for (const node of cluster.nodes) node.start();
    cluster.elect(random.pick(cluster.nodes));
    const maxPauseMs = random.pick([400, 800, 1_600]);
    void (async () => {
      for (; !this.isEnded; await this.#sleepUpTo(maxPauseMs)) {
        if (cluster.leader === null) continue;
        const { marker } = log;
        log.advance();
        if (marker !== log.marker) for (const node of cluster.nodes) node.onCheckpoint();
        if (random.chance(0.02)) log.openMarker();
      }
    })();
    for (const inject of [this.#changeLeader, this.#failStore, this.#setClocks]) {
      const maxCalmMs = random.pick([40_000, 150_000, 150_000, 1e9]);
      void (async () => {
        for (await this.#sleepUpTo(maxCalmMs); this.#isInFaultPhase(); await this.#sleepUpTo(maxCalmMs))
          await inject.call(this);
        if (inject === this.#failStore) cluster.archiveFaults = 0;
      })();
    }
    this.#sim.schedule(FAULT_PHASE_MS - this.#sim.now, 'calm', () => {
      cluster.archiveFaults = 0;
    });
  }

  destroy(): void {
    this.#note('ends');
    this.isEnded = true;
    for (const node of this.cluster.nodes) node.crash();
  }

  /** Ends the cluster, but lets its leader make a last upload: the leader is stopped, or loses its quorum. */
  shutDown(): void {
    const leader = this.cluster.leader as ModelNode;
    this.isEnded = true;
    leader.isolate();
    if (this.cluster.random.chance(0.5)) void leader.stop();
    else {
      leader.setLeading(false);
      this.deposedLeader = leader;
    }
  }

  #isInFaultPhase(): boolean {
    return !this.isEnded && this.#sim.now < FAULT_PHASE_MS - 30_000;
  }

  async #changeLeader(): Promise<void> {
    const { cluster } = this;
    const { random } = cluster;
    const old = cluster.leader as ModelNode;
    const fault = random.pick(['crashes', 'stops', 'steps down', 'is cut off', 'stalls'] as const);
    cluster.site.note(old.name, fault);
    old.isolate();
    if (fault === 'crashes') old.crash();
    if (fault === 'steps down') old.rejoin();
    if (fault === 'stalls') old.stall(random.between(0, 25_000));
    const stopped = fault === 'stops' ? old.stop() : null;
    void Promise.all([stopped, this.#sleepUpTo(30_000)]).then(() => {
      if (!this.isEnded && fault !== 'steps down') old.rejoin();
    });
    do await this.#sleepUpTo(3_000);
    while (!this.isEnded && !cluster.nodes.some(({ isFollower }) => isFollower));
    if (!this.isEnded) cluster.elect(random.pick(cluster.nodes.filter(({ isFollower }) => isFollower)));
  }

  async #failStore(): Promise<void> {
    const { cluster } = this;
    cluster.archiveFaults = cluster.random.pick([0.3, 1]);
    this.#note(`loses a share of ${cluster.archiveFaults} of its requests`);
    await this.#sleepUpTo(30_000);
    this.#note('reaches the archive again');
    cluster.archiveFaults = 0.01;
  }

  async #setClocks(): Promise<void> {
    const { random, log, nodes } = this.cluster;
    const owner = random.chance(0.7) ? log : random.pick(nodes);
    owner.clockErrorMs = random.pick([-1, 1, 1]) * random.pick(CLOCK_ERRORS_MS);
    this.#note(`has the clocks of ${owner.name} off by ${owner.clockErrorMs / 3_600_000} h`);
    await this.#sleepUpTo(20_000);
    this.#note('has correct clocks');
    owner.clockErrorMs = 0;
  }

  #note(text: string): void {
    const { site, log } = this.cluster;
    site.note(log.name, `${text} at index ${log.points.length}`);
  }

  #sleepUpTo(maxMs: number): Promise<void> {
    return new Promise((resolve) =>
      this.#sim.schedule(this.cluster.random.between(0, maxMs), 'sleep', resolve),
    );
  }
}

/**
 * The last entry must be restorable, unless a recent gap was still open when the leader lost its quorum. Only
 * a leader uploads the checkpoint that closes a gap, so the entry then only has to be in a segment.
 */
function isLastEntryArchived(
  { cluster: { log }, deposedLeader }: ClusterWorkload,
  oracle: RestoreOracle,
): boolean {
  const restorableIndex = log.points.findLastIndex((point) => oracle.restorablePoints.has(point)) + 1;
  const [firstMissing, last] = [log.at(restorableIndex + 1), log.points.at(-1) as LogPoint];
  if (firstMissing === undefined) return true;
  const isGapOpen = restorableIndex < (deposedLeader?.logBase ?? 0);
  const isRecent = last.trueTime - firstMissing.trueTime <= PROMISED_LAG_MS * CALENDAR_SPEEDUP;
  return isGapOpen && isRecent && oracle.hasLastSegment(log);
}

export async function runRestores(seed: number): Promise<RestoreRun> {
  // Archive listings and tree walks are long promise chains.
  const sim = new Simulation({ seed, microtaskTurns: 256 });
  const random = sim.random.fork('plan');
  const archive = new MemoryArchive({ clock: { wallNow: () => trueTimeOf(sim) } });
  const oracle = new RestoreOracle(sim, archive);
  const timeline: string[] = [];
  const site: Environment = {
    sim,
    archive,
    note: (source, text) => timeline.push(`${(sim.now / 1_000).toFixed(3).padStart(8)} s  ${source} ${text}`),
    changed: (log, key) => oracle.changed(log, key),
    acknowledged: (checkpoint) => oracle.acknowledged(checkpoint),
  };
  const operations: ClusterWorkload[] = [];
  const add = async (name: string, original?: ModelCluster): Promise<ClusterWorkload> => {
    const log = new ModelLog(sim, name, original?.log);
    site.note(name, `begins after index ${log.points.length}`);
    oracle.logs.push(log);
    const operation = new ClusterWorkload(await ModelCluster.create(site, log));
    operations.push(operation);
    return operation;
  };
  let isOriginalDestroyed = false;
  const destroy = (operation: ClusterWorkload): void => {
    isOriginalDestroyed ||= operation === original;
    operation.destroy();
    sim.schedule(CALM_MS, 'ended', () => oracle.ended.add(operation.cluster.log));
  };
  const sleepDays = (max: number) =>
    new Promise<void>((resolve) => sim.schedule(random.between(0.1, max) * TIMER_DAY_MS, 'plan', resolve));

  const original = await add('original');
  original.start();
  const deleteByMistake = async (): Promise<void> => {
    await sleepDays(6);
    if (!original.isEnded) oracle.beforeDrops.add(original.cluster.log.deleteByMistake());
  };
  /**
   * The data directories are copied, and the copy starts later. It replaces the original, or both write until
   * one or none ends.
   */
  const addSecondWriter = async (): Promise<void> => {
    await sleepDays(2);
    const copy = await add('copy', original.cluster);
    await sleepDays(1);
    // Retention cannot protect an original that is stopped or cut off before it has archived a state of its
    // own.
    while (!oracle.hasDiverged(original.cluster.log)) await sleepDays(0.2);
    const isRollback = random.chance(0.3);
    if (isRollback) destroy(original);
    copy.start();
    await sleepDays(2);
    if (!isRollback && random.chance(0.7)) destroy(random.pick([copy, copy, original]));
  };
  if (random.chance(0.5)) void deleteByMistake();
  if (seed % 2 === 0) void addSecondWriter();

  try {
    while (sim.now < FAULT_PHASE_MS + CALM_MS && oracle.problems.size === 0) {
      await sim.runFor(random.between(0, 2 * AUDIT_EVERY_MS));
      await oracle.audit(false);
      for (const point of operations.flatMap(({ cluster }) => cluster.leader?.reportedPoint ?? []))
        if (!oracle.restorablePoints.has(point))
          oracle.problems.add(`a good backup is reported, but there is none: index ${point.entry.index}`);
    }
    if (oracle.problems.size === 0) {
      const running = operations.filter(({ isEnded }) => !isEnded);
      for (const operation of running) operation.shutDown();
      // No timer is left that would let a long promise chain go on, so time passes in small steps.
      for (let ms = 0; ms < LAST_UPLOAD_MS; ms += 10) await sim.runFor(10);
      await oracle.audit(true);
      if (!running.every((operation) => isLastEntryArchived(operation, oracle)))
        oracle.problems.add('the last committed entry is not archived');
    }
  } catch (error) {
    oracle.problems.add((error as Error).message);
  }
  const { counts } = oracle;
  const mayKeepAllCheckpoints =
    isOriginalDestroyed || (counts.writers > 1 && original.cluster.log.aheadMs > DAY_MS);
  return { problems: [...oracle.problems], counts, timeline, mayKeepAllCheckpoints };
}
