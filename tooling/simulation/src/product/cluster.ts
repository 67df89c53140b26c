import { SleepAwareClock } from '@smalti/client/internal';
import type { Clock, Timer } from '@smalti/core';
import type { ClientSessionId } from '@smalti/core-internal';
import { BASE_VERSION } from '@smalti/core-internal';
import type { Member, MemberSettings } from '@smalti/node/internal';
import type { GroupStatus } from '@smalti/raft';
import type { SimNode } from '@smalti/simulator';
import type { Collections, Smalti, SmaltiClient } from 'smalti';
import { TestClient, TestNode, type TestNodeConfig } from 'smalti/internal';
import { App, formatError } from './app.ts';
import { FaultyArchive } from './archive/faulty-archive.ts';
import { TrueLog } from './archive/true-log.ts';
import { CalmTracker } from './calm.ts';
import { createProbe } from './client-probe.ts';
import { Credentials, ticketValidator } from './credentials.ts';
import { trackReservations } from './leak-check.ts';
import { type Entry, ObservedMachine } from './observed-machine.ts';
import type { RunningWorkload, Shape, Workload } from './plan.ts';
import { redisProtocols } from './redis.ts';
import { Deployment } from './service/deployment.ts';
import { FOREVER_MS, type World } from './world.ts';

const TUNINGS: Record<Shape['tuning'], TestNodeConfig['options']> = {
  default: {},
  small: {
    checkpoints: { everyEntries: 60, keepBytes: 0 },
    limits: { maxAppendBytes: 1_024, maxInflightBytes: 4_096, windowBytes: 4_096 },
  },
  quick: {
    timing: { heartbeatMs: 100, electionMinMs: 400, electionMaxMs: 800 },
    checkpoints: { keepBytes: 0 },
    // Computing takes no virtual time, so a burst of calls can outlast a lease only if few calls may be in
    // flight at once.
    limits: { maxHandlePending: 32 },
  },
};
/** The largest command that fits into one entry, in a shape with slow commands. */
export const SMALL_COMMAND_BYTES = 8_192;
export const ARCHIVE_EVERY_MS = 10_000;
/** A member may wait a minute for its turn to leave, after its work has drained. */
const MAX_CLOSE_MS = 90_000;
const POLL_MS = 50;
/** A heap that holds nothing but the state, and never sets the limit. */
const FAKE_HEAP = {
  used: 0,
  lasting: 0,
  resident: 0,
  allocated: 0,
  limit: 2 ** 32,
  machine: 2 ** 32,
  collected: () => () => {},
  collect() {},
};

/** The nodes, clients and applications of one cluster, and what a process supervisor does with them. */
export class Cluster {
  readonly world: World;
  readonly shape: Shape;
  /** The prefix of the hosts' names, which differs for a restored cluster. */
  readonly prefix: string;
  /** The members, except for ephemeral ones that have stopped. */
  readonly nodes: TestNode[] = [];
  readonly clients: TestClient[] = [];
  readonly workloads: RunningWorkload[];
  readonly calm: CalmTracker;
  /** Null unless the nodes run a service. */
  readonly deployment: Deployment | null;
  /** A generous bound on the time that a call takes while the cluster is calm, in milliseconds. */
  readonly callMs: number;
  /** The hosts that a fault is stopping, starting or pausing. */
  readonly busyHosts = new Set<string>();
  /** Each host's newest application process. */
  readonly apps = new Map<string, App>();
  /** The newest state machine of each node, even if the node is down. */
  readonly machines = new Map<string, ObservedMachine>();
  /** The node that each client has dialled last. */
  readonly lastDialled = new Map<string, string>();
  /** The sessions that nodes have opened for clients, with the time of their opening. */
  readonly sessions = new Map<ClientSessionId, number>();
  readonly credentials = new Credentials();
  /**
   * The time and the results of each applied entry with commands, by index. Only a run with a restore records
   * them.
   */
  readonly results = new Map<number, unknown[]>();
  /** The log with which the archive is compared; null without an archive, and in a restored cluster. */
  readonly trueLog: TrueLog | null;
  /** The time in the last write of a client's probe that was acknowledged. */
  lastProbeAt = 0;
  /** When the fault `upgrade` had restarted the last member; infinite before. */
  upgradeEndedAt = Number.POSITIVE_INFINITY;
  /** The probability of each kind of fault in a request to the archive. */
  archiveFaults = 0.01;
  /** The largest error that a fault has given to any wall clock. */
  maxClockErrorMs = 0;
  /** When the memory of a node was last full; infinite while it is. */
  memoryFullUntil = Number.NEGATIVE_INFINITY;
  /** True while a fault runs alone. */
  hasSoloFault = false;
  /** True once no fault starts or ends any more. */
  isFrozen = false;
  /** True once the applications' loops must end. */
  isChecking = false;
  readonly #pendingCloses = new Map<string, Promise<void>>();
  /**
   * For each host that has been paused: the time that its monotonic clock has missed, and the start of the
   * current pause.
   */
  readonly #pauses = new Map<string, { readonly sleptMs: number; readonly since: number | null }>();
  #ephemeralCount = 0;
  #memoryFaultCount = 0;
  #lastObservedIndex = 0;

  constructor(world: World, prefix: string, workloads: readonly Workload[]) {
    this.world = world;
    this.shape = world.plan.shape;
    this.prefix = prefix;
    this.callMs = 50 + (this.shape.clients === 0 ? 5 : 7) * this.shape.maxDelayMs;
    this.trueLog = this.shape.hasArchive && prefix === '' ? new TrueLog(world, 'original', this.nodes) : null;
    this.calm = new CalmTracker(this);
    this.deployment = this.shape.service === undefined ? null : new Deployment(this, this.shape.service);
    this.workloads = workloads.map((workload) => workload.create(this));
  }

  get durable(): TestNode[] {
    return this.nodes.filter((node) => !isEphemeral(node));
  }

  get ephemeral(): TestNode[] {
    return this.nodes.filter(isEphemeral);
  }

  get leader(): TestNode | undefined {
    return findLeader(this.nodes);
  }

  /** The leader's group time; null without a leader. */
  get groupTime(): number | null {
    return memberOf(this.leader)?.group.time ?? null;
  }

  /** The state machine version that all running nodes know to be in force; 0 while all are down. */
  get version(): number {
    const versions = this.nodes.flatMap((node) => statusOf(node)?.machineVersion.inForce ?? []);
    return versions.length === 0 ? 0 : Math.min(...versions);
  }

  /** The processes that are alive and run the workloads. */
  get liveApps(): App[] {
    return [...this.apps.values()].filter(({ isAlive, isIdle }) => isAlive && !isIdle);
  }

  /**
   * Returns a process for a fault. Those of the leader and of a workload's `target` are the most likely ones.
   */
  pickApp(among = this.liveApps): App {
    const favourite = this.#pickPreferredHost();
    return among.find(({ host }) => host.name === favourite) ?? this.world.random.pick(among);
  }

  hostOf({ host }: App): TestNode | TestClient {
    return [...this.nodes, ...this.clients].find(({ id }) => id === host.name) as TestNode | TestClient;
  }

  /**
   * Lengthens the pause of a workload, so that many processes together make about as many calls as three
   * would.
   */
  scalePause(pauseMs: number): number {
    return pauseMs * Math.max(1, this.liveApps.length / 3);
  }

  /** Adds a host for a node. Without `peers`, the node joins the cluster. */
  addNode(id: string, peers: readonly string[], ephemeral = false): TestNode {
    const { world, shape } = this;
    const tuning = TUNINGS[shape.tuning];
    const limits = { ...tuning.limits, maxCommandBytes: SMALL_COMMAND_BYTES };
    const logger = world.createLogger(id, this.deployment?.expectsError.bind(this.deployment, id));
    const options = { logger, ...tuning, ...(shape.hasSlowCommands && { limits }) };
    const join = peers.length === 0 ? this.nodes.map((node) => node.id) : [];
    const settings: Partial<MemberSettings> = {
      join,
      ephemeral,
      ...(this.deployment === null && { resp: `${id}:6379` }),
      ...(shape.ephemeral > 0 && { voters: 3 }),
      ...(shape.hasArchive && { archiveEveryMs: ARCHIVE_EVERY_MS }),
      ...(shape.hasGreedyHolder && { servers: { maxHttpConnections: 16, ticketSharePercent: 10 } }),
    };
    const protocols = redisProtocols(world.hosts, id);
    const heap = shape.hasMemoryLimit ? FAKE_HEAP : undefined;
    const node = new TestNode(id, world.hosts, { options, peers, settings, protocols, heap });
    this.deployment?.interceptReads(node);
    this.trueLog?.follow(node);
    this.nodes.push(node);
    return node;
  }

  async addEphemeral(): Promise<TestNode> {
    const node = this.addNode(`${this.prefix}e${++this.#ephemeralCount + 3}`, [], true);
    await this.start(node);
    return node;
  }

  addClient(id: string): TestClient {
    const client = new TestClient(id, this.world.hosts);
    client.crash();
    this.clients.push(client);
    return client;
  }

  /** Starts the process of a host. Its application starts later, once it can read and write. */
  async start(host: TestNode | TestClient): Promise<void> {
    this.world.note(host.id, 'starts');
    if (host instanceof TestClient) return void this.#startClient(host);
    const { archive, archiveOracle, sim } = this.world;
    const connection =
      this.trueLog === null ? new FaultyArchive(sim, archive, () => {}) : archiveOracle.connect(this.trueLog);
    Object.defineProperty(connection, 'faults', { get: () => this.archiveFaults });
    const { credential, firstVersion, hasArchive } = this.shape;
    const machine = () =>
      Object.assign(
        new ObservedMachine(this.#createObserver()),
        firstVersion && { [BASE_VERSION]: firstVersion },
      );
    const options = { ...host.config.options, ...this.deployment?.drawOptions(host, this.#createObserver()) };
    const settings = {
      ...host.config.settings,
      ...(this.deployment === null && { machine }),
      plugins: { ...(hasArchive && { archive: connection }), ...(credential && { ticketValidator }) },
      ...(credential && { passwords: this.credentials.passwordsOf(host.id) }),
    };
    host.config = { ...host.config, options, settings };
    await host.start();
    host.host.onCrash(() => {
      // The process of a crashed node sends no more requests to the archive.
      connection.pausedUntil = FOREVER_MS;
    });
    this.#trackNode(host);
    void this.#supervise(host);
  }

  /** Starts a host again after its process has ended, or adds a replacement for an ephemeral node. */
  async replace(host: TestNode | TestClient): Promise<void> {
    await (isEphemeral(host) ? this.addEphemeral() : this.start(host));
  }

  /**
   * Stops a process until {@link resume}. The monotonic clock of a client stands still meanwhile, as a
   * laptop's does in sleep.
   */
  pause({ id, host }: TestNode | TestClient): void {
    this.world.note(id, 'is paused');
    this.#pauses.set(id, { sleptMs: this.#sleptMs(id), since: this.world.sim.now });
    host.pause();
  }

  resume({ id, host }: TestNode | TestClient): void {
    if (host.process.paused) this.world.note(id, 'is resumed');
    this.#pauses.set(id, { sleptMs: this.#sleptMs(id), since: null });
    host.resume();
  }

  /** Kills a process. An ephemeral node is then gone for good. */
  crash(host: TestNode | TestClient): void {
    this.world.note(host.id, 'is killed');
    host.crash();
    this.#dropIfEphemeral(host);
  }

  /** Stops a process as SIGTERM does. */
  close(host: TestNode | TestClient): Promise<void> {
    const closing =
      this.#pendingCloses.get(host.id) ??
      this.#close(host).finally(() => this.#pendingCloses.delete(host.id));
    this.#pendingCloses.set(host.id, closing);
    return closing;
  }

  /** Resumes a host, waits for a shutdown that it has begun, and starts it if it is down. */
  async revive(host: TestNode | TestClient): Promise<void> {
    this.resume(host);
    await this.#pendingCloses.get(host.id);
    if (!host.host.running && !isEphemeral(host)) await this.start(host);
  }

  /** Makes the memory of the nodes full, until they restart or the returned function is called. */
  fillMemory(nodes: readonly TestNode[]): () => void {
    const set = (limit: number | null): void => {
      this.world.note('memory', `of ${nodes.map(({ id }) => id).join(', ')} is ${limit ? 'full' : 'free'}`);
      for (const node of nodes) node.process?.member.memory?.setLimit?.(limit);
      this.noteFullMemory(limit !== null);
    };
    set(1);
    return () => set(null);
  }

  /** Records the start or the end of a fault that makes memory full. */
  noteFullMemory(starts: boolean): void {
    this.#memoryFaultCount += starts ? 1 : -1;
    this.memoryFullUntil = this.#memoryFaultCount > 0 ? Number.POSITIVE_INFINITY : this.world.sim.now;
  }

  /** Waits in a fault. The promise never resolves once the faults are frozen. */
  async hold(minMs: number, maxMs: number): Promise<void> {
    // Short faults are the most frequent, because they end in the middle of the group's reaction.
    await this.world.sleep(minMs + (maxMs - minMs) * this.world.random.next() ** 2);
    if (this.isFrozen) await new Promise(() => {});
  }

  /** Waits in a fault until `holds` returns true, for at most `limitMs`. */
  async holdUntil(limitMs: number, holds: () => boolean): Promise<void> {
    const end = this.world.sim.now + limitMs;
    do await this.hold(POLL_MS, POLL_MS);
    while (!holds() && this.world.sim.now < end);
  }

  /**
   * Runs `work` on up to `count` random hosts that no other fault is using, with the favourites of
   * {@link pickApp}. Returns false if none is free.
   */
  async withHosts<Host extends TestNode | TestClient>(
    hosts: readonly Host[],
    count: number,
    work: (hosts: Host[]) => Promise<unknown>,
  ): Promise<boolean> {
    const { random } = this.world;
    const free = random.shuffle(hosts.filter(({ id, host }) => !this.busyHosts.has(id) && host.running));
    const favourite = this.#pickPreferredHost();
    const chosen = free
      .sort((a, b) => Number(b.id === favourite) - Number(a.id === favourite))
      .slice(0, count);
    for (const { id } of chosen) this.busyHosts.add(id);
    await work(chosen);
    for (const { id } of chosen) this.busyHosts.delete(id);
    return chosen.length > 0;
  }

  #pickPreferredHost(): string | undefined {
    const { random } = this.world;
    const targets = this.workloads.flatMap(({ target }) => (target?.isAlive ? [target.host.name] : []));
    if (targets.length > 0 && random.chance(0.5)) return random.pick(targets);
    return random.chance(0.4) ? this.leader?.id : undefined;
  }

  /**
   * Returns the observer of one state machine. It passes on the entries that no other machine has applied
   * before.
   */
  #createObserver(): (entry: Entry) => void {
    let [lastIndex, isFirst] = [0, false];
    return (entry) => {
      const { index, time, result } = entry;
      // An entry can have several commands.
      if (index !== lastIndex) [lastIndex, isFirst] = [index, index > this.#lastObservedIndex];
      if (!isFirst) return;
      this.#lastObservedIndex = index;
      if ('result' in entry && this.world.plan.restores)
        this.results.set(index, [...(this.results.get(index) ?? [time]), structuredClone(result)]);
      for (const workload of this.workloads) workload.observe?.(entry);
    };
  }

  /**
   * Records the state machine, the memory reservations and the client sessions of a node that has just
   * started.
   */
  #trackNode(node: TestNode): void {
    const member = memberOf(node) as Member;
    const { group, machine } = member;
    this.machines.set(node.id, machine as ObservedMachine);
    trackReservations(this.world, member);
    const openSession = group.openSession?.bind(group);
    if (openSession === undefined) return;
    group.openSession = async (options) => {
      const session = await openSession(options);
      this.sessions.set(session, this.world.sim.now);
      return session;
    };
  }

  #runApp(host: SimNode, smalti: Collections, isMember: boolean, isIdle = false): void {
    const app = new App(this, host, smalti, isMember, isIdle);
    this.apps.set(host.name, app);
    for (const workload of isIdle ? [] : this.workloads) void app.attempt(workload.run(app));
  }

  async #close(host: TestNode | TestClient): Promise<void> {
    const { world } = this;
    world.note(host.id, 'closes');
    const app = this.apps.get(host.id);
    if (app !== undefined) app.closedAt = Math.min(app.closedAt, world.sim.now);
    const api = host instanceof TestNode ? host.process?.api : app?.isAlive ? app.smalti : undefined;
    let isClosed = api === undefined;
    api?.close().then(
      () => {
        isClosed = true;
      },
      (error) => world.fail('no-unexpected-error', `close() of ${host.id} has thrown ${formatError(error)}`),
    );
    await world.eventually('close-ends', MAX_CLOSE_MS, () =>
      isClosed ? null : `${host.id} is still closing`,
    );
    world.note(host.id, 'has closed');
    host.crash();
    this.#dropIfEphemeral(host);
  }

  #dropIfEphemeral(host: TestNode | TestClient): void {
    const index = this.nodes.indexOf(host as TestNode);
    if (index >= 0 && isEphemeral(host)) this.nodes.splice(index, 1);
  }

  async #supervise(node: TestNode): Promise<void> {
    const { process, host } = node;
    if (process === null) return;
    const { member, api } = process;
    void member.failed.then((error) =>
      this.world.fail('no-unexpected-error', `${node.id} has stopped: ${formatError(error)}`),
    );
    void member.removed.then(() => {
      if (!isEphemeral(node))
        this.world.fail('no-unexpected-error', `the durable member ${node.id} was removed`);
      else if (node.process === process) void this.close(node);
    });
    const { process: life } = host;
    while (!member.online) await new Promise<void>((resolve) => life.post(POLL_MS, 'start', resolve));
    if (this.shape.isEmbedded && !this.#pendingCloses.has(node.id)) this.#runApp(host, api as Smalti, true);
  }

  #sleptMs(id: string): number {
    const { sleptMs = 0, since = null } = this.#pauses.get(id) ?? {};
    return sleptMs + (since === null ? 0 : this.world.sim.now - since);
  }

  /** Returns the real clock of a client, on a host whose monotonic clock stands still while it is paused. */
  #createClock({ id }: TestClient, clock: Clock): Clock {
    return new SleepAwareClock({
      Date: { now: clock.now },
      performance: { now: () => clock.now() - this.#sleptMs(id) },
      // A real timer never fires at the instant at which it is set.
      setTimeout: (fire, ms) => clock.setTimer(Math.max(ms, 0.01), fire),
      clearTimeout: (timer) => (timer as Timer).cancel(),
    });
  }

  /** A client that no node accepts exits, and is started again. */
  async #startClient(client: TestClient): Promise<void> {
    const nodes = this.world.random.shuffle(this.durable.map(({ id }) => id));
    const probe = createProbe(this, client);
    const isProbed = this.shape.hasBalancer || this.shape.credential !== undefined;
    // A client without calls notices trouble more slowly.
    const onlyWatches = isProbed && client === this.clients[0];
    const started = client.start(this.shape.hasBalancer ? ['balancer'] : nodes, {
      ...probe.options,
      ...(this.deployment && { machine: this.deployment.clientDefinition }),
      route: (address) => {
        const node = this.shape.hasBalancer ? probe.route() : address;
        this.lastDialled.set(client.id, node);
        return node;
      },
      logger: this.world.createLogger(client.id),
      clock: (clock) => this.#createClock(client, clock),
    });
    const { process } = client.host;
    try {
      const api = await started;
      if (process.alive) this.#runApp(client.host, api as unknown as Collections, false, onlyWatches);
      if (process.alive && isProbed) probe.run(this.apps.get(client.id) as App);
      else void (api as unknown as SmaltiClient).failed.then((error) => probe.gaveUp(error, 30_000));
    } catch (error) {
      if ((error as { code?: string }).code !== 'OFFLINE') probe.gaveUp(error, 1_000);
      if (process.alive) await this.#startClient(client);
    }
  }
}

/** Returns the running node that leads in the highest term. */
export function findLeader(nodes: readonly TestNode[]): TestNode | undefined {
  const termOf = (node: TestNode) => statusOf(node)?.term ?? 0;
  return nodes.filter((node) => statusOf(node)?.role === 'leader').sort((a, b) => termOf(b) - termOf(a))[0];
}

export function isEphemeral(host: TestNode | TestClient): boolean {
  return host instanceof TestNode && host.config.settings?.ephemeral === true;
}

/** Returns undefined while the node is down. */
export function memberOf(node: TestNode | undefined): Member | undefined {
  return node?.process?.member as Member | undefined;
}

/** Returns undefined while the node is down. */
export function statusOf(node: TestNode): GroupStatus | undefined {
  return node.process?.member.group.status();
}
