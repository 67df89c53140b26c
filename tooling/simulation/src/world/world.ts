import { autoSync } from '@smalti/auto-sync';
import {
  type AnyStateMachine,
  type Configuration,
  memberKey,
  SmaltiError,
  type StateSync,
  silentLogger,
  silentMeter,
  type Term,
  toNetworkId,
} from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import { logReplay } from '@smalti/log-replay';
import { nodeHasher } from '@smalti/platform-node';
import { autopilot, type CheckpointOptions, createNode, type JoinOptions, type Platform } from '@smalti/raft';
import { type CrashItem, type DiskOperation, SimRandom, Simulation } from '@smalti/simulator';
import { snapshotSync } from '@smalti/snapshot-sync';
import { type Hub, memoryHub } from '@smalti/transport-memory';
import type { CheckerFactory } from '../observe/checker.ts';
import { Oracle } from '../observe/oracle.ts';
import { addedStrategy } from './added-strategies.ts';
import { addressedMedium } from './addresses.ts';
import { busyPacer } from './busy-pacer.ts';
import { CrashPoints } from './crash-points.ts';
import { recoverCluster } from './disaster-recovery.ts';
import { FaultBudget } from './fault-budget.ts';
import { FaultyProvider } from './faulty-provider.ts';
import { FormatSwitch } from './format-switch.ts';
import { HealthTracker } from './health-tracker.ts';
import { IdleGroup } from './idle-group.ts';
import { LiveCopy } from './live-copy.ts';
import { Member } from './member.ts';
import { MessageCorrupter } from './message-corrupter.ts';
import { MessageReorderer } from './message-reorderer.ts';
import { observedSnapshots } from './observed-snapshots.ts';
import { observedStore } from './observed-store.ts';
import { observedTransport } from './observed-transport.ts';
import { type GroupIdentity, openStores, type Stores } from './open-stores.ts';
import { PagedProcess } from './paged-process.ts';
import { type MachineListeners, ProgramSelector } from './programs.ts';
import { Readiness } from './readiness.ts';
import { AUTOPILOT_DELAYS, boundsOf, nodeIds, type Settings, TIMING } from './settings.ts';
import { StartingProcess } from './starting-process.ts';
import { applyMistake, isConfigError } from './strategies/invalid-lists.ts';
import { Plugins } from './strategies/plugins.ts';

const GROUP_KEY = new TextEncoder().encode('the key of every seed');
const NETWORK = toNetworkId('seeds');

/** A sync strategy with any message type. */
export type SyncStrategy = StateSync<AnyStateMachine, never>;

/** The time within which a misconfigured node must detect its mistake, in milliseconds. */
const MAX_DETECTION_MS = 1_000;

/** The restart delay of a process that exited by itself, in milliseconds. */
const RESTART_DELAY_MS = [100, 1_500] as const;

/** The time allowed for a graceful shutdown, in milliseconds. */
const CLOSE_TIMEOUT_MS = 5_000;

/** A whole cluster: the real product code on a simulated network, disk and clock. */
export class World {
  readonly sim: Simulation;
  readonly settings: Settings;
  readonly oracle: Oracle;
  readonly members: readonly Member[];
  readonly reorderer: MessageReorderer;
  readonly budget: FaultBudget;
  readonly crashPoints: CrashPoints;
  readonly health: HealthTracker;
  /** True once all nodes are closed for good. Pending restarts are cancelled. */
  over = false;
  /** True while liveness is expected, so that no process may slow itself down. */
  isHealed = false;
  /** The random source for everything that acts on the world. */
  readonly random: SimRandom;
  /** A human-readable record of events. */
  readonly timeline: { readonly at: number; readonly what: string }[] = [];
  /**
   * The number of processes starting or closing. While it is above zero, the run must let promises settle
   * after each event.
   */
  starting = 0;
  crashes = 0;
  readonly faultyProviders = new Map<string, FaultyProvider>();
  readonly #corrupters = new Map<string, MessageCorrupter>();
  /** The third-party sync strategies, if any. */
  readonly plugins: Plugins | null;
  /** The processes started from copies of running nodes' directories. */
  readonly copies: LiveCopy[] = [];
  /** The second group on the same nodes, if any. */
  readonly idleGroup: IdleGroup | null;
  /**
   * Counts of power-loss effects, interrupted installs, bad states detected, and completed multi-fault
   * scenarios.
   */
  readonly faultEffects = {
    'sector lost': 0,
    'torn sector': 0,
    'name lost': 0,
    'install cut short': 0,
    'state found changed': 0,
    'state found damaged': 0,
    'room refused, and no power': 0,
    'leader back at a joint step': 0,
  };
  /** Counts of the situations that paged nodes and loading nodes have reached. */
  readonly situations: Record<string, number> = {};
  readonly hub: Hub;
  readonly programs: ProgramSelector;
  /** The latency of an operation on a healthy disk, in milliseconds. */
  readonly latency = ({ kind }: DiskOperation): number =>
    kind === 'sync' || kind === 'syncDirectory'
      ? this.random.between(...this.settings.syncMs)
      : this.random.between(0.01, 0.1);
  /** Null unless the run switches to checkpoint format 2. */
  readonly formatSwitch: FormatSwitch | null;
  /**
   * Readiness is tracked on only one node per run, because a listener adds a little cost to every event loop
   * turn.
   */
  readonly #readinessNode: string;
  readonly #exitListeners: ((member: Member) => void)[] = [];

  constructor(settings: Settings, invariants: readonly CheckerFactory[]) {
    this.settings = settings;
    const { seed, delay, bytesPerMs } = settings;
    this.sim = new Simulation({ seed, microtaskTurns: 12, network: { delay, bytesPerMs } });
    this.random = new SimRandom(`world ${seed}`);
    const ids = nodeIds(settings);
    const formatSwitch =
      settings.formatSwitch === undefined ? null : new FormatSwitch(this, settings.formatSwitch);
    this.formatSwitch = formatSwitch;
    this.oracle = new Oracle(
      ids,
      () => this.sim.now,
      formatSwitch === null ? invariants : [...invariants, () => formatSwitch],
      (what) => this.note(what),
    );
    const random = new SimRandom(`disorder ${seed}`);
    this.reorderer = new MessageReorderer(random, (node, delayMs, run) => {
      this.sim.node(node).process.post(delayMs, 'late message', run);
    });
    this.oracle.bounds = boundsOf(settings);
    this.oracle.hasPaging = settings.paging !== undefined;
    this.oracle.initialRecords = settings.paging?.initialRecords ?? 0;
    const { control, bulk } = this.oracle.bounds.queueBytes;
    const limits = { controlQueueBytes: control, bulkQueueBytes: bulk };
    const medium = addressedMedium(
      this.sim.network,
      (id) => this.members.find((member) => member.id === id)?.address ?? id,
    );
    this.hub = memoryHub({ ...this.sim.node('world').ports, medium, limits });
    this.members = ids.map((id, i) => {
      const { latency } = this;
      const observer = settings.others > 0 && i === ids.length - 1;
      const member = new Member(id, this.sim.node(id, { disk: { latency } }), observer);
      member.isInitial = i < settings.nodes;
      member.notStarted = !member.isInitial;
      return member;
    });
    this.programs = new ProgramSelector(settings, (what) => this.note(what));
    this.budget = new FaultBudget(this.oracle, settings.autopilot);
    this.crashPoints = new CrashPoints(this);
    this.health = new HealthTracker(this);
    this.#readinessNode = new SimRandom(`ready ${seed}`).pick(ids);
    this.idleGroup = settings.quiet === true ? new IdleGroup(this) : null;
    this.plugins = settings.plugins === undefined ? null : new Plugins(this, settings.plugins);
  }

  get ids(): readonly string[] {
    return this.members.map(({ id }) => id);
  }

  member(id: string): Member {
    const member = this.members.find((each) => each.id === id);
    if (member === undefined) throw new Error(`no node ${id}`);
    return member;
  }

  /** The leader of the highest term that has a leader. */
  get leader(): Member | null {
    const term = Math.max(0, ...this.oracle.leaders.keys());
    const id = this.oracle.leaders.get(term);
    return id === undefined ? null : this.member(id);
  }

  /** The voters of the newest configuration that may be in effect. */
  get voters(): readonly string[] {
    return this.#newestConfiguration?.voters.map(({ id }) => id) ?? [];
  }

  get learners(): readonly string[] {
    return this.#newestConfiguration?.learners.map(({ id }) => id) ?? [];
  }

  get #newestConfiguration(): Configuration | undefined {
    return this.oracle.activeConfigurations.toSorted((a, b) => a.term - b.term || a.index - b.index).at(-1)
      ?.configuration;
  }

  /** Adds an event to the timeline. */
  note(what: string): void {
    this.timeline.push({ at: this.sim.now, what });
    this.sim.note(what);
  }

  count(situation: string): void {
    this.situations[situation] = (this.situations[situation] ?? 0) + 1;
  }

  /** Starts the initial members. */
  begin(): void {
    for (const member of this.members) this.boot(member);
  }

  /** Gives a node an empty disk. It becomes a new incarnation and joins like a new node. */
  wipe(member: Member): void {
    member.isInitial = false;
    this.unmount(member);
  }

  /** Gives a node an empty disk without the operator noticing, so it starts with its usual flags. */
  unmount(member: Member): void {
    if (member.sim.running) this.powerLoss(member);
    member.sim.disk.format();
    // Pending faults belonged to the old disk.
    member.sim.disk.clearFaults();
    this.oracle.mirror(member.id).wiped();
    this.oracle.checkpoints.wiped(member.id);
    if (!member.heldDown) this.boot(member);
  }

  /** Starts a process on a stopped node. A failure to start is reported through `stopped`. */
  boot(member: Member): void {
    if (this.over || member.condition !== 'down' || member.lost || member.notStarted) return;
    const { id, sim } = member;
    // Use the product's real hasher, which is deterministic and faster.
    const ports = { ...(sim.running ? sim.ports : sim.restart()), hasher: nodeHasher };
    member.condition = 'starting';
    member.exitError = null;
    member.removed = false;
    member.mayExit = sim.disk.plannedFaults > 0;
    member.wasFull = sim.disk.capacity < Number.POSITIVE_INFINITY;
    this.starting += 1;
    const { process } = sim;
    const current = (): boolean => sim.process === process && process.alive;
    // A process that dies while it opens its store never calls back.
    const unlisten = sim.onCrash(() => {
      unlisten();
      if (member.condition === 'starting' && sim.process === process) this.starting -= 1;
    });
    openStores(id, ports, this.settings, this.identity, (error, stores) => {
      if (!current()) this.starting -= 1;
      else if (stores === null) this.#onErrorExit(member, error as SmaltiError);
      else this.#join(member, stores, ports, current);
    });
  }

  /** Starts a copy of a running node's directory under the same id. */
  copy(member: Member): void {
    this.copies.push(new LiveCopy(this, member, this.copies.length + 1));
  }

  /**
   * Recovers a new cluster from this node's data.
   * @returns the contents of the new cluster's state machine.
   */
  async recoverFrom(member: Member): Promise<readonly [string, string][]> {
    this.starting += 1;
    try {
      return await recoverCluster(this, member);
    } finally {
      this.starting -= 1;
    }
  }

  /** Returns new sync strategies for a process that is not one of the members. */
  strategies(): readonly SyncStrategy[] {
    return this.#createStrategies(new FaultyProvider(), null);
  }

  get identity(): GroupIdentity {
    const strategies = this.strategies().map(({ signature }) => signature);
    const count = (name: string): void => {
      if (name === 'chunks.collected_bytes') this.oracle.checkpoints.counts.collected += 1;
    };
    return { network: NETWORK, key: GROUP_KEY, strategies, meter: { ...silentMeter, count } };
  }

  #join(
    member: Member,
    { group: of, log, checkpoints }: Stores,
    ports: Omit<Platform, 'logger' | 'meter'>,
    current: () => boolean,
  ): void {
    const { id } = member;
    const mirror = this.oracle.mirror(id);
    mirror.key = memberKey(log.identity.node, log.identity.incarnation);
    const watch = {
      groupId: of,
      oracle: this.oracle,
      reorderer: this.reorderer,
      corrupter: this.corrupterOf(id),
      alive: current,
      crashesAtSend: () => this.crashPoints.crashesAtSend(id),
      syncDataArrived: () => start.syncDataArrived(),
    };
    const transport = observedTransport(this.hub.transport(member.address, ports), id, watch);
    member.queuedBytes = () => transport.queued;
    const scheduler = { ...ports.scheduler, pacer: busyPacer(ports.clock) };
    const platform: Platform = {
      ...ports,
      scheduler,
      logger: this.#createLogger(member, current),
      meter: silentMeter,
    };
    const node = createNode({
      network: NETWORK,
      platform,
      store: observedStore(log, id, this.oracle, this.crashPoints, current, of),
      transport,
    });
    const { paging } = this.settings;
    const paged =
      paging && checkpoints ? PagedProcess.draw(this, member, paging, checkpoints, current) : null;
    member.paged = paged;
    if (checkpoints !== null) this.oracle.checkpoints.opened(id, (paged?.store ?? checkpoints).manifests());
    const start = new StartingProcess(this, member, node, current);
    member.start = start;
    const listeners: MachineListeners = {
      applied: (at, command, result) => {
        if (current()) this.oracle.applied(id, at, command, result);
      },
      fails: (at, command) => {
        if (current()) this.oracle.machineFails(id, at, command);
      },
      restored: (values, trail) => {
        if (!current()) return;
        paged?.restored();
        start.restored();
        this.oracle.restored(id, values, trail, paged?.root === null);
        this.crashPoints.installing(id, 'after the state');
      },
    };
    const kept =
      checkpoints &&
      observedSnapshots(
        paged?.store ?? checkpoints,
        id,
        this.oracle,
        this.crashPoints,
        current,
        ports.clock,
        start,
      );
    const storedVersion = this.oracle.checkpoints.versionOf(id);
    const machine = this.programs.createMachine(id, member.isInitial, listeners, paged, storedVersion);
    this.oracle.supportedVersions.set(id, 'version' in machine ? machine.version : 1);
    const faulty = this.faultyProviders.get(id) ?? new FaultyProvider();
    this.faultyProviders.set(id, faulty);
    faulty.onRequest = (message, sender) => {
      if (current()) this.oracle.providerReceived(id, sender, message);
    };
    let sync = this.#createStrategies(faulty, member);
    try {
      if (member.configMistake !== null) sync = applyMistake(sync, member.configMistake);
    } catch (error) {
      this.#onErrorExit(member, error as SmaltiError);
      return;
    }
    const { windowBytes, maxAppendBytes, leases = false } = this.settings;
    const added = member.addedStrategies.map((signature) =>
      addedStrategy(signature, this.#sessionOptions, (other) =>
        this.oracle.violate(
          'a strategy receives only its own messages',
          `${id}: ${signature} received one of ${other}`,
        ),
      ),
    );
    const flags = this.#startFlagsFor(member);
    member.givenPeers = flags.join ?? [];
    const joining = node.join({
      keys: [GROUP_KEY],
      machine,
      sync: [...added, ...sync],
      namedBy: sync,
      ...flags,
      ...start.joinOptions,
      preference: this.#leaderPreferenceOf(member),
      policy: this.settings.autopilot ? autopilot(AUTOPILOT_DELAYS) : null,
      timing: TIMING,
      ...(leases ? { reads: { lease: {} } } : {}),
      ...(kept === null ? {} : { checkpoints: this.#checkpointOptionsFor(member, kept) }),
      limits: { windowBytes, maxAppendBytes, ...this.oracle.bounds.group },
    });
    if (member.isInitial)
      this.idleGroup
        ?.join(member, node, this.ids.slice(0, this.settings.nodes))
        .catch((error: SmaltiError) => {
          if (current()) this.#onErrorExit(member, error);
        });
    joining.then(
      (group) => {
        if (!current() || !start.joined(group)) return;
        this.starting -= 1;
        if (member.configMistake !== null) this.#expectExit(member, current);
        Object.assign(member, { condition: 'up', group, machine, node, checkpoints: kept });
        const cameOnline = (term: Term): void =>
          this.oracle.online(id, { ...(paged?.beforeRepair ?? group.status()), term });
        member.readiness = id === this.#readinessNode ? new Readiness(group, cameOnline) : null;
        this.note(`${id} is up`);
      },
      (error: SmaltiError) => {
        if (current() && start.failed(error)) this.#onErrorExit(member, error);
      },
    );
  }

  /** Some mistakes are detected only once the node is a member. */
  #expectExit(member: Member, current: () => boolean): void {
    this.sim.schedule(MAX_DETECTION_MS, `end of ${member.id}`, () => {
      const takesPart = current() && member.live !== null && member.live.status().cluster !== null;
      if (takesPart)
        this.oracle.violate('invalid options are refused', `${member.id} runs with ${member.configMistake}`);
    });
  }

  /** Returns the node's source of impossible messages. */
  corrupterOf(id: string): MessageCorrupter {
    const known = this.#corrupters.get(id);
    if (known !== undefined) return known;
    const made = new MessageCorrupter(new SimRandom(`confusion ${id} ${this.settings.seed}`));
    this.#corrupters.set(id, made);
    return made;
  }

  #leaderPreferenceOf({ id, observer }: Member): 'normal' | 'reluctant' | 'observer' {
    if (observer) return 'observer';
    return id === this.settings.reluctant ? 'reluctant' : 'normal';
  }

  /**
   * Builds the sync strategies, whose providers may send false responses. Without checkpoints there is only
   * log replay.
   *
   * @param member null for a process that is not one of the members.
   */
  #createStrategies(faulty: FaultyProvider, member: Member | null): readonly SyncStrategy[] {
    const { checkpoints, plugins } = this.settings;
    const options = this.#sessionOptions;
    const { snapshots, entries } = this.oracle.bounds;
    const replay = faulty.wrap(logReplay({ ...options, ...entries })) as unknown as SyncStrategy;
    const own =
      checkpoints === undefined
        ? [replay]
        : [faulty.wrap(snapshotSync({ ...options, ...snapshots })) as unknown as SyncStrategy, replay];
    const wrapped = this.plugins?.addTo(own, member) ?? own;
    return checkpoints?.auto === true ? [autoSync(wrapped, plugins) as unknown as SyncStrategy] : wrapped;
  }

  /**
   * The run's memory limit for sync sessions, as an option of a strategy. `SyncSessionChecker` checks it for
   * all strategies.
   */
  get #sessionOptions(): { readonly windowBytes?: number } {
    const { sessionBytes } = this.settings;
    return sessionBytes === undefined ? {} : { windowBytes: sessionBytes };
  }

  #checkpointOptionsFor(member: Member, store: CheckpointOptions['store']): CheckpointOptions {
    const { checkpoints } = this.settings;
    if (checkpoints === undefined) return { store };
    const { cutBytesPerSecond, smallPacks: _, auto: __, ...options } = checkpoints;
    // Set `divergenceSpan` to 0, so that a node does not stop when it diverges again. Faults may corrupt its
    // state repeatedly.
    const all = {
      ...options,
      store,
      ...(member.paged === null ? {} : { paging: member.paged.options }),
      divergenceSpan: 0,
      fullEveryMs: 2 * options.abandonMs,
      cutBytesPerSecond: cutBytesPerSecond[this.members.indexOf(member)] ?? 64 * 1024,
    };
    return this.formatSwitch?.optionsFor(member, all) ?? all;
  }

  /**
   * Returns the node's bootstrap or join flags, which are normally the same at every start. The exception is
   * a node that no peer dials, which is given the current peer addresses.
   */
  #startFlagsFor(member: Member): Pick<JoinOptions<never, never, never>, 'peers' | 'join' | 'bootstrap'> {
    const { id, isInitial } = member;
    const { nodes, founding = 'first' } = this.settings;
    const isFirst = id === 'n1';
    const join = this.members.map(({ address }) => address);
    const isLost = this.#hasAnyNodeMoved && !this.isListed(member);
    if (!isInitial || isLost || (founding === 'alone' && !isFirst)) return { join };
    const initialIds = founding === 'alone' ? [id] : this.ids.slice(0, nodes);
    const bootstrap = founding === 'all' || (founding !== 'nobody' && isFirst);
    return { peers: Object.fromEntries(initialIds.map((each) => [each, each])), bootstrap };
  }

  get #hasAnyNodeMoved(): boolean {
    return this.members.some(({ moves }) => moves > 0);
  }

  /** Moves the node, with its directory, to a new address. */
  move(member: Member): void {
    this.kill(member);
    member.moves += 1;
    this.note(`${member.id} moves to ${member.address}`);
    this.boot(member);
  }

  /** Returns true if the node is a member and the configuration has its current address. */
  isListed({ id, address }: Member): boolean {
    return this.#isInAllConfigurations(id, (at) => at === address);
  }

  /** Returns true if the node is a member and peers may have an outdated address for it. */
  hasStaleAddress(member: Member): boolean {
    return this.#isInAllConfigurations(member.id, () => true) && !this.isListed(member);
  }

  /**
   * Returns true if the node is a member with a matching address in every configuration that may be in
   * effect.
   */
  #isInAllConfigurations(id: string, isThere: (address: string) => boolean): boolean {
    const { key } = this.oracle.mirror(id);
    return this.oracle.activeConfigurations.every(({ configuration }) =>
      membersOf(configuration).some((each) => keyOf(each) === key && isThere(each.address)),
    );
  }

  /**
   * Gives the current peer addresses to a node whose own list is outdated and whose own address no peer
   * knows.
   */
  announcePeerAddresses(member: Member): void {
    const now = this.members.map(({ address }) => address);
    const isLost = this.#hasAnyNodeMoved && !this.isListed(member) && member.givenPeers.join() !== now.join();
    if (!isLost || (member.live === null && member.load === null)) return;
    this.note(`${member.id} is told where the others are`);
    this.kill(member);
  }

  /** If the group removed a node while its disk was missing, the operator restarts it as a joining node. */
  rejoinIfRemoved(member: Member): void {
    const isNamed = this.oracle.activeConfigurations.some(({ configuration }) =>
      membersOf(configuration).some(({ id }) => id === member.id),
    );
    if (isNamed || !member.isInitial) return;
    this.note(`${member.id} was removed while its disk was gone, and is to join`);
    member.isInitial = false;
    this.restart(member);
  }

  /** The error that a node logs when it stops is recorded as its exit reason. */
  #createLogger(member: Member, current: () => boolean): Platform['logger'] {
    return {
      ...silentLogger,
      info: (message) => {
        if (current() && message.includes('does not gain on the leader'))
          this.count('fetch of a lagging member');
      },
      error: (message, fields) => {
        if (!current() || typeof fields?.code !== 'string') return;
        if (fields.index !== undefined && (fields.code === 'DIVERGED' || fields.code === 'OFFLINE')) {
          // The node stops serving requests but keeps running.
          this.faultEffects[fields.code === 'DIVERGED' ? 'state found changed' : 'state found damaged'] += 1;
          if (fields.code === 'DIVERGED') this.oracle.checkpoints.recordDivergence(member.id);
          this.note(`${member.id}: ${message}`);
          if (message.includes('the paged state is damaged')) member.paged?.damaged(message);
          return;
        }
        const fault = new SmaltiError(fields.code as SmaltiError['code'], message);
        // The process exits at the end of the event loop turn in which the node stopped.
        member.sim.process.post(0, 'exit', () => this.#onErrorExit(member, fault));
      },
      warn: (message, fields) => {
        if (current()) member.start?.warned(message);
        if (!current() || message !== 'a peer gave a wrong answer') return;
        const { peer, reason } = fields as { readonly peer: string; readonly reason: string };
        // Blaming a peer with a damaged disk is justified too, because that disk can serve bad data before
        // its node detects the damage.
        const isWrong =
          this.faultyProviders.get(peer)?.mayBeReported === true || this.corrupterOf(peer).sentCount > 0;
        if (!isWrong && !this.oracle.mirror(peer).damaged)
          this.oracle.violate('no peer is blamed without cause', `${member.id} blames ${peer}: ${reason}`);
      },
      with: () => this.#createLogger(member, current),
    };
  }

  /** Handles a process that exited by itself with an error. */
  #onErrorExit(member: Member, error: SmaltiError): void {
    const { id } = member;
    member.exitError = error;
    this.note(`${id} stops: ${error.code}: ${error.message}`);
    this.end(member, () => member.sim.kill());
    const { damaged } = this.oracle.mirror(id);
    if (error.code === 'STORAGE_CORRUPT' && damaged) {
      this.note(`${id} refuses its damaged disk, and stays away`);
      member.lost = true;
      return;
    }
    const lacksSpace = member.wasFull && error.code === 'STORAGE_FULL';
    const isTooOld = this.programs.isDowngraded(id) && error.code === 'STORAGE_VERSION';
    const isMistaken = member.configMistake !== null && isConfigError(error);
    member.configMistake = null;
    if (!member.mayExit && !lacksSpace && !isTooOld && !isMistaken)
      this.oracle.violate('a node stops for a reason', `${id} stops: ${error.code}: ${error.message}`);
    this.bootAfter(member, this.random.between(...RESTART_DELAY_MS), `restart ${id}`);
  }

  /** Starts a stopped node again after a delay, unless a fault keeps it down. */
  bootAfter(member: Member, delayMs: number, label = 'restart'): void {
    this.sim.schedule(delayMs, label, () => {
      if (!member.heldDown) this.boot(member);
    });
  }

  /** Kills a node's process, and starts a new one at once. */
  restart(member: Member): void {
    this.kill(member);
    this.boot(member);
  }

  /** Ends the process of a node, in the given way. */
  end(member: Member, how: () => void): void {
    const { id } = member;
    if (member.sim.running) {
      this.crashes += 1;
      this.note(`${id} is down`);
    }
    how();
    this.hub.kill(member.address);
    Object.assign(member, { condition: 'down', group: null, machine: null, node: null, checkpoints: null });
    member.readiness = null;
    member.start = null;
    this.oracle.processEnded(id);
    for (const listener of this.#exitListeners) listener(member);
  }

  /** Calls back each time that a process has ended. */
  onEnd(listener: (member: Member) => void): void {
    this.#exitListeners.push(listener);
  }

  /**
   * Simulates a power loss. Each unsynced sector, file length and directory entry is randomly kept or lost.
   */
  powerLoss(member: Member): void {
    const { budget, faultEffects, random } = this;
    const tornSectors = random.chance(0.5) && budget.mayTearLog(member.id);
    const choose = ({ kind }: CrashItem, options: number): number => {
      // Tear a sector only occasionally. When a sector is torn, any offset is possible.
      if (kind === 'tear' && random.chance(0.7)) return 0;
      const choice = random.below(options);
      if (kind === 'sector' && choice < options - 1) faultEffects['sector lost'] += 1;
      if (kind === 'name' && choice === 0) faultEffects['name lost'] += 1;
      if (kind === 'tear' && choice > 0) {
        faultEffects['torn sector'] += 1;
        budget.recordLogLoss(member.id);
      }
      return choice;
    };
    this.end(member, () => member.sim.crash({ choose, tornSectors }));
  }

  /**
   * Shuts a node down gracefully, and kills it if that takes too long, since closing may wait for the disk.
   *
   * @param ended called when the process has ended, unless something else ended it first.
   */
  close(member: Member, ended: (inOrder: boolean) => void, limitMs = CLOSE_TIMEOUT_MS): void {
    const { id, node, sim } = member;
    if (node === null || member.condition !== 'up') return;
    const { process } = sim;
    const end = (how: string, inOrder = false): void => {
      if (sim.process !== process || !process.alive) return;
      this.note(`${id} ${how}`);
      this.kill(member);
      ended(inOrder);
    };
    this.note(`${id} closes`);
    member.condition = 'closing';
    this.starting += 1;
    const unlisten = sim.onCrash(() => {
      unlisten();
      this.starting -= 1;
    });
    node.close().then(
      () => end('has closed', true),
      (error: SmaltiError) => end(`cannot close: ${error.code}: ${error.message}`),
    );
    this.sim.schedule(limitMs, `patience with ${id}`, () => end('takes too long to close'));
  }

  /** Kills the process, like `kill -9`. */
  kill(member: Member): void {
    this.end(member, () => member.sim.kill());
  }
}
