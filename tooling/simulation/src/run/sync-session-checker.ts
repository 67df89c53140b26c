import type { SyncStatus } from '@smalti/raft';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';

/** The deadline of a sync session without progress, plus a poll or two, in milliseconds. */
const MAX_STALL_MS = 30_000 + 500;

/** Counts sync sessions, and checks that none outlives its deadline without progress or buffers too much. */
export class SyncSessionChecker {
  readonly #world: World;
  /** The latest sync totals of each process. */
  readonly #totals = new Map<string, SyncStatus['totals']>();
  readonly #progress = new Map<string, { readonly seen: string; readonly since: number }>();

  constructor(world: World) {
    this.#world = world;
  }

  /** @param sync the sync part of the node's status, or null if it has none. */
  poll({ id, sim }: Member, sync: SyncStatus | null): void {
    const { oracle } = this.#world;
    const { now } = oracle;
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
    this.#checkByteLimit(id, 'holds', session.progress?.mostHeldBytes ?? 0, sessionBytes);
    this.#checkByteLimit(id, 'keeps for afterwards', session.keptBytes, oracle.bounds.group.maxInflightBytes);
    const seen = [
      sim.process.epoch,
      session.epoch,
      session.verified.index,
      session.progress?.bytesDone,
    ].join();
    const before = this.#progress.get(id);
    if (before?.seen !== seen) this.#progress.set(id, { seen, since: now });
    else if (now - before.since > MAX_STALL_MS) {
      const what = `the session of ${id} has made no progress since ${before.since}`;
      oracle.violate('no session outlives its deadline', what);
    }
  }

  #checkByteLimit(node: string, does: string, bytes: number, max: number): void {
    if (bytes <= max) return;
    const what = `the session of ${node} ${does} ${bytes} bytes, but the limit is ${max}`;
    this.#world.oracle.violate('byte budgets hold', what);
  }

  sum(of: (totals: SyncStatus['totals']) => number): number {
    return [...this.#totals.values()].reduce((sum, totals) => sum + of(totals), 0);
  }
}
