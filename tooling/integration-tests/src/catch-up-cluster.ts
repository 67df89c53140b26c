import { logReplay } from '@smalti/log-replay';
import type { SyncStatus } from '@smalti/raft';
import type { CounterMachine } from './counter.ts';
import { CounterCluster, type CounterMember } from './counter-cluster.ts';
import type { SimClusterOptions } from './sim-cluster.ts';
import { WireTap } from './wire-tap.ts';

/** A size for the leader's in-memory log window that holds only the newest entry, so that all other committed entries must be fetched. */
const MIN_WINDOW_BYTES = 1;

const NOTHING_YET: SyncStatus = {
  session: null,
  failure: null,
  totals: { sessions: 0, done: 0, failed: 0, entries: 0, bytes: 0, bySource: {}, buffered: 0, dropped: 0 },
};

type Options = Partial<SimClusterOptions<CounterMachine>> & {
  readonly seed?: number;
  readonly windowBytes?: number;
  readonly readMs?: number;
};

/**
 * A cluster whose leaders keep only a small log window in memory, so that a returning node must catch up. A tap records the cluster's
 * messages.
 */
export class CatchUpCluster extends CounterCluster {
  readonly tap: WireTap;

  constructor(options: Options = {}) {
    const { windowBytes = MIN_WINDOW_BYTES, readMs = 0, ...rest } = options;
    const taps: WireTap[] = [];
    super({
      sync: () => [logReplay()],
      ...rest,
      join: { ...rest.join, limits: { windowBytes, ...rest.join?.limits } },
      tap: (transport, id) => taps[0]?.wrap(transport, id) ?? transport,
    });
    this.tap = new WireTap({ windowBytes, readMs, now: () => this.sim.now });
    taps.push(this.tap);
  }

  /** Returns the followers, then the leader. */
  async followers(): Promise<[CounterMember, CounterMember, ...CounterMember[]]> {
    const leader = await this.untilLeader();
    const [one, two, ...more] = this.others(leader);
    if (one === undefined || two === undefined) throw new Error('a cluster of less than three');
    return [one, two, ...more];
  }

  /** Writes through a node, one command after the other. */
  async write(member: CounterMember, commands: readonly number[]): Promise<void> {
    for (const command of commands) await this.sim.complete(member.group.execute(command));
  }

  /** Writes `count` commands of value 1 concurrently. */
  async grow(member: CounterMember, count: number): Promise<void> {
    const calls = Array.from({ length: count }, () => member.group.execute(1, { timeoutMs: 60_000 }));
    await this.sim.complete(Promise.all(calls));
  }

  /** Returns a node's sync status, or an empty one if the node has only just started. */
  sync(id: string): SyncStatus {
    return this.member(id).group.status().sync ?? NOTHING_YET;
  }

  /** Runs until the node's sync session has fetched this many entries or has ended. Returns false if the session never started. */
  untilFetched(id: string, entries: number, limitMs = 20_000): Promise<boolean> {
    return this.sim.runUntil(() => {
      const { totals } = this.sync(id);
      return totals.entries >= entries || totals.done > 0;
    }, limitMs);
  }
}

/** Returns `count` consecutive numbers starting at `first`. */
export function numbers(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => first + i);
}

export function sum(values: Iterable<number>): number {
  return [...values].reduce((total, value) => total + value, 0);
}
