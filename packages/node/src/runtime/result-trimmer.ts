import type { Clock, Logger } from '@smalti/core';
import type { KvCommand, KvMachine } from '@smalti/keyspace';
import type { FreeMemory, Platform } from '@smalti/raft';
import { guardedHandle } from '../gateway/guarded-group.ts';
import { UNSHARED_FRACTION } from '../memory/kv-memory.ts';
import type { KvGroup, KvHandle, KvService } from '../service/node-service.ts';

/** Memory is short if less than this share of a voter's limit is free. */
const LOW_FREE_SHARE = 1 / 4;
/**
 * Below these shares, the writes of ticket holders are about to be refused. The margins cover the delay of a
 * voter's report.
 */
const URGENT_FREE_SHARE = UNSHARED_FRACTION + 1 / 16;
const CRITICAL_FREE_SHARE = UNSHARED_FRACTION + 1 / 32;
/**
 * A program may read the results right after its held job, so they stay this long unless memory is needed
 * urgently.
 */
const MIN_IDLE_MS = 60_000;
/**
 * Dropped results count as free for this long, because a voter may report them as used until its next garbage
 * collection.
 */
const COUNT_AS_FREED_MS = 5_000;
/**
 * A search that has found nothing pauses this long for each full page, which bounds its share of the
 * processor.
 */
const PAUSE_PER_PAGE_MS = 50;
const RETRY_MS = 1_000;

type BatchRun = ReturnType<KvMachine['unneededResults']>['runs'][number];

/** The runs of a tier lose their results while less than `share` of the memory is free. */
interface Tier {
  readonly share: number;
  includes(run: BatchRun, time: number): boolean;
}

/** A run that has not ended comes last, because it may still get its held job. */
const TIERS: readonly Tier[] = [
  {
    share: LOW_FREE_SHARE,
    includes: ({ hasEnded, idleSince }, time) => hasEnded && time - idleSince >= MIN_IDLE_MS,
  },
  { share: URGENT_FREE_SHARE, includes: ({ hasEnded }) => hasEnded },
  { share: CRITICAL_FREE_SHARE, includes: () => true },
];

export interface ResultTrimmerDeps {
  readonly machine: Pick<KvMachine, 'memory' | 'unneededResults'>;
  /** Returns the last report of the voter with the least free memory; null if no voter has reported. */
  readonly tightest: () => Pick<FreeMemory, 'bytes' | 'limit'> | null;
  readonly isLeader: () => boolean;
  /** Returns group time. */
  readonly time: () => number;
  /** Sends a command through the node's gateway, and resolves when this node has applied it. */
  readonly execute: (command: KvCommand) => Promise<unknown>;
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly logger: Logger;
}

/**
 * Drops the results of batches that no job needs, while this node leads and a voter is short of memory. It
 * frees only the missing bytes, with one command in flight. The machine checks each run again, so a deposed
 * leader does no harm.
 */
export class ResultTrimmer {
  readonly #deps: ResultTrimmerDeps;
  #isBusy = false;
  #isClosed = false;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  /** The size of the state that would have filled the tightest voter, as measured before a recent drop. */
  #capacity: { readonly bytes: number; readonly limit: number; readonly until: number } | null = null;

  constructor(deps: ResultTrimmerDeps) {
    this.#deps = deps;
  }

  /**
   * Call this whenever the free memory may have changed. It only schedules the work, so it is safe during the
   * admission of a command.
   */
  check(): void {
    const { clock } = this.#deps;
    if (this.#isBusy || clock.now() < this.#pausedUntil || this.#bytesToDrop(LOW_FREE_SHARE) === 0) return;
    this.#isBusy = true;
    clock.setTimer(0, () => void this.#run());
  }

  close(): void {
    this.#isClosed = true;
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#deps;
    const pauseMs = await this.#trim().catch((error: Error) => {
      logger.debug(`could not drop the results of batches, and will retry: ${error.message}`);
      return RETRY_MS;
    });
    this.#pausedUntil = clock.now() + pauseMs;
    this.#isBusy = false;
  }

  /** Returns the pause before the next search, in milliseconds. */
  async #trim(): Promise<number> {
    const { machine, clock } = this.#deps;
    let fullPages = 0;
    for (const tier of TIERS) {
      for (let after: string | null = null; this.#bytesToDrop(tier.share) > 0;) {
        const { runs, next } = machine.unneededResults(after);
        const chosen = this.#chooseRuns(tier, runs);
        if (chosen.length > 0) {
          // The state can grow during the drop, so the cursor stays on this page.
          await this.#dropResults(chosen);
          fullPages = 0;
        } else if (next === null) break;
        else {
          after = next;
          fullPages++;
          await new Promise<void>((resolve) => clock.setTimer(0, resolve));
        }
      }
    }
    return fullPages * PAUSE_PER_PAGE_MS;
  }

  #chooseRuns(tier: Tier, runs: readonly BatchRun[]): number[] {
    const time = this.#deps.time();
    const chosen: number[] = [];
    let missing = this.#bytesToDrop(tier.share);
    for (const each of runs) {
      if (missing <= 0) break;
      if (!tier.includes(each, time)) continue;
      chosen.push(each.run);
      missing -= each.bytes;
    }
    return chosen;
  }

  #dropResults(runs: readonly number[]): Promise<unknown> {
    const { machine, clock, tightest, execute } = this.#deps;
    const free = tightest();
    this.#capacity ??= free && {
      bytes: machine.memory + free.bytes,
      limit: free.limit,
      until: clock.now() + COUNT_AS_FREED_MS,
    };
    return execute({ op: 'dropresults', runs });
  }

  /**
   * Returns the bytes that are missing until `share` of the tightest voter's limit is free; 0 if this node
   * must not drop any.
   */
  #bytesToDrop(share: number): number {
    const { machine, clock, tightest, isLeader } = this.#deps;
    const free = this.#isClosed ? null : tightest();
    if (free === null) return 0;
    if (this.#capacity?.limit !== free.limit || clock.now() >= this.#capacity.until) this.#capacity = null;
    const credited = this.#capacity === null ? free.bytes : this.#capacity.bytes - machine.memory;
    const missing = free.limit * share - Math.max(free.bytes, credited);
    return missing > 0 && isLeader() ? missing : 0;
  }
}

/** Returns a trimmer for a node whose group exists. The caller must make it check, and close it. */
export function createResultTrimmer(
  { machine, gateway }: Pick<KvService, 'machine' | 'gateway'>,
  group: KvGroup,
  { clock, logger }: Pick<Platform, 'clock' | 'logger'>,
): ResultTrimmer {
  let handle: KvHandle | undefined;
  return new ResultTrimmer({
    machine,
    tightest() {
      const free = group.memory.tightest;
      // The memory that a checkpoint keeps will be free again without a loss of results.
      return free && { limit: free.limit, bytes: free.bytes + (free.retained ?? 0) };
    },
    isLeader: () => group.status().role === 'leader',
    time: () => group.time ?? machine.time,
    execute(command) {
      // With a handle of its own, the trimmer does not wait behind the writes that fill the memory.
      handle ??= guardedHandle(group.handle(), gateway);
      return handle.execute(command);
    },
    clock,
    logger,
  });
}
