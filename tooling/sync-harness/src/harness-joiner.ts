import {
  type Anchor,
  type AnyStateMachine,
  type Cursor,
  type Entry,
  type GroupLog,
  type Index,
  invariant,
  ORIGIN,
  type PeerId,
  type SessionPoll,
  SmaltiError,
  type SnapshotWriter,
  type StoreCallback,
  type SyncCost,
  type SyncProgress,
  type SyncSession,
  type SyncSessionContext,
  sameCursor,
  type Term,
} from '@smalti/core';
import type { Scheduled, SimNode } from '@smalti/simulator';
import { createLogView } from './log-view.ts';
import { framer, identityOf } from './source.ts';
import type { SyncHarness, TypedMessage } from './sync-harness.ts';

export interface JoinerOptions {
  /** The index that the sync session must reach. Default: the end of the source log. */
  readonly position?: number;
  /** The highest index that the sync session may fetch. Default: the end of the source log. */
  readonly ceiling?: number;
  /** The committed entries that the joiner already has. */
  readonly held?: readonly Entry[];
  /** A deposed leader's entries, which follow `held`. */
  readonly phantoms?: readonly Entry[];
  /**
   * True if log entries alone cannot fill the gap, so that a checkpoint must be installed. Default: false.
   */
  readonly mustInstall?: boolean;
}

/** The runtime's limits on one session's appends in flight. */
const MAX_APPENDS = 1024;
const MAX_APPEND_BYTES = 64 * 1024 * 1024;

/** The lagging node, which also makes the checks that a real node's runtime would make. */
export class HarnessJoiner<M extends TypedMessage> {
  readonly id: PeerId = identityOf('joiner').id;
  readonly log: GroupLog;
  position: number;
  ceiling: number;
  mustInstall: boolean;
  verified: Cursor;
  /**
   * True if only the state is being repaired while the log grows independently. Entries after `verified` are
   * not on disk yet.
   */
  repairs = false;
  committed: Cursor = ORIGIN;
  end: Exclude<SessionPoll, 'pending' | 'again'> | null = null;
  /** The entries that the session has appended. */
  readonly appended: Entry[] = [];
  readonly refusals: string[] = [];
  readonly reports: SyncProgress[] = [];
  readonly installs: Anchor[] = [];
  /** The start of the leader's log. The terms of earlier entries are unknown. */
  toldFrom = 1;
  /** The last index covered by the term table that the leader has sent. Later terms are not known yet. */
  toldTo = Number.POSITIVE_INFINITY;
  /** While true, append completions are held back. */
  stalled = false;
  /** The errors with which the next appends are refused. */
  refuseNext: SmaltiError[] = [];
  /** The bytes that passed verification. */
  verifiedBytes = 0;
  #session: SyncSession<AnyStateMachine, M> | null = null;
  #heldCompletions: (() => void)[] = [];
  #appendsInFlight = 0;
  #bytesInFlight = 0;
  #wakeTimer: Scheduled | null = null;
  #wakeAt = Number.POSITIVE_INFINITY;
  readonly #harness: SyncHarness<M>;
  protected readonly node: SimNode;

  constructor(harness: SyncHarness<M>, options: JoinerOptions) {
    const { held = [], phantoms = [], position, ceiling, mustInstall = false } = options;
    this.#harness = harness;
    const { node, log } = harness.openLog('joiner', [...held, ...phantoms]);
    this.node = node;
    this.log = log;
    this.position = position ?? harness.lastIndex();
    this.ceiling = ceiling ?? harness.lastIndex();
    this.mustInstall = mustInstall;
    const last = held.at(-1);
    this.verified = last === undefined ? ORIGIN : { index: last.index, term: last.term };
  }

  /** Begins a session. */
  start(): void {
    this.end = null;
    this.#session = this.#newSession();
    this.wake();
  }

  /** Polls a new sync session for `ms` milliseconds, and returns its last cost estimate. */
  estimate(ms: number, sentMeanwhile?: { readonly count: number; readonly bytes: number }): SyncCost | null {
    const harness = this.#harness;
    const session = this.#newSession();
    this.#session = {
      poll: () => 'pending',
      receive: (message, sender, cx) => session.receive(message, sender, cx),
    };
    if (sentMeanwhile) session.buffer?.(this.cx.position, sentMeanwhile.count, sentMeanwhile.bytes, this.cx);
    const until = harness.sim.now + ms;
    while (harness.sim.now < until) {
      session.estimate?.(this.cx);
      harness.pass(1);
    }
    return session.estimate?.(this.cx) ?? null;
  }

  /** Ends the session from outside. */
  stop(): void {
    this.#close((peer, message) => this.#harness.send(this.id, peer, message));
  }

  /** Ends the joiner's process without sending any further message. */
  crash(): void {
    this.#close(() => false);
    this.#heldCompletions = [];
    this.#appendsInFlight = 0;
    this.#bytesInFlight = 0;
  }

  take(message: M, from: PeerId): void {
    this.#session?.receive(message, from, this.cx);
    this.wake();
  }

  unreadable(from: PeerId): void {
    this.#session?.unreadable?.(from, this.cx);
    this.wake();
  }

  wake(): void {
    this.#wakeAfter(0);
  }

  raise(ceiling: number): void {
    this.ceiling = ceiling;
    this.wake();
  }

  /** Delivers the completions that were held back. */
  release(): void {
    this.stalled = false;
    for (const work of this.#heldCompletions.splice(0)) work();
  }

  /** Returns the entries or chunks received from each peer. */
  sources(): Record<string, number> {
    return Object.fromEntries(this.reports.at(-1)?.sources ?? []);
  }

  readonly cx: SyncSessionContext<AnyStateMachine, M> = this.#createContext();

  /** The joiner's checkpoint store, as the session sees it. */
  protected snapshots(): SnapshotWriter | null {
    return null;
  }

  protected install(_anchor: Anchor, _done: StoreCallback): void {
    invariant(false, 'a strategy without checkpoints installs one');
  }

  /** Wraps a callback so that it runs only while the session is alive, and triggers a poll. */
  protected answer<T>(done: StoreCallback<T>): StoreCallback<T> {
    const session = this.#session;
    return (error, value) => {
      if (this.#session !== session && session !== null) return;
      done(error, value);
      this.wake();
    };
  }

  #newSession(): SyncSession<AnyStateMachine, M> {
    return this.#harness.strategy().createSession(this.cx, this.cx.position, this.ceiling as Index, []);
  }

  #close(sendTo: SyncSessionContext<AnyStateMachine, M>['sendTo']): void {
    this.#session?.close?.({ sendTo });
    this.#session = null;
  }

  #createContext(): SyncSessionContext<AnyStateMachine, M> {
    const termOf = (index: number) => (this.#harness.source[index - 1]?.term ?? 0) as Term;
    const lazy = (): SyncSessionContext<AnyStateMachine, M> => ({
      ...this.#harness.common(this.id, this.node),
      log: createLogView(this.log, (first, last, maxBytes, done) =>
        this.log.read(first, last, maxBytes, done),
      ),
      snapshots: this.snapshots(),
      committed: this.committed,
      bonds: [...this.#harness.providers.values()]
        .filter(({ bonded }) => bonded)
        .map(({ id, boot }) => identityOf(id, boot))
        .sort((a, b) => (a.id < b.id ? -1 : 1)),
      position: { index: this.position as Index, term: termOf(this.position) },
      ceiling: this.ceiling as Index,
      verified: this.verified,
      anchor: this.#harness.anchor,
      mustInstall: this.mustInstall,
      leader: () => this.#harness.leader,
      sendTo: (peer, message) => this.#harness.send(this.id, peer, message),
      broadcast: () => [],
      start: (work) => {
        const wake = (): void => this.wake();
        void work(new AbortController().signal).then(wake, wake);
      },
      wakeAfter: (ms) => this.#wakeAfter(ms),
      verify: (frames) => this.#verifyFrames(frames),
      append: (entries, done) => this.#append(entries, this.answer(done)),
      install: (anchor, done) => this.install(anchor, this.answer(done)),
      setCommitted: (at) => this.#setCommitted(at),
      report: (progress) => this.reports.push(progress),
    });
    return new Proxy({} as SyncSessionContext<AnyStateMachine, M>, {
      get: (_, key) => Reflect.get(lazy(), key),
    });
  }

  #wakeAfter(ms: number): void {
    const at = this.#harness.sim.now + ms;
    if (at >= this.#wakeAt) return;
    this.#wakeTimer?.cancel();
    this.#wakeAt = at;
    this.#wakeTimer = this.#harness.sim.schedule(ms, 'poll', () => {
      this.#wakeAt = Number.POSITIVE_INFINITY;
      this.#poll();
    });
  }

  #poll(): void {
    const answer = this.#session?.poll(this.cx) ?? 'pending';
    if (answer === 'again') this.wake();
    else if (answer !== 'pending') {
      if ('done' in answer) {
        const end = this.repairs ? this.verified : this.log.last;
        invariant(sameCursor(answer.done, end), 'a session is done where the log ends');
        invariant(answer.done.index >= this.position, 'a session is done only at its target position');
        invariant(!this.mustInstall || this.installs.length > 0, 'a checkpoint that is needed is installed');
      }
      this.end = answer;
      this.stop();
    }
  }

  #verifyFrames(frames: Uint8Array): readonly Entry[] {
    let entries: Entry[];
    try {
      entries = framer.open(frames);
    } catch (error) {
      return this.#refuse((error as Error).message);
    }
    for (const [i, entry] of entries.entries()) {
      if (entry.index !== (entries[0]?.index ?? 0) + i) this.#refuse('indices are not consecutive');
      if (entry.index > this.ceiling) this.#refuse('above the ceiling');
      if (entry.index < this.toldFrom || entry.index > this.toldTo) {
        const details = { untold: true, index: entry.index };
        throw new SmaltiError('SYNC_REFUSED', 'its term was not announced', { details });
      }
      const { term } = this.#harness.source[entry.index - 1] ?? {};
      if (entry.term !== term) this.#refuse(`entry ${entry.index} is of term ${entry.term}, not ${term}`);
    }
    this.verifiedBytes += frames.length;
    return entries;
  }

  #refuse(reason: string): never {
    this.refusals.push(reason);
    throw new SmaltiError('SYNC_REFUSED', reason);
  }

  #append(entries: readonly Entry[], answer: StoreCallback): void {
    const bytes = entries.reduce((sum, { frame }) => sum + frame.length, 0);
    if (this.#appendsInFlight >= MAX_APPENDS)
      this.#refuse(`${this.#appendsInFlight} appends are already pending`);
    const most = this.#appendsInFlight === 0 || this.#bytesInFlight + bytes <= MAX_APPEND_BYTES;
    invariant(most, 'a session stays within its limit of pending appends');
    this.#appendsInFlight += 1;
    this.#bytesInFlight += bytes;
    const done: StoreCallback = (error) => {
      this.#appendsInFlight -= 1;
      this.#bytesInFlight -= bytes;
      answer(error);
    };
    const reported = (error: SmaltiError | null): void => {
      if (this.stalled) this.#heldCompletions.push(() => done(error));
      else done(error);
    };
    const fresh = entries.filter(({ index }) => index > this.verified.index);
    const [first] = fresh;
    let fault = this.refuseNext.shift() ?? null;
    if (first?.index !== this.verified.index + 1)
      fault ??= new SmaltiError('SYNC_REFUSED', `${first?.index} does not join`);
    if (fault !== null || first === undefined) {
      this.#harness.sim.schedule(1, 'refused', () => reported(fault));
      return;
    }
    for (const entry of fresh)
      invariant(
        isSameEntry(entry, this.#harness.source[entry.index - 1]),
        'appended entries are those that the group agreed on',
      );
    this.appended.push(...fresh);
    const last = fresh.at(-1) as Entry;
    this.verified = { index: last.index, term: last.term };
    const cut = first.index <= this.log.last.index ? { truncateFrom: first.index } : {};
    this.log.write({ ...cut, entries: fresh }, reported);
  }

  #setCommitted(at: Cursor): void {
    const within = at.index <= Math.min(this.verified.index, this.ceiling);
    invariant(within && at.index >= this.committed.index, 'the commit index grows, within the log');
    this.committed = at;
  }
}

function isSameEntry(a: Entry, b: Entry | undefined): boolean {
  return b !== undefined && Buffer.compare(a.frame, b.frame) === 0;
}
