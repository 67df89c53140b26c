import {
  type AnyStateMachine,
  isSnapshotStateMachine,
  type Logger,
  type SmaltiError,
  type SnapshotStore,
  silentMeter,
} from '@smalti/core';
import { checkMachineDescriptor, inputCheckOf, runDetached, serviceOf } from '@smalti/core-internal';
import type { KvMachine } from '@smalti/keyspace';
import { ScriptPreparer } from '@smalti/keyspace/internal';
import { inlineCompressor, NodeScheduler, nodeClock, nodePlatform, nodeRandom } from '@smalti/platform-node';
import { type Heap, processHeap, vmWatchdog } from '@smalti/platform-node/internal';
import type {
  AdminOperation,
  AnyStateSync,
  GroupEvent,
  LeaveOptions,
  LoadProgress,
  Platform,
} from '@smalti/raft';
import { type AnyCheckedMachine, closeRefused, withInternals } from '@smalti/raft/internal';
import { adviceForNode } from '../archive/archive-settings.ts';
import type { NodeArchive } from '../archive/node-archive.ts';
import type { AuditOrder } from '../audit/audit-entry.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { makeDirectory } from '../data-directory/create.ts';
import { DirectoryStores } from '../data-directory/directory-stores.ts';
import { type RetryWhileFull, retryWhileFull } from '../data-directory/disk-full-retry.ts';
import { DivergedStates } from '../data-directory/diverged-states.ts';
import type { FileWatch } from '../data-directory/file-watch.ts';
import { StartWatch } from '../data-directory/start-watch.ts';
import { Gateway, type GatewayOf } from '../gateway/gateway.ts';
import { type CallsTo, TypedCalls } from '../gateway/typed-calls.ts';
import { type AnyGroup, isKeyspace, type NodeGroup } from '../machine/node-machine.ts';
import { findBacklog } from '../memory/backlog.ts';
import { MachineEstimate } from '../memory/machine-estimate.ts';
import { NodeMemory } from '../memory/node-memory.ts';
import type { NodeMetrics } from '../metrics/node-metrics.ts';
import { ClusterOverview } from '../overview/cluster-overview.ts';
import { NodePlugins } from '../plugins/node-plugins.ts';
import { serveSchedules } from '../schedules/schedule-service.ts';
import { NodeServers } from '../servers/node-servers.ts';
import { loadScriptEngine } from '../servers/protocols.ts';
import { CommandTimes } from '../service/command-times.ts';
import {
  type KvDemoMode,
  type KvService,
  type KvTracer,
  type KvTraffic,
  type NodeService,
  usesKeyspace,
} from '../service/node-service.ts';
import { VERSION } from '../service/version.ts';
import { WorkerCounts } from '../service/worker-counts.ts';
import { settingName } from '../settings/schema.ts';
import type { AllSettings, MemberSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';
import { CommandTracer } from '../telemetry/command-tracer.ts';
import type { OpenTelemetryMeter, OpenTelemetryTracer } from '../telemetry/open-telemetry.ts';
import { openTelemetryApi } from '../telemetry/open-telemetry-api.ts';
import { reportMetrics } from '../telemetry/report-metrics.ts';
import { TopicBroker } from '../topics/topic-broker.ts';
import type { DiskUse } from '../view/view.ts';
import { awaitAbortedStarts, recordAbortedStart } from './aborted-starts.ts';
import { broadcastEvents } from './broadcast-events.ts';
import { joinOptions, joinTicketOptions } from './join-options.ts';
import { MachineHost } from './machine-host.ts';
import { NO_KEY } from './no-peer-port.ts';
import type { NodeDeps } from './node-deps.ts';
import { NodeDirectory } from './node-directory.ts';
import { type NodeTransport, type OpenNode, openMemoryNode, openNode, openTransport } from './open-node.ts';
import { blamePermissionModel, checkPermissions } from './permissions.ts';
import { describeAwaitedPeers, describeLoad, Readiness, whyWaiting } from './readiness.ts';
import { createResultTrimmer } from './result-trimmer.ts';
import { servedCheckpoints } from './served-checkpoints.ts';
import { SHUTDOWN_REQUESTER, Shutdown } from './shutdown.ts';
import { strategies } from './sync-strategies.ts';
import { WatchedLeases } from './watched-leases.ts';

/** The memory that the read sets of a service's live queries may take. */
const READ_SET_BYTES = Math.floor(processHeap.limit / 8);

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
  starting?(node: NodeRuntime<Machine>): void;
  /** Called once, when the ports are open and their code is loaded, and before the log is read. */
  listening?(): void;
  /** Called when the node goes online or offline. */
  online(node: NodeRuntime<Machine>, online: boolean): void;
  /** Reports how many bytes of the log have been read during startup. */
  reading?(done: number, all: number): void;
  /** Reports the progress of a large state's load, during which the node is already connected. */
  loading?(progress: LoadProgress): void;
}

/** Objects from `@opentelemetry/api`. */
export interface Telemetry {
  readonly meter?: OpenTelemetryMeter | null | undefined;
  readonly tracer?: OpenTelemetryTracer | null | undefined;
}

/**
 * A member of a group, with its optional servers. It is a whole node, but does not manage the process around
 * it. It runs the keyspace, unless the `machine` setting names another machine.
 */
export class NodeRuntime<Machine extends AnyStateMachine = KvMachine> implements NodeService<Machine> {
  node: KvService['node'];
  readonly electionMinMs: number | undefined;
  readonly notifyKeyspaceEvents: string | undefined;
  readonly sentinelNames: readonly string[] | undefined;
  readonly clientQueryTimeoutMs: number | undefined;
  group: NodeGroup<Machine> | null = null;
  readonly scheduler = new NodeScheduler();
  checkpoints: KvService['checkpoints'] = null;
  memory: NodeMemory | null = null;
  /** The calls of the typed API; null until the log is open. */
  calls: CallsTo<Machine> | null = null;
  readonly gateway = new Gateway(this) as GatewayOf<Machine>;
  readonly broker: TopicBroker = new TopicBroker(this);
  readonly workerCounts = new WorkerCounts();
  readonly overview = new ClusterOverview(this);
  readonly times = new CommandTimes();
  metrics: NodeMetrics = NO_METRICS as NodeMetrics;
  /** The clock and the randomness that the node runs on. */
  readonly ports: Pick<Platform, 'clock' | 'random'>;
  rehearsal: KvDemoMode | null = null;
  tracer: KvTracer | null = null;
  audit: AuditLog | null = null;
  archive: NodeArchive | null = null;
  /** Resolves when the node stops because of a fatal error. It never resolves if the node is closed first. */
  failed: Promise<SmaltiError> = new Promise(() => {});
  /** Resolves when the group has removed this node. The node then serves nothing and can be closed. */
  removed: Promise<SmaltiError> = new Promise(() => {});
  readonly plugins: NodePlugins;
  readonly #settings: AllSettings;
  readonly #deps: NodeDeps;
  readonly #machineHost: MachineHost;
  readonly #readiness = new Readiness();
  readonly #shutdown = new Shutdown(this, this.#readiness, (maxMs) => this.#servers?.drain(maxMs));
  readonly #directory: NodeDirectory;
  #loadProgress: LoadProgress | null = null;
  #fileWatch: FileWatch | null = null;
  #startWatch: StartWatch | null = null;
  #servers: NodeServers | null = null;
  #transport: NodeTransport | null = null;

  private constructor(settings: MemberSettings, deps: NodeDeps, logger: Logger) {
    const { id, listen, resp, http, timing, plugins } = settings;
    this.ports = deps.ports ?? { clock: nodeClock, random: nodeRandom };
    this.#machineHost = new MachineHost(settings, { clock: this.ports.clock, logger });
    this.#shutdown.closers.push(() => this.#machineHost.close());
    this.electionMinMs = timing.electionMinMs;
    this.notifyKeyspaceEvents = settings.notifyKeyspaceEvents;
    this.sentinelNames = settings.sentinelNames;
    this.#settings = settings;
    this.clientQueryTimeoutMs = this.#settings.clientQueryTimeoutMs;
    this.#deps = deps;
    this.#directory = new NodeDirectory(this as NodeService & this, settings, this.#shutdown.closers);
    this.plugins = new NodePlugins(plugins);
    this.node = { id, version: VERSION, listen, resp: resp ?? '', http: http ?? '' };
  }

  /** This node's instance of the state machine. */
  get machine(): Machine {
    return this.#machineHost.machine.inner as Machine;
  }

  get checkedMachine(): AnyCheckedMachine {
    return this.#machineHost.machine;
  }

  get online(): boolean {
    return this.#readiness.online && this.fileLoss === null;
  }

  get exposed(): string | null {
    return this.#servers?.exposed ?? null;
  }

  get tls(): KvService['tls'] {
    const tls = this.#servers?.tls ?? null;
    return tls === null ? null : { until: tls.certificate.until, optional: tls.optional };
  }

  get traffic(): KvTraffic | null {
    return this.#servers?.traffic ?? null;
  }

  get disk(): DiskUse | null {
    return this.#directory.diskMeter?.use ?? null;
  }

  get fileLoss(): string | null {
    return this.#fileWatch?.loss ?? null;
  }

  get waitsForDirectory(): boolean {
    return this.#startWatch?.isStalled ?? false;
  }

  get loading(): string | null {
    return this.#loadProgress === null || this.group !== null ? null : describeLoad(this.#loadProgress);
  }

  get awaitedPeers(): string | null {
    // An ephemeral node that replaces another one but cannot reach its peers must not report ready, or a
    // rollout would go on to stop the nodes that hold the data.
    return this.group === null || this.#settings.ephemeral
      ? null
      : describeAwaitedPeers(this.group.status(), this.#readiness.aliveMs());
  }

  /** The reason why the node is not online, as far as it is known. */
  get waitsFor(): string {
    return (
      this.fileLoss ?? (this.loading && `it is ${this.loading}`) ?? whyWaiting(this.group?.status() ?? null)
    );
  }

  /**
   * Starts a node. The ports are bound before anything in the directory is touched. Resolves when the log is
   * open; the node may still be waiting for its peers.
   * @param signal aborts the wait for space on a full disk, a deferred load, and the state machine's `open`.
   *   In the last case the node keeps its directory and ports until `open` has settled, and then closes. A
   *   later start that needs them waits for that.
   * @throws SmaltiError `ADDRESS_IN_USE`, `BAD_OPTION`, `STORAGE_*`, `MACHINE_FAILED`, `ABORTED`. Nothing
   * else is left running after a failure.
   */
  static async start<Machine extends AnyStateMachine = KvMachine>(
    settings: MemberSettings,
    keys: readonly Uint8Array[],
    logger: Logger,
    events: NodeEvents<Machine>,
    signal?: AbortSignal,
    deps: Omit<NodeDeps, 'plugins'> = {},
  ): Promise<NodeRuntime<Machine>> {
    const node = new NodeRuntime<Machine>(settings, deps, logger);
    // Simulated nodes share no directories or ports with other nodes of the process.
    const isReal = deps.ports === undefined;
    const watch = new StartWatch(settings.data, isReal ? nodeClock : null, logger);
    node.#startWatch = watch;
    const start = async (): Promise<NodeRuntime<Machine>> => {
      try {
        if (isReal) {
          checkPermissions({
            logDirectory: (node.plugins.given.logStore === undefined && settings.data) || null,
            listens: Boolean(settings.listen || settings.resp || settings.http),
          });
          await awaitAbortedStarts(settings, signal);
        }
        checkMachineDescriptor(node.machine.descriptor);
        if (!deps.withoutMetrics)
          node.metrics = new (await import('../metrics/node-metrics.ts')).NodeMetrics(
            node as NodeService as KvService,
          );
        events.starting?.(node);
        await node.#start(keys, logger, events, watch, signal);
        return node;
      } catch (error) {
        await node.close().catch(() => {});
        throw blamePermissionModel(error);
      } finally {
        watch.close();
      }
    };
    // The node's sockets and timers would keep the async context of a request that opens it.
    const started = runDetached(start);
    const { abandoned } = node.#machineHost;
    if (isReal) abandoned.catch(() => recordAbortedStart(settings, started));
    return await Promise.race([started, abandoned]);
  }

  opened(): Promise<void> {
    return this.group === null ? this.#readiness.waitForLog() : Promise.resolve();
  }

  /**
   * Flushes the typed API's writes, transfers leadership, drains client connections, closes the group, and
   * releases all resources. Idempotent.
   */
  close(): Promise<void> {
    return this.#shutdown.close();
  }

  /**
   * Leaves the group for good, and closes this node. If the node's voter role cannot be handed over to
   * another member, the promise rejects and the node keeps running.
   * @param options `options.drain` is called after the voter role has been handed over, while the node still
   * serves clients.
   */
  leave(options: LeaveOptions = {}): Promise<void> {
    return this.#shutdown.leave(options);
  }

  /** Settles when `close` has finished; null until `close` is called. */
  get closing(): Promise<void> | null {
    return this.#shutdown.closing;
  }

  /** True if the node has files that it reloads while running. */
  get hasLiveFiles(): boolean {
    return this.#servers?.hasLiveFiles ?? false;
  }

  /**
   * Reloads the node's reloadable files now. The node also reloads them a few seconds after they change.
   * Never rejects.
   */
  async readFilesAgain(): Promise<void> {
    await this.#servers?.readFilesAgain();
  }

  /** Reports this node's metrics to OpenTelemetry until it closes, and enables the tracing of commands. */
  reportTo({ meter, tracer }: Telemetry): void {
    if (meter != null) {
      const attributes = { node: this.node.id };
      const stop = reportMetrics(meter, this.metrics.all, () => [{ attributes, ...this.metrics.collect() }]);
      this.#shutdown.closers.push(async () => stop());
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

  async #start(
    keys: readonly Uint8Array[],
    logger: Logger,
    events: NodeEvents<Machine>,
    watch: StartWatch,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const settings = this.#settings;
    const { closers } = this.#shutdown;
    const cluster = settings.data === '' ? settings.cluster : await this.#directory.check(logger, watch);
    const servers = await this.#startServers(logger);
    const { scheduler } = this;
    const { backgroundPercent } = settings.checkpoints;
    if (backgroundPercent !== undefined) scheduler.pacer.setMinShare(backgroundPercent / 100);
    const { ports } = this.#deps;
    const heap = ports === undefined ? processHeap : this.#deps.heap;
    const platform = {
      ...nodePlatform({ logger, meter: this.metrics.meter }),
      scheduler,
      heap,
      ...(ports && {
        ...ports,
        host: settings.id,
        watchdog: ports.watchdog,
        compressor: inlineCompressor(ports.scheduler),
      }),
    };
    const hasOpener = typeof settings.machine === 'object';
    // A wrong archive or sync setting is refused before the directory is touched, if the machine is known.
    const earlySync = hasOpener ? null : await this.#openArchiveAndSync(keys, platform);
    const transport = await openTransport(settings, platform, servers.tls, this.plugins);
    this.#transport = transport;
    const stores = new DirectoryStores(settings.data, this.plugins);
    closers.push(() => stores.release());
    if (settings.data !== '') this.#fileWatch = stores.watchFiles(platform, watch);
    closers.push(() => closeRefused('transport', transport, platform));
    events.listening?.();
    const withSpace: RetryWhileFull = (work) => retryWhileFull(() => watch.during(work()), platform, signal);
    const { node, ...opened } = await this.#open(keys, transport, platform, withSpace, events, stores);
    // From now on the node owns the transport and closes it, so drop the cleanup function.
    closers.pop();
    let checkpoints: SnapshotStore | null = null;
    let saver: DivergedStates | null = null;
    // The audit log closes after the node, whose shutdown settles the admin operations in flight.
    closers.push(async () => await this.audit?.close());
    closers.push(async () => await saver?.close());
    closers.push(async () => {
      const closed = settings.ephemeral
        ? this.#directory.closeAndMarkIfRemoved().finally(() => node.close())
        : node.close();
      // The stores wait for the calls that the watch holds back. After a loss they cannot close cleanly, and
      // that loss is logged already.
      this.#fileWatch?.close();
      await (this.fileLoss === null ? closed : closed.catch(() => {}));
    });
    // A group closes its checkpoint store and its machine. Without a group, they close here, while the
    // directory is still locked.
    closers.push(async () => {
      if (this.group !== null) return;
      await new Promise<void>((resolve) => (checkpoints ? checkpoints.close(() => resolve()) : resolve()));
      await this.#machineHost.close();
    });
    await this.#machineHost.open(withSpace, signal);
    const watchdogStarted = this.#retainWatchdog();
    const sync = earlySync ?? (await this.#openArchiveAndSync(keys, platform));
    if (isSnapshotStateMachine(this.checkedMachine)) checkpoints = await opened.openCheckpoints();
    const leases = checkpoints && new WatchedLeases(checkpoints, platform.clock);
    if (settings.data !== '')
      this.audit = await watch.during(AuditLog.open(settings.data, settings.id, platform));
    saver = checkpoints && (await watch.during(DivergedStates.open(settings.data, checkpoints, platform)));
    const saving = checkpoints && saver && { store: checkpoints, saver };
    this.failed = node.failed;
    if (heap !== undefined) this.memory = this.#watchMemory(settings, platform, heap);
    if (settings.data !== '' && !this.#deps.withoutMetrics) this.#directory.watchDisk(platform);
    const loadEngine = () => loadScriptEngine(this.#deps.loadProtocols, logger);
    const preparer = isKeyspace(this.machine)
      ? new ScriptPreparer({
          machine: this.machine,
          loadEngine,
          now: () => platform.clock.now(),
          receiversOf: ({ kind, channel }) => this.broker.receiversOf(kind, channel),
          timeLimitMs: settings.scriptTimeLimitMs,
          ranSlowly: () => platform.meter.count('scripts.slow'),
          stopped: (sha, { limit, message }) => {
            platform.meter.count('scripts.stopped', 1, { limit });
            logger.warn(`script ${sha} exceeded a limit: ${message}`, { script: sha, limit });
          },
        })
      : null;
    const ordered = (order: AdminOperation): void => this.#onAdminOperation(order);
    const claim = settings.data === '' ? {} : await withSpace(() => this.#directory.claim(platform));
    const named = { ...settings, cluster, group: opened.group };
    // Joining also runs the program's code, so only its disk calls are watched.
    const join = () =>
      node.join({
        ...joinOptions(named, keys, this.checkedMachine, saving, ordered, this.plugins, sync),
        ...joinTicketOptions(settings, servers.tickets, () => platform.clock.wallNow()),
        ...claim,
        backup: this.archive ?? undefined,
        ...(preparer === null ? {} : { preparer }),
        ...(signal === undefined ? {} : { signal }),
        onLoadProgress: (progress) => {
          // The node acknowledges entries from now on.
          this.#fileWatch?.start();
          this.#loadProgress = progress;
          events.loading?.(progress);
        },
      });
    await watchdogStarted;
    const group = await retryWhileFull(join, platform, signal);
    this.#fileWatch?.start();
    this.#serveGroup(withInternals(group), leases, platform, events);
  }

  /**
   * Starts the watchdog's thread if other processes can make this node run handlers. Only that thread stops a
   * handler before it fills the heap, and the first call after a failover may be the one that caused it.
   */
  async #retainWatchdog(): Promise<void> {
    const { listen, http } = this.#settings;
    const isDefined =
      serviceOf(this.machine) !== undefined || inputCheckOf(this.machine.queries) !== undefined;
    const hasHandlers = isDefined || Boolean(this.clientQueryTimeoutMs);
    if (this.#deps.ports !== undefined || !hasHandlers || !(listen || http)) return;
    const { started, release } = vmWatchdog.retain();
    this.#shutdown.closers.push(async () => release());
    await started;
  }

  /** Opens the archive, if the node has one, and returns the sync strategies, which fetch from it. */
  async #openArchiveAndSync(
    keys: readonly Uint8Array[],
    platform: Platform,
  ): Promise<readonly AnyStateSync[]> {
    const settings = this.#settings;
    if ((settings.archive ?? this.plugins.given.archive) !== undefined) {
      if (!isSnapshotStateMachine(this.checkedMachine)) {
        const rule = 'needs a state machine with snapshots, because an archive holds checkpoints';
        throw new UsageError(settingName(settings, 'archive'), undefined, rule);
      }
      const { NodeArchive } = await import('../archive/node-archive.ts');
      const { ignoresEarlierBackups } = this.#deps;
      const given = {
        ...settings,
        ignoresEarlierBackups,
        advice: adviceForNode(settings, keys !== NO_KEY.keys),
      };
      this.archive = await NodeArchive.create(given, this.plugins.given.archive, platform);
      this.plugins.use('archive', [this.archive.store]);
    }
    return strategies(this.plugins, settings.sync, this.archive?.parts);
  }

  async #open(
    keys: readonly Uint8Array[],
    transport: NodeTransport,
    platform: Platform,
    withSpace: RetryWhileFull,
    events: NodeEvents<Machine>,
    stores: DirectoryStores,
  ): Promise<OpenNode> {
    const settings = this.#settings;
    if (settings.data === '')
      return openMemoryNode(settings, transport, platform, this.plugins, this.#deps.memoryStores);
    await withSpace(() => makeDirectory(settings.data, settingName(settings, 'data')));
    const progress = (done: number, all: number) => {
      this.#startWatch?.recordProgress();
      events.reading?.(done, all);
    };
    const { signature } = this.machine;
    return await openNode({ ...settings, signature }, keys, transport, platform, withSpace, progress, stores);
  }

  /**
   * The servers close after the node, so that waiting clients still receive the outcome of their commands.
   */
  async #startServers(logger: Logger): Promise<NodeServers> {
    const servers = await NodeServers.open(this, this.#settings, logger, this.#deps.loadProtocols);
    this.#shutdown.closers.push(() => servers.close());
    this.#servers = servers;
    this.node = { ...this.node, resp: servers.resp ?? '', http: servers.http ?? '' };
    return servers;
  }

  #onAdminOperation({ error, ...order }: AdminOperation): void {
    // A failed transfer at shutdown, as when no other node can lead, is not worth recording.
    if (order.by === SHUTDOWN_REQUESTER && error !== null) return;
    const outcome = error === null ? 'done' : `${error.code} ${error.message}`;
    this.recordOrder({ ...order, outcome });
  }

  #watchMemory(settings: AllSettings, { clock, logger }: Platform, heap: Heap): NodeMemory {
    const [limit, limitName] = [settings.maxMemoryBytes ?? null, settingName(settings, 'maxMemoryBytes')];
    const { machine } = this;
    const estimate = new MachineEstimate(machine, logger);
    const memory = new NodeMemory({
      heap,
      state: isKeyspace(machine) ? machine : estimate,
      knowsStateSize: () => !settings.paging && estimate.hasEstimate,
      scanBacklog: isKeyspace(machine) ? () => findBacklog(machine) : undefined,
      clock,
      logger,
      limit,
      limitName,
      isOnline: () => this.online,
    });
    this.#shutdown.closers.push(async () => memory.close());
    return memory;
  }

  #serveGroup(
    group: AnyGroup,
    leases: WatchedLeases | null,
    platform: Platform,
    events: NodeEvents<Machine>,
  ): void {
    const { clock } = platform;
    this.group = group as NodeGroup<Machine>;
    const { gateway } = this;
    // New commands wait for a checkpoint at their gateways, so the leader need not reject those in flight.
    serviceOf(this.machine)?.limitMemory(
      (isLimited) => gateway.freeBytesAfterCheckpoint(isLimited),
      READ_SET_BYTES,
    );
    this.calls = new TypedCalls(group, gateway, clock) as CallsTo<Machine>;
    const trimmer = this.memory && usesKeyspace(this) ? createResultTrimmer(this, group, platform) : null;
    if (trimmer) this.#shutdown.closers.push(async () => trimmer.close());
    this.memory?.serve(group, () => trimmer?.check());
    this.overview.serve(group);
    const lastStart = {
      heard: ({ type }: GroupEvent) => {
        if (type === 'configuration') this.#directory.lastStart?.update(this.online, group.status());
      },
    };
    this.checkpoints = leases === null ? null : servedCheckpoints(group, leases, platform);
    const schedules = usesKeyspace(this) ? serveSchedules(this, group, platform) : null;
    if (schedules) this.#shutdown.closers.push(async () => schedules.close());
    void broadcastEvents(group.events(), [
      this.overview,
      this.metrics,
      lastStart,
      ...(schedules ? [schedules] : []),
    ]);
    const removed = this.#readiness.follow(group, clock, (online) => {
      this.#directory.lastStart?.update(online, group.status());
      events.online(this, online);
    });
    // Leaving is not a failure, so `removed` stays pending after `leave`.
    this.removed = removed.then((why) => (this.#shutdown.isLeaving ? new Promise(() => {}) : why));
  }
}
