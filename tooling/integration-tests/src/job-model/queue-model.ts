/**
 * A job of the model. A `delayed` job has neither become ready nor joined the wait queue
 * (`line`) of its key. A job is `behind` while it waits for a started job with its deduplication key.
 */
export interface ModelJob {
  readonly id: string;
  readonly createdAt: number;
  readonly dedupKey: string;
  priority: number;
  key: string;
  dedupEndsAtStart: boolean;
  keepsResult: boolean;
  payload: string;
  trace: string;
  /** The attempts whose errors are recorded. */
  errors: number[];
  isCancelling: boolean;
  state:
    | 'delayed'
    | 'behind'
    | 'line'
    | 'ready'
    | 'running'
    | 'suspect'
    | 'dead'
    | 'completed'
    | 'cancelled'
    | 'removed';
  /** When the job is due, or when its lease ends. */
  at: number;
  /**
   * Since when the job is due, whatever it has waited for meanwhile. NaN if its wait began before state
   * machine version 6.
   */
  dueSince: number;
  /** False while only operations of state machine version 3 have handled the job. */
  isTracked: boolean;
  hasSlot: boolean;
  token: number;
  attempt: number;
  lostLeases: number;
}

const byId = (a: ModelJob, b: ModelJob): number => (a.id < b.id ? -1 : 1);
const byTime = (a: ModelJob, b: ModelJob): number => a.at - b.at || byId(a, b);

export const RATE_WINDOW_MS = 60;
export const LIVE_STATES = ['delayed', 'behind', 'line', 'ready', 'running', 'suspect'] as const;

/** A job queue without indexes: every rule is a scan over one list. */
export class QueueModel {
  readonly jobs: ModelJob[] = [];
  readonly dedup = new Map<string, string>();
  readonly events: string[] = [];
  /** The job that has released each deduplication key by starting. */
  readonly started = new Map<string, ModelJob>();
  /** The job of each key that waits for the key's rate. */
  readonly throttledHeads = new Map<string, ModelJob>();
  readonly keyStarts: { readonly key: string; readonly at: number }[] = [];
  time = 1_000;
  version = 3;
  pausedUntil = 0;
  queueConcurrency = 0;
  keyRateLimit = 0;
  deadMaxJobs = Number.POSITIVE_INFINITY;
  isPaused = false;
  recordsEvents = false;
  keyConcurrency = 1;
  rateLimit = 0;
  rateWindowMs = 0;
  /** The time of every job start that counts against the rate limit. */
  starts: number[] = [];

  jobsIn(...states: readonly ModelJob['state'][]): ModelJob[] {
    return this.jobs.filter(({ state }) => states.includes(state));
  }

  /** Returns the state that the API reports; undefined for a job that is not retained. */
  shownState({ state, at, keepsResult }: ModelJob): string | undefined {
    if (state === 'completed' || state === 'cancelled') return keepsResult ? state : undefined;
    if (state === 'removed') return undefined;
    if ((state === 'running' && at > this.time) || state === 'dead') return state;
    return (state === 'delayed' || state === 'ready') && at > this.time ? 'delayed' : 'waiting';
  }

  /** The number of jobs that the rate limit allows to start now. */
  get allowedStarts(): number {
    if (this.rateLimit === 0) return Number.POSITIVE_INFINITY;
    return Math.max(
      0,
      this.rateLimit - this.starts.filter((at) => at > this.time - this.rateWindowMs).length,
    );
  }

  get freeSlots(): number {
    const running = this.jobsIn('running').filter(({ isTracked }) => isTracked);
    return Math.max(0, (this.queueConcurrency || Number.POSITIVE_INFINITY) - running.length);
  }

  /** The earliest time at which a job may start, but not earlier than now. */
  get nextStart(): number {
    if (this.isPaused || this.freeSlots === 0) return Number.POSITIVE_INFINITY;
    const slot = this.allowedStarts > 0 ? 0 : (this.starts.at(-this.rateLimit) ?? 0) + this.rateWindowMs;
    return Math.max(this.time, this.pausedUntil, slot);
  }

  get suspectDue(): number {
    if (this.isPaused || this.jobsIn('suspect').length === 0) return Number.POSITIVE_INFINITY;
    if (this.freeSlots > 0) return this.nextStart;
    const leaseEnds = this.jobsIn('running').flatMap(({ isTracked, at }) => (isTracked ? at : []));
    return Math.max(this.time, this.pausedUntil, Math.min(...leaseEnds));
  }

  /** The earliest time at which `take` has something to do, but not earlier than now. */
  get due(): number | null {
    const { nextStart } = this;
    const times = this.jobsIn('ready', 'running', 'delayed').map(({ state, at, isTracked }) =>
      Math.max(at, this.time, this.pausedUntil, state === 'ready' || !isTracked ? nextStart : 0),
    );
    const first = Math.min(...times);
    return this.isPaused || !Number.isFinite(first) ? null : first;
  }

  /** The next time at which the state that the API reports changes without a command. */
  get nextChange(): number {
    const times = this.jobsIn('ready', 'running', 'delayed').map(({ at }) => at);
    return Math.min(...times.filter((at) => at > this.time));
  }

  /** The earliest time since which a waiting job is due. */
  get oldestWaitingAt(): number | null {
    const waiting = this.jobs.filter((job) => this.shownState(job) === 'waiting');
    const times = waiting.map(({ state, at, dueSince }) => (state === 'running' ? at : dueSince));
    return times.length === 0 ? null : Math.min(...times);
  }

  /** Makes a job due at the time `at`. */
  enqueue(job: ModelJob, at: number): void {
    job.dueSince = at;
    this.#placeJob(job, at);
  }

  /** Returns false if the job was already cancelled. */
  cancelRunning(job: ModelJob): boolean {
    const { isCancelling } = job;
    Object.assign(job, { isCancelling: true, isTracked: true });
    if (this.version >= 6 && this.#releaseDedupKey(job)) this.started.set(job.dedupKey, job);
    return !isCancelling;
  }

  #placeJob(job: ModelJob, at: number): void {
    const needsSlot = job.key !== '' && !job.hasSlot;
    const isBehind = this.started.has(job.dedupKey) && this.dedup.get(job.dedupKey) === job.id;
    job.at = at;
    job.state = isBehind ? 'behind' : 'ready';
    if (at > this.time && (needsSlot || isBehind || job.priority > 0)) job.state = 'delayed';
    if (job.state !== 'ready' || !needsSlot) return;
    job.hasSlot = this.#hasFreeSlot(job.key) && this.#waitingForKey(job.key).length === 0;
    if (job.hasSlot) return;
    job.state = 'line';
    this.#admitWaitingJobs(job.key);
  }

  /** Gives a job that has not started other options. */
  replace(job: ModelJob, options: Partial<ModelJob>, at: number): void {
    job.state = 'delayed';
    this.#releaseSlot(job);
    this.enqueue(Object.assign(job, options), at);
  }

  trimDead(max: number): void {
    const dead = this.jobsIn('dead').sort(byTime);
    const excess = Math.max(0, Math.min(max, dead.length - this.deadMaxJobs));
    for (const job of dead.slice(0, excess)) job.state = 'removed';
  }

  /**
   * Takes up to `count` jobs.
   * @param isOld true for the take operation of state machine version 3. That operation does not count lost
   * leases, and does not isolate jobs that are suspected of crashing a worker.
   */
  take(count: number, leaseMs: number, isOld: boolean, suspect: boolean): ModelJob[] {
    if (this.isPaused || this.pausedUntil > this.time) return [];
    const due = (...states: ModelJob['state'][]) =>
      this.jobsIn(...states)
        .filter(({ at }) => at <= this.time)
        .sort(byTime);
    for (const job of due('running')) if (job.isTracked) this.#recoverLostJob(job, isOld);
    for (const job of due('delayed')) this.#placeJob(job, job.at);
    const isolated = suspect ? due('suspect')[0] : undefined;
    const taken: ModelJob[] = [];
    const maxJobs = Math.min(isolated === undefined ? count : 1, count, this.allowedStarts, this.freeSlots);
    if (isolated !== undefined && maxJobs > 0 && this.#throttle(isolated)) return [];
    while (taken.length < maxJobs) {
      const job = isolated ?? due('ready', 'running').sort((a, b) => b.priority - a.priority)[0];
      if (job === undefined) break;
      if (job !== isolated && job.hasSlot && this.#countSlots(job.key) > this.keyConcurrency)
        this.#returnToLine(job);
      else if (!isOld && job.state === 'running') this.#recoverLostJob(job, false);
      else if (!isOld && job.state === 'ready' && job.lostLeases >= 2)
        Object.assign(job, { state: 'suspect', at: this.time });
      else if (!this.#throttle(job)) taken.push(this.#startJob(job, leaseMs, isOld));
    }
    return taken;
  }

  giveBack(job: ModelJob, delayMs: number): void {
    if (this.#endIfCancelled(job)) return;
    job.attempt--;
    this.enqueue(job, this.time + delayMs);
  }

  fail(job: ModelJob, delayMs: number): void {
    if (this.#endIfCancelled(job)) return;
    this.#recordEvent('failed', job);
    if (delayMs > 0 && this.keyConcurrency > 1) this.#releaseSlot(job);
    this.enqueue(job, this.time + delayMs);
  }

  end(job: ModelJob, state: 'completed' | 'dead' | 'cancelled'): void {
    if (state === 'dead' && this.#endIfCancelled(job)) return;
    Object.assign(job, { state, at: this.time, isCancelling: false });
    this.#releaseDedupKey(job);
    if (this.started.get(job.dedupKey) === job) {
      this.started.delete(job.dedupKey);
      for (const next of this.jobsIn('behind'))
        if (next.dedupKey === job.dedupKey) this.#placeJob(next, this.time);
    }
    this.#releaseSlot(job);
    this.#recordEvent(state, job);
    if (state === 'dead') this.trimDead(1);
  }

  #endIfCancelled(job: ModelJob): boolean {
    const { isCancelling } = job;
    if (isCancelling) this.end(job, 'cancelled');
    return isCancelling;
  }

  /** Returns 0 unless the job has a slot, and the rate of its key is used up. */
  throttledUntil(job: ModelJob): number {
    const starts = this.keyStarts.filter(({ key, at }) => key === job.key && at > this.time - RATE_WINDOW_MS);
    if (!job.hasSlot || this.keyRateLimit === 0 || starts.length < this.keyRateLimit) return 0;
    return (starts.at(-this.keyRateLimit)?.at ?? 0) + RATE_WINDOW_MS;
  }

  #throttle(job: ModelJob): boolean {
    const until = this.throttledUntil(job);
    if (until === 0) return false;
    if ((this.throttledHeads.get(job.key) ?? job) !== job) this.#returnToLine(job);
    else {
      this.throttledHeads.set(job.key, job);
      this.enqueue(job, until);
    }
    return true;
  }

  #returnToLine(job: ModelJob): void {
    this.#releaseSlot(job);
    this.#placeJob(job, this.time);
  }

  #startJob(job: ModelJob, leaseMs: number, isOld: boolean): ModelJob {
    if (job.dedupEndsAtStart && this.#releaseDedupKey(job) && this.version >= 5)
      this.started.set(job.dedupKey, job);
    if (this.keyRateLimit > 0) this.keyStarts.push({ key: job.key, at: this.time });
    if (this.throttledHeads.get(job.key) === job) this.throttledHeads.delete(job.key);
    if (this.rateLimit > 0) this.starts.push(this.time);
    job.isTracked ||= !isOld || this.queueConcurrency > 0;
    this.#admitWaitingJobs(job.key);
    return Object.assign(job, { state: 'running', at: this.time + leaseMs, attempt: job.attempt + 1 });
  }

  #recoverLostJob(job: ModelJob, isOld: boolean): void {
    if (this.#endIfCancelled(job)) return;
    this.#recordEvent('failed', job);
    job.dueSince = job.at;
    this.#placeJob(job, job.createdAt);
    job.isTracked = true;
    if (!isOld && ++job.lostLeases >= 2) Object.assign(job, { state: 'suspect', at: this.time });
  }

  #waitingForKey(key: string): ModelJob[] {
    return this.jobsIn('line')
      .filter((job) => job.key === key)
      .sort(byId);
  }

  #countSlots(key: string): number {
    return this.jobs.filter((job) => job.key === key && job.hasSlot).length;
  }

  #hasFreeSlot(key: string): boolean {
    return (
      !(this.keyRateLimit > 0 && this.throttledHeads.has(key)) && this.#countSlots(key) < this.keyConcurrency
    );
  }

  #admitWaitingJobs(key: string): void {
    for (const job of this.#waitingForKey(key).slice(0, this.keyRateLimit > 0 ? 1 : undefined))
      if (this.#hasFreeSlot(key)) Object.assign(job, { state: 'ready', at: this.time, hasSlot: true });
  }

  #releaseSlot(job: ModelJob): void {
    if (!job.hasSlot) return;
    job.hasSlot = false;
    if (this.throttledHeads.get(job.key) === job) this.throttledHeads.delete(job.key);
    this.#admitWaitingJobs(job.key);
  }

  #releaseDedupKey({ id, dedupKey }: ModelJob): boolean {
    return this.dedup.get(dedupKey) === id && this.dedup.delete(dedupKey);
  }

  #recordEvent(type: string, { id }: ModelJob): void {
    if (this.recordsEvents) this.events.push(`${type} ${id}`);
  }
}
