import type { Anchor, Configuration, Cursor, Entry, Index, MemberKey, Term } from '@smalti/core';
import { unreachable } from '@smalti/core/internal';
import {
  campaign,
  handleStall,
  handleVoteStored,
  handOver,
  loseQuorum,
  postponeCampaign,
  suspend,
} from './elections/election.ts';
import { handleRollback } from './elections/rollback.ts';
import { checkDiskSpeed, checkEventLoop, timeRound, timeWrite } from './elections/slow-leader.ts';
import { checkWatch } from './elections/steady-follower.ts';
import { detectPause, othersStoreBetter, quorumDeadline } from './elections/step-down.ts';
import { beginTransfer, expireTransfer } from './elections/transfer.ts';
import { receive } from './inbox.ts';
import type { Effect, EngineRole, Input, LogMetadata, ProposalPosition } from './io.ts';
import { beginChange, handleConfigurationCommit, notifyRemoved } from './membership/reconfiguration.ts';
import {
  completeWrite,
  discardPendingWrites,
  flushOutbox,
  flushWrites,
  nextStamp,
  stageEntries,
} from './persistence.ts';
import { expireReads, handleRead, replyTimeoutMs, startRound } from './reads/reads.ts';
import { advanceCommit, followCommit } from './replication/commit.ts';
import { acknowledge } from './replication/follower.ts';
import { suspendDelays } from './replication/observers.ts';
import { handleKeepaliveRejection, recordKeepalive } from './replication/quiescence.ts';
import {
  broadcastAppends,
  broadcastCommit,
  broadcastHeartbeats,
  handleLogRead,
  handlePeerBonded,
  handlePeerUnbonded,
  heartbeatOrQuiesce,
  serveObservers,
} from './replication/replication.ts';
import { handleBytesArriving } from './replication/slow-links.ts';
import {
  type Core,
  type EngineOptions,
  emitLogLine,
  isVoteStored,
  newCore,
  type Recovered,
} from './state/core.ts';
import { assertStep } from './state/invariants.ts';
import { quorumValue } from './state/quorum.ts';
import type { StalenessBound } from './state/substates.ts';
import { prune, recordAnchor } from './sync-session/anchors.ts';
import { beginRepair, endRepair, install, installRefusal } from './sync-session/install.ts';
import { appendCommitted, commitInSession, finishSession } from './sync-session/session-requests.ts';
import { dueCalendarOffset } from './time/calendar.ts';
import { clockJumped, groupTime, knowsTime } from './time/group-time.ts';
import {
  absorbDrift,
  clockStepMs,
  mayAnnounceTime,
  noteLastStamp,
  reportAppended,
} from './time/time-jumps.ts';
import { createEngineView, createSessionView, type EngineView, type SessionView } from './view.ts';

/**
 * The consensus rules, without I/O, clocks or promises. Equal options and inputs give equal effects, which
 * the driver executes.
 */
export class Engine {
  readonly #core: Core;
  /** The cached result of `#quorumContactAt`. */
  #quorumContact: { readonly term: Term; readonly configuration: Configuration | null; readonly at: number } =
    {
      term: 0 as Term,
      configuration: null,
      at: 0,
    };

  /** The view, cached until the next step because it is read many times per event loop turn. */
  #view: EngineView | null = null;

  constructor(options: EngineOptions, recovered: Recovered, now: number) {
    this.#core = newCore(options, recovered, now);
  }

  /**
   * Processes one input.
   *
   * @param now monotonic milliseconds, which never decrease.
   * @param wall the wall clock in milliseconds, from which group time is derived.
   * @returns the effects to execute, in order.
   */
  step(now: number, wall: number, input: Input): readonly Effect[] {
    const core = this.#core;
    this.#view = null;
    core.now = now;
    core.wall = wall;
    core.effects = [];
    core.cachedAppend = null;
    const { role, term, leader, vote, commit } = core;
    // Handle expired deadlines before the input, because the process may have been paused. A keepalive is the
    // exception: it arrived earlier, and is merely reported to the engine late.
    if (input.type === 'keepalive') recordKeepalive(core, input.peer, input.at);
    else this.#handleDeadlines();
    this.#handleInput(input);
    handleConfigurationCommit(core);
    acknowledge(core);
    flushWrites(core);
    flushOutbox(core);
    assertStep(core, { term, vote, commit });
    if (role !== core.role || term !== core.term || leader !== core.leader) {
      core.effects.push({ type: 'role', role: core.role, term: core.term, leader: core.leader });
    }
    this.#emitConfiguration();
    return core.effects;
  }

  /** Returns when the next `tick` is due, on the clock of `now`. */
  nextDeadline(): number {
    const core = this.#core;
    if (core.role !== 'leader') {
      const remote = core.reads.remote.values().next().value;
      const replyAt = remote === undefined ? Number.POSITIVE_INFINITY : remote + replyTimeoutMs(core);
      return Math.min(core.electionAt, replyAt, core.slowness.watch?.checkAt ?? Number.POSITIVE_INFINITY);
    }
    const transfer = core.transfer?.until ?? Number.POSITIVE_INFINITY;
    const quorum = quorumDeadline(core, this.#quorumContactAt());
    return Math.min(core.heartbeatAt, core.observersAt, core.commitAt, transfer, quorum);
  }

  get view(): EngineView {
    this.#view ??= createEngineView(this.#core);
    return this.#view;
  }

  get session(): SessionView | null {
    return createSessionView(this.#core);
  }

  /** The newest known bound on staleness, or null. */
  get stalenessBound(): StalenessBound | null {
    return this.#core.freshness.newest;
  }

  /** Entries up to here are on disk. */
  get durable(): Index {
    return this.#core.disk.durable;
  }

  /** The newest term that is known to be on disk, and so may be sent to peers. */
  get durableTerm(): Term {
    return this.#core.disk.term;
  }

  /** True while this node may have lost entries that it acknowledged. */
  get doubt(): boolean {
    return this.#core.doubt;
  }

  // These getters are read in every event loop turn, so they avoid building the whole view.

  get role(): EngineRole {
    return this.#core.role;
  }

  get term(): Term {
    return this.#core.term;
  }

  get leader(): MemberKey | null {
    return this.#core.leader;
  }

  get configuration(): Configuration {
    return this.#core.log.configuration;
  }

  get commit(): Index {
    return this.#core.commit;
  }

  get isDiskFull(): boolean {
    return this.#core.disk.full;
  }

  /** True if this node is catching up, or if its leader has committed more entries. */
  get lacksEntries(): boolean {
    const { session, role, leader, leaderCommit, commit } = this.#core;
    return (
      session?.lacksEntries === true || (role === 'follower' && leader !== null && leaderCommit > commit)
    );
  }

  get base(): Cursor {
    return this.#core.log.base;
  }

  get last(): Cursor {
    return this.#core.log.last;
  }

  /** Returns why the sync session may not install the checkpoint now, or null. */
  mayInstall(sessionNumber: number, anchor: Anchor): string | null {
    return installRefusal(this.#core, sessionNumber, anchor);
  }

  /** Returns group time for the given clock readings. On a follower it is an estimate. */
  groupTime(now: number, wall: number): number {
    return groupTime(this.#core, now, wall);
  }

  /** Returns the calendar offset that this leader must log in place of `leadMs`, or null. */
  dueCalendarOffset(now: number, wall: number, leadMs: number): number | null {
    return dueCalendarOffset(this.#core, now, wall, leadMs);
  }

  /** Returns true if this node leads, and its next proposal would log a step of the clock. */
  hasClockStepped(now: number, wall: number): boolean {
    return this.role === 'leader' && clockStepMs(this.#core, this.groupTime(now, wall), now) > 0;
  }

  /** Returns the fields with which a vote that is sent now dates this node's last entry. */
  reportAppended(now: number): ReturnType<typeof reportAppended> {
    return reportAppended(this.#core, now);
  }

  /** Returns true if {@link groupTime} is based on recent information. */
  knowsTime(now: number): boolean {
    return knowsTime(this.#core, now);
  }

  /**
   * Leader only: returns the group time for a heartbeat that is sent now, or null if the followers must not
   * adopt it.
   */
  timeToAnnounce(now: number, wall: number): number | null {
    return mayAnnounceTime(this.#core, now, wall) ? this.groupTime(now, wall) : null;
  }

  /** Returns the last entry of an earlier term, or null if the log has none, as after a compaction. */
  lastBeforeTerm(term: Term): Cursor | null {
    const { log } = this.#core;
    const found = log.lastWithTermAtMost(log.last.index, (term - 1) as Term);
    return found.term < term ? found : null;
  }

  termAt(index: Index): Term | undefined {
    return this.#core.log.termAt(index);
  }

  /** Returns in-memory entries from `first` on, or null if `first` is not in memory. */
  entriesInMemory(first: Index, last: Index, maxBytes: number): readonly Entry[] | null {
    return this.#core.log.slice(first, last, maxBytes);
  }

  #handleInput(input: Input): void {
    const core = this.#core;
    switch (input.type) {
      case 'tick':
        return;
      case 'turn-end':
        this.#onTurnEnd();
        return;
      case 'message':
        receive(core, input.from, input.message);
        return;
      case 'propose':
        if (core.role !== 'leader' || core.transfer !== null || isStalePosition(core, input.position)) {
          core.effects.push({ type: 'refused' });
          return;
        }
        for (const writer of input.writers ?? []) suspendDelays(core, writer);
        this.#propose(input.drafts, input.position?.stamp);
        return;
      case 'stamp':
        core.effects.push({ type: 'stamp', stamp: this.#reserveStamp() });
        return;
      case 'read':
        handleRead(core, input.id);
        return;
      case 'persisted':
        this.#onWriteDurable(input.seq);
        return;
      case 'disk-full':
        this.#onDiskFull(input.seq, input.shape);
        return;
      case 'space-back':
        if (core.disk.full) emitLogLine(core, 'info', 'the disk has free space again');
        core.disk.full = false;
        return;
      case 'keepalive':
        return;
      case 'objected':
        handleKeepaliveRejection(core, input.peer);
        return;
      case 'arriving':
        handleBytesArriving(core, input.peer);
        return;
      case 'bonded':
        handlePeerBonded(core, input.peer, input.boot, input.hasKeepalives);
        return;
      case 'unbonded':
        handlePeerUnbonded(core, input.peer, input.departed);
        return;
      case 'session-append':
        this.#answerSession(appendCommitted(core, input.sessionNumber, input.entries));
        return;
      case 'session-commit':
        this.#answerSession(commitInSession(core, input.sessionNumber, input.at));
        return;
      case 'session-finish':
        this.#answerSession(finishSession(core, input.sessionNumber, input.at));
        return;
      case 'session-progress':
        postponeCampaign(core, input.sessionNumber, input.isInstalling);
        return;
      case 'session-install': {
        const { sessionNumber, anchor, configuration, stamp } = input;
        this.#answerSession(install(core, sessionNumber, anchor, configuration, stamp));
        return;
      }
      case 'repair':
        this.#answerSession(beginRepair(core, input.anchor));
        return;
      case 'end-repair':
        endRepair(core, input.cancels);
        return;
      case 'anchor':
        recordAnchor(core, input.anchor);
        return;
      case 'prune':
        prune(core, input.through);
        return;
      case 'log-read':
        handleLogRead(core, input.ticket, input.entries);
        return;
      case 'step-down':
        if (input.lasting) core.reluctant = true;
        core.declinesLeadership ||= input.lasting;
        if (core.role !== 'follower') handOver(core, input.reason);
        return;
      case 'rolled-back':
        handleRollback(core, input.reporter, input.term);
        return;
      case 'suspend':
        suspend(core, input.reason);
        return;
      case 'stall':
        handleStall(core, input.member, input.stalled);
        return;
      case 'recovered':
        core.reluctant = core.options.reluctant ?? false;
        core.declinesLeadership = false;
        return;
      case 'change':
        core.effects.push({
          type: 'change-answer',
          answer: beginChange(core, input.changes, input.force, input.asOf),
        });
        return;
      case 'transfer':
        core.effects.push({ type: 'transfer-answer', refusal: beginTransfer(core, input.to) });
        return;
      default:
        unreachable(input);
    }
  }

  #answerSession(refusal: string | null): void {
    this.#core.effects.push({ type: 'session-answer', refusal });
  }

  /**
   * Returns the timestamp for a proposal that is about to be computed. If group time has jumped, the tick
   * entry that records the jump is appended now, ahead of the proposal.
   */
  #reserveStamp(): number | null {
    const core = this.#core;
    if (core.role !== 'leader' || core.transfer !== null) return null;
    const { index } = core.log.last;
    const stamp = nextStamp(core);
    noteLastStamp(core, stamp);
    if (core.log.last.index > index) broadcastAppends(core);
    return stamp;
  }

  #propose(drafts: Extract<Input, { type: 'propose' }>['drafts'], reserved?: number): void {
    const core = this.#core;
    const { stampCeiling } = core;
    const stamp = reserved ?? nextStamp(core);
    const first = (core.log.last.index + 1) as Index;
    const entries = core.options.framer.seal(drafts, first, core.term, stamp);
    stageEntries(core, entries);
    // The commands were sent before the timestamp was reserved, so the time that has passed since then is not
    // a jump.
    if (reserved !== undefined) core.stampCeiling = stampCeiling;
    timeWrite(core);
    core.effects.push({ type: 'proposed', entries });
    // The appends carry the commit index.
    core.commitAt = Number.POSITIVE_INFINITY;
    broadcastAppends(core);
  }

  #onWriteDurable(seq: number): void {
    const core = this.#core;
    const wasVoteStored = isVoteStored(core);
    if (!completeWrite(core, seq)) return;
    if (!wasVoteStored && isVoteStored(core)) handleVoteStored(core);
    if (core.role === 'leader') advanceCommit(core);
    else followCommit(core);
    if (core.role === 'leader') checkDiskSpeed(core);
  }

  #onDiskFull(seq: number, shape: LogMetadata): void {
    const core = this.#core;
    const led = core.role === 'leader';
    if (!discardPendingWrites(core, seq, shape)) return;
    if (led || core.role !== 'follower') handOver(core, 'the disk is full');
  }

  /** Emits an effect when the newest configuration changes, and another when it is committed. */
  #emitConfiguration(): void {
    const core = this.#core;
    const { configuration, configurationIndex: index } = core.log;
    const committed = index <= core.commit;
    if (core.emittedConfiguration.index === index && core.emittedConfiguration.committed === committed)
      return;
    core.emittedConfiguration = { index, committed };
    core.effects.push({ type: 'configuration', configuration, index, committed });
  }

  #onTurnEnd(): void {
    const core = this.#core;
    if (core.role !== 'leader') return;
    if (core.now >= core.observersAt) serveObservers(core);
    if (startRound(core)) broadcastHeartbeats(core);
    else broadcastCommit(core);
  }

  #handleDeadlines(): void {
    const core = this.#core;
    const { now } = core;
    if (core.role !== 'leader') {
      expireReads(core);
      checkWatch(core);
      if (now >= core.electionAt) campaign(core);
      return;
    }
    const jumped = clockJumped(core);
    detectPause(core);
    if (now >= quorumDeadline(core, this.#quorumContactAt())) {
      loseQuorum(core);
    } else if (othersStoreBetter(core)) {
      const pendingMs = Math.round(now - (core.disk.pending[0]?.at ?? now));
      handOver(core, `its disk has not completed a write for ${pendingMs} ms`);
    } else if (now >= core.heartbeatAt) {
      const lateMs = now - core.heartbeatAt;
      checkEventLoop(core, lateMs);
      absorbDrift(core);
      expireTransfer(core);
      const { round } = core;
      heartbeatOrQuiesce(core);
      if (core.round > round) timeRound(core, lateMs);
      notifyRemoved(core);
    } else {
      // After a clock jump, fetch the peers' clocks right away.
      if (jumped) broadcastHeartbeats(core);
      expireTransfer(core);
      if (now >= core.observersAt) serveObservers(core);
      if (now >= core.commitAt) broadcastCommit(core);
    }
  }

  /**
   * Returns a lower bound on the latest time at which this leader had heard from a quorum. The value only
   * grows within one term and configuration, so it is recomputed only when the cached value is old enough to
   * fail the quorum check.
   */
  #quorumContactAt(): number {
    const core = this.#core;
    const { term } = core;
    const { configuration } = core.log;
    const known = this.#quorumContact;
    const holds = known.term === term && known.configuration === configuration;
    if (holds && core.now < known.at + core.options.electionMinMs) return known.at;
    const at = computeQuorumContactAt(core);
    this.#quorumContact = { term, configuration, at };
    return at;
  }
}

function computeQuorumContactAt(core: Core): number {
  const { self } = core.options;
  return quorumValue(core.log.configuration, (key) =>
    key === self ? core.now : (core.peers.get(key)?.lastContactAt ?? Number.NEGATIVE_INFINITY),
  );
}

function isStalePosition({ log, lastStamp }: Core, position: ProposalPosition | undefined): boolean {
  return position !== undefined && (position.after !== log.last.index || position.stamp < lastStamp);
}
