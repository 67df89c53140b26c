// The leader uses this file to start the scheduled tasks that are due. To *fire* a task is to run its command
// and delete the task in one log entry, so the command takes effect exactly once. To *claim* a task is to log
// an attempt before it starts. An action has effects outside the state, so it starts only after its claim has
// committed, and it is retried if it fails or its leader is lost.
import { jobBackoffMs } from '@smalti/collections/internal';
import { onAbort, RejectCommand, type SmaltiError, type Timer } from '@smalti/core';
import { ServiceReason, type TaskRunnerHost } from '@smalti/core-internal';
import { AWAITS_INDEX, type Failure } from '../calls/failures.ts';
import type { Action } from '../declaration/action-options.ts';
import type { HandlerScope } from '../maps/machine-map.ts';
import type { LimitedRuns } from '../time-limits/limited-runs.ts';
import { runAttempt } from './action-attempt.ts';
import { adviseOnFailure } from './failure-hooks.ts';
import { type RateLimiter, RatePacer, type StartPermit } from './rate-limits.ts';
import { Repetitions, type ServiceTable } from './repetitions.ts';
import { COMMAND_LIMITS, DEFERRAL_MS, encodeTaskCall, FIRING_CALLER, type TaskCall } from './task-calls.ts';
import { MAX_ERROR_LENGTH, type PendingTask, type TaskRef, Tasks } from './tasks.ts';

const MAX_FIRINGS = 256;
/**
 * Commands fire in the order of their times. After this long, other commands overtake the one that holds up
 * its batch.
 */
const MAX_BATCH_WAIT_MS = 1000;
/**
 * An action runs apart from other suspects once this many of its attempts in a row were lost with their
 * leaders.
 */
const MAX_LOST_ATTEMPTS = 2;
const LEASE_MARGIN_MS = 5000;
const MIN_BACKOFF_MS = 1000;
const MAX_BACKOFF_MS = 300_000;
const RETRY_MS = 100;
/** Group time can jump, and a version can become active, without a write to a task. */
const MAX_SLEEP_MS = 1000;
const MAX_CHAIN_LENGTH = 100;
/** Each retry of a task that waits for an index logs two entries, so the retries are this far apart. */
const INDEX_RETRY_GAP_MS = 10;
/** A plan that was rejected, for example for its size, is tried again after this time. */
const PLAN_RETRY_MS = 10_000;

interface ReplicaState {
  readonly rateLimiters: ReadonlyMap<string, RateLimiter>;
  openScope(): HandlerScope;
  logsWrites(): boolean;
}

interface Claim {
  /** The task with the claimed attempt. */
  readonly task: TaskRef;
  /** Null for a task without a rate. */
  readonly permit: StartPermit | null;
}

/**
 * Plans the repetitions, fires the due commands and runs the due actions, for one term of this node's
 * leadership.
 */
export class TaskRunner {
  /** Implements `TaskHooks.nextTaskAt`. */
  nextAt = 0;
  readonly #table: ServiceTable;
  readonly #runs: LimitedRuns;
  readonly #leadership: TaskRunnerHost;
  readonly #state: ReplicaState;
  /** The repetitions whose plans are in flight. */
  readonly #planning = new Set<string>();
  /** The group times before which rejected plans are not sent again. */
  readonly #planRetries = new Map<string, number>();
  /** The group time of the last retry that was planned for a task that waits for an index. */
  #lastIndexRetryAt = 0;
  /** The ids of the deferred tasks that have timed out because an index is not ready. */
  readonly #timedOutIds = new Set<string>();
  /** The group time at which those ids are dropped, unless another task times out for that reason first. */
  #timedOutUntil = 0;
  #wasHeld = false;
  /**
   * The tasks of the actions in flight, by their keys. A task that has replaced one of them waits, so that
   * the older attempt cannot finish last.
   */
  readonly #running = new Map<string, TaskRef>();
  /** The number of those tasks, by the names of their actions. */
  readonly #runningCounts = new Map<string, number>();
  readonly #pacers = new Map<string, RatePacer>();
  /** The names without a handler of which this leader has warned. */
  readonly #unhandledNames = new Set<string>();
  /** The id of the suspect action that is in flight. */
  #suspectId: string | null = null;
  #isFiring = false;
  /** The client sessions of the batches that have exceeded {@link MAX_BATCH_WAIT_MS}. */
  readonly #slowBatches = new Set<number>();
  /** The commands that hold up those batches. */
  readonly #slowNames = new Set<string>();
  /**
   * The previous leader may have fired the first batch, and one of its commands may have ended that process.
   */
  #isFirstBatch = true;
  /**
   * Counts the generations of tasks that have started at one reading of the clock. `index` was applied when
   * the last one started.
   */
  #chain: { readonly at: number; length: number; index: number } | null = null;
  #changeCount = 0;
  #isPollDue = false;
  #timer: Timer | undefined;

  constructor(table: ServiceTable, runs: LimitedRuns, leadership: TaskRunnerHost, state: ReplicaState) {
    this.#table = table;
    this.#runs = runs;
    this.#leadership = leadership;
    this.#state = state;
    for (const [name, limiter] of state.rateLimiters)
      this.#pacers.set(name, new RatePacer(limiter, leadership, runs.host.clock));
    onAbort([leadership.signal], () => this.#timer?.cancel());
    this.#pollSoon();
  }

  get runningActions(): readonly TaskRef[] {
    return this.#leadership.signal.aborted ? [] : [...this.#running.values()];
  }

  /** May be called while the state is changing. */
  tasksChanged(): void {
    this.#changeCount += 1;
    this.#pollSoon();
  }

  #pollSoon(): void {
    if (this.#isPollDue) return;
    this.#isPollDue = true;
    void Promise.resolve().then(() => this.#poll());
  }

  #pollAfter(ms: number): void {
    this.#timer?.cancel();
    if (!this.#leadership.signal.aborted)
      this.#timer = this.#runs.host.clock.setTimer(ms, () => this.#poll());
  }

  #poll(): void {
    this.#isPollDue = false;
    this.#timer?.cancel();
    if (this.#leadership.signal.aborted) return;
    try {
      const now = this.#leadership.time();
      this.#warnOfUnhandled();
      const nextAt = this.#checkHold()
        ? Number.POSITIVE_INFINITY
        : Math.min(this.#planRepetitions(now), this.#startDueTasks(now));
      if (Number.isFinite(nextAt)) this.#pollAfter(Math.min(Math.ceil(nextAt - now), MAX_SLEEP_MS));
      this.nextAt = this.#isBusy ? 0 : nextAt;
      if (!this.#isBusy) this.#leadership.onIdle?.(nextAt);
    } catch {
      // The state is unreadable until the runtime has repaired it.
      this.#pollAfter(RETRY_MS);
    }
  }

  get #isBusy(): boolean {
    return this.#isFiring || this.#slowBatches.size + this.#running.size + this.#planning.size > 0;
  }

  /** Returns true during a hold, and logs each hold that this leader finds. */
  #checkHold(): boolean {
    const since = this.#read((tasks) => tasks.heldSince);
    if (since !== null && !this.#wasHeld) {
      const text = `the tasks have been on hold since ${new Date(since).toISOString()}, so none starts: release them with smalti release-tasks or scheduled.release()`;
      this.#runs.faults.warnOfTasks(`hold ${since}`, text);
    }
    this.#wasHeld = since !== null;
    return this.#wasHeld;
  }

  #warnOfUnhandled(): void {
    for (const { name, pending } of this.#read((tasks) => tasks.findUnhandled(this.#table))) {
      if (this.#unhandledNames.has(name)) continue;
      this.#unhandledNames.add(name);
      const text = `${pending} pending ${pending === 1 ? 'task' : 'tasks'} of ${name} cannot run, because this leader's code has no command or action with that name: declare it again, or remove the tasks with smalti cancel-tasks --name ${name} --state pending`;
      this.#runs.faults.warnOfTasks(`unhandled ${name}`, text);
    }
  }

  /** Sends the plans that are due, and returns the group time of the next one. */
  #planRepetitions(now: number): number {
    let nextAt = Number.POSITIVE_INFINITY;
    for (const [name, declared] of this.#table.repetitions) {
      if (this.#planning.has(name)) continue;
      const planAt = this.#read((_, scope) =>
        new Repetitions(this.#table, scope, this.#runs.host).planAt(name, declared),
      );
      const isActive =
        this.#state.logsWrites() && (this.#table.commands.get(name)?.since ?? 1) <= this.#runs.host.version();
      const at = Math.max(isActive ? planAt : now + MAX_SLEEP_MS, this.#planRetries.get(name) ?? 0);
      if (at > now) nextAt = Math.min(nextAt, at);
      else this.#track(() => this.#plan(name));
    }
    return nextAt;
  }

  async #plan(name: string): Promise<void> {
    const warn = (text: string) => this.#runs.faults.warnOfTasks(name, `the repeating task ${name}: ${text}`);
    this.#planning.add(name);
    try {
      const { result } = await this.#leadership.execute(encodeTaskCall('@plan', name), 0);
      if (Array.isArray(result) && result.length > 0) warn(result.join('; '));
    } catch (error) {
      const { cause } = error as Error;
      if (!(cause instanceof RejectCommand)) throw error;
      this.#planRetries.set(name, this.#leadership.time() + PLAN_RETRY_MS);
      warn(`planning has failed, and will be retried: ${cause.message}`);
    } finally {
      this.#planning.delete(name);
    }
  }

  /**
   * Returns the group time of the next task. It reads only the declared names, so a task that this code lacks
   * waits at no cost.
   */
  #startDueTasks(now: number): number {
    let nextAt = Number.POSITIVE_INFINITY;
    let isChainHeld = false;
    const suspects: PendingTask[] = [];
    const readDue = (name: string, limit: number, since = 1): PendingTask[] =>
      this.#read((tasks, scope) => {
        const due: PendingTask[] = [];
        const { maxAttempts } = this.#table.actions.get(name) ?? COMMAND_LIMITS;
        const earliest = since > this.#runs.host.version() ? now + MAX_SLEEP_MS : 0;
        for (const task of tasks.pending(name)) {
          // A task whose last attempt was lost only fails, which needs no slot.
          const pacer = task.attempts < maxAttempts ? this.#pacers.get(name) : undefined;
          const opensAt = pacer?.opensAt(scope, due.length) ?? 0;
          const at = Math.max(/* mark: next-attempt */ task.nextAt, earliest, opensAt);
          if (at > now) nextAt = Math.min(nextAt, at);
          if (at > now || due.length === limit) break;
          if (/* mark: key-is-running */ this.#running.has(task.key)) continue;
          if (this.#isSuspectAction(task)) suspects.push(task);
          else if (this.#admitToChain(task)) due.push(task);
          else isChainHeld = true;
        }
        return due;
      });
    if (!this.#isFiring) {
      const due = [...this.#table.commands]
        .filter(([name]) => !this.#slowNames.has(name))
        .flatMap(([name, { since }]) => readDue(name, MAX_FIRINGS, since));
      if (due.length === 0) this.#isFirstBatch = false;
      else this.#track(() => this.#fireBatch(due.sort((a, b) => a.nextAt - b.nextAt).slice(0, MAX_FIRINGS)));
    }
    if (this.#leadership.isDraining?.()) return Math.min(nextAt, now + RETRY_MS);
    const dueActions = [...this.#table.actions.keys()].flatMap((name) => readDue(name, this.#freeRuns(name)));
    const [suspect] = suspects.sort((a, b) => a.nextAt - b.nextAt);
    if (suspect !== undefined && this.#suspectId === null) {
      this.#suspectId = suspect.id;
      this.#startAction(suspect);
    }
    for (const task of dueActions)
      if (task.name !== suspect?.name || this.#mayStart(task.name, now)) this.#startAction(task);
    if (isChainHeld) nextAt = Math.min(nextAt, now + MAX_SLEEP_MS);
    else if (!this.#isBusy) this.#chain = null;
    return nextAt;
  }

  /**
   * Returns true for an action that may have ended its leaders. Suspects run one at a time, so that a fatal
   * one uses up only its own attempts. Before a task's last attempt, one loss is enough.
   */
  #isSuspectAction({ name, attempts, openClaims }: PendingTask): boolean {
    const attemptsLeft = (this.#table.actions.get(name)?.maxAttempts ?? 0) - attempts;
    return attemptsLeft > 0 && openClaims >= (attemptsLeft === 1 ? 1 : MAX_LOST_ATTEMPTS);
  }

  /** Returns how many more tasks of this action may start. */
  #freeRuns(name: string): number {
    const running = /* mark: running-attempts */ this.#runningCounts.get(name) ?? 0;
    return (this.#table.actions.get(name) as Action).concurrency - running;
  }

  /** Checks the limits of an action again, after one of its suspects has started. */
  #mayStart(name: string, now: number): boolean {
    const opensAt = this.#read((_, scope) => this.#pacers.get(name)?.opensAt(scope, 0) ?? 0);
    return this.#freeRuns(name) > 0 && opensAt <= now;
  }

  #startAction(task: PendingTask): void {
    const count = (change: number) =>
      this.#runningCounts.set(task.name, (this.#runningCounts.get(task.name) ?? 0) + change);
    const end = (): void => {
      this.#running.delete(task.key);
      count(-1);
      if (this.#suspectId === task.id) this.#suspectId = null;
    };
    this.#running.set(task.key, task);
    count(1);
    this.#track(() => this.#attempt(task, this.#table.actions.get(task.name) as Action).finally(end));
  }

  /**
   * Returns false if the task must wait for the clock. Virtual time moves only when nothing is due, so tasks
   * that keep scheduling others without a delay would stop it for good. A real clock moves during each
   * commit.
   */
  #admitToChain({ id, name }: TaskRef): boolean {
    const { host, warn } = this.#runs;
    const at = host.clock.now();
    if (this.#chain?.at !== at) this.#chain = { at, length: 0, index: 0 };
    // An id starts with the index of the entry that scheduled the task.
    if (Number.parseInt(id, 10) <= this.#chain.index) return true;
    if (this.#chain.length === MAX_CHAIN_LENGTH) return false;
    if (++this.#chain.length === MAX_CHAIN_LENGTH) {
      const text = `the task ${name} is number ${MAX_CHAIN_LENGTH} in a chain that has run while the clock stood still, so the next waits up to ${MAX_SLEEP_MS} ms: give a repeating task a delay`;
      warn(`chain of ${name}`, text);
    }
    this.#chain.index = host.applied().index;
    return true;
  }

  /** Polls again after the work. A failed call needs no handling, because its task stays in the state. */
  #track(work: () => Promise<void>): void {
    const before = this.#changeCount;
    const poll = () => (this.#changeCount === before ? this.#pollAfter(RETRY_MS) : this.#pollSoon());
    work().then(poll, poll);
  }

  /**
   * A command that may end the process is claimed and fired alone, so that it uses up only its own attempts.
   */
  async #fireBatch(batch: readonly TaskRef[]): Promise<void> {
    const isSuspect = ({ attempts }: TaskRef) => this.#isFirstBatch || attempts > 0;
    this.#isFiring = true;
    try {
      for (const task of batch.filter(isSuspect)) {
        const claim = await this.#claim(task, COMMAND_LIMITS);
        if (claim !== null) await this.#fire(claim.task);
      }
      await this.#fireTogether(batch.filter((task) => !isSuspect(task)));
      this.#isFirstBatch = false;
    } finally {
      this.#isFiring = false;
    }
  }

  /**
   * Resolves when all tasks have been fired, or after {@link MAX_BATCH_WAIT_MS}. The next batch then fires
   * the tasks of other commands again, in another session. Only the first firing finds its task.
   */
  #fireTogether(tasks: readonly TaskRef[]): Promise<void> {
    const [session, unsettled] = [this.#freeSession(), new Set(tasks)];
    const firings = tasks.map((task) => this.#fire(task).finally(() => unsettled.delete(task)));
    const settled = Promise.allSettled(firings);
    return new Promise((resolve) => {
      const timer = this.#runs.host.clock.setTimer(MAX_BATCH_WAIT_MS, () => {
        const [slow] = unsettled;
        if (slow === undefined) return;
        const own = Promise.allSettled(firings.filter((_, at) => tasks[at]?.name === slow.name));
        this.#slowNames.add(slow.name);
        this.#track(() => own.then(() => void this.#slowNames.delete(slow.name)));
        this.#slowBatches.add(session);
        this.#track(() => settled.then(() => void this.#slowBatches.delete(session)));
        resolve();
      });
      void settled.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** Returns the first session for firings that no slow batch occupies. */
  #freeSession(): number {
    let session = 1;
    while (this.#slowBatches.has(session)) session += 1;
    return session;
  }

  async #fire(task: TaskRef): Promise<void> {
    if (this.#leadership.time() > this.#timedOutUntil) this.#timedOutIds.clear();
    const hasTimedOut = this.#timedOutIds.delete(task.id);
    try {
      const isFired = await this.#send('@fire', task);
      if (!isFired && task.attempts > 0 && this.#checkHold()) await this.#send('@defer', task);
    } catch (error) {
      const { cause } = error as Error;
      if (!(cause instanceof RejectCommand)) throw error;
      const { reason, message } = cause;
      const failure = { reason, message: message.slice(0, MAX_ERROR_LENGTH - reason.length) };
      if (reason === AWAITS_INDEX || (hasTimedOut && reason === ServiceReason.notRun)) {
        const retryMs = this.#indexRetryMs(task);
        if (reason === AWAITS_INDEX)
          this.#timedOutUntil = Math.max(this.#timedOutUntil, this.#leadership.time() + 2 * retryMs);
        return void (await this.#send('@defer', task, retryMs));
      }
      const isTemporary = reason === ServiceReason.outOfMemory || reason === ServiceReason.notRun;
      await (isTemporary ? this.#send('@defer', task) : this.#giveUp(task, failure));
    }
  }

  #indexRetryMs({ id, name }: TaskRef): number {
    // A task that has timed out bars the other tasks of its command. They must get their turn before it bars
    // them again, even if the current bar is another task's.
    const barredMs = this.#runs.barredMs(name, FIRING_CALLER);
    if (barredMs > 0) {
      this.#timedOutIds.add(id);
      return Math.ceil(barredMs) + 2 * DEFERRAL_MS;
    }
    const now = this.#leadership.time();
    this.#lastIndexRetryAt = Math.max(now + DEFERRAL_MS, this.#lastIndexRetryAt + INDEX_RETRY_GAP_MS);
    return this.#lastIndexRetryAt - now;
  }

  /** Records the final failure of a task, unless the task was cancelled or replaced meanwhile. */
  async #giveUp(task: TaskRef, failure: Failure, isUnrecoverable = false): Promise<void> {
    const result = await this.#execute('@done', task, failure, null, isUnrecoverable);
    if (result === false) return;
    const hook = typeof result === 'string' ? result : null;
    this.#runs.faults.reportFailedTask(task, failure, adviseOnFailure(task.name, hook, isUnrecoverable));
  }

  /** Returns null if no attempt may start. */
  async #claim(
    task: TaskRef,
    { maxAttempts, timeoutMs }: Pick<Action, 'maxAttempts' | 'timeoutMs'>,
  ): Promise<Claim | null> {
    const { name, attempts } = task;
    if (attempts < maxAttempts) {
      const send = (graceMs?: number) => this.#execute('@claim', task, timeoutMs + LEASE_MARGIN_MS, graceMs);
      const pacer = this.#pacers.get(name);
      const result = await (pacer === undefined ? send() : pacer.claim(send));
      if (result === false) return null;
      return {
        task: { ...task, attempts: attempts + 1 },
        permit: result === true ? null : (result as StartPermit),
      };
    }
    // Only actions are drained.
    const remedy = this.#table.actions.has(name)
      ? 'raise actionDrainTimeoutMs (--action-drain-timeout) and retry the task'
      : 'retry the task';
    const message = `attempt ${attempts} of ${name} was the last, and its leader recorded no result. If a stop or handover interrupted the attempt, ${remedy}. Otherwise, first check whether the task ends the process`;
    await this.#giveUp(task, { reason: ServiceReason.timeLimit, message });
    return null;
  }

  async #attempt(due: PendingTask, action: Action): Promise<void> {
    const claim = await this.#claim(due, action);
    if (claim === null) return;
    const { task: claimed, permit } = claim;
    const [runs, leadership] = [this.#runs, this.#leadership];
    const { signal } = leadership;
    // A new claim would wait for the next round, which may cause the next pause.
    while (!signal.aborted && runs.pauses.longMs('action') > 0)
      await this.#sleep(runs.pauses.longMs('action'));
    if (signal.aborted) return;
    const task = this.#read((tasks) => tasks.find(claimed));
    const mayStart = task !== undefined && !this.#checkHold() && !leadership.isDraining?.();
    const outcome =
      mayStart && permit?.isExpired() !== true
        ? runAttempt({ table: this.#table, runs, leadership }, task, action)
        : null;
    if (permit !== null) {
      permit.end(outcome !== null);
      // The rate may reopen earlier than the slot's deadline has suggested.
      this.#pollSoon();
    }
    if (task === undefined) return;
    // A task with a rate keeps its place, because its backlog may last for hours.
    if (outcome === null)
      return void (await this.#send(
        '@defer',
        claimed,
        permit === null ? DEFERRAL_MS : due.nextAt - leadership.time(),
      ));
    const { failure, giveBackMs } = await outcome;
    if (failure !== null) runs.faults.report(task.name, { frames: '', ...failure }, task.key);
    if (/* mark: is-given-back */ giveBackMs !== null)
      return void (await this.#send('@give-back', claimed, giveBackMs));
    if (failure === null) return void (await this.#send('@done', claimed, null, null));
    const backoffMs = /* mark: action-backoff */ this.#backoffMs(action, due.attempts);
    const { reason, message, isUnrecoverable } = failure;
    if (isUnrecoverable || task.attempts >= action.maxAttempts)
      await this.#giveUp(claimed, { reason, message }, isUnrecoverable);
    else await this.#send('@done', claimed, { reason, message }, backoffMs);
  }

  #backoffMs({ backoff }: Action, earlierAttempts: number): number {
    const { random } = this.#runs.host;
    if (backoff !== null) return jobBackoffMs(random, backoff, earlierAttempts);
    return Math.min(MIN_BACKOFF_MS * 2 ** earlierAttempts * (1 + random.next() / 4), MAX_BACKOFF_MS);
  }

  /** Resolves after this time, or when the leadership ends. */
  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        unlisten();
        resolve();
      };
      const timer = this.#runs.host.clock.setTimer(Math.ceil(ms), end);
      const unlisten = onAbort([this.#leadership.signal], end);
    });
  }

  async #send(...call: TaskCall): Promise<boolean> {
    return (await this.#execute(...call)) === true;
  }

  async #execute(...call: TaskCall): Promise<unknown> {
    // A slow command defers its session, in which no claim and no result may wait.
    const session = call[0] === '@fire' ? this.#freeSession() : 0;
    // After a claim, a call that a full queue refuses would use up the attempt. Others wait for the next
    // poll.
    const followsClaim =
      ['@done', '@defer', '@give-back'].includes(call[0]) || (call[0] === '@fire' && call[1].attempts > 0);
    for (;;) {
      try {
        return (await this.#leadership.execute(encodeTaskCall(...call), session)).result;
      } catch (error) {
        if (!followsClaim || (error as SmaltiError).code !== 'OVERLOADED' || this.#leadership.signal.aborted)
          throw error;
        await this.#sleep(RETRY_MS);
      }
    }
  }

  #read<T>(read: (tasks: Tasks, scope: HandlerScope) => T): T {
    try {
      const scope = this.#state.openScope();
      return read(new Tasks(scope), scope);
    } finally {
      this.#runs.host.checkReads();
    }
  }
}
