import {
  type Cursor,
  type Index,
  invariant,
  isSnapshotStateMachine,
  type MemberKey,
  type SmaltiError,
  type SnapshotStore,
} from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import { diagnosticsOf } from '@smalti/core-internal';
import type { CheckpointReport } from '@smalti/wire/internal';
import { AncestryKeeper } from '../ancestry/ancestry-keeper.ts';
import { Retry } from '../async/retry.ts';
import type { GenesisEntry } from '../bootstrap/bootstrap.ts';
import { captureMachine, captureState } from '../checkpoints/capture.ts';
import { Checkpointer } from '../checkpoints/checkpointer.ts';
import { Installer } from '../checkpoints/installer.ts';
import { type CheckpointMetadata, openInitialState } from '../checkpoints/load.ts';
import { ReplayLag } from '../checkpoints/replay-lag.ts';
import { DeferredLoad } from '../checkpoints/start/deferred-load.ts';
import { checkpointOf, type Restored, type StartState } from '../checkpoints/start/restore.ts';
import { Driver, type DriverEvent } from '../driver/driver.ts';
import type { Effect } from '../engine/io.ts';
import type { Message } from '../engine/messages.ts';
import type { LeaderIdentity } from '../engine/state/core.ts';
import { awaitVotersMs, progressSampleMs } from '../engine/timing.ts';
import { Activator } from '../machine/activator.ts';
import { Applier } from '../machine/applier.ts';
import { CommandSkipper } from '../machine/command-skipper.ts';
import { recordInitialItems } from '../machine/machine-calls.ts';
import { SkipsInLog } from '../machine/skips-in-log.ts';
import { Ticker } from '../machine/ticker.ts';
import { VersionRaiser } from '../machine/version-raiser.ts';
import { VersionSwitch } from '../machine/version-switch.ts';
import { CrowdingWatch } from '../members/crowding-watch.ts';
import { MemberReports } from '../members/member-reports.ts';
import { MemberStalls } from '../members/member-stalls.ts';
import { CommitWatch } from '../status/commit-watch.ts';
import { StallDetector } from '../status/stall-detector.ts';
import { ClockWatch } from './clock-watch.ts';
import type { GroupComponents, ReplicaComponents } from './components.ts';
import { ReplayGuard } from './replay-guard.ts';
import { ReplicaWork } from './replica-work.ts';

/**
 * The share of the heartbeat interval for which a leader delays a new commit index, in order to piggyback it
 * on entries.
 */
const COMMIT_DELAY_SHARE = 1 / 20;

/** The interval at which possibly lost messages are repeated, in heartbeats. */
const RESEND_HEARTBEATS = 4;

/** The log holds this many characters of a host's name. */
const MAX_HOST_LENGTH = 64;

/**
 * The components of a node that belongs to a cluster: the engine with its driver, and the components that
 * apply committed entries.
 */
export class Replica implements ReplicaComponents {
  readonly genesisEntry: GenesisEntry;
  readonly driver: Driver;
  readonly applier: Applier;
  readonly ancestry: AncestryKeeper;
  readonly checkpoints: Checkpointer | null;
  readonly installer: Installer | null;
  readonly skips: CommandSkipper;
  readonly activator: Activator;
  readonly versionSwitch: VersionSwitch;
  readonly work: ReplicaWork;
  readonly stallDetector: StallDetector;
  readonly commitWatch: CommitWatch;
  readonly stalls: MemberStalls;
  readonly crowding: CrowdingWatch;
  readonly #group: GroupComponents;
  readonly #skipsInLog: SkipsInLog;
  /** Null for a hand-written machine. */
  readonly #replayGuard: ReplayGuard | null;
  readonly #reports: MemberReports;
  readonly #versionRaiser: VersionRaiser;
  readonly #ticker: Ticker;
  /** Null unless this node pages, and can install checkpoints. */
  readonly #replayLag: ReplayLag | null;
  readonly #clockWatch: ClockWatch;
  /** Retries failed sends and proposals. */
  readonly #retry: Retry;
  /** Null unless this node is starting, and has no state yet. */
  #deferredLoad: DeferredLoad | null = null;
  /** A commit index that the applier has not been given yet, or null. */
  #deferredCommit: Index | null = null;

  constructor(group: GroupComponents, genesisEntry: GenesisEntry, restored: Restored, lastStamp: number) {
    const { machine, timing } = group.options;
    const repeatMs = RESEND_HEARTBEATS * timing.heartbeatMs;
    this.#group = group;
    this.genesisEntry = genesisEntry;
    const identity = createLeaderIdentity(group);
    this.driver = this.#makeDriver(lastStamp, identity);
    this.#skipsInLog = new SkipsInLog(this.driver);
    const digest = diagnosticsOf(machine.inner)?.digest;
    this.#replayGuard =
      digest === undefined
        ? null
        : new ReplayGuard(group, digest, genesisEntry.genesis.cluster, this.#skipsInLog);
    this.applier = this.#makeApplier();
    this.#reports = new MemberReports(group, repeatMs);
    this.checkpoints = this.#makeCheckpointer(restored);
    this.#ticker = new Ticker(machine, group, (cause) => this.applier.fail(cause), this.applier.version);
    this.installer = this.#makeInstaller();
    this.#retry = new Retry(group.platform.clock, repeatMs, () => group.wake());
    this.ancestry = this.#makeAncestryKeeper(identity);
    this.#versionRaiser = new VersionRaiser(group, this.applier.version, this.#reports, this.#retry);
    this.activator = this.#makeActivator(restored);
    this.versionSwitch = this.#makeVersionSwitch();
    this.skips = new CommandSkipper(this.#skipsInLog, group, this.applier, this.#reports, (what) => {
      const { entry, by, reason } = what;
      group.note('warn', `the command in entry ${entry.index} is skipped, as requested on ${by}: ${reason}`);
      group.events.emit({ type: 'skip', ...what });
    });
    this.#clockWatch = new ClockWatch((level, text) => group.note(level, text));
    const { driver, applier, checkpoints } = this;
    const views = group.options.checkpoints?.paging?.views;
    this.#replayLag = this.#makeReplayLag();
    this.work = new ReplicaWork({
      driver,
      applier,
      checkpoints,
      views,
      isLoading: () => group.health.isLoading,
      replayLag: this.#replayLag,
      skipsInLog: this.#skipsInLog,
    });
    this.stallDetector = new StallDetector(group.platform.clock, progressSampleMs(timing), this.work, () =>
      this.#onProgressSampled(),
    );
    this.commitWatch = new CommitWatch(driver, progressSampleMs(timing), (text) => group.note('warn', text));
    this.stalls = new MemberStalls(group, driver, timing);
    this.crowding = new CrowdingWatch(group, timing);
  }

  #onProgressSampled(): void {
    const { memory, self } = this.#group;
    this.stalls.onOwnVerdict(/* mark: own-stall */ this.stallDetector.stall);
    this.commitWatch.sample();
    // The snapshot of a stuck checkpoint may be what fills the memory, and a full voter makes the whole group
    // refuse writes.
    if (this.stallDetector.checkpointWaitsFor !== null && memory.isAtLimit(self))
      this.checkpoints?.freeMemory();
  }

  #makeDriver(lastStamp: number, identity: LeaderIdentity): Driver {
    const { options, self, platform, limits, bonds, wire, ownCluster } = this.#group;
    const { log, timing, leaseMs, preference } = options;
    const engine = {
      ...timing,
      ...limits,
      self,
      framer: this.genesisEntry.framer,
      seed: Math.floor(platform.random.next() * 0x1_0000_0000),
      reluctant: preference === 'reluctant',
      leaseMs,
      commitDelayMs: timing.commitDelayMs ?? timing.heartbeatMs * COMMIT_DELAY_SHARE,
      awaitVotersMs: awaitVotersMs(timing),
      logsTimeJumps: options.machine.timeJumped !== undefined,
      clockUse: () => this.ancestry.clockUse,
      logHasEpochs: () => this.ancestry.logHasEpochs,
      identity,
      leasesAreOrphaned: options.leasesAreOrphaned === true,
      isAlone: ownCluster.isBootstrappedAlone,
      trustsLog: options.leadsAloneAtOnce === true && options.rollbackDetector.isLogTrusted(log.group),
    };
    return new Driver(engine, log, lastStamp, platform.clock, {
      emit: (event) => this.#onDriverEvent(event),
      send: (to, message) => wire.sendMessage(to, message),
      keepaliveOf: (peer) => bonds.get(peer)?.pulse ?? null,
      calendar: () => this.ancestry,
      onDiskFull: options.onDiskFull,
      fail: (error) => this.#group.fail(error),
      wake: () => this.#group.wake(),
    });
  }

  #makeAncestryKeeper(identity: LeaderIdentity): AncestryKeeper {
    const group = this.#group;
    return new AncestryKeeper({
      context: group,
      cluster: this.genesisEntry.genesis.cluster,
      identity,
      machine: group.options.machine,
      needsDates: () => group.needsDates,
      isLoading: () => group.health.isLoading,
      driver: this.driver,
      applier: this.applier,
      ticker: this.#ticker,
      skipsInLog: this.#skipsInLog,
      retry: this.#retry,
    });
  }

  #makeActivator(restored: Restored): Activator {
    const group = this.#group;
    const atStart = checkpointOf(restored)?.root.activation ?? this.genesisEntry.genesis.activation ?? 0;
    return new Activator({
      context: group,
      committed: () => Math.max(atStart, this.applier.activation),
      hasState: () => !group.health.isLoading,
      invitees: () => group.ownCluster.invitees,
      skipsInLog: this.#skipsInLog,
      bonds: group.bonds,
      reports: this.#reports,
      retry: this.#retry,
    });
  }

  #makeVersionSwitch(): VersionSwitch {
    const group = this.#group;
    return new VersionSwitch({
      context: group,
      version: this.applier.version,
      raiser: this.#versionRaiser,
      reports: this.#reports,
      presences: group.presences,
      bonds: group.bonds,
      retry: this.#retry,
      isOnline: () => group.nodeState.online,
      reportWaitMs: group.options.timing.electionMaxMs,
    });
  }

  #makeApplier(): Applier {
    const group = this.#group;
    const { machine, log, network, checkpoints } = group.options;
    const replayCheck = this.#replayGuard?.check;
    const mayHold = checkpoints?.paging != null || replayCheck?.isChecking === true;
    return new Applier({
      machine,
      log,
      framer: this.genesisEntry.framer,
      names: { group: this.genesisEntry.genesis.group, network },
      commands: group.commands,
      watches: group.watches,
      skipsInLog: this.#skipsInLog,
      platform: group.platform,
      driver: this.driver,
      onSyncEntryApplied: (payload, at) => group.sync?.onSyncEntryApplied(payload, at),
      ...(mayHold && { mayApply: () => this.#mayApply() }),
      onEntryApplied: (entry) => {
        this.ancestry.inLog.onEntryApplied(entry);
        replayCheck?.onEntryApplied(entry);
        this.checkpoints?.onEntryApplied(entry);
      },
      onInstalled: (at, time) => {
        this.ancestry.inLog.onInstalled(at, time);
        replayCheck?.onInstalled(at);
      },
      applied: (at) => {
        if (!machine.isDamaged) replayCheck?.onApplied(at);
        group.staleness.applied(at.index);
        group.reads.applied(at.index);
        this.#updatePosition('applied', at);
        this.#ticker.schedulePoll();
      },
      failed: (cause, at) => this.#onMachineFailed(cause, at),
      fault: (error) => group.fail(error),
    });
  }

  #mayApply(): boolean {
    if (this.#replayGuard?.holdsApplying) return false;
    return this.#replayLag?.holdsApplying !== true && (this.checkpoints?.pager?.mayApply() ?? true);
  }

  #makeReplayLag(): ReplayLag | null {
    const group = this.#group;
    const { driver, applier, checkpoints } = this;
    const { sync, machine, timing } = group.options;
    if (checkpoints?.pager == null || !sync.some(({ installs }) => installs === true)) return null;
    return new ReplayLag({
      context: group,
      driver,
      applier,
      skipsInLog: this.#skipsInLog,
      pager: checkpoints.pager,
      checkMs: progressSampleMs(timing),
      hasOwnDatabase: machine.needsPaging,
      isOnline: () => group.nodeState.online,
      isQuarantined: () => checkpoints.isQuarantined,
      isStuck: () =>
        driver.isDiskFull || checkpoints.writer.waitsForSpace || this.stallDetector.stall !== null,
      hasSyncFailed: () => group.sync?.status().failure != null,
      syncProgress: () => this.work.syncProgress,
    });
  }

  #makeCheckpointer(restored: Restored): Checkpointer | null {
    const group = this.#group;
    const { checkpoints: options, machine, log } = group.options;
    if (options === null || !isSnapshotStateMachine(machine)) return null;
    const { genesisEntry, applier } = this;
    const { hasher } = group.platform;
    const state = () => ({
      machine,
      version: applier.version.current,
      activation: applier.activation,
      sessions: applier.sessions,
      genesisEntry,
      log,
      hasher,
    });
    return new Checkpointer({
      context: group,
      options,
      log,
      driver: this.driver,
      skipsInLog: this.#skipsInLog,
      reports: this.#reports,
      start: restored.type === 'checkpoint' ? restored.loaded : null,
      draftTable: () => this.ancestry.draftTable(),
      machineReport: () => this.#machineReport(),
      isMemoryShort: () => group.memory.awaitsCheckpoint,
      capture: (marker, entry) => captureState(state(), marker, entry),
      paged: {
        machine,
        applier,
        isOnline: () => group.nodeState.online,
        boundsReplay: options.scalesWithState.bytes,
        capture: () =>
          captureMachine(
            state(),
            this.checkpoints?.formatChoice.privateFormat ?? options.format,
            applier.at,
            this.driver.groupTime,
          ),
      },
      repair: {
        repairLocally: (done) => this.installer?.repairLocally(done),
        isBusy: () => this.installer?.isBusy === true,
        hasPeers: () => group.bonds.byId.length > 0,
        sync: () => group.sync?.status() ?? null,
      },
      isCaughtUp: () => group.nodeState.online && this.driver.syncSession === null,
      safeToPrune: () => group.sync?.safeToPrune() ?? null,
      describeSyncLimit: () => group.sync?.compactionLimit ?? null,
      quarantine: (why) => group.shutdown.quarantine(why),
      emit: (what) => {
        if (what.stage === 'diverged') this.#replayGuard?.check.onDiverged();
        group.events.emit({ type: 'checkpoint', ...what });
      },
    });
  }

  #makeInstaller(): Installer | null {
    const group = this.#group;
    const { checkpoints, machine } = group.options;
    if (checkpoints === null || !isSnapshotStateMachine(machine)) return null;
    return new Installer({
      ...group.platform,
      machine,
      store: this.#countReads(checkpoints.store),
      deferredLoad: () => this.#deferredLoad,
      views: checkpoints.paging?.views,
      isRepair: () => this.checkpoints?.isQuarantined === true,
      findSkips: (index, done) => this.#findSkips(index, done),
      note: (text) => group.note('warn', text),
      genesisEntry: this.genesisEntry,
      driver: this.driver,
      applier: this.applier,
      refusal: (anchor) => this.checkpoints?.refuseInstall(anchor) ?? null,
      installed: (loaded) => {
        this.checkpoints?.installed(loaded.root === null ? null : loaded);
        group.health.tooOldForCheckpoint = null;
        this.#replayLag?.onInstalled();
        this.#endLoading();
        // The installed checkpoint may cover the entries of pending commands, so resend them.
        group.leaderLost();
        group.retryHeldCalls();
      },
      tooOld: (error) => {
        if (group.health.tooOld === null) group.platform.logger.error(error.message, { code: error.code });
        group.health.tooOldForCheckpoint = error;
      },
      fault: (error) => group.fail(error),
    });
  }

  /** Returns a store whose reads count as the progress of a load. */
  #countReads(store: SnapshotStore): SnapshotStore {
    const get: SnapshotStore['get'] = (name, done) =>
      store.get(name, (error, bytes) => {
        if (bytes != null) this.work.syncAdvanced();
        done(error, bytes);
      });
    return { ...store, get };
  }

  #findSkips(index: Index, done: (error: Error | null) => void): void {
    const { platform, options } = this.#group;
    this.#skipsInLog.searchBack({ ...platform, log: options.log }, index, done);
  }

  /**
   * Handles a driver event. It arrives during an engine step, so anything that may need another step waits
   * for the end of the event loop turn.
   */
  #onDriverEvent(event: DriverEvent): void {
    const group = this.#group;
    const { scheduler } = group.platform;
    switch (event.type) {
      case 'commit':
        this.#onCommitted(event.index);
        return;
      case 'written':
        this.#skipsInLog.written(event.entries);
        return;
      case 'end':
        this.#updatePosition('log', event.at);
        return;
      case 'read-ready':
        group.reads.ready(event.id, event.index);
        return;
      case 'read-failed':
        group.reads.failed(event.id);
        group.retry.schedule();
        return;
      case 'role':
        this.#onRoleChanged(event);
        this.#ticker.schedulePoll();
        return;
      case 'configuration':
        scheduler.endOfTurn(() => {
          group.membership.onConfiguration(event);
          group.ownCluster.onConfiguration();
        });
        return;
      case 'removed':
        scheduler.endOfTurn(() => group.shutdown.leave(event.at));
        return;
      case 'sure':
        scheduler.endOfTurn(() => group.generations.caughtUp());
        return;
      case 'note':
        group.note(event.level, event.text);
        return;
      default:
        group.sync?.queueSessionEvent(event);
    }
  }

  #onRoleChanged({ role, term, leader }: Extract<Effect, { type: 'role' }>): void {
    const group = this.#group;
    group.nodeState.setRole(role, term);
    if (role !== 'leader') group.backlog.reset();
    if (group.nodeState.setLeader(leader, term)) group.leaderLost();
    group.sync?.onRoleChanged();
    group.platform.scheduler.endOfTurn(() => {
      if (!group.health.isEnded) group.membership.onRoleChanged(term);
    });
    group.retryHeldCalls();
  }

  #updatePosition(position: 'log' | 'committed' | 'applied', to: Cursor): void {
    this.#group.nodeState.setPosition(position, to);
    this.#group.wake();
  }

  #onCommitted(index: Index): void {
    this.#reportCommitted(index);
    this.skips.committed(index);
    const { driver } = this;
    if (driver.leads || driver.last.index <= driver.durable) {
      this.applier.advance(index);
      return;
    }
    // An append carries new entries together with the commit index of earlier ones. The leader waits for the
    // new entries to reach this node's disk, so start that write first, and apply while it is in flight.
    this.#deferredCommit = index;
    this.#group.wake();
  }

  /** Applies the committed entries that waited for this event loop turn's disk write to start. */
  applyDeferred(): void {
    const index = this.#deferredCommit;
    this.#deferredCommit = null;
    if (index !== null) this.applier.advance(index);
  }

  #reportCommitted(index: Index): void {
    const term = this.driver.termAt(index);
    const known = this.#group.nodeState.position('committed').index;
    if (term !== undefined && index > known) this.#updatePosition('committed', { index, term });
  }

  #onMachineFailed(cause: unknown, at: Cursor): void {
    this.#ticker.stop();
    this.#group.shutdown.machineFailed(cause, at);
  }

  /** Returns the fields of this node's report to the leader that describe the state machine. */
  #machineReport(): Pick<CheckpointReport, 'machine' | 'failed'> {
    const { version, failure } = this.applier;
    return { machine: version.supported.newest, failed: failure?.command ?? null };
  }

  /**
   * Proposes the tick that must precede the waiting commands. Returns false if they must wait, because a new
   * leader cannot tell yet.
   */
  tickBeforeCommands(): boolean {
    // If the state machine is stopped or paused, waiting for it would block every write.
    return this.applier.stopped || this.applier.paused || this.#ticker.tickBeforeCommands();
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    const { clock } = this.#group.platform;
    const { isLoading } = this.#group.health;
    // The calendar offset is a part of the state.
    if (!isLoading) this.#clockWatch.check(clock.now(), () => this.driver.clock);
    this.#versionRaiser.poll();
    this.ancestry.poll();
    // A node without a state keeps its checkpoints and its log. It sends no report, so that the leader raises
    // neither the machine version nor the checkpoint format.
    if (this.checkpoints !== null) {
      if (!(/* mark: loading-sends-no-report */ isLoading)) this.checkpoints.poll();
    } else {
      const report = { cut: null, format: 0, wanted: 0 as Index, ...this.#machineReport() };
      if (this.#reports.sendIfDue(clock.now(), report) < Number.POSITIVE_INFINITY) this.#retry.schedule();
    }
    this.#replayLag?.poll(clock.now());
    this.#group.presences.setActivation(/* mark: stored-activation */ this.activator.stored);
    this.versionSwitch.poll();
    this.stallDetector.poll();
    this.stalls.poll();
    this.crowding.poll();
  }

  versionBlockers(): readonly MemberKey[] {
    return this.#versionRaiser.blockers();
  }

  bonded(peer: MemberKey): void {
    this.#reports.bonded(peer);
    this.stalls.update(peer);
  }

  unbonded(peer: MemberKey): void {
    this.#reports.unbonded(peer);
    this.checkpoints?.unbonded(peer);
    this.stalls.update(peer);
  }

  receiveReport(from: MemberKey, report: CheckpointReport): void {
    this.#reports.received(from, report);
  }

  /** Starts a strong read that was requested on this node. */
  read(id: number): void {
    this.#ticker.read(() => this.driver.step({ type: 'read', id }));
  }

  receive(from: MemberKey, message: Message, bonded: () => boolean): void {
    const step = (): void => this.driver.step({ type: 'message', from, message });
    // Drop ReadIndex requests while a skip entry is uncommitted. The follower times out and asks again.
    if (message.type === 'read-index' && this.skips.holdsReads) return;
    if (message.type !== 'read-index') step();
    // A state that cannot be read does not show whether a tick is due.
    else this.#ticker.read(() => bonded() && !this.#group.options.machine.isDamaged && step());
  }

  /**
   * Installs the restored state and searches the log for skip entries. It then applies the entries that are
   * known to be committed. Called once, after the other components have been connected to this replica.
   */
  begin(restored: Restored): void {
    const { options, platform, bonds } = this.#group;
    if (options.log.base.index === 0) recordInitialItems(options.machine, platform.logger);
    for (const [peer] of bonds.entries()) this.stalls.update(peer);
    if (restored.type !== 'log') this.applier.pause();
    const start = checkpointOf(restored)?.anchor.at;
    // Everything in the checkpoint is committed, even if the log's commit index is lower.
    if (start !== undefined) this.#updatePosition('committed', start);
    if (restored.type === 'checkpoint' && this.applier.install(restored.loaded)) this.applier.resume();
    if (restored.type === 'log') this.#installInitialState();
    if (restored.type === 'needs-state') this.checkpoints?.onStateMissing(restored.anchor, restored.why);
    // Publish the stored commit index now, because the search for skip entries may take a while.
    this.#reportCommitted(this.driver.commit);
    const searchesAfter = restored.type === 'deferred' ? restored.metadata.anchor.at : this.applier.at;
    this.#skipsInLog.search({ ...platform, log: options.log }, searchesAfter.index, (error) => {
      if (error !== null) this.#group.fail(error);
      else if (this.driver.commit > 0) this.#onCommitted(this.driver.commit);
    });
    if (restored.type === 'deferred' && !this.#group.health.isEnded)
      this.#beginDeferredLoad(restored.metadata);
  }

  #beginDeferredLoad({ bytes }: CheckpointMetadata): void {
    const group = this.#group;
    const { installer } = this;
    const { machine, checkpoints, log, timing, identity, rollbackDetector, onLoadProgress } = group.options;
    invariant(
      checkpoints !== null && installer !== null && isSnapshotStateMachine(machine),
      'the node has a checkpoint',
    );
    group.updateSuspension();
    this.stalls.announceOwnState();
    this.#deferredLoad = new DeferredLoad({
      ...group.platform,
      machine,
      log,
      timing,
      bytes,
      self: identity.node,
      store: this.#countReads(checkpoints.store),
      genesisFrames: rollbackDetector.genesisFrames,
      driver: this.driver,
      fetch: {
        sync: () => group.sync?.summary() ?? null,
        progressCount: () => this.work.syncProgress,
        isInstalling: () => installer.isBusy,
        stopEarlyLoad: () => installer.stopEarlyLoad(),
      },
      findSkips: (index, done) => this.#findSkips(index, done),
      note: (text) => group.note('warn', text),
      onProgress: (progress) => onLoadProgress?.(progress),
      loaded: (state) => this.#onOwnStateLoaded(state),
      failed: (error) => group.endLoadWait(error),
    });
    this.#deferredLoad.begin();
  }

  #onOwnStateLoaded(state: StartState): void {
    if (state.type === 'needs-state') this.checkpoints?.onStateMissing(state.anchor, state.why);
    else {
      if (state.type === 'checkpoint') this.applier.install(state.loaded);
      this.checkpoints?.installed(state.type === 'checkpoint' ? state.loaded : null);
    }
    this.#endLoading();
    if (state.type !== 'needs-state') this.applier.resume();
  }

  #endLoading(): void {
    if (this.#deferredLoad === null) return;
    const group = this.#group;
    this.#deferredLoad.close();
    this.#deferredLoad = null;
    group.health.setLoading(false);
    this.stalls.announceOwnState();
    group.updateSuspension();
    group.onStateLoaded();
  }

  #installInitialState(): void {
    const { machine, checkpoints } = this.#group.options;
    if (checkpoints?.paging == null || !isSnapshotStateMachine(machine)) return;
    try {
      this.applier.install(openInitialState({ machine, views: checkpoints.paging.views }));
    } catch (error) {
      this.applier.fail(error);
    }
  }

  close(why: SmaltiError): void {
    this.#replayGuard?.check.close();
    this.skips.close(why);
    this.ancestry.close(why);
    this.installer?.close();
    this.#deferredLoad?.close();
    this.#replayLag?.close();
    this.#retry.close();
    this.stallDetector.close();
    this.stalls.close();
    this.crowding.close();
    this.driver.close();
    this.applier.stop();
    this.#ticker.close();
  }
}

function createLeaderIdentity({ platform, self }: GroupComponents): LeaderIdentity {
  // Listings print the name, so it keeps only printable ASCII characters.
  const host = (platform.host || memberId(self)).replace(/[^ -~]/g, '?').slice(0, MAX_HOST_LENGTH);
  return { host, randomBytes: (length) => /* mark: term-is-random */ platform.random.bytes(length) };
}
