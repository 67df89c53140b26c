import type { Clock, Refusal, SmaltiError } from '@smalti/core';
import { clearTimeout, setTimeout } from '@smalti/platform-node/internal';
import { describeCatchUp, type GroupStatus, type LoadProgress } from '@smalti/raft';
import type { AnyGroup } from '../machine/node-machine.ts';
import { OnlineTracker } from './online-tracker.ts';

/**
 * How long a node waits for silent peers before it reports ready anyway. Those peers may be started only once
 * this node is ready.
 */
const PEER_WAIT_MS = 5_000;
/**
 * The refusal codes that only a member of a group produces, as opposed to an unrelated server or a dead
 * address.
 */
const MEMBER_REFUSALS: ReadonlySet<Refusal['code']> = new Set<Refusal['code']>([
  'UNKNOWN_GROUP',
  'BAD_PROOF',
  'WRONG_CLUSTER',
  'WRONG_NETWORK',
  'VERSION_MISMATCH',
  'ALREADY_BONDED',
]);
/** How long a command waits for the log to open, which is as long as it would wait for a leader. */
const LOG_OPEN_WAIT_MS = 10_000;

/** Follows a node from its start, through the opening of its log, to being online. */
export class Readiness {
  #onlineTracker: OnlineTracker | null = null;
  /** Returns the time since the log was opened. */
  aliveMs = (): number => 0;
  /** The callers that wait for the log to open. */
  readonly #logOpenWaiters = new Set<() => void>();

  get online(): boolean {
    return this.#onlineTracker?.online ?? false;
  }

  /** Resolves at `releaseCallers`, or after `LOG_OPEN_WAIT_MS`. */
  waitForLog(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => done(), LOG_OPEN_WAIT_MS).unref();
      const done = (): void => {
        clearTimeout(timer);
        this.#logOpenWaiters.delete(done);
        resolve();
      };
      this.#logOpenWaiters.add(done);
    });
  }

  releaseCallers(): void {
    for (const done of this.#logOpenWaiters) done();
  }

  /** Call it when the log is open. The result resolves if the group removes this node. */
  follow(group: AnyGroup, clock: Clock, changed: (online: boolean) => void): Promise<SmaltiError> {
    const since = clock.now();
    this.aliveMs = () => clock.now() - since;
    this.releaseCallers();
    this.#onlineTracker = new OnlineTracker(group, changed);
    return this.#onlineTracker.removed;
  }
}

/**
 * Returns the last refusal whose code the `matters` predicate accepts. Refusals of peers that have connected
 * since are ignored.
 */
function findRefusal(
  { refusals, bonds }: Pick<GroupStatus, 'refusals' | 'bonds'>,
  matters: (code: Refusal['code']) => boolean = () => true,
): Refusal | null {
  const last = refusals.findLast(
    ({ code, address, claimed }) =>
      matters(code) && !bonds.some((bond) => bond.address === address || bond.id === claimed),
  );
  return last ?? null;
}

/**
 * Returns why an uninitialized node counts as ready: it is waiting to bootstrap with peers that have never
 * answered. Those peers may be started, or become resolvable by name, only once this node is ready. Returns
 * null in every other state: a node that belongs to a group, has contacted a group, or was refused by a group
 * is ready only when it is online.
 * @param waitedMs the time since the node started.
 */
export function describeAwaitedPeers(status: GroupStatus, waitedMs: number): string | null {
  const { founding } = status;
  if (founding === null || waitedMs < PEER_WAIT_MS) return null;
  if (founding.missing === null || founding.missing.length === 0) return null;
  return findRefusal(status, (code) => MEMBER_REFUSALS.has(code)) === null ? founding.why : null;
}

/** Returns a human-readable reason why a node is not online, as far as it is known. */
export function whyWaiting(status: GroupStatus | null): string {
  if (status === null) return 'it is opening its log';
  const { leader, applied, committed, role } = status;
  // The divergence alarm outlasts the repair, and keeps no node offline.
  const trouble = status.trouble === status.checkpoints?.divergenceAlarm ? null : status.trouble;
  if (status.unsafe) return `it is online, but it is not yet safe to stop another node: ${status.unsafe}`;
  if (leader !== null) {
    // Until a session has ended, the commit index is that of the node's own log.
    if (status.sync?.session != null && status.machineFailure == null)
      return `it is ${describeCatchUp(status)}${trouble === null ? '' : `; ${trouble}`}`;
    const progress = `it has applied ${applied.index} of ${committed.index} entries`;
    if (trouble !== null) return `${progress}; ${trouble}`;
    return applied.index < committed.index
      ? `${progress}, and is catching up`
      : `${progress}, and is waiting for more`;
  }
  // For a member, its own diagnosis is more useful than a peer's refusal.
  if (role !== 'blank' && trouble !== null) return trouble;
  if (status.voter && status.members.length === 1)
    return 'it is the only member, and has not elected itself yet';
  const refusal = findRefusal(status);
  if (refusal !== null) return `${refusal.address}: ${refusal.code} ${refusal.detail}`;
  return trouble ?? 'it cannot reach a leader';
}

/** Describes the load of a starting node, as a phrase that follows "this node is". */
export function describeLoad({ source, bytesDone, bytesTotal }: LoadProgress): string {
  const what = source === 'disk' ? 'loading its state' : 'fetching a newer state from its peers';
  return `${what}: ${bytesDone} of ${bytesTotal} bytes`;
}

/** The progress of a slow startup stage, before the node is online. */
export interface StartStage {
  readonly what: 'reading the log' | 'loading the state' | 'catching up' | 'applying the log';
  readonly unit: 'bytes' | 'entries';
  readonly done: number;
  readonly all: number;
}

/** Returns the current stage; null if the node is waiting for peers, or the total is unknown. */
export function startStage({
  sync,
  applied,
  committed,
}: Pick<GroupStatus, 'sync' | 'applied' | 'committed'>): StartStage | null {
  const progress = sync?.session?.progress;
  if (progress != null && progress.bytesTotal !== null) {
    const { bytesDone: done, bytesTotal: all } = progress;
    return { what: 'catching up', unit: 'bytes', done, all };
  }
  if (applied.index >= committed.index) return null;
  return { what: 'applying the log', unit: 'entries', done: applied.index, all: committed.index };
}
