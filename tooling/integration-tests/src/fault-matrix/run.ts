import type { Simulation } from '@smalti/simulator';
import { TestHosts } from 'smalti/internal';
import { DiskNode } from './disk-node.ts';
import { FAULT_MS, FAULTS, type FaultName } from './faults.ts';
import { LoadedClient, pagedMachine, readKeys } from './loaded-client.ts';

const WARM_UP_MS = 90_000;
/**
 * A failing checkpoint store matters only once a checkpoint is due, or the overlay is full. That takes less
 * than this.
 */
const CHECKPOINT_ONSET_MS = 180_000;
/**
 * Any other fault must show after the next write and the verdict, or after one relapse if the disk is merely
 * slow.
 */
const ONSET_MS = 30_000;
const HEALING_MS = 90_000;
/**
 * After abandoned checkpoints, the leader backs off for up to `abandonMs`. The log stays uncompacted until
 * then, which the nodes report.
 */
const MAX_CHECKPOINT_BACKOFF_MS = 600_000;
/** This is out of step with the load and with the nodes' timers. */
const SAMPLE_EVERY_MS = 1_700;

const HEAP_BYTES = 256 * 2 ** 20;

const SMALL_LIMITS = {
  checkpoints: { everyBytes: 16_384, keepBytes: 0 },
};
const PAGED_OPTIONS = { machine: pagedMachine, paging: { cacheBytes: 4_096, overlayBytes: 8_192 } };

export type Victim = 'the leader' | 'a follower' | 'all nodes' | 'a sole voter';

export interface Scenario {
  readonly fault: FaultName;
  readonly victim: Victim;
  readonly isPaged: boolean;
  readonly seed: number;
  /** If true, the leader is killed halfway through the fault, and stays down until its end. */
  readonly killsLeader?: boolean;
  /** The timeout of the clients' writes, if it is not the default. */
  readonly writeTimeoutMs?: number | undefined;
}

/**
 * Runs one fault from its start until the cluster has had time to heal, and returns what was observed. It
 * judges nothing.
 */
export function runFault(scenario: Scenario) {
  const hosts = new TestHosts(scenario.seed, Date.UTC(2030, 0, 1));
  const { time } = hosts;
  const run = async () => {
    const cluster = new FaultRun(hosts, scenario);
    try {
      await cluster.start();
      return { during: await cluster.runUnderFault(), after: await cluster.heal() };
    } finally {
      for (const host of time.simulation.nodes) host.kill();
    }
  };
  return time.drive(run());
}

class FaultRun {
  readonly #sim: Simulation;
  readonly #scenario: Scenario;
  readonly #nodes: DiskNode[];
  #victims: DiskNode[] = [];
  /** The client that starts on a victim. */
  readonly #victimClient: LoadedClient;
  /** The client that starts on a healthy node, if there is one. */
  readonly #healthyClient: LoadedClient;

  constructor(hosts: TestHosts, scenario: Scenario) {
    const { victim, isPaged, fault } = scenario;
    this.#scenario = scenario;
    this.#sim = hosts.time.simulation;
    this.#sim.network.set({ delay: [0.1, 1] });
    const peers = victim === 'a sole voter' ? ['n1'] : ['n1', 'n2', 'n3'];
    const options = { ...SMALL_LIMITS, ...(isPaged && PAGED_OPTIONS) };
    // A node reads its log only for entries that have left the window in memory.
    const limits = { windowBytes: fault === 'the log fails its reads' ? 1 : 32_768 };
    this.#nodes = peers.map((id) => new DiskNode(id, hosts, { peers, options, settings: { limits } }));
    if (fault === 'the application leaks') for (const node of this.#nodes) node.limitMemory(HEAP_BYTES);
    this.#victimClient = new LoadedClient('client', hosts, isPaged);
    this.#healthyClient = new LoadedClient('bystander', hosts, isPaged);
  }

  async start(): Promise<void> {
    const { victim, isPaged, fault } = this.#scenario;
    const nodes = this.#nodes;
    for (const node of nodes) await this.#boot(node);
    await this.#sleep(15_000);
    nodes.sort((a, b) => Number(b.status.role === 'leader') - Number(a.status.role === 'leader'));
    this.#victims =
      victim === 'all nodes' ? nodes : victim === 'a follower' ? nodes.slice(1, 2) : nodes.slice(0, 1);
    const ids = nodes.map(({ id }) => id);
    await this.#victimClient.connect(this.#victims[0]?.id as string, ids);
    await this.#healthyClient.connect(ids.at(-1) as string, ids);
    // A lock's TTL must cover two writes, and the write that begins a log segment takes several syncs.
    const lockOptions = fault.startsWith('syncs are slow') ? { ttlMs: 30_000 } : {};
    if (!isPaged) await this.#victimClient.lockAndWatch(lockOptions);
    const { writeTimeoutMs: timeoutMs } = this.#scenario;
    for (const client of [this.#victimClient, this.#healthyClient])
      client.keepWriting(timeoutMs === undefined ? {} : { timeoutMs });
    await this.#sleep(WARM_UP_MS + this.#sim.random.between(0, 10_000));
  }

  async runUnderFault() {
    const [sim, victims, client] = [this.#sim, this.#victims, this.#victimClient];
    const [startAt, endAt, firstTerm] = [sim.now, sim.now + FAULT_MS, this.#highestTerm];
    const records = victims.map((victim) => ({
      victim,
      hits: 0,
      states: new Set<string>(),
      troubles: new Set<string | null>(),
    }));
    const endings = records.map((record) => {
      const { victim } = record;
      const peers = this.#nodes.filter((node) => node !== victim).map(({ id }) => id);
      victim.warnings.length = 0;
      return FAULTS[this.#scenario.fault]({ sim, victim, peers, hit: () => record.hits++ });
    });
    const onsetAt = startAt + (this.#scenario.fault.includes('checkpoint') ? CHECKPOINT_ONSET_MS : ONSET_MS);
    const clientNodes = new Set<string | null>();
    const reportedStalled = new Set<string>();
    while (sim.now < endAt) {
      if (this.#scenario.killsLeader && sim.now >= startAt + FAULT_MS / 2) this.#killLeaderOnce();
      for (const { status } of this.#runningNodes)
        for (const { id, stalled } of status.members) if (stalled) reportedStalled.add(id);
      if (sim.now >= onsetAt) {
        for (const { victim, states, troubles } of records) {
          if (victim.process === null) continue;
          states.add(readinessOf(victim));
          troubles.add(victim.status.trouble);
        }
        clientNodes.add(client.node);
      }
      await this.#sleep(Math.min(SAMPLE_EVERY_MS, endAt - sim.now));
    }
    for (const end of endings) end();
    const isVictim = (id: string | null): boolean => victims.some((victim) => victim.id === id);
    const watchDelays = this.#ackedWrites.map(
      ({ key, ackedAt }) => (client.watchedAt.get(key) ?? endAt) - ackedAt,
    );
    return {
      /** The states, the troubles and the client's nodes are those seen after the onset of the fault. */
      victims: records.map(({ victim: { id, warnings }, hits, states, troubles }) => ({
        id,
        hits,
        states: [...states],
        troubles: [...troubles],
        warnings: [...warnings],
      })),
      clientNodes: [...clientNodes],
      clientUsedVictim: [...clientNodes].some(isVictim),
      falselyStalled: [...reportedStalled].filter((id) => !isVictim(id)),
      elections: this.#highestTerm - firstTerm,
      victimLeads: this.#runningNodes.some(({ id, status }) => isVictim(id) && status.role === 'leader'),
      /** The number of writes that began after the onset of the fault, and have succeeded. */
      ackedWrites: this.#ackedWrites.filter(({ startedAt }) => startedAt >= onsetAt).length,
      clientOutageMs: longestOutageMs(client, endAt),
      bystanderOutageMs: longestOutageMs(this.#healthyClient, endAt),
      longestWatchDelayMs: Math.max(...watchDelays),
      hasLostLock: client.hasLostLock,
    };
  }

  async heal() {
    const [nodes, client] = [this.#nodes, this.#victimClient];
    const healedAt = this.#sim.now;
    const stopped = nodes.filter(({ failure, process }) => failure !== null || process === null);
    for (const node of stopped) {
      node.crash();
      await this.#boot(node);
    }
    const { fault, isPaged } = this.#scenario;
    const backsOff =
      fault === 'the checkpoint store fails its reads' && !isPaged && this.#victims.length === nodes.length;
    await this.#sleep(HEALING_MS + (backsOff ? MAX_CHECKPOINT_BACKOFF_MS : 0));
    client.isWriting = this.#healthyClient.isWriting = false;
    await this.#sleep(10_000);
    const keys = this.#ackedWrites.map(({ key }) => key);
    const lostWrites: string[] = [];
    for (const { id, process } of nodes) {
      const stored = await readKeys(process?.api, this.#scenario.isPaged).catch((error: Error) => error);
      if (stored instanceof Error) lostWrites.push(`${id}: ${stored.message}`);
      else lostWrites.push(...keys.filter((key) => !stored.includes(key)).map((key) => `${id}: ${key}`));
    }
    const failedAt = this.#writes
      .filter(({ ackedAt }) => ackedAt > this.#sim.now)
      .map(({ startedAt }) => startedAt);
    return {
      restarted: stopped.map(({ id }) => id),
      alarms: nodes.flatMap(alarmsOf),
      /** For how long after the end of the fault new writes still failed. */
      failingMs: Math.max(healedAt, ...failedAt) - healedAt,
      failedWrites: failedAt.length,
      lostWrites,
      unwatchedWrites: keys.filter((key) => !client.watchedAt.has(key)),
      /** The error of a checkpoint that was requested at the end, or null. */
      checkpointError: await nodes[0]?.member.group.checkpoints.take().then(
        () => null,
        (error: Error) => error.message,
      ),
    };
  }

  #killLeaderOnce(): void {
    if (this.#runningNodes.length < this.#nodes.length) return;
    this.#nodes.find(({ status }) => status.role === 'leader')?.crash();
  }

  get #runningNodes(): DiskNode[] {
    return this.#nodes.filter(({ process }) => process !== null);
  }

  #boot(node: DiskNode): Promise<void> {
    return node.boot(this.#scenario.isPaged ? pagedMachine.signature : undefined);
  }

  get #writes(): LoadedClient['writes'] {
    return [...this.#victimClient.writes, ...this.#healthyClient.writes];
  }

  get #ackedWrites(): LoadedClient['writes'] {
    return this.#writes.filter(({ ackedAt }) => Number.isFinite(ackedAt));
  }

  get #highestTerm(): number {
    return Math.max(...this.#runningNodes.map(({ status }) => status.term));
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#sim.schedule(ms, 'the test waits', resolve));
  }
}

/** Returns `ready`, `stalled`, `offline`, or the code of the error that has stopped the node. */
function readinessOf({ status, member, failure }: DiskNode): string {
  if (failure !== null) return failure.code;
  if (status.stall) return 'stalled';
  return member.online ? 'ready' : 'offline';
}

function alarmsOf(node: DiskNode): string[] {
  const { id, trouble, unsafe, members } = node.status;
  const readiness = readinessOf(node);
  const peers = members.filter(({ stalled, heard, role }) => stalled || !heard || role !== 'voter');
  const alarms = [
    trouble,
    unsafe,
    readiness !== 'ready' && readiness,
    ...peers.map((peer) => `${peer.id} is no healthy voter`),
  ];
  return alarms.filter(Boolean).map((alarm) => `${id}: ${alarm}`);
}

/** Returns the longest time from the start of a write until that write or a later one had succeeded. */
function longestOutageMs({ writes }: LoadedClient, endAt: number): number {
  let [longestMs, nextAckAt] = [0, endAt];
  for (const { startedAt, ackedAt } of writes.toReversed()) {
    nextAckAt = Math.min(nextAckAt, ackedAt);
    longestMs = Math.max(longestMs, nextAckAt - startedAt);
  }
  return Math.round(longestMs);
}
