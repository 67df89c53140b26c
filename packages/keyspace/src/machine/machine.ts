import {
  type ApplyContext,
  invariant,
  RejectCommand,
  type Snapshot,
  type SnapshotStateMachine,
  withoutCopies,
} from '@smalti/core';
import { BASE_VERSION } from '@smalti/core-internal';
import type { Cost } from '../operation/cost.ts';
import { spend, spentBytes } from '../operation/ledger.ts';
import type { AnyOperation } from '../operation/operation.ts';
import { KvStream, type StreamSource, smallResult } from '../operation/reads/stream.ts';
import { error, type KvError, type KvResult, NONE } from '../operation/result.ts';
import { kvResults } from '../operation/result-codec.ts';
import { loggedCalendarOffset, storeCalendarOffset } from '../operation/system/calendar.ts';
import { peekToken } from '../operation/system/token.ts';
import { SINCE } from '../operation/versions.ts';
import { KvCapture } from '../storage/capture.ts';
import { CHANGE_LIMITS, type Changes, RECENT_CHANGE_LIMITS } from '../storage/changes/changes.ts';
import type { ScanPage } from '../storage/scans/scan-order.ts';
import type { KvState } from '../storage/state.ts';
import { type UnneededResults, unneededResults } from '../types/batches/unneeded-results.ts';
import { queueDeadline, tickQueues } from '../types/jobs/queue-ticks.ts';
import { type ReadyJobs, readyJobs } from '../types/jobs/ready-jobs.ts';
import { StoredQueue } from '../types/jobs/stored-queue.ts';
import { extendJobLeases, lastJobLeaseEnd } from '../types/jobs/take.ts';
import { type KeyFilter, listKeys } from '../types/keys/list-keys.ts';
import { storedEventFlags } from '../types/keys/notify.ts';
import { lastMessageIndex } from '../types/keys/publish.ts';
import { extendLeases, lastLeaseEnd } from '../types/locks/leases.ts';
import { type FirstWaiter, firstWaiter } from '../types/locks/waiters.ts';
import { type DueSchedules, dueSchedules } from '../types/schedules/due-index.ts';
import { undeliveredCount } from '../types/streams/delivery.ts';
import { type Agenda, collectAgenda } from './agenda.ts';
import { type AttentionPage, queuesNeedingAttention } from './attention.ts';
import { Budget, type KvLimits, TOO_MUCH_WORK } from './budget.ts';
import { kvCommands, kvQueries } from './codecs.ts';
import { conditionHolds, conditionOn } from './condition.ts';
import { Databases, earlierDeadline, type ReplacedListener } from './databases.ts';
import { EntryBudget } from './entry-budget.ts';
import { type HeldJob, mayFree } from './freeing.ts';
import { KeyWatch } from './key-watch.ts';
import { LiveDatabases } from './live-database.ts';
import { type NotificationSink, Notifier } from './notifier.ts';
import { isQueryOpcode, operationOf } from './operations.ts';
import { needsMemory, needsVersion } from './requirements.ts';
import { cacheSize } from './scripts/cache.ts';
import { MISPLACED_EFFECTS, type ScriptEffects, type ScriptRequest } from './scripts/operations.ts';
import type { PendingScripts, ScriptTarget } from './scripts/script-run.ts';
import { KvSnapshot } from './snapshot.ts';
import { runTransaction } from './transaction.ts';
import type { KvCommand, KvCondition, KvQuery, KvStep } from './types.ts';

/**
 * The newest machine version. Each row of the operation table names the version that introduced it. Version 2
 * added transactions. Version 3 added collections, locks and job queues, which are stored after the strings
 * in a checkpoint. Version 4 added databases 1 to 15, and streams. Version 5 added calendar time and stored
 * schedules. Version 6 added batches, steps and intervals. Versions 1 to 7 are released and frozen, so new
 * operations belong to version 8.
 */
const KV_VERSION = 7;
/**
 * The version that every supported release has. A node sends no command while an older one is active, but
 * applies the entries of all versions.
 */
export const KV_BASE_VERSION = 7;

/*
 * Millions of keys can expire at once, and removing them all in one go would block the event loop for seconds
 * on every node. A command can add one expiry, so each command removes more than one expired key. Ticks
 * remove the rest, and repeat until none are left.
 */
const MAX_EXPIRED_PER_COMMAND = 8;
const MAX_EXPIRED_PER_TICK = 4_096;

/**
 * Leases are extended when group time jumps, but the length of the jump may be greatly overestimated. So an
 * extended lease's remaining time may exceed its remaining time at the last command by at most this much.
 */
const MAX_EXTRA_LEASE_MS = 100;

/**
 * A checkpoint above this multiple of the spare heap is decoded while it loads. A burst of writes can turn
 * all undecoded values into garbage, which a node near its memory limit would take for live data.
 */
const MAX_UNDECODED_PER_SPARE_BYTE = 8;

/** The most spare heap for pending writes, and likewise for overwritten values that were loaded. */
const MAX_WRITE_SPARE_BYTES = 40 * 1024 * 1024;

/** The part of a log entry's context that the machine needs. */
export interface KvContext {
  /** Group time, in milliseconds. */
  readonly time: number;
  /** The entry's position in the log. It defaults to the index after the last entry. */
  readonly at?: { readonly index: number };
  /** The active machine version, which a Raft group passes. It defaults to the newest. */
  readonly version?: number;
  /** The activation that is in force, which a Raft group passes. It defaults to none. */
  readonly activation?: number | undefined;
}

/** Runs a script on a fork (the leader's copy of the machine), and returns its effects. */
type Evaluate = (request: ScriptRequest, target: ScriptTarget) => ScriptEffects;

/**
 * The state machine of the collections and the key-value server. Keys and values are binary-safe, and
 * commands have Redis semantics.
 *
 * `openSmalti` runs it by default. A composed node can pass a new instance to `node.join`, and then has its
 * commands and queries, but no collections or servers. From then on, only the group may apply commands to it.
 */
export class KvMachine implements SnapshotStateMachine<KvCommand, KvQuery, KvResult> {
  readonly descriptor = Object.freeze({
    name: '@smalti/node-cluster',
    version: '0.10.0-dev' as string,
    contract: 'state-machine',
    contractVersion: 1,
  } as const);
  readonly signature = 'smalti/kv/2';
  readonly version = KV_VERSION;
  readonly [BASE_VERSION]: number = KV_BASE_VERSION;
  readonly commands = withoutCopies(kvCommands);
  readonly queries = withoutCopies(kvQueries);
  readonly results = withoutCopies(kvResults);
  readonly freshResults = true;
  /**
   * Called after stored schedules were set, paused or resumed, while the entry is being applied. It must not
   * use the machine.
   */
  onSchedulesSet: (() => void) | null = null;
  readonly #entryBudget = new EntryBudget();
  readonly #databases = new Databases();
  readonly #mainState = this.#databases.main;
  readonly #system = this.#databases.system;
  readonly #liveDatabases = new LiveDatabases(this.#databases, this.#entryBudget);
  readonly #mainDatabase = this.#liveDatabases.at(0);
  /**
   * Costs are computed on the same state, but with a separate `EntryBudget`, so that computing them does not
   * count against the log entry's answer limit.
   */
  readonly #costBudget = new EntryBudget();
  readonly #costDatabases = new LiveDatabases(this.#databases, this.#costBudget);
  #notifier: Notifier | null = null;
  /**
   * The index of the newest entry that was applied before a snapshot was installed. A repair installs an
   * older snapshot, so the entries up to this index are then applied a second time.
   */
  #reappliedThrough = 0;
  #writtenBytes = 0;
  #gainedBytes = 0;
  #appliedWrites = 0;
  #spareHeap = 0;

  /** Group time of the last entry that was applied here, in milliseconds. */
  get time(): number {
    return this.#mainState.time;
  }

  /** The number of keys in all databases. */
  get size(): number {
    return this.#databases.total('size');
  }

  /** The estimated memory of the state, in bytes. It is the same on all replicas. */
  get memory(): number {
    return this.#databases.memory;
  }

  /**
   * The net bytes that this process has added to {@link memory} by installing checkpoints and by commands
   * that are refused while memory is full. All other growth draws on the memory reserve. The count is local,
   * so no result may depend on it.
   */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /**
   * The bytes by which transactions that may free memory have grown the state instead. The count is local,
   * like {@link writtenBytes}.
   */
  get gainedBytes(): number {
    return this.#gainedBytes;
  }

  /**
   * The number of write commands that this process has applied. Each write of a transaction counts, and a
   * script counts once. The count is local, like {@link writtenBytes}.
   * @internal
   */
  get appliedWrites(): number {
    return this.#appliedWrites;
  }

  /**
   * The next fencing token. The id of each job that is put from now on starts with this token or a greater
   * one.
   * @internal
   */
  get nextToken(): number {
    return peekToken(this.#mainDatabase.system);
  }

  /** Returns the size of a job's data; 0 if the lease is no longer the job's. */
  jobBytes({ name, id, token }: HeldJob): number {
    return new StoredQueue(this.#mainDatabase.system, name).findLeased(id, token)?.payload.length ?? 0;
  }

  /** Returns true if the job was put before all other running jobs of its queue. */
  isOldestRunning({ name, id }: HeldJob): boolean {
    return new StoredQueue(this.#mainDatabase.system, name).part('running').content?.at(0)?.[0] === id;
  }

  /**
   * Returns true if the job has recorded steps, and was put before all other running jobs of its queue that
   * have some.
   */
  isOldestWithSteps({ name, id }: HeldJob): boolean {
    const queue = new StoredQueue(this.#mainDatabase.system, name);
    const hasSteps = (job: string): boolean => queue.notesOf(job).steps !== undefined;
    if (!hasSteps(id)) return false;
    for (const [each] of queue.part('running').content?.walk(0) ?? []) if (hasSteps(each)) return each === id;
    return false;
  }

  /**
   * Returns true if a live job of the queue has recorded steps. It examines only the oldest `count` jobs that
   * have notes.
   */
  hasHalfFinishedJob(name: string, count: number): boolean {
    const queue = new StoredQueue(this.#mainDatabase.system, name);
    let left = count;
    for (const [id] of queue.part('notes').content?.walk(0) ?? []) {
      if (left-- === 0) break;
      if (queue.part('dead').text(id) === undefined && queue.notesOf(id).steps !== undefined) return true;
    }
    return false;
  }

  /** Returns the work that a queue has at a group time, by which a node decides how many workers to wake. */
  readyJobs(name: string, time: number): ReadyJobs {
    return readyJobs(this.#mainDatabase.system, name, time);
  }

  /**
   * Returns the process to which a lock's free permit goes; null if no process waits, and `full` if no permit
   * is free.
   */
  firstWaiter(name: string, permits: number): FirstWaiter | 'full' | null {
    return firstWaiter(this.#mainDatabase.system, name, permits);
  }

  /** The bytes that commands have used of their memory allowances so far: see {@link KvLimits}. */
  get spentBytes(): number {
    return spentBytes(this.#mainDatabase);
  }

  /** The number of cached scripts, and the bytes that they count against the cache's size limit. */
  get scriptCache(): { readonly count: number; readonly bytes: number } {
    return cacheSize(this.#mainDatabase);
  }

  /** The number of keys that have an expiry. */
  get expiring(): number {
    return this.#databases.total('expiring');
  }

  /**
   * The databases that hold keys, in ascending order. Each has three counts: all keys, keys that expire, and
   * hashes with expiring fields.
   */
  get keyCounts(): readonly Readonly<Record<'db' | 'size' | 'expiring' | 'expiringHashes', number>>[] {
    const all = this.#databases.numbered.map(([db, { size, expiring, expiringHashes }]) => ({
      db,
      size,
      expiring,
      expiringHashes,
    }));
    return all.filter(({ size }) => size > 0);
  }

  /**
   * The change feed of database 0, which starts on first access. It is local to this node and not part of the
   * replicated state.
   */
  get changes(): Changes {
    return this.changesAt(0);
  }

  /** Returns the change feed of a database. */
  changesAt(db: number): Changes {
    return this.#databases.at(db).follow(() => this.#entryBudget.index, CHANGE_LIMITS);
  }

  /**
   * Starts a change feed with a short history before any watcher exists. The first watcher can then resume
   * from a log position that it got from another process.
   */
  keepRecentChanges(): void {
    this.#mainState.follow(() => this.#entryBudget.index, RECENT_CHANGE_LIMITS);
  }

  /** The change feed of the system database, which holds locks and job queues. */
  get systemChanges(): Changes {
    return this.#system.follow(() => this.#entryBudget.index, CHANGE_LIMITS);
  }

  /** The keyspace notification flags that the group has stored, or null if it has stored none. */
  get eventFlags(): string | null {
    return storedEventFlags(this.#mainDatabase);
  }

  /** The index of the last log entry in which a script or a transaction has published a message, or 0. */
  get lastMessageIndex(): number {
    return lastMessageIndex(this.#mainDatabase);
  }

  /**
   * The index of the last log entry that this machine has applied itself. An installed snapshot does not
   * change it.
   */
  get lastIndex(): number {
    return this.#entryBudget.index;
  }

  /**
   * Returns the number of a stream's entries that are new to a consumer group; null if there is no such
   * group.
   */
  undelivered(key: string, group: string, db = 0): number | null {
    return undeliveredCount(this.#liveDatabases.at(db), key, group);
  }

  /**
   * Sends the keyspace notifications and messages of the entries that are applied from now on to `sink`. Null
   * stops them. The state is unaffected.
   */
  notifyTo(sink: NotificationSink | null): void {
    const notifier = sink === null ? null : new Notifier(this.#liveDatabases, sink);
    this.#notifier = notifier;
    this.#databases.onExpired = notifier === null ? null : (db, key) => notifier.expired(db, key);
  }

  /**
   * Applies a command. Failures are returned as error results, so apart from the case below, this never
   * throws for a command that the codec accepts.
   * @param evaluate runs a Lua script. It is given only when the leader applies the command to a temporary
   *   copy of its state. Without it, a script is not run.
   * @throws RejectCommand if the command is newer than the active machine version.
   */
  apply(command: KvCommand, context: KvContext, evaluate?: Evaluate): KvResult {
    const before = needsMemory(command) ? this.memory : null;
    const result = this.#apply(command, context, evaluate);
    if (before !== null && mayFree(command)) this.#gainedBytes += Math.max(0, this.memory - before);
    else if (before !== null) this.#writtenBytes += this.memory - before;
    this.#flushEvents();
    if (command.op === 'setschedules' || command.op === 'pauseschedule') this.onSchedulesSet?.();
    return result;
  }

  #flushEvents(): void {
    this.#notifier?.flush(this.#entryBudget.index > /* mark: last-repeated-entry */ this.#reappliedThrough);
  }

  #apply(command: KvCommand, context: KvContext, evaluate?: Evaluate): KvResult {
    if (command.op !== 'transaction' && evaluate === undefined)
      return this.#runStep(command, context.time, this.#beginCommand(command, context));
    const scripts = this.#applyInSteps(command, context, evaluate !== undefined);
    let next = scripts.next();
    while (!next.done) next = scripts.next((evaluate as Evaluate)(...next.value));
    return next.value;
  }

  /**
   * Applies a command to a fork, like {@link apply} with `evaluate`, but lets the caller pause at each
   * script.
   */
  applyWithScripts(command: KvCommand, context: KvContext): PendingScripts<KvResult> {
    return this.#applyInSteps(command, context, true);
  }

  *#applyInSteps(command: KvCommand, context: KvContext, runsScripts: boolean): PendingScripts<KvResult> {
    const { time } = context;
    const budget = this.#beginCommand(command, context);
    const run = (step: KvStep): KvResult => this.#runStep(step, time, budget);
    const runScript = (request: ScriptRequest) => this.#runScript(request, time, budget);
    if (command.op !== 'transaction') return command.op === 'eval' ? yield* runScript(command) : run(command);
    this.#advanceTime(time, MAX_EXPIRED_PER_COMMAND);
    const { conditions, steps, whole } = command;
    if (!conditions.every((each) => this.holds(each))) return NONE;
    // A single step needs no rollback, because a step that fails changes nothing.
    const undoable =
      whole && steps.length > 1 ? /* mark: undoable-parts */ [this.#databases, this.#notifier] : [];
    for (const each of undoable) each?.begin();
    const answer = yield* runTransaction(
      command,
      this.#liveDatabases,
      this.#entryBudget,
      run,
      runsScripts ? runScript : null,
    );
    for (const each of undoable) each?.end(answer.results.at(-1)?.kind !== 'error');
    return answer;
  }

  #beginCommand(command: KvCommand, { at, version = KV_VERSION, activation }: KvContext): Budget | null {
    if (version < KV_VERSION && version < needsVersion(command)) {
      const needed = `needs version ${needsVersion(command)} of the state machine`;
      throw new RejectCommand('version', `${command.op} ${needed}`);
    }
    this.#beginEntry(at, version, activation);
    return command.limits === undefined ? null : new Budget(this.#mainDatabase, command.limits);
  }

  /**
   * Every log entry starts here. The machine's items hold neither the version nor the activation, so these
   * must never be left over from an earlier entry.
   */
  #beginEntry(at: KvContext['at'], version: number, activation = 0): void {
    this.#entryBudget.begin(at?.index ?? this.#entryBudget.index + 1);
    this.#entryBudget.version = version;
    this.#entryBudget.activation = activation;
  }

  #runStep(step: KvStep, time: number, budget: Budget | null): KvResult {
    const operation = operationOf(step.op);
    if (!isQueryOpcode(operation.number)) {
      this.#advanceTime(time, MAX_EXPIRED_PER_COMMAND);
      this.#appliedWrites++;
    }
    if (step.op === 'effects') return this.#applyScriptEffects(step, time, budget);
    if (budget === null) return this.#execute(operation, step);
    const cost = this.#charge(budget, step);
    if ('kind' in cost) return cost;
    if (operation.shortens) this.#entryBudget.shortenAnswer(budget.maxAnswerBytes);
    const result = this.#execute(operation, step);
    if (result.kind !== 'error') spend(this.#mainDatabase, cost);
    return result;
  }

  #execute(operation: AnyOperation, step: KvStep): KvResult {
    const database = this.#liveDatabases.at(step.db);
    return this.#notifier === null
      ? operation.run(database, step)
      : this.#notifier.run(operation, database, step);
  }

  *#runScript(request: ScriptRequest, time: number, budget: Budget | null): PendingScripts<KvResult> {
    this.#advanceTime(time, MAX_EXPIRED_PER_COMMAND);
    return this.#finishScript(yield [request, this.#scriptTarget], budget);
  }

  #applyScriptEffects(effects: ScriptEffects, time: number, budget: Budget | null): KvResult {
    if (effects.index !== this.#entryBudget.index || effects.time !== time) return MISPLACED_EFFECTS;
    for (const step of effects.steps) this.#runForScript(step as KvStep);
    return this.#finishScript(effects, budget);
  }

  /**
   * Runs a step of a script. Both the leader's fork and the replicas use this method, and each step gets a
   * fresh budget. So a write that succeeded on the fork has the same effect when it is replayed. Reads,
   * failed writes and no-ops are not logged, so they must not remove expired keys.
   *
   * @param log is given on the fork, and receives the step if replicas must replay it.
   */
  #runForScript(step: KvStep, log?: KvStep[]): KvResult {
    const operation = operationOf(step.op);
    // The effects of a script must hold only steps that every member can decode.
    if (log !== undefined && operation.since > this.#entryBudget.version)
      return inactiveVersionError(operation.since);
    const { writes } = this.#liveDatabases;
    const result = this.#entryBudget.withFreshBudget(() => this.#execute(operation, step));
    if (result.kind === 'error' || isQueryOpcode(operation.number)) return result;
    // Replicas treat a no-op like any write, because earlier releases have logged it, and removed expired
    // keys after it.
    if (log !== undefined && operation.mayBeNoOp && writes === this.#liveDatabases.writes) return result;
    log?.push(step);
    this.#advanceTime(this.time, MAX_EXPIRED_PER_COMMAND);
    return result;
  }

  #finishScript(effects: ScriptEffects, budget: Budget | null): KvResult {
    budget?.draw(effects.grownBytes);
    return operationOf(effects.op).run(this.#mainDatabase, effects);
  }

  get #scriptTarget(): ScriptTarget {
    return {
      machine: this,
      database: this.#mainDatabase,
      run: (step, log) => this.#runForScript(step, log),
      charge: (budget, step) => this.#charge(budget, step),
    };
  }

  #charge(budget: Budget, step: KvStep): Cost | KvError {
    this.#costBudget.begin(this.#entryBudget.index);
    return budget.charge(this.#costDatabases.at(step.db), operationOf(step.op), step);
  }

  /**
   * Estimates the work of a command's steps on the current state, without the commands in flight and the
   * writes of earlier steps. Returns infinity if it exceeds `limits`.
   */
  workOf(command: KvCommand, limits: KvLimits): number {
    const budget = new Budget(this.#mainDatabase, limits);
    let work = 0;
    for (const step of command.op === 'transaction' ? command.steps : [command]) {
      const cost = this.#charge(budget, step);
      if (cost === TOO_MUCH_WORK) return Number.POSITIVE_INFINITY;
      if (!('kind' in cost)) work += cost.work;
    }
    return work;
  }

  /** Advances group time, and removes up to `max` expired keys and fields. */
  #advanceTime(time: number, max: number): void {
    this.#databases.advanceTime(time, max);
  }

  /**
   * Extends the leases of locks and jobs by the length of a jump in group time. Expiries, delays and rate
   * windows are not extended, because they follow the wall clock.
   */
  timeJumped(ms: number, { time, at, version, activation }: KvContext & Pick<ApplyContext, 'version'>): void {
    if (version < SINCE.leaseExtension) return;
    this.#beginEntry(at, version, activation);
    const extraMs = Math.min(ms, time - this.time + MAX_EXTRA_LEASE_MS);
    extendLeases(this.#mainDatabase.system, extraMs);
    extendJobLeases(this.#mainDatabase.system, extraMs);
  }

  /** How far group time is ahead of calendar time, in milliseconds. */
  get leadMs(): number {
    return this.#databases.system.isEmpty ? 0 : (loggedCalendarOffset(this.#mainDatabase) ?? 0);
  }

  calendarLead(version: number): number | null {
    const hasCalendar = /* mark: has-calendar */ version >= SINCE.calendar;
    return hasCalendar ? this.leadMs : null;
  }

  setCalendarLead(ms: number, { at, version, activation }: KvContext & Pick<ApplyContext, 'version'>): void {
    if (version < SINCE.calendar) return;
    this.#beginEntry(at, version, activation);
    storeCalendarOffset(this.#mainDatabase, ms);
  }

  /**
   * Returns the longest time that a lock or job lease had left at the last entry, in milliseconds. It reads
   * every lease.
   */
  longestLeaseMs(): number {
    const { system } = this.#mainDatabase;
    return Math.max(0, lastLeaseEnd(system) - this.time, lastJobLeaseEnd(system) - this.time);
  }

  /**
   * Returns what the state is waiting for at the group time `now`. It reads every lease, queue and schedule.
   */
  agenda(now: number): Agenda {
    return collectAgenda(this.#databases, this.#mainDatabase.system, now, this.leadMs);
  }

  /**
   * Returns the names of up to `max` queues after the name `after` that have dead jobs or are paused. The
   * work is bounded.
   */
  queuesNeedingAttention(after: string | null, max: number): AttentionPage {
    return queuesNeedingAttention(this.#mainDatabase.system, after, max);
  }

  /** Returns up to `max` stored schedules that are due at the calendar time `now`. */
  dueSchedules(now: number, max: number): DueSchedules {
    return dueSchedules(this.#mainDatabase.system, now, max);
  }

  /**
   * Returns a page of the runs of batches whose results no job needs. `after` is the previous page's `next`.
   * The work is bounded.
   */
  unneededResults(after: string | null): UnneededResults {
    return unneededResults(this.#mainDatabase.system, after);
  }

  tick({ time, at, version = KV_VERSION, activation }: KvContext): void {
    this.#beginEntry(at, version, activation);
    this.#advanceTime(time, MAX_EXPIRED_PER_TICK);
    tickQueues(this.#mainDatabase.system);
    this.#flushEvents();
  }

  nextDeadline(version = 1): number | null {
    const { deadline, system } = this.#databases;
    // A leader calls this after every write, and finding that no queue has an alarm takes several lookups.
    return system.isEmpty
      ? deadline
      : earlierDeadline(deadline, queueDeadline(this.#mainDatabase.system, version));
  }

  /** Answers a query from this replica's current state. Failures are returned as error results. */
  query(query: KvQuery): KvResult {
    return this.#entryBudget.withFreshBudget(() =>
      operationOf(query.op).run(this.#liveDatabases.at(query.db), query),
    );
  }

  /**
   * Answers a query with a bounded amount of work. A small result is returned directly. A large one is
   * returned as a stream over the current state, without the size limit of {@link query}; the caller must
   * release the stream.
   *
   * @param defer streams even a small list, for a caller that could not send it yet.
   */
  read(query: KvQuery, defer = false): KvResult | KvStream {
    return this.#entryBudget.withFreshBudget(() => this.#read(query, defer));
  }

  #read(query: KvQuery, defer: boolean): KvResult | KvStream {
    const operation = operationOf(query.op);
    const database = this.#liveDatabases.at(query.db);
    if (operation.list === undefined) return operation.run(database, query);
    const listing = operation.list(database, query);
    if (listing.kind === 'error') return listing;
    const result = defer ? null : smallResult(listing);
    if (result !== null) {
      listing.release?.();
      return result;
    }
    this.#databases.at(query.db).freezeOpenCollections();
    // A listing that must be released has captured the whole database.
    const touches = listing.release === undefined ? operation.touches(query) : 'all';
    return new KvStream(
      listing,
      this.#streamSource(query.db, touches === 'all' ? [] : touches.map(([, key]) => key)),
    );
  }

  /** @param keys is empty for the whole database. */
  #streamSource(db = 0, keys: readonly string[] = []): StreamSource {
    const [key] = keys;
    if (key === undefined || keys.length > 1) return { db, key: null, bytes: this.#databases.at(db).memory };
    return { db, key, bytes: this.#liveDatabases.at(db).memoryOf(key) ?? 0 };
  }

  /**
   * Calls `listener` during each write, so that it can tell how much old data the open streams keep. It must
   * not use the machine.
   */
  reportReplacedTo(listener: ReplacedListener | null): void {
    this.#databases.onReplaced = listener;
  }

  /**
   * Streams the keys that exist now and that `matches` accepts. If `among` is given, only those keys are
   * considered. The caller must release the stream.
   */
  keys(matches: KeyFilter, among?: readonly string[], db = 0): KvStream {
    return new KvStream(
      listKeys(this.#liveDatabases.at(db).capture(), matches, among),
      this.#streamSource(db),
    );
  }

  /** Returns true if the key holds a hash with a field that will expire. */
  hasExpiringFields(key: string, db = 0): boolean {
    return this.#liveDatabases.at(db).read(key, 'hash', (found) => found?.nextExpiry != null) === true;
  }

  /** Returns a transaction condition that the key, or the given member, still holds its current value. */
  conditionOn(key: string, member?: string, db = 0): KvCondition {
    return conditionOn(key, this.#databases, member, db);
  }

  /** Creates a watch that has no keys yet. The caller must release it. */
  watch(): KeyWatch {
    return new KeyWatch((db) => this.#databases.watchesAt(db), this);
  }

  /** Returns true if the transaction condition holds now. */
  holds(condition: KvCondition): boolean {
    return conditionHolds(condition, this.#databases);
  }

  /**
   * Adds up to `max` keys to the index that {@link scan} uses. Returns true once the index is complete; until
   * then, scans return no keys.
   */
  prepareScan(max: number, db = 0): boolean {
    return this.#databases.at(db).prepareScan(max);
  }

  /**
   * Examines `count` keys, or fewer if they are long. Keys are ordered by their hashes, from 0 to 2^32 - 1.
   * That order is the same on every node and unaffected by other keys, so a key that exists throughout a full
   * scan is returned exactly once. A full scan starts with `from` set to 0, and ends when `next` is null.
   */
  scan(from: number, count: number, db = 0): ScanPage {
    return this.#databases.at(db).scan(from, count);
  }

  /**
   * Returns the reads of a database whose results may differ between replicas. `MemberScans` wraps those of
   * collections.
   */
  scansAt(db = 0): Pick<KvState, 'prepareMemberScan' | 'scanMembers' | 'finishMemberScan' | 'randomKey'> {
    return this.#databases.at(db);
  }

  /**
   * Lets the machine trade up to `bytes` of heap for speed. The default is 0. The setting does not affect the
   * state.
   *
   * - While a snapshot is held, overwritten strings wait on the heap, instead of their blocks being copied.
   * - A load leaves values undecoded, as long as their later decoding adds at most `bytes` to the heap, and
   *   unless the checkpoint is more than eight times as large.
   * - A loaded string that is overwritten or deleted may stay on the heap, so that its neighbours stay
   *   undecoded.
   */
  allowHeap(bytes: number): void {
    this.#spareHeap = bytes;
    this.#mainState.spareHeap = Math.min(bytes, MAX_WRITE_SPARE_BYTES);
  }

  /** Takes a snapshot of the current state in O(1). Later commands do not change the snapshot. */
  capture(): KvCapture {
    const { main, system, others, time } = this.#databases.content();
    system.items.release();
    return new KvCapture(main.items, time, main.collections, system.collections, others);
  }

  /**
   * Returns a machine with the same state, in O(1), but without change feeds or watches. The caller must
   * {@link release} it.
   */
  fork(): KvMachine {
    const fork = new KvMachine();
    const snapshot = this.createSnapshot();
    fork.installSnapshot(snapshot);
    snapshot.release();
    for (const [db, state] of this.#databases.numbered) fork.#databases.at(db).borrowScanIndexes(state);
    return /* mark: forked-machine */ fork;
  }

  /** Empties a fork, so that the original machine no longer has to copy the blocks that the two shared. */
  release(): void {
    this.installSnapshot(new KvSnapshot(KV_VERSION));
  }

  createSnapshot(): Snapshot {
    return new KvSnapshot(this.#databases.content());
  }

  /** @throws RangeError if the version is unknown. */
  emptySnapshot(version: number, bytes = 0): Snapshot {
    if (version < 1 || version > KV_VERSION) {
      throw new RangeError(`unsupported snapshot version ${version} of ${this.signature}`);
    }
    const staysUndecoded = bytes <= MAX_UNDECODED_PER_SPARE_BYTE * this.#spareHeap;
    return new KvSnapshot(version, staysUndecoded ? this.#spareHeap : 0);
  }

  installSnapshot(snapshot: Snapshot): void {
    invariant(snapshot instanceof KvSnapshot, 'the snapshot to install is a KvSnapshot');
    const before = this.memory;
    this.#databases.replace(snapshot.content);
    this.#writtenBytes += this.memory - before;
    this.#reappliedThrough = Math.max(this.#reappliedThrough, this.#entryBudget.index);
    this.#notifier?.onSnapshotInstalled(this.#reappliedThrough);
  }
}

function inactiveVersionError(version: number): KvError {
  return error(
    `ERR this command needs version ${version} of the state machine: upgrade all members first; see machineVersion in /status`,
  );
}
