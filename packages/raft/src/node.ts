import {
  type AnyStateMachine,
  type BootNonce,
  type ClusterId,
  type GroupId,
  type GroupLog,
  type Incarnation,
  isSnapshotStateMachine,
  onAbort,
  type PeerId,
  SmaltiError,
  toHex,
} from '@smalti/core';
import { abortedError, checkMachineDescriptor, diagnosticsOf } from '@smalti/core-internal';
import {
  type CheckpointOptions,
  type CheckpointOwner,
  checkCheckpointPlugins,
  type ResolvedCheckpointOptions,
  resolveCheckpointOptions,
  resolvePaging,
} from './api/checkpoint-options.ts';
import {
  bootstrapDelayMs,
  resolveActionDrainMs,
  resolveLeaseMs,
  resolveLimits,
  resolveTiming,
} from './api/defaults.ts';
import type { BackupWriter, Group, GroupNames, JoinOptions, NodeOptions, SmaltiNode } from './api/group.ts';
import {
  acceptedKeys,
  checkBackup,
  checkDiscovery,
  deriveCandidateGroupIds,
  groupIdSignatures,
  parseClusterId,
  parseJoinAddresses,
  parsePeers,
} from './api/join-options.ts';
import { checkSignal } from './api/wait-for.ts';
import { awaitCallback } from './async/await-callback.ts';
import { findGenesisEntryInLog } from './bootstrap/bootstrap.ts';
import { refuseUnsetPeers } from './bootstrap/bootstrap-check.ts';
import { refuseLogUnderOtherId, refuseOtherMachine } from './bootstrap/group-id-mismatch.ts';
import { StoredClusters } from './bootstrap/stored-clusters.ts';
import {
  checkStrategies,
  checkStrategiesWithoutCheckpoints,
  requireCheckpointStrategy,
} from './catch-up/strategy-codecs.ts';
import { checkedLogStore } from './checked/checked-log-store.ts';
import { CheckedMachine } from './checked/checked-machine.ts';
import { checkedSnapshotStore } from './checked/checked-snapshot-store.ts';
import { checkedTransport } from './checked/checked-transport.ts';
import { warnOfSlowClose } from './checked/slow-calls.ts';
import { genesisEntryOf, type Restored, restore } from './checkpoints/start/restore.ts';
import { checkedHooks } from './group/checked-hooks.ts';
import { GroupFacade } from './group/group.ts';
import { GroupRuntime } from './group/runtime.ts';
import { checkService } from './group/service-host.ts';
import { SpaceReclaimer } from './group/space-reclaimer.ts';
import { checkVersions } from './machine/active-version.ts';
import { autopilot } from './members/policy.ts';
import { checkVoterCount } from './members/voter-count.ts';
import { checkOpenedLog } from './plugins/opened-log.ts';
import { RollbackDetector } from './rollback/rollback-detector.ts';

/**
 * The default interval between two generations while the data directory is being written, in milliseconds.
 */
const GENERATION_INTERVAL_MS = 60_000;

const NO_COMPACTION_WARNING =
  'the log is not compacted: it is on disk, but its checkpoints are in memory, or in a store not yet shown to be durable';

/**
 * Creates a node from a platform, and a log store and a transport that are already open. `composeNode` opens
 * them itself.
 *
 * @throws PluginMismatch `PLUGIN_MISMATCH` if the store or the transport is not a compatible plugin of that
 * kind.
 */
export function createNode(options: NodeOptions): SmaltiNode {
  return new Node(options);
}

// biome-ignore lint/suspicious/noExplicitAny: groups of every type of machine live side by side
type AnyGroup = Group<any, any, any>;

/**
 * Opens a group's checkpoint store once the node has accepted the group, so that a refused group claims no
 * directory.
 */
export interface CheckpointOpener {
  open(owner: CheckpointOwner): Promise<CheckpointOptions>;
  /** Closes the store, if it was opened, after a failed join. */
  abandon(): Promise<void>;
}

export class Node implements SmaltiNode {
  readonly boot: BootNonce;
  readonly failed: Promise<SmaltiError>;
  readonly #options: NodeOptions;
  readonly #groups = new Map<GroupId, Promise<AnyGroup>>();
  #resolveFailed: (error: SmaltiError) => void = () => {};
  #fault: SmaltiError | null = null;
  #closePromise: Promise<void> | null = null;
  /** Aborts when the node begins to close. */
  readonly #closeController = new AbortController();
  readonly #runtimes = new Set<Pick<GroupRuntime, 'fail' | 'options'>>();
  readonly #spaceReclaimer: SpaceReclaimer;
  readonly #storedClusters: StoredClusters;
  readonly #rollbackDetector: RollbackDetector;
  /** Resolves when the generation for this start of the node is on disk, or could not be written. */
  #firstGenerationStored: Promise<void> | null = null;
  #hasWarnedOfOtherLog = false;
  /**
   * Joins open their stores in turn, because each may read the logs of the other groups. This resolves when
   * the last turn has ended. A turn never includes a load or a close, which can take minutes.
   */
  #lastTurn: Promise<void> = Promise.resolve();
  /** For each group, this resolves when its last join or close has ended. It never rejects. */
  readonly #lastOperations = new Map<GroupId, Promise<void>>();

  constructor(given: NodeOptions) {
    const options: NodeOptions = {
      ...given,
      store: checkedLogStore(given.store, given.platform),
      transport: checkedTransport(given.transport, given.platform, (error) => {
        if (this.#closePromise === null) this.#stopWithError(error);
        else given.platform.logger.error(error.message, { code: error.code });
      }),
    };
    this.#options = options;
    this.#storedClusters = new StoredClusters(options.store, options.platform.hasher);
    const { clock, random } = options.platform;
    this.#spaceReclaimer = new SpaceReclaimer(clock, () =>
      [...this.#runtimes].flatMap((runtime) => runtime.options.checkpoints?.store ?? []),
    );
    const everyMs = options.markEveryMs ?? GENERATION_INTERVAL_MS;
    if (!(everyMs > 0 && everyMs < Number.POSITIVE_INFINITY)) {
      const text = `markEveryMs must be a number of milliseconds above 0, not ${everyMs}`;
      throw new SmaltiError('BAD_OPTION', text, { details: { option: 'markEveryMs' } });
    }
    const fail = (error: SmaltiError): void => this.#stopWithError(error);
    this.#rollbackDetector = new RollbackDetector(options.store.record, { clock, random, everyMs, fail });
    this.boot = options.boot ?? (toHex(options.platform.random.bytes(8)) as BootNonce);
    this.failed = new Promise((resolve) => {
      this.#resolveFailed = resolve;
    });
    options.store.onFault((error) => this.#stopWithError(error));
  }

  get id(): PeerId {
    return this.#options.store.identity.node;
  }

  get incarnation(): Incarnation {
    return this.#options.store.identity.incarnation;
  }

  ownerOf(join: GroupNames): CheckpointOwner {
    return {
      node: this.id,
      incarnation: this.incarnation,
      group: this.#chooseStoredGroupId(this.#deriveGroupIds(join)),
    };
  }

  #deriveGroupIds(join: GroupNames): GroupId[] {
    return deriveCandidateGroupIds(join, this.#options.network, this.#options.platform.hasher);
  }

  /**
   * Returns the first of the candidate group ids for which the store has a log. If there is no such log,
   * returns the first candidate.
   */
  #chooseStoredGroupId(groups: readonly GroupId[]): GroupId {
    return groups.find((id) => this.#options.store.groups.includes(id)) ?? (groups[0] as GroupId);
  }

  join<Command, Query, Result>(
    join: JoinOptions<Command, Query, Result>,
  ): Promise<Group<Command, Query, Result>> {
    return this.joinGroup(join, null);
  }

  protected async joinGroup<Command, Query, Result>(
    join: JoinOptions<Command, Query, Result>,
    opener: CheckpointOpener | null,
  ): Promise<Group<Command, Query, Result>> {
    if (this.#fault !== null) throw this.#fault;
    if (this.#closePromise !== null) throw nodeClosedError();
    checkMachineDescriptor(join.machine.descriptor);
    checkVersions(join.machine);
    const machine = CheckedMachine.of(join.machine);
    machine.checkMethods();
    checkService(machine, join.preparer !== undefined);
    checkStrategies(join.sync);
    if (join.checkpoints !== undefined) checkCheckpointPlugins(machine, join.checkpoints);
    else if (opener === null) checkStrategiesWithoutCheckpoints(join.sync, machine);
    if (join.backup !== undefined)
      checkBackup(join.backup, join.checkpoints !== undefined || opener !== null);
    const groups = this.#deriveGroupIds(join);
    const slot = this.#chooseStoredGroupId(groups);
    const known = groups.map((id) => this.#groups.get(id)).find((group) => group !== undefined);
    if (known !== undefined) return known as Promise<Group<Command, Query, Result>>;
    const opening = this.#inTurn(groups, (endTurn) =>
      this.#openGroup(join, machine, groups, slot, opener, endTurn).catch(async (error: unknown) => {
        await opener?.abandon();
        throw error;
      }),
    );
    this.#trackOperation(slot, opening);
    this.#groups.set(slot, opening);
    // A join that ends during its load frees the slot before it rejects, so a later join may have taken it.
    opening.catch(() => this.#groups.get(slot) === opening && this.#groups.delete(slot));
    return opening;
  }

  /**
   * Calls `open` once the earlier joins and closes of `groups` have ended, and no other join has the turn.
   * The turn lasts until `open` calls `endTurn`, or settles.
   */
  async #inTurn<T>(groups: readonly GroupId[], open: (endTurn: () => void) => Promise<T>): Promise<T> {
    const earlier = groups.flatMap((id) => this.#lastOperations.get(id) ?? []);
    if (/* mark: join-awaits-own-close */ earlier.length > 0) await Promise.all(earlier);
    const previousTurn = this.#lastTurn;
    let endTurn = (): void => {};
    this.#lastTurn = new Promise((resolve) => {
      endTurn = resolve;
    });
    await previousTurn;
    return await open(endTurn).finally(endTurn);
  }

  #trackOperation(slot: GroupId, operation: Promise<unknown>): void {
    // The value is dropped, or a closed group and its state would stay in memory.
    const ended = Promise.allSettled([this.#lastOperations.get(slot), operation]).then(() => {});
    this.#lastOperations.set(slot, ended);
  }

  async #openGroup<C, Q, R>(
    join: JoinOptions<C, Q, R>,
    machine: CheckedMachine<C, Q, R>,
    groups: GroupId[],
    slot: GroupId,
    opener: CheckpointOpener | null,
    endTurn: () => void,
  ): Promise<Group<C, Q, R>> {
    const { network, platform, store, transport } = this.#options;
    const bootstrap = join.bootstrap ?? false;
    const named = parsePeers(join.peers ?? {});
    if (bootstrap && named.size === 0) named.set(this.id, transport.address);
    const { preference = 'normal', policy = autopilot() } = join;
    const hasUnsetPeers = bootstrap && 'peers' in join && join.peers == null;
    const hooks = checkedHooks(
      { ...join, policy, ...(hasUnsetPeers && { checkBootstrap: refuseUnsetPeers }) },
      platform.logger,
    );
    const contacts = parseJoinAddresses(join);
    const { discovery = null, autoInit = false, voters = null, ephemeral = false } = join;
    checkDiscovery(join);
    checkSignal(join.signal);
    if (voters !== null) checkVoterCount(voters);
    if (bootstrap && !named.has(this.id)) {
      const text = `peers lists ${[...named.keys()].join(', ')}, but must also list this node, ${this.id}, to bootstrap`;
      throw new SmaltiError('BAD_OPTION', text, { details: { option: 'peers' } });
    }
    const cluster = parseClusterId(join.cluster);
    const timing = resolveTiming(join.timing);
    const actionDrainTimeoutMs = resolveActionDrainMs('actionDrainTimeoutMs', join.actionDrainTimeoutMs);
    const leaseMs = resolveLeaseMs(join.reads, timing);
    const limits = resolveLimits(join.limits, transport.maxMessageBytes);
    refuseOtherMachine(join, slot, this.#rollbackDetector.groupIdInputs);
    const isNew = !store.groups.includes(slot);
    if (isNew) await this.#checkOtherLogs(join, slot);
    const opened = opener === null ? join.checkpoints : await opener.open(this.ownerOf(join));
    const given = opened && {
      ...opened,
      store: this.#spaceReclaimer.watch(checkedSnapshotStore(opened.store, platform)),
    };
    const paging = resolvePaging(given, machine, platform.hasher);
    const checkpoints = given === undefined ? null : resolveCheckpointOptions(given, store, paging);
    machine.views = paging?.views ?? null;
    diagnosticsOf(machine.inner)?.warnTo(platform.logger);
    if (checkpoints?.compactsLog === false) platform.logger.warn(NO_COMPACTION_WARNING);
    // Record the signatures only if the group id was derived from them. An id given by the `group` option
    // proves nothing about the signatures.
    const { group: _, ...derivedOnly } = join;
    const signatures = { machine: join.machine.signature, strategies: groupIdSignatures(join) };
    if (this.#deriveGroupIds(derivedOnly).includes(slot))
      this.#rollbackDetector.storeGroupIdInputs(slot, signatures);
    this.#firstGenerationStored ??= new Promise((resolve) => this.#rollbackDetector.begin(resolve));
    const log = await awaitCallback<GroupLog>((done) => store.openGroup(slot, done));
    let restored: Restored;
    let backup: BackupWriter | undefined;
    try {
      checkOpenedLog(log, store);
      // An earlier start may have created this empty log, and then stopped because of another log in the
      // store. So check the other logs again.
      if (!isNew && log.last.index === 0) await this.#storedClusters.scan((id) => this.#groups.has(id));
      // The peers of a restored node cannot replay a log that begins at a checkpoint.
      const awaitsPeers = join.restored !== undefined && [...named.keys()].some((id) => id !== this.id);
      if ((join.namedBy !== undefined || awaitsPeers) && log.base.index > 0)
        requireCheckpointStrategy(join.sync);
      this.#storedClusters.read(slot, log);
      /* mark: load-ends-turn */ endTurn();
      restored = await this.#restore(log, checkpoints, machine);
      await this.#firstGenerationStored;
      // A refusal must precede any vote or entry, after which the previous release may not run this log
      // again.
      if (join.backup !== undefined)
        backup = await join.backup.open(platform, this.#clusterOf(log, restored), preference !== 'observer');
      if (this.#fault !== null) throw this.#fault;
    } catch (error) {
      if (backup !== undefined) await backup.close();
      paging?.views.close();
      await awaitCallback((done) => log.close(done)).catch(() => {});
      throw error;
    }
    let isJoined = false;
    const runtime = new GroupRuntime({
      network,
      identity: store.identity,
      boot: this.boot,
      platform,
      transport,
      log,
      rollbackDetector: this.#rollbackDetector,
      machine,
      // After a failed join the machine stays with the caller, who may try again.
      closeMachine: () => (isJoined ? machine.close(platform) : undefined),
      ...hooks,
      ...(backup && {
        closeBackup: () => backup.close(),
        checkBootstrap: (signal) => backup.checkBootstrap(signal).then(() => hooks.checkBootstrap?.(signal)),
      }),
      sync: join.sync,
      keys: acceptedKeys(join.keys),
      groups,
      configuredPeers: named,
      bootstrap,
      restored: join.restored,
      leadsAloneAtOnce:
        join.leadAloneAtOnce === true &&
        contacts.length === 0 &&
        [...named.keys()].every((id) => id === this.id),
      leasesAreOrphaned: join.leasesAreOrphaned === true,
      bootstrapDelayMs: bootstrapDelayMs(store, transport),
      joinAddresses: contacts,
      mayJoin: contacts.length > 0 || discovery !== null || ephemeral,
      discovery,
      autoInit,
      voters,
      ephemeral,
      actionDrainTimeoutMs,
      acceptsReplayedState: join.acceptReplayedState === true,
      ticket: join.ticket,
      preference,
      hasLogOfCluster: (other) => this.#storedClusters.holds(other, slot),
      cluster,
      timing,
      leaseMs,
      limits,
      checkpoints,
      onDiskFull: () => this.#spaceReclaimer.onDiskFull(),
      onFault: (error) => this.#stopWithError(error),
    });
    const facade = new GroupFacade<C, Q, R>(runtime, platform.clock, (closing) => {
      this.#groups.delete(slot);
      this.#runtimes.delete(runtime);
      runtime.generations.end();
      this.#storedClusters.closed(slot);
      this.#trackOperation(slot, closing);
    });
    this.#runtimes.add(runtime);
    this.#storedClusters.opened(slot, () => runtime.cluster);
    checkpoints?.store.onFault?.((error) => runtime.fail(error));
    try {
      runtime.start(restored);
      if (restored.type === 'deferred')
        await /* mark: join-awaits-state */ this.#awaitLoad(runtime, join.signal);
      // The replica begins after one more read of the log, and until then a weak read would find no state.
      else if (restored.type !== 'log') await runtime.loadEnded;
    } catch (error) {
      await facade.close();
      throw error;
    }
    isJoined = true;
    if (checkpoints !== null) backup?.start(facade as AnyGroup, checkpoints.store);
    platform.meter.joined?.(facade);
    return facade;
  }

  /**
   * Waits until a group with a deferred load has a state, or has been removed or stopped.
   * @throws the error of the load, or SmaltiError `ABORTED` or `GROUP_CLOSED`.
   */
  async #awaitLoad(runtime: GroupRuntime, signal: AbortSignal | undefined): Promise<void> {
    const unlisten = onAbort([/* mark: signal-ends-load */ signal, this.#closeController.signal], () =>
      runtime.endLoadWait(signal?.aborted ? abortedError() : nodeClosedError()),
    );
    const failure = await runtime.loadEnded;
    unlisten();
    if (failure === null) return;
    runtime.shutdown.abandon();
    throw failure;
  }

  /**
   * Reads the store's other logs before a new one is created.
   * @throws SmaltiError `STORAGE_FOREIGN`.
   */
  async #checkOtherLogs(join: GroupNames, slot: GroupId): Promise<void> {
    await this.#storedClusters.scan((id) => this.#groups.has(id));
    const other = refuseLogUnderOtherId(join, slot, {
      closed: this.#storedClusters.initialized.filter((id) => !this.#groups.has(id)),
      groupIdInputs: this.#rollbackDetector.groupIdInputs,
      derive: (names) => this.#deriveGroupIds(names),
    });
    if (other === null || this.#hasWarnedOfOtherLog) return;
    this.#hasWarnedOfOtherLog = true;
    this.#options.platform.logger.warn(
      `creating an empty log for group ${slot}, although the store holds group ${other}. If they are meant to be the same group, ` +
        'restore its key, state machine signature and sync strategies',
    );
  }

  /** Returns the cluster of a stored log, or null if the log is empty. */
  #clusterOf(log: GroupLog, restored: Restored): ClusterId | null {
    if (log.last.index === 0) return null;
    const { platform } = this.#options;
    return (genesisEntryOf(restored) ?? findGenesisEntryInLog({ log, platform })).genesis.cluster;
  }

  /** Loads the state from which a joined group starts. */
  async #restore(
    log: GroupLog,
    checkpoints: ResolvedCheckpointOptions | null,
    machine: AnyStateMachine,
  ): Promise<Restored> {
    if (checkpoints === null || !isSnapshotStateMachine(machine)) return { type: 'log' };
    const { platform } = this.#options;
    const note = (text: string): void => platform.logger.warn(text);
    const { genesisFrames } = this.#rollbackDetector;
    const self = this.#options.store.identity.node;
    const deps = {
      ...platform,
      self,
      store: checkpoints.store,
      log,
      machine,
      genesisFrames,
      note,
      views: checkpoints.paging?.views,
    };
    return awaitCallback<Restored>((done) => restore(deps, done));
  }

  /** A fatal error in one group stops the whole node, because all groups share its store and identity. */
  #stopWithError(error: SmaltiError): void {
    if (this.#fault !== null || this.#closePromise !== null) return;
    this.#fault = error;
    this.#rollbackDetector.stop();
    for (const runtime of this.#runtimes) runtime.fail(error);
    this.#resolveFailed(error);
  }

  close(): Promise<void> {
    this.#closePromise ??= this.#close();
    this.#closeController.abort();
    return this.#closePromise;
  }

  /**
   * Closes everything even if a step fails: a store left open would keep the directory locked for the next
   * node.
   */
  async #close(): Promise<void> {
    const { store, transport, platform } = this.#options;
    const failures: unknown[] = [];
    const end = async (close: () => Promise<void>): Promise<void> => {
      await close().catch((error: unknown) => failures.push(error));
    };
    const groups = await Promise.allSettled(this.#groups.values());
    for (const group of groups) if (group.status === 'fulfilled') await end(() => group.value.close());
    // A group that is closing, or whose join is failing, is no longer listed, but it may still use the
    // directory.
    await Promise.all(this.#lastOperations.values());
    await end(() => transport.close());
    if (this.#fault === null) {
      const slowWrite = warnOfSlowClose(`record.replace of ${store.descriptor.name}`, platform);
      await new Promise<void>((resolve) => this.#rollbackDetector.close(resolve));
      slowWrite.cancel();
    }
    await end(
      () =>
        new Promise<void>((resolve, reject) => {
          store.close((error) => (error === null || this.#fault !== null ? resolve() : reject(error)));
        }),
    );
    if (failures.length > 0) throw failures[0];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

function nodeClosedError(): SmaltiError {
  return new SmaltiError('GROUP_CLOSED', 'the node was closed');
}
