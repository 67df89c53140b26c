import {
  type AnyCheckedMachine,
  type AnyStateMachine,
  checkDescriptor,
  isSnapshotStateMachine,
  type Logger,
  type SmaltiError,
  silentMeter,
} from '@smalti/core';
import { type KvMachine, ScriptPreparer } from '@smalti/keyspace';
import { inlineCompressor, NodeScheduler, nodeClock, nodePlatform, nodeRandom } from '@smalti/platform-node';
import type { GroupEvent, JoinOptions, LeaveOptions, Order, Platform } from '@smalti/raft';
import type { EarlierBackups } from '../archive/earlier-backups.ts';
import type { NodeArchive } from '../archive/node-archive.ts';
import type { AuditOrder } from '../audit/audit-entry.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { refuseGivenUp } from '../data-directory/abandoned-marker.ts';
import { checkDirectory, makeDirectory } from '../data-directory/create.ts';
import { storeId } from '../data-directory/directory-owner.ts';
import { DirectoryStores } from '../data-directory/directory-stores.ts';
import { type InRoom, whenRoom } from '../data-directory/disk-full-retry.ts';
import { DiskMeter } from '../data-directory/disk-meter.ts';
import { DivergedStates } from '../data-directory/diverged-states.ts';
import { LastOpen } from '../data-directory/last-start.ts';
import { markRemoved, renewIfRemoved } from '../data-directory/removed-marker.ts';
import { RestoreMarker } from '../data-directory/restore-marker.ts';
import { refuseUnfinished } from '../data-directory/restore-target.ts';
import { gatewayOf } from '../gateway/gateway.ts';
import { type CallsTo, TypedCalls } from '../gateway/typed-calls.ts';
import { type AnyGroup, type GroupOf, isKeyspace } from '../machine/node-machine.ts';
import { backlogOf } from '../memory/backlog.ts';
import { type Heap, processHeap } from '../memory/heap.ts';
import { NodeMemory } from '../memory/node-memory.ts';
import type { NodeMetrics } from '../metrics/node-metrics.ts';
import { ClusterOverview } from '../overview/cluster-overview.ts';
import { NodePlugins } from '../plugins/node-plugins.ts';
import { serveSchedules } from '../schedules/schedule-service.ts';
import { NodeServers } from '../servers/node-servers.ts';
import { loadScriptEngine } from '../servers/protocols.ts';
import { CommandTimes } from '../service/command-times.ts';
import type { KvRehearsal, KvService, KvTracer, KvTraffic, NodeService } from '../service/node-service.ts';
import { VERSION } from '../service/version.ts';
import { usesDiscovery } from '../settings/node-settings.ts';
import { settingName } from '../settings/schema.ts';
import type { AllSettings, MemberSettings } from '../settings/settings.ts';
import { CommandTracer } from '../telemetry/command-tracer.ts';
import type { OpenTelemetryMeter, OpenTelemetryTracer } from '../telemetry/open-telemetry.ts';
import { openTelemetryApi } from '../telemetry/open-telemetry-api.ts';
import { reportMetrics } from '../telemetry/report-metrics.ts';
import { brokerOf } from '../topics/topic-broker.ts';
import type { DiskUse } from '../view/view.ts';
import { awaitAbortedStarts, recordAbortedStart } from './aborted-starts.ts';
import { refuseItself, refuseUnreachable } from './address-checks.ts';
import { broadcastEvents } from './broadcast-events.ts';
import { joinOptions, joinTicketOptions } from './join-options.ts';
import { MachineHost } from './machine-host.ts';
import type { NodeParts } from './node-deps.ts';
import { OnlineTracker } from './online-tracker.ts';
import { type NodeTransport, type OpenNode, openMemoryNode, openNode, openTransport } from './open-node.ts';
import { NO_KEY } from './portless.ts';
import { awaitedPeers, whyWaiting } from './readiness.ts';
import { servedCheckpoints } from './served-checkpoints.ts';
import { WatchedLeases } from './watched-leases.ts';

/** How long a stopping leader waits for another node to take over. */
const HAND_OVER_MS = 2_000;
/** How long a stopping node waits for the requests in flight, after the leadership transfer. */
const DRAIN_MS = 1_000;
/** The requester that is recorded when a stopping node transfers leadership. */
const ITSELF = 'this node, which is shutting down';
/** How long a command waits for the log to open, which is as long as it would wait for a leader. */
const OPENING_MS = 10_000;

/** A no-op replacement for the metrics, used if nothing can read them. */
const NO_METRICS: Pick<NodeMetrics, keyof NodeMetrics> = {
  all: [],
  node: '',
  meter: silentMeter,
  heard: () => {},
  read: () => [],
  collect: () => ({ measured: [], late: Promise.resolve([]) }),
  text: async () => '',
};

/** Callbacks for the lifecycle of a node. */
export interface NodeEvents<Machine extends AnyStateMachine = KvMachine> {
  /** Called once, before the log is read. */
  starting?(node: KvNode<Machine>): void;
  /** Called once, when the ports are open and their code is loaded, and before the log is read. */
  listening?(): void;
  /** Called when the node goes online or offline. */
  online(node: KvNode<Machine>, online: boolean): void;
  /** Reports how many bytes of the log have been read during startup. */
  reading?(done: number, all: number): void;
}

/** Objects from `@opentelemetry/api`. */
export interface Telemetry {
  readonly meter?: OpenTelemetryMeter | null | undefined;
  readonly tracer?: OpenTelemetryTracer | null | undefined;
}

/**
 * A member of a group, with its optional servers. This is a whole node except for the process around it. It runs the keyspace, unless the
 * `machine` setting names another machine.
 */
export class KvNode<Machine extends AnyStateMachine = KvMachine> implements NodeService<Machine> {
  node: KvService['node'];
  readonly electionMinMs: number | undefined;
  readonly notifyKeyspaceEvents: string | undefined;
  readonly sentinelNames: readonly string[] | undefined;
  group: GroupOf<Machine> | null = null;
  readonly scheduler = new NodeScheduler();
  checkpoints: KvService['checkpoints'] = null;
  memory: NodeMemory | null = null;
  /** The calls of the typed API; null until the log is open. */
  calls: CallsTo<Machine> | null = null;
  readonly overview = new ClusterOverview(this);
  readonly times = new CommandTimes();
  metrics: NodeMetrics = NO_METRICS as NodeMetrics;
  /** The clock and the randomness that the node runs on. */
  readonly ports: Pick<Platform, 'clock' | 'random'>;
  rehearsal: KvRehearsal | null = null;
  tracer: KvTracer | null = null;
  audit: AuditLog | null = null;
  archive: NodeArchive | null = null;
  earlierBackups: EarlierBackups | null = null;
  /** Resolves when the node stops because of a fatal error. It never resolves if the node is closed first. */
  failed: Promise<SmaltiError> = new Promise(() => {});
  /** Resolves when the group has removed this node, which then serves nothing and can be closed. */
  removed: Promise<SmaltiError> = new Promise(() => {});
  readonly plugins: NodePlugins;
  readonly #deps: NodeParts;
  readonly #machineHost: MachineHost;
  #online: OnlineTracker | null = null;
  #servers: NodeServers | null = null;
  #transport: NodeTransport | null = null;
  #lastOpen: LastOpen | null = null;
  #diskMeter: DiskMeter | null = null;
  /** Returns the time since the log was opened. */
  #aliveMs = (): number => 0;
  /** Cleanup functions, which run in reverse order of creation. */
  readonly #closers: (() => Promise<void>)[] = [];
  #closed: Promise<void> | null = null;
  #isEphemeral = false;
  #isLeaving = false;
  /** The callers that wait for the log to open. */
  readonly #early = new Set<() => void>();

  protected constructor(settings: MemberSettings, deps: NodeParts) {
    const { id, listen, resp, http, timing, plugins } = settings;
    this.#machineHost = new MachineHost(settings);
    this.#closers.push(() => this.#machineHost.close());
    this.electionMinMs = timing.electionMinMs;
    this.notifyKeyspaceEvents = settings.notifyKeyspaceEvents;
    this.sentinelNames = settings.sentinelNames;
    this.#deps = deps;
    this.ports = deps.ports ?? { clock: nodeClock, random: nodeRandom };
    this.plugins = new NodePlugins(deps.plugins, plugins);
    this.node = { id, version: VERSION, listen, resp: resp ?? '', http: http ?? '' };
  }

  get machine(): Machine {
    return this.#machineHost.machine.inner as Machine;
  }

  get checkedMachine(): AnyCheckedMachine {
    return this.#machineHost.machine;
  }

  get online(): boolean {
    return this.#online?.online ?? false;
  }

  get exposed(): string | null {
    return this.#servers?.exposed ?? null;
  }

  get tls(): NonNullable<KvService['tls']> | null {
    const tls = this.#servers?.tls ?? null;
    return tls === null ? null : { until: tls.certificate.until, optional: tls.optional };
  }

  get traffic(): KvTraffic | null {
    return this.#servers?.traffic ?? null;
  }

  get disk(): DiskUse | null {
    return this.#diskMeter?.use ?? null;
  }

  get awaitedPeers(): string | null {
    // An ephemeral node that replaces another one but cannot reach its peers must not report ready, or a rollout would go on to stop the
    // nodes that hold the data.
    return this.group === null || this.#isEphemeral
      ? null
      : awaitedPeers(this.group.status(), this.#aliveMs());
  }

  /** The reason why the node is not online, as far as it is known. */
  get waitsFor(): string {
    return whyWaiting(this.group?.status() ?? null);
  }

  /**
   * Starts a node. The ports are bound before anything in the directory is touched. Resolves when the log is open; the node may still be
   * waiting for its peers.
   * @param signal aborts the wait for space on a full disk, and for the state machine's `open`. In the second case the node keeps its
   *   directory and ports until `open` has settled, and then closes. A later start that needs them waits for that.
   * @throws SmaltiError `ADDRESS_IN_USE`, `BAD_OPTION`, `STORAGE_*`, `MACHINE_FAILED`, `ABORTED`. Nothing else is left running after a failure.
   */
  static async start<Machine extends AnyStateMachine = KvMachine>(
    settings: MemberSettings,
    keys: readonly Uint8Array[],
    logger: Logger,
    events: NodeEvents<Machine>,
    signal?: AbortSignal,
    deps: NodeParts = {},
  ): Promise<KvNode<Machine>> {
    const node = new KvNode<Machine>(settings, deps);
    // Simulated nodes share no directories or ports with other nodes of the process.
    const isReal = deps.ports === undefined;
    const start = async (): Promise<KvNode<Machine>> => {
      try {
        if (isReal) await awaitAbortedStarts(settings, signal);
        checkDescriptor(node.machine.descriptor, 'state-machine');
        if (!deps.withoutMetrics)
          node.metrics = new (await import('../metrics/node-metrics.ts')).NodeMetrics(
            node as NodeService as KvService,
          );
        events.starting?.(node);
        await node.#start(settings, keys, logger, events, signal);
        return node;
      } catch (error) {
        await node.close().catch(() => {});
        throw error;
      }
    };
    const started = start();
    const { abandoned } = node.#machineHost;
    if (isReal) abandoned.catch(() => recordAbortedStart(settings, started));
    return await Promise.race([started, abandoned]);
  }

  opened(): Promise<void> {
    if (this.group !== null) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(() => done(), OPENING_MS).unref();
      const done = (): void => {
        clearTimeout(timer);
        this.#early.delete(done);
        resolve();
      };
      this.#early.add(done);
    });
  }

  /**
   * Flushes the typed API's writes, transfers leadership, drains client connections, closes the group, and releases all resources.
   * Idempotent.
   */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  /**
   * Leaves the group for good, and closes this node. If the node's voter role cannot be handed over to another member, the promise rejects
   * and the node keeps running.
   * @param options its `drain` runs after that handover, while the node still serves clients.
   */
  async leave(options: LeaveOptions = {}): Promise<void> {
    const { group } = this;
    if (group === null || group.status().removed) return this.close();
    let isDraining = false;
    const drain = async (): Promise<void> => {
      await options.drain?.();
      isDraining = true;
      await this.calls?.flush();
      await this.#servers?.drain(DRAIN_MS);
      await this.#flushMessages();
    };
    this.#isLeaving = true;
    try {
      await group.members.leave({ ...options, drain });
    } finally {
      this.#isLeaving = isDraining;
      if (isDraining) await this.close();
    }
  }

  /** Settles when `close` has finished; null until `close` is called. */
  get closing(): Promise<void> | null {
    return this.#closed;
  }

  async #close(): Promise<void> {
    if (this.calls !== null) this.calls.isClosing = true;
    for (const done of this.#early) done();
    await this.calls?.flush();
    await this.#handOver();
    await this.#servers?.drain(DRAIN_MS);
    await this.#flushMessages();
    const failures: unknown[] = [];
    for (let close = this.#closers.pop(); close !== undefined; close = this.#closers.pop()) {
      await close().catch((error: unknown) => failures.push(error));
    }
    if (failures.length > 0) throw failures[0];
  }

  /** Gives the messages that were published here time to reach the other members. */
  #flushMessages(): Promise<void> {
    const topics = this.group?.topics;
    return new Promise((resolve) =>
      topics === undefined ? resolve() : topics.whenFlushed(DRAIN_MS, () => resolve()),
    );
  }

  /** True if the node has files that it reloads while running. */
  get hasLiveFiles(): boolean {
    return this.#servers?.hasLiveFiles ?? false;
  }

  /** Reloads the node's reloadable files now. The node also reloads them a few seconds after they change. Never rejects. */
  async readFilesAgain(): Promise<void> {
    await this.#servers?.readFilesAgain();
  }

  /** Reports this node's metrics to OpenTelemetry until it closes, and enables the tracing of commands. */
  reportTo({ meter, tracer }: Telemetry): void {
    if (meter != null) {
      const attributes = { node: this.node.id };
      const stop = reportMetrics(meter, this.metrics.all, () => [{ attributes, ...this.metrics.collect() }]);
      this.#closers.push(async () => stop());
    }
    if (tracer != null) this.tracer = new CommandTracer(tracer, openTelemetryApi(), this.node.id);
  }

  recordOrder(order: AuditOrder): void {
    const entry = this.audit?.record(order);
    if (entry !== undefined) this.overview.ordered(entry);
  }

  /** Simulates a network partition: isolates this node from all others until it is called with false. */
  cutOff(isCutOff: boolean): void {
    this.#transport?.cutOff?.(isCutOff);
  }

  /** The leadership transfer runs while clients are still served, so their requests are forwarded to the next leader. */
  async #handOver(): Promise<void> {
    if (this.group?.status().role !== 'leader') return;
    // If no other node can lead, the transfer fails without waiting.
    const options = { timeoutMs: HAND_OVER_MS, by: ITSELF };
    await this.group.members.transfer(undefined, options).catch(() => {});
  }

  async #start(
    settings: AllSettings,
    keys: readonly Uint8Array[],
    logger: Logger,
    events: NodeEvents<Machine>,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    this.#isEphemeral = settings.ephemeral ?? false;
    const cluster = settings.data === '' ? settings.cluster : await this.#checkStart(settings, logger);
    const servers = await this.#serve(settings, logger);
    const { scheduler } = this;
    const { backgroundPercent } = settings.checkpoints;
    if (backgroundPercent !== undefined) scheduler.pacer.setMinShare(backgroundPercent / 100);
    const { ports } = this.#deps;
    const platform = {
      ...nodePlatform({ logger, meter: this.metrics.meter }),
      scheduler,
      ...(ports && { ...ports, compressor: inlineCompressor(ports.scheduler) }),
    };
    const hasOpener = typeof settings.machine === 'object';
    // A wrong archive setting is refused before the directory is touched, if the machine is known by then.
    if (!hasOpener) await this.#openArchive(settings, platform);
    const transport = await openTransport(settings, platform, servers.tls, this.plugins);
    this.#transport = transport;
    const stores = new DirectoryStores(settings.data, this.plugins);
    this.#closers.push(() => stores.release());
    this.#closers.push(() => transport.close());
    events.listening?.();
    const room: InRoom = (work) => whenRoom(work, platform, signal);
    const {
      node,
      openCheckpoints,
      group: groupId,
    } = await this.#open(settings, keys, transport, platform, room, events, stores);
    // From now on the node owns the transport and closes it, so drop the cleanup function.
    this.#closers.pop();
    let checkpoints: WatchedLeases | null = null;
    let saver: DivergedStates | null = null;
    // The audit log closes after the node, whose shutdown settles the admin operations in flight.
    this.#closers.push(async () => await this.audit?.close());
    this.#closers.push(async () => await saver?.close());
    this.#closers.push(() => node.close());
    // A group closes its checkpoint store and its machine. Without a group, they close here, while the directory is still locked.
    this.#closers.push(async () => {
      if (this.group !== null) return;
      await new Promise<void>((resolve) => (checkpoints ? checkpoints.close(() => resolve()) : resolve()));
      await this.#machineHost.close();
    });
    await this.#machineHost.open(room, signal);
    if (hasOpener) await this.#openArchive(settings, platform);
    if (isSnapshotStateMachine(this.checkedMachine))
      checkpoints = new WatchedLeases(await openCheckpoints(), platform.clock);
    if (settings.data !== '') this.audit = await AuditLog.open(settings.data, settings.id, platform);
    saver = checkpoints && (await DivergedStates.open(settings.data, checkpoints, platform));
    const saving = checkpoints && saver && { store: checkpoints, saver };
    this.failed = node.failed;
    const heap = this.#deps.ports === undefined ? processHeap : this.#deps.heap;
    if (heap !== undefined) this.memory = this.#watchMemory(settings, platform, heap);
    if (settings.data !== '' && !this.#deps.withoutMetrics) this.#watchDisk(settings.data, platform);
    const loadEngine = () => loadScriptEngine(this.#deps.loadProtocols, logger);
    const preparer = isKeyspace(this.machine)
      ? new ScriptPreparer({
          machine: this.machine,
          loadEngine,
          now: () => platform.clock.now(),
          receiversOf: ({ kind, channel }) => brokerOf(this).receiversOf(kind, channel),
          timeLimitMs: settings.scriptTimeLimitMs,
          ranSlowly: () => platform.meter.count('scripts.slow'),
          stopped: (sha, { limit, message }) => {
            platform.meter.count('scripts.stopped', 1, { limit });
            logger.warn(`script ${sha} exceeded a limit: ${message}`, { script: sha, limit });
          },
        })
      : null;
    const ordered = (order: Order): void => this.#ordered(order);
    const claim = settings.data === '' ? {} : await room(() => this.#claimDirectory(settings, platform));
    const named = { ...settings, cluster, group: groupId };
    const warning = await this.#bootstrapWarningOption(settings, keys, platform);
    const group = await room(() =>
      node.join({
        ...joinOptions(named, keys, this.checkedMachine, saving, ordered, this.plugins, this.archive?.parts),
        ...joinTicketOptions(settings, servers.tickets, () => platform.clock.wallNow()),
        ...claim,
        ...warning,
        ...(preparer === null ? {} : { preparer }),
      }),
    );
    this.#serveGroup(group, checkpoints, platform, events);
  }

  async #openArchive(settings: AllSettings, platform: Platform): Promise<void> {
    if ((settings.archive ?? this.plugins.given.archive) === undefined) return;
    const { NodeArchive } = await import('../archive/node-archive.ts');
    this.archive = await NodeArchive.open(settings, this.plugins, this.checkedMachine, platform);
  }

  /**
   * Moves the data of a removed member aside. If this node is removed while it runs, the directory is marked on close, so that the next
   * start does the same. Returns the cluster to rejoin, or null.
   */
  async #renewDirectory(data: string): Promise<string | null> {
    this.#closers.push(async () => {
      const status = this.group?.status();
      if (status?.removed && status.cluster !== null) await markRemoved(data, status.cluster);
    });
    return renewIfRemoved(data);
  }

  /** Refuses a start that cannot succeed, before any port is opened. Returns the cluster that the node must belong to, or null. */
  async #checkStart(settings: MemberSettings, logger: Logger): Promise<string | null> {
    const dataName = settingName(settings, 'data');
    await checkDirectory(settings.data, dataName);
    await refuseUnfinished(settings.data, dataName);
    await refuseGivenUp(settings.data, dataName);
    const pinned = this.#isEphemeral ? await this.#renewDirectory(settings.data) : null;
    await refuseUnreachable(settings, logger);
    await refuseItself(settings, logger);
    return settings.cluster ?? pinned;
  }

  async #open(
    settings: MemberSettings,
    keys: readonly Uint8Array[],
    transport: NodeTransport,
    platform: Platform,
    room: InRoom,
    events: NodeEvents<Machine>,
    stores: DirectoryStores,
  ): Promise<OpenNode> {
    if (settings.data === '')
      return openMemoryNode(settings, transport, platform, this.plugins, this.#deps.memoryStores);
    await room(() => makeDirectory(settings.data, settingName(settings, 'data')));
    const progress = (done: number, all: number) => events.reading?.(done, all);
    const { signature } = this.machine;
    return await openNode({ ...settings, signature }, keys, transport, platform, room, progress, stores);
  }

  /** Runs once the directory is locked against other processes. Returns the join options that follow from how it was last used. */
  async #claimDirectory(settings: MemberSettings, { clock, logger }: Platform): Promise<DirectoryClaim> {
    const { data, id, listen, resp, http, peers, join } = settings;
    await refuseGivenUp(data, settingName(settings, 'data'));
    if (listen === '') await storeId(data, id);
    const { machine } = this;
    const hasPort = listen !== '' || resp !== null || http !== null;
    const leases = hasPort || !isKeyspace(machine) ? null : machine;
    const lastOpen = new LastOpen(data, clock, leases);
    this.#lastOpen = lastOpen;
    this.#closers.push(() => lastOpen.close());
    const { isOriginal, wasPrivate } = await lastOpen.renew(
      join.length === 0 &&
        !usesDiscovery({ ...settings, plugins: this.plugins.given }) &&
        Object.keys(peers).every((peer) => peer === id),
    );
    const restored = await RestoreMarker.open(data, logger);
    if (restored !== null) this.#closers.push(() => restored.close());
    return {
      // No peer can reach a node without a peer port, so waiting for peers would protect nothing.
      leadAloneAtOnce: isOriginal || listen === '',
      leasesAreOrphaned: wasPrivate && !hasPort,
      ...(restored === null ? {} : { restored }),
    };
  }

  /** Returns the join option with which this node warns of a new cluster beside an archive with data. */
  async #bootstrapWarningOption(
    settings: AllSettings,
    keys: readonly Uint8Array[],
    platform: Platform,
  ): Promise<Pick<AnyJoinOptions, 'bootstrapWarning'>> {
    const source = settings.archive ?? this.plugins.given.archive;
    // `smalti restore` cannot fill stores that the program supplies.
    if (source === undefined || this.#deps.memoryStores !== undefined) return {};
    const { EarlierBackups } = await import('../archive/earlier-backups.ts');
    const backups = await EarlierBackups.open(
      settings,
      source,
      platform,
      () => this.group?.status().cluster ?? null,
      keys !== NO_KEY.keys,
    );
    this.earlierBackups = backups;
    this.#closers.push(async () => backups.close());
    return { bootstrapWarning: () => backups.describe() };
  }

  /** The servers close after the node, so that waiting clients still receive the outcome of their commands. */
  async #serve(settings: MemberSettings, logger: Logger): Promise<NodeServers> {
    const servers = await NodeServers.open(this, settings, logger, this.#deps.loadProtocols);
    this.#closers.push(() => servers.close());
    this.#servers = servers;
    this.node = { ...this.node, resp: servers.resp ?? '', http: servers.http ?? '' };
    return servers;
  }

  #ordered({ error, ...order }: Order): void {
    // A failed transfer at shutdown, as when no other node can lead, is not worth recording.
    if (order.by === ITSELF && error !== null) return;
    const outcome = error === null ? 'done' : `${error.code} ${error.message}`;
    this.recordOrder({ ...order, outcome });
  }

  #watchDisk(directory: string, { clock }: Platform): void {
    const meter = new DiskMeter(directory, clock);
    this.#diskMeter = meter;
    this.#closers.push(async () => meter.close());
    void meter.start();
  }

  #watchMemory(settings: MemberSettings, { clock, logger }: Platform, heap: Heap): NodeMemory {
    const [limit, limitName] = [settings.maxMemoryBytes ?? null, settingName(settings, 'maxMemoryBytes')];
    const { machine } = this;
    const memory = new NodeMemory({
      heap,
      state: measured(machine),
      scanBacklog: isKeyspace(machine) ? () => backlogOf(machine) : undefined,
      clock,
      logger,
      limit,
      limitName,
      isOnline: () => this.online,
    });
    this.#closers.push(async () => memory.close());
    return memory;
  }

  #serveGroup(
    group: AnyGroup,
    store: WatchedLeases | null,
    platform: Platform,
    events: NodeEvents<Machine>,
  ): void {
    const { clock } = platform;
    const since = clock.now();
    this.#aliveMs = () => clock.now() - since;
    this.group = group as GroupOf<Machine>;
    this.calls = new TypedCalls(group, gatewayOf<unknown>(this), clock) as CallsTo<Machine>;
    this.memory?.serve(group);
    this.overview.serve(group);
    const lastOpen = {
      heard: ({ type }: GroupEvent) => {
        if (type === 'configuration') this.#lastOpen?.update(this.online, group.status());
      },
    };
    this.checkpoints = store === null ? null : servedCheckpoints(group, store, platform);
    const archiver = this.checkpoints && this.archive?.serve(group, this.checkpoints);
    if (archiver) this.#closers.push(() => archiver.finish());
    const schedules = serveSchedules(this as NodeService, platform);
    if (schedules) this.#closers.push(async () => schedules.close());
    void broadcastEvents(group.events(), [
      this.overview,
      this.metrics,
      lastOpen,
      ...(archiver ? [archiver] : []),
      ...(schedules ? [schedules] : []),
    ]);
    for (const done of this.#early) done();
    this.#online = new OnlineTracker(group, (online) => {
      this.#lastOpen?.update(online, group.status());
      events.online(this, online);
    });
    // Leaving is not a failure, so `removed` stays pending after `leave`.
    this.removed = this.#online.removed.then((why) => (this.#isLeaving ? new Promise(() => {}) : why));
  }
}

type AnyJoinOptions = JoinOptions<unknown, unknown, unknown>;
type DirectoryClaim = Pick<AnyJoinOptions, 'leadAloneAtOnce' | 'leasesAreOrphaned' | 'restored'>;

/** Returns the view of a machine that `NodeMemory` measures. A custom machine need not estimate its memory. */
function measured(
  machine: AnyStateMachine,
): Pick<KvMachine, 'memory' | 'writtenBytes' | 'gainedBytes' | 'allowHeap'> {
  if (isKeyspace(machine)) return machine;
  return {
    get memory() {
      return 'memory' in machine && typeof machine.memory === 'number' ? machine.memory : 0;
    },
    writtenBytes: 0,
    gainedBytes: 0,
    allowHeap() {},
  };
}
