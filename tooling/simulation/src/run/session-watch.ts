import type { SyncStatus } from '@smalti/raft';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';

/** The deadline of a sync session without progress, plus a poll or two, in milliseconds. */
const DEADLINE_MS = 30_000 + 500;

/** Counts sync sessions, and checks that none outlives its deadline without progress or buffers too much. */
export class SessionWatch {
  readonly #world: World;
  /** The latest sync totals of each process. */
  readonly #totals = new Map<string, SyncStatus['totals']>();
  readonly #progress = new Map<string, { readonly seen: string; readonly since: number }>();

  constructor(world: World) {
    this.#world = world;
  }

  /** @param sync the sync part of the node's status, or null if it has none. */
  look({ id, sim }: Member, sync: SyncStatus | null): void {
    const { truth } = this.#world;
    const { now } = truth;
    if (sync === null) {
      this.#progress.delete(id);
      return;
    }
    this.#totals.set(`${id} ${sim.process.epoch}`, sync.totals);
    const { session } = sync;
    if (session === null) {
      this.#progress.delete(id);
      return;
    }
    const { sessionBytes = Number.POSITIVE_INFINITY } = this.#world.settings;
    this.#bounded(id, 'holds', session.progress?.mostHeldBytes ?? 0, sessionBytes);
    this.#bounded(id, 'keeps for afterwards', session.keptBytes, truth.bounds.group.maxInflightBytes);
    const seen = [
      sim.process.epoch,
      session.epoch,
      session.verified.index,
      session.progress?.bytesDone,
    ].join();
    const before = this.#progress.get(id);
    if (before?.seen !== seen) this.#progress.set(id, { seen, since: now });
    else if (now - before.since > DEADLINE_MS) {
      const what = `the session of ${id} has made no progress since ${before.since}`;
      truth.violate('no session outlives its deadline', what);
    }
  }

  #bounded(node: string, does: string, bytes: number, most: number): void {
    if (bytes <= most) return;
    const what = `the session of ${node} ${does} ${bytes} bytes, but the limit is ${most}`;
    this.#world.truth.violate('byte budgets hold', what);
  }

  sum(of: (totals: SyncStatus['totals']) => number): number {
    return [...this.#totals.values()].reduce((sum, totals) => sum + of(totals), 0);
  }
}
