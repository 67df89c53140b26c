import { keyOf, membersOf } from '@smalti/core/internal';
import type { GroupStatus } from '@smalti/raft';
import { checkLinearizability } from '@smalti/simulator';
import { findFault } from '../faults/catalogue.ts';
import { INVARIANTS } from '../invariants/catalogue.ts';
import { setLimits } from '../limits/adjustable.ts';
import { DEFERRED_LOAD_LIMITS } from '../limits/catalogue.ts';
import type { CheckerFactory, SettledNode } from '../observe/checker.ts';
import type { Violation } from '../observe/oracle.ts';
import { findWorkload } from '../workloads/catalogue.ts';
import { Clients } from '../workloads/clients.ts';
import { dropUnseenWrites, kvHistoryModel } from '../workloads/kv-history.ts';
import { repeatWorkload } from '../workloads/workload.ts';
import { heal } from '../world/heal.ts';
import type { Member } from '../world/member.ts';
import { TIMING } from '../world/settings.ts';
import { World } from '../world/world.ts';
import { Operator } from './operator.ts';
import type { Plan, PlannedFault } from './plan.ts';
import { SyncSessionChecker } from './sync-session-checker.ts';

/** The statistics of a run. */
export interface Counts extends Readonly<World['oracle']['checkpoints']['counts']> {
  readonly virtualMs: number;
  readonly events: number;
  readonly elections: number;
  readonly sessions: number;
  readonly sessionEntries: number;
  readonly truncations: number;
  readonly crashes: number;
  readonly calls: number;
  readonly acknowledged: number;
  readonly refused: number;
  readonly unknown: number;
  /** Membership changes: configuration entries, the workload's requests, and the requests that succeeded. */
  readonly configurations: number;
  readonly changesAsked: number;
  readonly changesMade: number;
  /** `upgraded` is 1 if nodes were upgraded. `raised` is 1 if the new state machine version became active. */
  readonly upgraded: number;
  readonly raised: number;
  /**
   * `poisoned` is 1 if the run had poison commands. The next three fields count state machine failures,
   * skipped commands and refused skips.
   */
  readonly poisoned: number;
  readonly failures: number;
  readonly skipped: number;
  readonly refusedSkips: number;
  /** Duplicate commands that arrived after their client session had expired. */
  readonly lateDuplicates: number;
  /** Messages rejected because their lane was full. */
  readonly laneOverflows: number;
  readonly faults: Readonly<Record<string, number>>;
}

/** A finished run. */
export interface Outcome {
  readonly plan: Plan;
  readonly violation: Violation | null;
  readonly counts: Counts;
  readonly timeline: readonly { readonly at: number; readonly what: string }[];
  /** A digest of all events. Equal plans have equal digests on every machine. */
  readonly digest: string;
}

const READY_TIMEOUT_MS = 30_000;
/** The time for in-flight work to drain once all nodes have caught up. */
const DRAIN_MS = 500;
const POLL_INTERVAL_MS = 100;
/**
 * The queued bytes that an idle link may have, because heartbeats and their responses may be queued at any
 * time.
 */
const MAX_IDLE_QUEUE_BYTES = 4_096;
/** The limit on events per run, which is many times more than any run needs. */
const MAX_EVENTS = 5_000_000;
/** Ten election timeouts. */
const LIVENESS_TIMEOUT_MS = 10 * TIMING.electionMaxMs;
/** The time allowed for a catch-up by the slowest sync strategy. */
const ASYNC_FETCH_TIMEOUT_MS = 60_000;
/** The time allowed for an idle group to convert its checkpoint, with the longest pause between steps. */
const CONVERSION_TIMEOUT_MS = 90_000;
/**
 * How long a healthy group runs with its last old members, and how long a run then waits for the crashes in
 * the conversion.
 */
const MIXED_GROUP_MS = 1_500;
const CONVERSION_CRASHES_MS = 8_000;
/**
 * The time allowed for the operator to resolve state machine failures, and how long a poison command may
 * still be in flight.
 */
const OPERATOR_TIMEOUT_MS = 40_000;
const POISON_IN_FLIGHT_MS = 3_000;
/**
 * The simulation lets pending promises settle after this many events, and after every event while a process
 * starts.
 */
const SETTLE_EVERY_EVENTS = 32;
/**
 * The search budget for one key's history. Few searches need even a tenth of the budget, and a search that
 * gives up reports no violation.
 */
const LINEARIZABILITY_STEPS = 20_000_000;

/**
 * Runs a plan, from bootstrap until the cluster is quiescent after the last fault.
 *
 * @param invariants the invariants to check at every step. Default: all.
 */
export async function runPlan(
  plan: Plan,
  invariants: readonly CheckerFactory[] = INVARIANTS,
): Promise<Outcome> {
  // Errors are ordinary results here, hundreds of thousands of them, and their stack traces are not needed.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    const { limits, loads } = plan.settings;
    setLimits({ ...limits, ...(loads && DEFERRED_LOAD_LIMITS) });
    return await new Run(plan, invariants).run();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
    setLimits({});
  }
}

/** Returns true if the node knows that it was removed. */
function isRemoved({ trouble }: GroupStatus): boolean {
  return trouble?.includes('removed') === true;
}

/** Formats a state so that equal states give equal strings, regardless of order. */
function formatState(values: readonly [string, string][]): string {
  return JSON.stringify(values.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

class Run {
  readonly #plan: Plan;
  readonly #world: World;
  readonly #clients: Clients;
  readonly #syncChecker: SyncSessionChecker;
  readonly #operator: Operator;
  readonly #faultCounts: Record<string, number> = {};
  /** The undo functions of the active faults. */
  readonly #pendingUndos = new Set<() => void>();
  /** When the cluster became ready. Nothing is injected before then. */
  #readyAt = 0;
  /** The final state of all state machines. */
  #finalState = '';

  constructor(plan: Plan, invariants: readonly CheckerFactory[]) {
    this.#plan = plan;
    this.#world = new World(plan.settings, invariants);
    this.#clients = new Clients(this.#world);
    this.#syncChecker = new SyncSessionChecker(this.#world);
    this.#operator = new Operator(this.#world);
  }

  async run(): Promise<Outcome> {
    const { sim, oracle } = this.#world;
    this.#world.begin();
    this.#poll();
    if (await this.#until('a cluster is bootstrapped', READY_TIMEOUT_MS, () => this.#isReady())) {
      this.#readyAt = sim.now;
      if (this.#plan.settings.poison !== undefined) this.#operator.begin();
      for (const name of this.#plan.workloads) repeatWorkload(this.#clients, findWorkload(name));
      for (const fault of this.#plan.faults) sim.schedule(fault.at, fault.fault, () => this.#inject(fault));
      await this.#stepUntil(() => sim.now >= this.#readyAt + this.#plan.lengthMs);
      await this.#crashDuringConversion();
      await this.#healAndConverge();
    }
    this.#runFinalChecks();
    // Do not recover from a node with a damaged disk. It is unknown which data such a node lacks, and the
    // node may not have noticed the damage.
    const successor = this.#activeMembers.find(
      ({ id }) => !oracle.mirror(id).damaged && !oracle.checkpoints.hasDamage(id),
    );
    await this.#closeAllNodes();
    if (successor !== undefined && this.#plan.settings.succeeds === true)
      await this.#checkDisasterRecovery(successor);
    for (const name of this.#plan.workloads) await findWorkload(name).finish?.(this.#world);
    return this.#buildOutcome();
  }

  /** Closes all nodes at once. No fault is left that could block them. */
  async #closeAllNodes(): Promise<void> {
    const { oracle } = this.#world;
    const closing = oracle.violation === null ? this.#activeMembers : [];
    this.#world.over = true;
    for (const member of closing) {
      const ended = (inOrder: boolean): void => {
        if (!inOrder)
          oracle.violate('liveness', `${member.id} does not close cleanly\n${this.#formatNodes()}`);
      };
      // A node that hands over its vote waits anew for each leader, and the closing leaders succeed each
      // other.
      this.#world.close(member, ended, LIVENESS_TIMEOUT_MS);
    }
    const isOver = (): boolean => closing.every(({ condition }) => condition === 'down');
    await this.#until('every node has closed', LIVENESS_TIMEOUT_MS, isOver);
  }

  /** Recovers a new cluster from one surviving node, and checks that no data is missing. */
  async #checkDisasterRecovery(successor: Member): Promise<void> {
    const { oracle } = this.#world;
    let isOver = oracle.violation !== null;
    if (!isOver)
      this.#world.recoverFrom(successor).then(
        (values) => {
          isOver = true;
          if (formatState(values) !== this.#finalState)
            oracle.violate(
              'a successor cluster has all the data',
              `${successor.id} creates a cluster that holds other values`,
            );
        },
        (error: Error) =>
          oracle.violate(
            'a successor cluster has all the data',
            `${successor.id} bootstraps none: ${error.message}`,
          ),
      );
    await this.#until('a new cluster is created from the surviving data', READY_TIMEOUT_MS, () => isOver);
  }

  /** Steps the simulation until the condition holds or a violation occurs. */
  async #stepUntil(holds: () => boolean): Promise<void> {
    const { sim, oracle } = this.#world;
    for (let i = 0; oracle.violation === null && !holds(); i++) {
      if (!this.#step()) return;
      if (sim.events > MAX_EVENTS) oracle.violate('a run ends', `more than ${MAX_EVENTS} events`);
      if (this.#world.starting > 0 || i % SETTLE_EVERY_EVENTS === 0) await sim.settle();
    }
  }

  /** An exception that escapes an event would crash a real process. */
  #step(): boolean {
    try {
      return this.#world.sim.step();
    } catch (error) {
      const what = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
      this.#world.oracle.violate('nothing is thrown', what);
      return false;
    }
  }

  /** Waits for a condition, and reports a violation on timeout. */
  async #until(what: string, limitMs: number, holds: () => boolean): Promise<boolean> {
    const { sim, oracle } = this.#world;
    const end = sim.now + limitMs;
    let held = false;
    await this.#stepUntil(() => {
      held = holds();
      return held || sim.now > end;
    });
    if (!held && oracle.violation === null)
      oracle.violate('liveness', `not within ${limitMs} ms: ${what}\n${this.#formatNodes()}`);
    return held;
  }

  /**
   * `asyncFetch` makes one round trip for each inner chunk, so the time allowed for the bandwidth does not
   * cover it.
   */
  #waitForAsyncFetches(): Promise<boolean> {
    const { sim } = this.#world;
    let seen = { progress: '', at: sim.now };
    return this.#until('no async fetch is running', ASYNC_FETCH_TIMEOUT_MS, () => {
      const sessions = this.#activeMembers.map(({ live }) => live?.status().sync?.session);
      const fetches = sessions.filter((session) => session?.strategy === 'courier');
      const progress = fetches.map((session) => session?.progress?.bytesDone).join();
      if (progress !== seen.progress) seen = { progress, at: sim.now };
      return fetches.length === 0 || sim.now - seen.at > LIVENESS_TIMEOUT_MS;
    });
  }

  #isReady(): boolean {
    const { members, oracle } = this.#world;
    // A sole voter sends no message that would reveal its commit index.
    const end =
      this.#plan.settings.nodes === 1
        ? (members[0]?.live?.status().committed.index ?? 0)
        : oracle.commitIndex;
    return end > 1 && members.every(({ live, isInitial }) => !isInitial || live?.status().voter === true);
  }

  #poll(): void {
    const { sim } = this.#world;
    this.#world.health.poll();
    for (const member of this.#world.members) {
      const status = member.live?.status();
      this.#syncChecker.poll(member, status?.sync ?? null);
      if (status === undefined) continue;
      if (status.doubt) this.#world.budget.recordLogLoss(member.id);
      else this.#world.budget.recordRecovery(member.id);
      member.removed = isRemoved(status);
      const mayFail =
        this.#world.oracle.skips.explainsFailure(member.id) || this.#world.programs.isDowngraded(member.id);
      // The trouble of a paged node may name only its damage.
      const hasFailed =
        status.trouble?.includes('state machine failed') ||
        (member.paged !== null && status.machineFailure !== null);
      if (hasFailed && !mayFail)
        this.#world.oracle.violate('no machine fails', `${member.id}: ${status.trouble}`);
      this.#world.oracle.statusPolled(member.id, status, this.#world.health, member.readiness?.ready ?? null);
      const { checkpoints, id } = member;
      if (checkpoints !== null) this.#world.oracle.chunksPolled(id, (chunk) => checkpoints.has(chunk));
      // This step comes last, because it may restart the node.
      if (status.trouble?.includes('not counted')) this.#world.rejoinIfRemoved(member);
    }
    sim.schedule(POLL_INTERVAL_MS, 'look', () => this.#poll());
  }

  #inject({ fault, params, forMs }: PlannedFault): void {
    const { sim } = this.#world;
    const undo = findFault(fault).inject(this.#world, params);
    if (undo === null) return;
    this.#faultCounts[fault] = (this.#faultCounts[fault] ?? 0) + 1;
    const target = params.target === 'leader' ? ` (${this.#world.leader?.id})` : '';
    this.#world.note(`${fault} ${JSON.stringify(params)}${target}${forMs > 0 ? ` for ${forMs} ms` : ''}`);
    const end = (): void => {
      if (!this.#pendingUndos.delete(end)) return;
      undo();
      if (forMs > 0) this.#world.note(`end of ${fault}`);
    };
    this.#pendingUndos.add(end);
    if (forMs > 0) sim.schedule(forMs, `end of ${fault}`, end);
  }

  #heal(): void {
    this.#world.note('everything heals');
    for (const end of this.#pendingUndos) end();
    heal(this.#world);
  }

  /**
   * A conversion to checkpoint format 2 needs every member, so it seldom gets far under the planned faults.
   * This phase stops those faults, completes the rolling upgrade, and crashes nodes in the next steps while
   * the workloads go on.
   */
  async #crashDuringConversion(): Promise<void> {
    const { sim, oracle, formatSwitch } = this.#world;
    if (formatSwitch === null || oracle.violation !== null) return;
    if (formatSwitch.isSettled()) return formatSwitch.upgradeAll();
    const runUntil = (limitMs: number, holds: () => boolean): Promise<void> => {
      const end = sim.now + limitMs;
      return this.#stepUntil(() => sim.now > end || holds());
    };
    formatSwitch.restartOldLeader();
    this.#heal();
    if (!(await this.#checkLiveness(sim.now))) return;
    await runUntil(MIXED_GROUP_MS, () => formatSwitch.hasStarted);
    formatSwitch.upgradeAll();
    this.#world.isHealed = false;
    formatSwitch.armCrashes();
    await runUntil(
      CONVERSION_CRASHES_MS,
      () => formatSwitch.pendingCrashes === 0 || formatSwitch.isSettled(),
    );
  }

  /** Stops the faults, then waits for a leader, an accepted write, and equal states on all nodes. */
  async #healAndConverge(): Promise<void> {
    const { sim, oracle } = this.#world;
    if (oracle.violation !== null) return;
    this.#heal();
    const healed = sim.now;
    if (!(await this.#checkLiveness(healed))) return;
    this.#clients.stopped = true;
    const agreed = 'a checkpoint is agreed, and every state is right';
    if (!(await this.#until(agreed, this.#checkpointTimeoutMs, () => this.#hasAgreedCheckpoint(healed))))
      return;
    const bytes = oracle.commitIndex * 200;
    const limitMs = LIVENESS_TIMEOUT_MS + (3 * bytes) / this.#plan.settings.bytesPerMs;
    if (
      !(await this.#until(
        'no call is open',
        this.#clients.timeoutMs + 3_500,
        () => this.#clients.pendingCalls === 0,
      ))
    )
      return;
    if (!(await this.#waitForAsyncFetches())) return;
    const known = 'every member has applied the same entries, and removed nodes were notified';
    if (!(await this.#until(known, limitMs, () => this.#hasConverged()))) return;
    const isConverted = (): boolean => this.#world.formatSwitch?.isSettled() ?? true;
    if (!(await this.#until('the conversion to format 2 ends', CONVERSION_TIMEOUT_MS, isConverted))) return;
    // With all faults healed, the group must reject a second process that runs on a copy of a node's
    // directory. That takes a second member.
    if (this.#plan.settings.nodes > 1)
      for (const member of this.#activeMembers.slice(0, 1)) this.#world.copy(member);
    const alone = (): boolean => this.#world.copies.every(({ over }) => over);
    if (
      !(await this.#until('every copy of a directory that is in use has stopped', LIVENESS_TIMEOUT_MS, alone))
    )
      return;
    const raised = 'the version that every member supports is in force';
    if (!(await this.#until(raised, limitMs, () => this.#isVersionRaised()))) return;
    if (!(await this.#until('every member accepts a write', limitMs, () => this.#allAcceptedWrite(healed))))
      return;
    if (!(await this.#until(known, limitMs, () => this.#hasConverged()))) return;
    if (!(await this.#waitForEmptyQueues())) return;
    for (const key of this.#clients.keys.all) {
      for (const member of this.#activeMembers) this.#clients.read(key, member);
    }
    if (!(await this.#until('the last reads are answered', 5_000, () => this.#clients.pendingCalls === 0)))
      return;
    const isWhole = (): boolean => this.#world.idleGroup?.isVerified !== false;
    if (!(await this.#until('the quiet group answers', LIVENESS_TIMEOUT_MS, isWhole))) return;
    if (!(await this.#until('no node is busy', limitMs, () => this.#isIdle()))) return;
    await this.#checkFinalResources();
  }

  /**
   * Returns true if no checkpoint is being created or fetched and no link has queued data. Data for a node
   * that has moved stays queued until the connection times out.
   */
  #isIdle(): boolean {
    return this.#activeMembers.every(({ live, queuedBytes }) => {
      if (queuedBytes() > MAX_IDLE_QUEUE_BYTES) return false;
      const { checkpoints = null, sync = null } = live?.status() ?? {};
      return checkpoints?.cutting == null && checkpoints?.waiting == null && sync?.session == null;
    });
  }

  /**
   * Checks, after a short delay, that all bounded and leased resources are released and all stored data is
   * readable.
   */
  async #checkFinalResources(): Promise<void> {
    const { sim, oracle } = this.#world;
    const end = sim.now + DRAIN_MS;
    await this.#stepUntil(() => sim.now > end);
    // An automatic membership change may have started another catch-up in the meantime.
    await this.#until('no node is busy after the last reads', LIVENESS_TIMEOUT_MS, () => this.#isIdle());
    if (oracle.hasPaging && !(await this.#waitForPagedNodes())) return;
    let open = 0;
    for (const { id, live, checkpoints, paged } of this.#activeMembers) {
      if (live === null) continue;
      const read: SettledNode['read'] = (chunk, done) => {
        open += 1;
        checkpoints?.get(chunk, (_, bytes) => {
          open -= 1;
          done(bytes);
        });
      };
      const leases = (checkpoints?.leases ?? 0) - (paged === null ? 0 : (checkpoints?.endlessLeases ?? 0));
      oracle.runEnded(id, { status: live.status(), leases, read });
    }
    await this.#until('every chunk is read', READY_TIMEOUT_MS, () => open === 0);
  }

  /**
   * Waits for the repair of any damage that the last reads have found, and until each paged node holds only
   * its view.
   */
  async #waitForPagedNodes(): Promise<boolean> {
    // The strategy `replicaComparison` keeps a snapshot, and so a view, until its next entry.
    const maxViews = this.#world.plugins === null ? 1 : 2;
    const isSettled = ({ live, paged, checkpoints }: Member): boolean =>
      paged === null ||
      (live?.status().checkpoints?.diverged === null && (checkpoints?.endlessLeases ?? 0) <= maxViews);
    return this.#until(
      'every paged node is repaired, and has released its older views',
      this.#checkpointTimeoutMs,
      () => this.#activeMembers.every(isSettled) && this.#isIdle() && this.#hasConverged(),
    );
  }

  /**
   * Checks liveness once state machine failures are resolved. The check is repeated if later commands cause
   * another failure. The operator sees nothing wrong with a node that is down, so the check is also repeated
   * if such a node returns and fails on the same command, within `OPERATOR_TIMEOUT_MS` of the healing.
   */
  async #checkLiveness(healed: number): Promise<boolean> {
    const { sim } = this.#world;
    const { skips } = this.#world.oracle;
    for (;;) {
      if (!(await this.#waitForOperator(healed))) return false;
      const quiet = sim.now;
      const { failures, repeatedFailures } = skips;
      const accepted = (): boolean => this.#clients.acknowledgedAt > quiet + 100;
      const failed = (): boolean =>
        skips.failures > failures ||
        (skips.repeatedFailures > repeatedFailures && sim.now < healed + OPERATOR_TIMEOUT_MS);
      if (!(await this.#until('a write is accepted', LIVENESS_TIMEOUT_MS, () => accepted() || failed())))
        return false;
      if (accepted()) return true;
    }
  }

  async #waitForOperator(healed: number): Promise<boolean> {
    if (this.#plan.settings.poison === undefined) return true;
    this.#operator.actsAtOnce = true;
    this.#clients.sendsPoison = false;
    const { sim } = this.#world;
    const done = (): boolean => sim.now > healed + POISON_IN_FLIGHT_MS && this.#operator.isDone;
    return this.#until('an operator has dealt with the poison commands', OPERATOR_TIMEOUT_MS, done);
  }

  /**
   * The time allowed for agreeing on a checkpoint. An unfinished checkpoint may have to be abandoned first.
   * Then one or two more are created, which may be slow.
   */
  get #checkpointTimeoutMs(): number {
    return 2 * (this.#plan.settings.checkpoints?.abandonMs ?? 0) + LIVENESS_TIMEOUT_MS;
  }

  /**
   * Returns true once a checkpoint newer than `since` is agreed and no node has a corrupt state. Writes
   * continue until then.
   */
  #hasAgreedCheckpoint(since: number): boolean {
    const { checkpoints } = this.#world.oracle;
    if (this.#plan.settings.checkpoints === undefined) return true;
    // Computing a status is expensive, and this runs after every event.
    const { flippedNodes } = checkpoints;
    const isRight = () =>
      flippedNodes.length === 0 || !this.#activeMembers.some(({ id }) => flippedNodes.includes(id));
    if (checkpoints.agreedAt > since && isRight()) return true;
    if (this.#clients.pendingCalls === 0) this.#clients.writeMany(25);
    return false;
  }

  /**
   * A permanently lost member never reports which state machine version it supports, so the active version
   * cannot be raised in that case.
   */
  #isVersionRaised(): boolean {
    const here = new Set(this.#activeMembers.map(({ id }) => this.#world.oracle.mirror(id).key));
    if (
      this.#world.oracle.activeConfigurations.some(({ configuration }) =>
        membersOf(configuration).some((each) => !here.has(keyOf(each))),
      )
    )
      return true;
    const versions = this.#activeMembers.flatMap(({ live }) => live?.status().machineVersion ?? []);
    const known = Math.min(...versions.map(({ newest }) => newest));
    return versions.every(({ inForce }) => inForce >= known);
  }

  /**
   * Returns true once each member has accepted a client's write, whatever happened to its earlier requests.
   */
  #allAcceptedWrite(since: number): boolean {
    const { acknowledgedOn, pendingCalls } = this.#clients;
    const lacking = this.#activeMembers.filter(({ id }) => (acknowledgedOn.get(id) ?? 0) <= since);
    if (pendingCalls === 0) for (const member of lacking) this.#clients.write(undefined, 'set', member);
    return lacking.length === 0 && pendingCalls === 0;
  }

  /** The nodes that must end up as members, or know that they were removed. */
  get #presentNodes(): readonly Member[] {
    return this.#world.members.filter(({ lost, notStarted }) => !lost && !notStarted);
  }

  /** The nodes that must have equal states. */
  get #activeMembers(): readonly Member[] {
    return this.#presentNodes.filter(({ live }) => live !== null && !isRemoved(live.status()));
  }

  /**
   * Returns true if all nodes have applied the same entries and the resulting configuration lists them at
   * their current addresses. Only nodes with untrustworthy disks and nodes that know of their removal may be
   * missing.
   */
  #hasConverged(): boolean {
    const { oracle } = this.#world;
    // A node that never returns may keep an uncommitted configuration in its log.
    const newest = oracle.activeConfigurations.filter((at) => !oracle.isSuperseded(at));
    const configuration = newest.length === 1 ? newest[0]?.configuration : undefined;
    if (configuration === undefined || configuration.outgoing.length > 0) return false;
    const named = new Map(membersOf(configuration).map((each) => [keyOf(each), each.address]));
    const ends = new Set<string>();
    for (const { id, live, address } of this.#presentNodes) {
      const { key } = oracle.mirror(id);
      const status = live?.status();
      if (status === undefined || key === null) return false;
      if (named.has(key) === isRemoved(status)) return false;
      if (!named.has(key)) continue;
      if (named.get(key) !== address) return false;
      ends.add(`${status.applied.index} ${status.log.last}`);
      if (status.applied.index !== status.log.last) return false;
    }
    return ends.size === 1;
  }

  /**
   * A sync provider drops a request that waits too long for its rate limit, so the probe asks again, as a
   * sync session does.
   */
  async #waitForEmptyQueues(): Promise<boolean> {
    const { sim, faultyProviders } = this.#world;
    const probes = () => this.#activeMembers.flatMap(({ id }) => faultyProviders.get(id)?.probe ?? []);
    const attemptMs = LIVENESS_TIMEOUT_MS / 2;
    const retryAt = sim.now + attemptMs;
    for (const probe of probes()) probe.sendRequests();
    await this.#stepUntil(() => this.#areQueuesEmpty() || sim.now > retryAt);
    for (const probe of probes()) if (probe.unanswered.length > 0) probe.sendRequests();
    return this.#until('no resources are held', attemptMs, () => this.#areQueuesEmpty());
  }

  /** Returns true if no queue holds anything and every sync provider has its full capacity. */
  #areQueuesEmpty(): boolean {
    return this.#activeMembers.every(({ id, live }) => {
      const { commands, commandBytes, reads } = live?.status().pending ?? {};
      const isServed = this.#world.faultyProviders.get(id)?.probe.unanswered.length === 0;
      return isServed && commands === 0 && commandBytes === 0 && reads === 0;
    });
  }

  /** Runs the checks that are possible only at the end of a run. */
  #runFinalChecks(): void {
    const { oracle } = this.#world;
    if (oracle.violation !== null) return;
    const [first, ...others] = this.#activeMembers.map(({ id, machine }) => {
      return { id, text: formatState([...(machine?.values ?? [])]) };
    });
    this.#finalState = first?.text ?? '';
    for (const other of others) {
      if (other.text !== first?.text)
        oracle.violate(
          'equal states',
          `${first?.id} and ${other.id} applied the same log, but hold different values`,
        );
    }
    const verdict = checkLinearizability(kvHistoryModel, dropUnseenWrites(this.#clients.history.history()), {
      budget: LINEARIZABILITY_STEPS,
    });
    if (verdict.outcome === 'violation') oracle.violate('linearizable', verdict.lines.join('\n'));
    if (verdict.outcome === 'unknown')
      oracle.violate(
        'linearizable',
        `the checker gave up on ${verdict.keys.join(', ')} after ${verdict.steps} steps`,
      );
  }

  #buildOutcome(): Outcome {
    const { sim, oracle, timeline, crashes } = this.#world;
    const { counts } = this.#clients;
    const { duplicated, reordered } = this.#world.reorderer.counts;
    return {
      plan: this.#plan,
      violation: oracle.violation,
      counts: {
        virtualMs: sim.now - this.#readyAt,
        events: sim.events,
        elections: oracle.leaders.size,
        sessions: this.#syncChecker.sum(({ sessions }) => sessions),
        sessionEntries: this.#syncChecker.sum(({ entries }) => entries),
        truncations: oracle.truncations,
        crashes,
        calls: counts.calls,
        acknowledged: counts.ok,
        refused: counts.refused,
        unknown: counts.unknown,
        configurations: oracle.configurationCount,
        changesAsked: this.#clients.memberChanges.asked,
        changesMade: this.#clients.memberChanges.made,
        ...oracle.checkpoints.counts,
        upgraded: this.#plan.settings.upgrades === undefined ? 0 : 1,
        raised: this.#world.programs.isVersionRaised ? 1 : 0,
        poisoned: this.#plan.settings.poison === undefined ? 0 : 1,
        failures: oracle.skips.failures,
        skipped: oracle.skips.committed.length,
        refusedSkips: this.#operator.counts.refused,
        lateDuplicates: oracle.clientSessions.lateDuplicates,
        laneOverflows: oracle.laneOverflows,
        faults: {
          ...this.#faultCounts,
          ...this.#world.faultEffects,
          ...this.#world.situations,
          'message twice': duplicated,
          'message late': reordered,
        },
      },
      timeline,
      digest: sim.digest,
    };
  }

  #formatNodes(): string {
    return this.#world.members
      .filter(({ notStarted }) => !notStarted)
      .map(({ id, condition, load, group, lost, sim, queuedBytes }) => {
        const status = group?.status();
        const what = status
          ? `${status.role} of term ${status.term}, leader ${status.leader}, log to ${status.log.last}, committed ${status.committed.index}, applied ${status.applied.index}, bonds ${status.bonds.map((bond) => bond.id).join(',')}, ${status.doubt ? 'in doubt' : 'sure'}, ${status.members.map((each) => `${each.id} ${each.role}`).join(' ')}, ${status.trouble ?? 'no trouble'}, ${formatCatchUp(status)}, ${status.pending.commands} commands of ${status.pending.commandBytes} bytes and ${status.pending.reads} reads wait, ${queuedBytes()} bytes queued on its links, still waiting for ${this.#world.faultyProviders.get(id)?.probe.unanswered.join(', ') || 'nothing'}`
          : '';
        return `${id} ${load === null ? condition : 'loading'}${lost ? ' for good' : ''}${sim.process.paused ? ' paused' : ''} ${what}`;
      })
      .join('\n');
  }
}

function formatCatchUp({ sync }: GroupStatus): string {
  const session = sync?.session ?? null;
  if (session === null) return 'does not catch up';
  const { epoch, strategy, since, verified, position, progress } = session;
  const far = `has ${verified.index} of ${position.index}`;
  return `catches up since ${since} ms in session ${epoch} by ${strategy}, ${progress?.phase ?? 'silent'}, ${far}`;
}
