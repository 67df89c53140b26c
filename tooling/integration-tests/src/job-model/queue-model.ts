/** A job of the model. A `parked` job is delayed: it has neither become ready nor joined the wait queue (`line`) of its key. */
export interface ModelJob {
  readonly id: string;
  readonly createdAt: number;
  readonly priority: number;
  readonly key: string;
  readonly dedupKey: string;
  readonly dedupEndsAtStart: boolean;
  readonly keepsResult: boolean;
  state: 'parked' | 'line' | 'ready' | 'running' | 'suspect' | 'dead' | 'completed' | 'cancelled';
  /** When the job is due, or when its lease ends. */
  at: number;
  /** False while only operations of state machine version 3 have handled the job. */
  isTracked: boolean;
  hasSlot: boolean;
  token: number;
  attempt: number;
  lostLeases: number;
}

const byId = (a: ModelJob, b: ModelJob): number => (a.id < b.id ? -1 : 1);
const byTime = (a: ModelJob, b: ModelJob): number => a.at - b.at || byId(a, b);

/** A job queue without indexes: every rule is a scan over one list. */
export class QueueModel {
  readonly jobs: ModelJob[] = [];
  readonly dedup = new Map<string, string>();
  readonly events: string[] = [];
  time = 1_000;
  isPaused = false;
  recordsEvents = false;
  keyConcurrency = 1;
  rateLimit = 0;
  rateWindowMs = 0;
  /** The time of every job start that counts against the rate limit. */
  starts: number[] = [];

  in(...states: readonly ModelJob['state'][]): ModelJob[] {
    return this.jobs.filter(({ state }) => states.includes(state));
  }

  /** Returns the state that the API reports; undefined for a job that is not retained. */
  shownState({ state, at, keepsResult }: ModelJob): string | undefined {
    if (state === 'completed' || state === 'cancelled') return keepsResult ? state : undefined;
    if (state === 'running' || state === 'dead') return state;
    return (state === 'parked' || state === 'ready') && at > this.time ? 'delayed' : 'waiting';
  }

  /** The number of jobs that the rate limit allows to start now. */
  get allowance(): number {
    if (this.rateLimit === 0) return Number.POSITIVE_INFINITY;
    return Math.max(
      0,
      this.rateLimit - this.starts.filter((at) => at > this.time - this.rateWindowMs).length,
    );
  }

  /** The earliest time at which `take` has something to do, but not earlier than now. */
  get due(): number | null {
    const slot = this.allowance > 0 ? 0 : (this.starts.at(-this.rateLimit) ?? 0) + this.rateWindowMs;
    const times = this.in('ready', 'running', 'parked').map(({ state, at, isTracked }) =>
      Math.max(at, this.time, state === 'ready' || !isTracked ? slot : 0),
    );
    return this.isPaused || times.length === 0 ? null : Math.min(...times);
  }

  enqueue(job: ModelJob, at: number): void {
    const needsSlot = job.key !== '' && !job.hasSlot;
    job.at = at;
    job.state = at > this.time && (needsSlot || job.priority > 0) ? 'parked' : 'ready';
    if (job.state === 'parked' || !needsSlot) return;
    job.hasSlot = this.#hasFreeSlot(job.key) && this.#line(job.key).length === 0;
    if (job.hasSlot) return;
    job.state = 'line';
    this.#admit(job.key);
  }

  /**
   * Takes up to `count` jobs. @param isOld true for the take operation of state machine version 3. That operation does not count lost
   * leases, and does not isolate jobs that are suspected of crashing a worker.
   */
  take(count: number, leaseMs: number, isOld: boolean, suspect: boolean): ModelJob[] {
    if (this.isPaused) return [];
    const due = (...states: ModelJob['state'][]) =>
      this.in(...states)
        .filter(({ at }) => at <= this.time)
        .sort(byTime);
    for (const job of due('running')) if (job.isTracked) this.#recover(job, isOld);
    for (const job of due('parked')) this.enqueue(job, job.at);
    const isolated = suspect ? due('suspect')[0] : undefined;
    const taken: ModelJob[] = [];
    const maxJobs = Math.min(isolated === undefined ? count : 1, count, this.allowance);
    while (taken.length < maxJobs) {
      const job = isolated ?? due('ready', 'running').sort((a, b) => b.priority - a.priority)[0];
      if (job === undefined) break;
      if (job !== isolated && job.hasSlot && this.#slotsOf(job.key) > this.keyConcurrency)
        Object.assign(job, { state: 'line', hasSlot: false });
      else if (!isOld && job.state === 'running') this.#recover(job, false);
      else if (!isOld && job.state === 'ready' && job.lostLeases >= 2)
        Object.assign(job, { state: 'suspect', at: this.time });
      else taken.push(this.#start(job, leaseMs, isOld));
    }
    return taken;
  }

  fail(job: ModelJob, delayMs: number): void {
    this.#event('failed', job);
    if (delayMs > 0 && this.keyConcurrency > 1) this.#releaseSlot(job);
    this.enqueue(job, this.time + delayMs);
  }

  end(job: ModelJob, state: 'completed' | 'dead' | 'cancelled'): void {
    job.state = state;
    this.#releaseDedupKey(job);
    this.#releaseSlot(job);
    this.#event(state, job);
  }

  #start(job: ModelJob, leaseMs: number, isOld: boolean): ModelJob {
    if (job.dedupEndsAtStart) this.#releaseDedupKey(job);
    if (this.rateLimit > 0) this.starts.push(this.time);
    job.isTracked ||= !isOld;
    this.#admit(job.key);
    return Object.assign(job, { state: 'running', at: this.time + leaseMs, attempt: job.attempt + 1 });
  }

  #recover(job: ModelJob, isOld: boolean): void {
    this.#event('failed', job);
    this.enqueue(job, job.createdAt);
    job.isTracked = true;
    if (!isOld && ++job.lostLeases >= 2) Object.assign(job, { state: 'suspect', at: this.time });
  }

  #line(key: string): ModelJob[] {
    return this.in('line')
      .filter((job) => job.key === key)
      .sort(byId);
  }

  #slotsOf(key: string): number {
    return this.jobs.filter((job) => job.key === key && job.hasSlot).length;
  }

  #hasFreeSlot(key: string): boolean {
    return this.#slotsOf(key) < this.keyConcurrency;
  }

  #admit(key: string): void {
    for (const job of this.#line(key))
      if (this.#hasFreeSlot(key)) Object.assign(job, { state: 'ready', at: this.time, hasSlot: true });
  }

  #releaseSlot(job: ModelJob): void {
    if (!job.hasSlot) return;
    job.hasSlot = false;
    this.#admit(job.key);
  }

  #releaseDedupKey({ id, dedupKey }: ModelJob): void {
    if (this.dedup.get(dedupKey) === id) this.dedup.delete(dedupKey);
  }

  #event(type: string, { id }: ModelJob): void {
    if (this.recordsEvents) this.events.push(`${type} ${id}`);
  }
}
