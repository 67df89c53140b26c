import {
  type Cursor,
  type Index,
  isSnapshotStateMachine,
  type MemberKey,
  type SmaltiError,
  type SnapshotStore,
} from '@smalti/core';
import type { CheckpointReport } from '@smalti/wire';
import { Retry } from '../async/retry.ts';
import type { GenesisEntry } from '../bootstrap/bootstrap.ts';
import { captureMachine, captureState } from '../checkpoints/capture.ts';
import { Checkpointer } from '../checkpoints/checkpointer.ts';
import { Installer } from '../checkpoints/installer.ts';
import { initialState } from '../checkpoints/load.ts';
import type { Restored } from '../checkpoints/restore.ts';
import { Driver, type DriverEvent } from '../driver/driver.ts';
import type { Effect } from '../engine/io.ts';
import type { Message } from '../engine/messages.ts';
import { awaitVotersMs, progressSampleMs } from '../engine/timing.ts';
import { Applier } from '../machine/applier.ts';
import { CommandSkipper } from '../machine/command-skipper.ts';
import { recordInitialItems } from '../machine/machine-calls.ts';
import { SkipsInLog } from '../machine/skips-in-log.ts';
import { Ticker } from '../machine/ticker.ts';
import { VersionRaiser } from '../machine/version-raiser.ts';
import { Reports } from '../members/member-reports.ts';
import { MemberStalls } from '../members/member-stalls.ts';
import { StallDetector } from '../status/stall-detector.ts';
import { ClockWatch } from './clock-watch.ts';
import type { GroupComponents, ReplicaComponents } from './components.ts';
import { ReplicaWork } from './replica-work.ts';

/** The share of the heartbeat interval for which a leader delays a new commit index, in order to piggyback it on entries. */
const COMMIT_DELAY = 1 / 20;

/** The interval at which possibly lost messages are repeated, in heartbeats. */
const REPEAT_BEATS = 4;

/** The components of a node that belongs to a cluster: the engine with its driver, and the components that apply committed entries. */
export class Replica implements ReplicaComponents {
  readonly genesisEntry: GenesisEntry;
  readonly driver: Driver;
  readonly applier: Applier;
  readonly checkpoints: Checkpointer | null;
  readonly installer: Installer | null;
  readonly skips: CommandSkipper;
  readonly work: ReplicaWork;
  readonly detector: StallDetector;
  readonly stalls: MemberStalls;
  readonly #group: GroupComponents;
  readonly #skipsInLog: SkipsInLog;
  readonly #reports: Reports;
  readonly #versions: VersionRaiser;
  readonly #ticker: Ticker;
  readonly #clockWatch: ClockWatch;
  /** Retries failed sends and proposals. */
  readonly #again: Retry;
  /** A commit index that the applier has not been given yet, or null. */
  #deferredCommit: Index | null = null;

  constructor(group: GroupComponents, genesisEntry: GenesisEntry, restored: Restored, lastStamp: number) {
    const { machine, timing } = group.options;
    const repeatMs = REPEAT_BEATS * timing.heartbeatMs;
    this.#group = group;
    this.genesisEntry = genesisEntry;
    this.driver = this.#makeDriver(lastStamp);
    this.#skipsInLog = new SkipsInLog(this.driver);
    this.applier = this.#makeApplier();
    this.#reports = new Reports(group, repeatMs);
    this.checkpoints = this.#makeCheckpoints(restored);
    this.#ticker = new Ticker(machine, group, (cause) => this.applier.fail(cause), this.applier.version);
    this.installer = this.#makeInstaller();
    this.#again = new Retry(group.platform.clock, repeatMs, () => group.wake());
    this.#versions = new VersionRaiser(group, this.applier.version, this.#reports, this.#again);
    this.skips = new CommandSkipper(this.#skipsInLog, group, this.applier, this.#reports, (what) => {
      const { entry, by, reason } = what;
      group.note('warn', `the command in entry ${entry.index} is skipped, as requested on ${by}: ${reason}`);
      group.events.emit({ type: 'skip', ...what });
    });
    this.#clockWatch = new ClockWatch((level, text) => group.note(level, text));
    const { driver, applier, checkpoints } = this;
    const views = group.options.checkpoints?.paging?.views;
    this.work = new ReplicaWork({ driver, applier, checkpoints, views, skipsInLog: this.#skipsInLog });
    this.detector = new StallDetector(group.platform.clock, progressSampleMs(timing), this.work, () =>
      this.#sampled(),
    );
    this.stalls = new MemberStalls(group, driver, timing);
  }

  #sampled(): void {
    const { memory, self } = this.#group;
    this.stalls.judged(/* mark: own-stall */ this.detector.stall);
    // The snapshot of a stuck checkpoint may be what fills the memory, and a full voter makes the whole group refuse writes.
    if (this.detector.checkpointWaitsFor !== null && memory.isAtLimit(self)) this.checkpoints?.spare();
  }

  #makeDriver(lastStamp: number): Driver {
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
      commitDelayMs: timing.commitDelayMs ?? timing.heartbeatMs * COMMIT_DELAY,
      awaitVotersMs: awaitVotersMs(timing),
      logsTimeJumps: options.machine.timeJumped !== undefined,
      hasCalendar: options.machine.calendarLead !== undefined,
      leasesAreOrphaned: options.leasesAreOrphaned === true,
      isAlone: ownCluster.isFoundedAlone,
      trustsLog: options.leadsAloneAtOnce === true && options.rollbackDetector.isSure(log.group),
    };
    return new Driver(engine, log, lastStamp, platform.clock, {
      emit: (event) => this.#onDriverEvent(event),
      send: (to, message) => wire.sendMessage(to, message),
      pulseOf: (peer) => bonds.get(peer)?.pulse ?? null,
      calendarLead: () => this.#calendarLead(),
      fail: (error) => this.#group.fail(error),
      wake: () => this.#group.wake(),
    });
  }

  /** The engine asks during a step, which an error must not interrupt. */
  #calendarLead(): number | null {
    try {
      return this.#group.options.machine.calendarLead?.(this.applier.version.now) ?? null;
    } catch (error) {
      this.applier.fail(error);
      return null;
    }
  }

  #makeApplier(): Applier {
    const group = this.#group;
    const { machine, log, network, checkpoints } = group.options;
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
      fed: (payload, at) => group.sync?.fed(payload, at),
      ...(checkpoints?.paging == null ? {} : { mayApply: () => this.checkpoints?.pager?.mayApply() ?? true }),
      passed: (entry) => this.checkpoints?.passed(entry),
      applied: (at) => {
        group.age.applied(at.index);
        group.reads.applied(at.index);
        this.#moved('applied', at);
        this.#ticker.changed();
      },
      failed: (cause, at) => this.#machineFailed(cause, at),
      fault: (error) => group.fail(error),
    });
  }

  #makeCheckpoints(restored: Restored): Checkpointer | null {
    const group = this.#group;
    const { checkpoints: options, machine, log } = group.options;
    if (options === null || !isSnapshotStateMachine(machine)) return null;
    const { genesisEntry, applier } = this;
    const { hasher } = group.platform;
    const state = () => ({
      machine,
      version: applier.version.now,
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
      about: () => this.#about(),
      capture: (marker, entry) => captureState(state(), marker, entry),
      paged: {
        machine,
        applier,
        // With the view's format, the checkpoint can reuse the view's chunks.
        capture: () =>
          captureMachine(
            state(),
            options.paging?.views.format ?? options.format,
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
      safeToPrune: () => group.sync?.safeToPrune() ?? null,
      quarantine: (why) => group.endings.quarantine(why),
      emit: (what) => group.events.emit({ type: 'checkpoint', ...what }),
    });
  }

  #makeInstaller(): Installer | null {
    const group = this.#group;
    const { checkpoints, machine, log } = group.options;
    if (checkpoints === null || !isSnapshotStateMachine(machine)) return null;
    const get: SnapshotStore['get'] = (name, done) =>
      checkpoints.store.get(name, (error, bytes) => {
        if (bytes != null) this.work.syncAdvanced();
        done(error, bytes);
      });
    return new Installer({
      ...group.platform,
      machine,
      store: { ...checkpoints.store, get },
      views: checkpoints.paging?.views,
      isRepair: () => this.checkpoints?.isQuarantined === true,
      findSkips: (index, done) => this.#skipsInLog.searchBack({ ...group.platform, log }, index, done),
      note: (text) => group.note('warn', text),
      genesisEntry: this.genesisEntry,
      driver: this.driver,
      applier: this.applier,
      refusal: (anchor) => this.checkpoints?.refuseInstall(anchor) ?? null,
      installed: (loaded) => {
        this.checkpoints?.installed(loaded.root === null ? null : loaded);
        // The installed checkpoint may cover the entries of pending commands, so resend them.
        group.leaderLost();
        group.release();
      },
      fault: (error) => group.fail(error),
    });
  }

  /**
   * Handles a driver event. It arrives during an engine step, so anything that may need another step waits for the end of the event loop
   * turn.
   */
  #onDriverEvent(event: DriverEvent): void {
    const group = this.#group;
    const { scheduler } = group.platform;
    switch (event.type) {
      case 'commit':
        this.#committed(event.index);
        return;
      case 'written':
        this.#skipsInLog.written(event.entries);
        return;
      case 'end':
        this.#moved('log', event.at);
        return;
      case 'read-ready':
        group.reads.ready(event.id, event.index);
        return;
      case 'read-failed':
        group.reads.failed(event.id);
        group.retry.later();
        return;
      case 'role':
        this.#role(event);
        this.#ticker.changed();
        return;
      case 'configuration':
        scheduler.endOfTurn(() => {
          group.membership.changed(event);
          group.ownCluster.configured();
        });
        return;
      case 'removed':
        scheduler.endOfTurn(() => group.endings.leave(event.at));
        return;
      case 'sure':
        scheduler.endOfTurn(() => group.marks.caughtUp());
        return;
      case 'note':
        group.note(event.level, event.text);
        return;
      default:
        group.sync?.session(event);
    }
  }

  #role({ role, term, leader }: Extract<Effect, { type: 'role' }>): void {
    const group = this.#group;
    group.nodeState.plays(role, term);
    if (role !== 'leader') group.backlog.forget();
    if (group.nodeState.follow(leader, term)) group.leaderLost();
    group.platform.scheduler.endOfTurn(() => {
      if (!group.health.over) group.membership.role(term);
    });
    group.release();
  }

  #moved(position: 'log' | 'committed' | 'applied', to: Cursor): void {
    this.#group.nodeState.moved(position, to);
    this.#group.wake();
  }

  #committed(index: Index): void {
    this.#reportCommitted(index);
    this.skips.committed(index);
    const { driver } = this;
    if (driver.leads || driver.last.index <= driver.durable) {
      this.applier.advance(index);
      return;
    }
    // An append carries new entries together with the commit index of earlier ones. The leader waits for the new entries to reach this
    // node's disk, so start that write first, and apply while it is in flight.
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
    if (term !== undefined && index > known) this.#moved('committed', { index, term });
  }

  #machineFailed(cause: unknown, at: Cursor): void {
    this.#ticker.stop();
    this.#group.endings.machineFailed(cause, at);
  }

  /** Returns the fields of this node's report to the leader that describe the state machine. */
  #about(): Pick<CheckpointReport, 'machine' | 'failed'> {
    const { version, failure } = this.applier;
    return { machine: version.known.newest, failed: failure?.command ?? null };
  }

  /** Proposes the tick that must precede the waiting commands. Returns false if they must wait, because a new leader cannot tell yet. */
  tickBeforeCommands(): boolean {
    // If the state machine is stopped or paused, waiting for it would block every write.
    return this.applier.stopped || this.applier.paused || this.#ticker.tickBeforeCommands();
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    const { clock } = this.#group.platform;
    this.#clockWatch.check(clock.now(), () => this.driver.clock);
    this.#versions.poll();
    if (this.checkpoints !== null) this.checkpoints.poll();
    else {
      const report = { cut: null, format: 0, wanted: 0 as Index, ...this.#about() };
      if (this.#reports.sendIfDue(clock.now(), report) < Number.POSITIVE_INFINITY) this.#again.later();
    }
    this.detector.poll();
    this.stalls.poll();
  }

  versionBlockers(): readonly MemberKey[] {
    return this.#versions.blockers();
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

  reported(from: MemberKey, report: CheckpointReport): void {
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
   * Installs the restored state and searches the log for skip entries. It then applies the entries that are known to be committed.
   * Called once, after the other components have been connected to this replica.
   */
  begin(restored: Restored): void {
    const { options, platform, bonds } = this.#group;
    if (options.log.base.index === 0) recordInitialItems(options.machine, platform.logger);
    for (const [peer] of bonds.entries()) this.stalls.update(peer);
    if (restored.type !== 'log') this.applier.pause();
    if (restored.type === 'checkpoint') {
      // Everything in the checkpoint is committed, even if the log's commit index is lower.
      this.#moved('committed', restored.loaded.anchor.at);
      if (this.applier.install(restored.loaded)) this.applier.resume();
    }
    if (restored.type === 'log') this.#installInitialState();
    if (restored.type === 'needs-state') this.checkpoints?.lacks(restored.anchor, restored.why);
    // Publish the stored commit index now, because the search for skip entries may take a while.
    this.#reportCommitted(this.driver.commit);
    this.#skipsInLog.search({ ...platform, log: options.log }, this.applier.at.index, (error) => {
      if (error !== null) this.#group.fail(error);
      else if (this.driver.commit > 0) this.#committed(this.driver.commit);
    });
  }

  #installInitialState(): void {
    const { machine, checkpoints } = this.#group.options;
    if (checkpoints?.paging == null || !isSnapshotStateMachine(machine)) return;
    try {
      this.applier.install(initialState({ machine, views: checkpoints.paging.views }));
    } catch (error) {
      this.applier.fail(error);
    }
  }

  close(why: SmaltiError): void {
    this.skips.close(why);
    this.installer?.close();
    this.#again.close();
    this.detector.close();
    this.stalls.close();
    this.driver.close();
    this.applier.stop();
    this.#ticker.close();
  }
}
