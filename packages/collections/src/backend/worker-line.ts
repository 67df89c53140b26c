import type { Timer } from '@smalti/core';
import { OK } from '@smalti/keyspace/internal/wire';
import type { Observer, ObserverDeps } from './observer.ts';

/** A called worker is passed over if jobs are still ready after this time. */
const PASS_OVER_MS = 200;
/** Each further time in a row that workers are passed over, this many times as many are called. */
const CALL_GROWTH = 4;
/** The longest sleep before a job is due, because group time can jump. */
export const MAX_SLEEP_MS = 5_000;

/** A line that yields to another node lets jobs wait for 1.5 to 4 times the duration of recent rounds. */
const MAX_YIELD_ROUNDS = 4;
const MIN_YIELD_SHARE = 1.5 / MAX_YIELD_ROUNDS;
const MAX_YIELD_MS = 100;
/** With each round, the duration of earlier rounds counts this much less. */
const ROUND_DECAY = 0.9;

/** A period in which jobs are ready without a pause. Its times are on the local clock. */
interface Round {
  readonly startedAt: number;
  /** No worker is called before this time. */
  readonly callAt: number;
  /** The number of jobs that were running at the start. */
  readonly runningCount: number;
  /** True once a called worker has got a job. */
  isWon: boolean;
}

interface Worker {
  readonly wake: () => void;
  /** The number of jobs that the worker waits for. */
  demand: number;
  /** The highest demand so far, which stands for a worker that runs no job. */
  capacity: number;
  /** The worker's last call, until it has reported the outcome. */
  call: { readonly round: Round; readonly dueAt: number } | null;
  /** The last outcome that the worker has reported. It is late if the call was overdue by then. */
  outcome: { readonly isWon: boolean; readonly isLate: boolean } | null;
  seesState: boolean;
}

/**
 * The workers that wait for jobs, in the order in which they are called. A worker goes to the front if its
 * last call has got it a job and it runs none now, because a client that has not written for a while needs
 * one more log entry and round trip to open a client session. Any other worker goes to the back, which
 * spreads the load.
 *
 * Late workers come after all others, because each call of a slow worker delays a job.
 */
class IdleWorkers {
  /** In both orders, the next worker is at the end. */
  readonly #punctual: Worker[] = [];
  readonly #late: Worker[] = [];
  readonly #orderOf = new Map<Worker, Worker[]>();

  get next(): Worker | undefined {
    return this.#punctual.at(-1) ?? this.#late.at(-1);
  }

  has(worker: Worker): boolean {
    return this.#orderOf.has(worker);
  }

  add(worker: Worker): void {
    const order = worker.outcome?.isLate ? this.#late : this.#punctual;
    this.#orderOf.set(worker, order);
    if (worker.outcome?.isWon && worker.demand === worker.capacity) order.push(worker);
    else order.unshift(worker);
  }

  delete(worker: Worker): void {
    const order = this.#orderOf.get(worker);
    this.#orderOf.delete(worker);
    order?.splice(order.lastIndexOf(worker), 1);
  }
}

/**
 * The workers that observe one queue through this node. The line *calls* as many idle workers as the ready
 * jobs need. The others see an empty queue, and so send no requests.
 *
 * The lines of several nodes do not know each other. A line whose workers have lost the race for a job
 * *yields*: it lets later jobs wait for about the time in which the winner takes them, until it wins again.
 *
 * The line only decides who is woken. The take operations decide who gets a job.
 */
export class WorkerLine {
  readonly #deps: ObserverDeps;
  readonly #name: string;
  readonly #workers = new Set<Worker>();
  /*
   * A worker is in at most one of these four sets. It is in none from the end of the round in which it was
   * called until its next demand, so a paused worker is not called again.
   */
  readonly #busy = new Set<Worker>();
  readonly #idle = new IdleWorkers();
  readonly #called = new Set<Worker>();
  readonly #passedOver = new Set<Worker>();
  #round: Round | null = null;
  /** The longest duration of recent rounds. */
  #roundMs = 0;
  /**
   * The line yields while fewer jobs than this are running. With many more running jobs than in the round
   * that the line has lost, the winner is likely to be busy.
   */
  #yieldsBelow = 0;
  /** How many workers are called at least when the next ones are passed over. */
  #replacementCount = 1;
  /**
   * True while more jobs are ready than the idle workers can take. Busy workers then see the state, so that
   * they ask for the next job together with the outcome of the last.
   */
  #hasBacklog = false;
  /** All workers see the state while a suspect waits, because all must pause for it. */
  #hasSuspects = false;
  /** True while the line has not read the queue, or must match a changed demand with the ready jobs. */
  #isUpdateDue = true;
  #timer: { readonly at: number; readonly handle: Timer } | null = null;

  constructor(deps: ObserverDeps, name: string) {
    this.#deps = deps;
    this.#name = name;
  }

  /** Adds a worker, which must then state its demand. */
  join(wake: () => void): Observer {
    const worker: Worker = { wake, demand: 0, capacity: 0, call: null, outcome: null, seesState: false };
    this.#workers.add(worker);
    return {
      placeholder: () => (worker.seesState ? null : OK),
      demand: (jobs) => this.#setDemand(worker, jobs),
      close: () => {
        this.#workers.delete(worker);
        this.#move(worker, null);
        this.#updateSoon();
      },
    };
  }

  /** Must be called after each change of the queue. */
  changed(): void {
    const { machine, clock } = this.#deps;
    const [now, time] = [clock.now(), this.#deps.time() ?? machine.time];
    const { count, due, runningCount, hasSuspects } = machine.readyJobs(this.#name, time);
    if (count === 0) this.#endRound(now);
    else this.#round ??= this.#beginRound(now, runningCount);
    this.#setBacklog(this.#round !== null && this.#callWorkers(this.#round, count, now));
    if (hasSuspects || this.#hasSuspects) {
      this.#hasSuspects = hasSuspects;
      for (const worker of this.#workers) if (!this.#refresh(worker)) worker.wake();
    }
    if (count === 0 && due !== null) this.#updateAt(now + Math.min(Math.max(1, due - time), MAX_SLEEP_MS));
  }

  close(): void {
    this.#timer?.handle.cancel();
  }

  #setDemand(worker: Worker, jobs: number): void {
    const { call } = worker;
    if (jobs === worker.demand && this.#idle.has(worker)) return;
    worker.demand = jobs;
    worker.capacity = Math.max(worker.capacity, jobs);
    if (jobs > 0 && call?.round === this.#round) return;
    if (call !== null && jobs === 0) {
      call.round.isWon = true;
      this.#yieldsBelow = 0;
      this.#replacementCount = 1;
    } else if (call !== null && !call.round.isWon)
      this.#yieldsBelow = Math.max(this.#yieldsBelow, 2 * call.round.runningCount + 1);
    if (call !== null) worker.outcome = { isWon: jobs === 0, isLate: this.#deps.clock.now() >= call.dueAt };
    worker.call = null;
    this.#move(worker, jobs === 0 ? this.#busy : this.#idle);
    this.#updateSoon(worker);
  }

  /** Returns true if jobs are left for which no worker is idle. */
  #callWorkers(round: Round, readyCount: number, now: number): boolean {
    let minCalls = this.#passOver(now);
    let left = readyCount;
    for (const { demand } of this.#called) left -= demand;
    if (left <= 0) minCalls = 0;
    if (now < round.callAt) this.#updateAt(round.callAt);
    while (now >= round.callAt && (minCalls-- > 0 || left > 0)) {
      const worker = this.#idle.next;
      if (worker === undefined) break;
      left -= worker.demand;
      worker.call = { round, dueAt: now + /* mark: pass-over-time */ PASS_OVER_MS };
      this.#move(worker, this.#called);
      this.#refresh(worker);
    }
    const [oldest] = this.#called;
    if (oldest?.call) this.#updateAt(oldest.call.dueAt);
    return left > 0 && this.#idle.next === undefined;
  }

  /** Stops counting on the workers whose calls are overdue, and returns how many others must be called. */
  #passOver(now: number): number {
    const [before, count] = [this.#called.size, this.#replacementCount];
    for (const worker of this.#called) {
      if (now < (worker.call?.dueAt ?? 0)) break;
      this.#move(worker, this.#passedOver);
    }
    if (this.#called.size === before) return 0;
    this.#replacementCount = Math.min(CALL_GROWTH * count, this.#workers.size);
    return count;
  }

  #beginRound(now: number, runningCount: number): Round {
    const callAt = runningCount < this.#yieldsBelow ? now + this.#drawYieldMs() : now;
    return { startedAt: now, callAt, runningCount, isWon: false };
  }

  #endRound(now: number): void {
    if (this.#round === null) return;
    this.#roundMs = Math.min(
      MAX_YIELD_MS,
      Math.max(1, now - this.#round.startedAt, ROUND_DECAY * this.#roundMs),
    );
    this.#round = null;
    this.#replacementCount = 1;
    for (const worker of [...this.#called, ...this.#passedOver]) {
      this.#move(worker, null);
      this.#refresh(worker);
    }
  }

  /** The time is random, so that the lines that yield do not all call at once if the winner is gone. */
  #drawYieldMs(): number {
    const maxMs = Math.min(MAX_YIELD_MS, MAX_YIELD_ROUNDS * this.#roundMs);
    return maxMs * (MIN_YIELD_SHARE + (1 - MIN_YIELD_SHARE) * this.#deps.random.next());
  }

  #setBacklog(hasBacklog: boolean): void {
    if (hasBacklog === this.#hasBacklog) return;
    this.#hasBacklog = hasBacklog;
    for (const worker of this.#busy) this.#refresh(worker);
  }

  #move(worker: Worker, to: Pick<IdleWorkers, 'add'> | null): void {
    for (const set of [this.#busy, this.#idle, this.#called, this.#passedOver]) set.delete(worker);
    to?.add(worker);
  }

  /** Wakes the worker and returns true if it starts or stops seeing the state. */
  #refresh(worker: Worker): boolean {
    const isCalled = worker.call !== null && worker.call.round === this.#round;
    const seesState = isCalled || this.#hasSuspects || (this.#hasBacklog && this.#busy.has(worker));
    if (seesState === worker.seesState) return false;
    worker.seesState = seesState;
    worker.wake();
    return true;
  }

  /**
   * Updates the line after the current demands, which often come in pairs.
   * @param moved a worker whose view of the state may have to change.
   */
  #updateSoon(moved?: Worker): void {
    this.#isUpdateDue ||= this.#round !== null;
    void Promise.resolve().then(() => {
      if (this.#workers.size === 0) return;
      if (this.#isUpdateDue) this.changed();
      this.#isUpdateDue = false;
      if (moved !== undefined && this.#workers.has(moved)) this.#refresh(moved);
    });
  }

  /** An earlier timer is kept, because an update that comes too early sets the next one. */
  #updateAt(at: number): void {
    const { clock } = this.#deps;
    if (this.#timer !== null && this.#timer.at <= at) return;
    this.#timer?.handle.cancel();
    const handle = clock.setTimer(Math.ceil(Math.max(0, at - clock.now())), () => {
      this.#timer = null;
      this.changed();
    });
    this.#timer = { at, handle };
  }
}
