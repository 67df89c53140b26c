import type { PeerId } from '@smalti/core';

/** A node's memory use and limit for the group, in bytes. */
export interface MemoryUse {
  readonly used: number;
  /**
   * The limit; at least 1. A node that reaches the limit is *full*: it keeps running, but the state must not
   * grow. Leave headroom above the limit, because commands that were already accepted still arrive. At 10/9
   * of the limit the node releases the state snapshots that it holds for checkpoints.
   */
  readonly limit: number;
  /**
   * The size of the replicated state. With it, the group can tell a large state from an application that
   * fills its own memory, and need not refuse writes for a [crowded
   * voter](docs/reference/memory.md#crowded-voters). Omit it if the size is unknown, or if the state is
   * paged.
   */
  readonly state?: number;
  /**
   * The part of `used` that is overwritten or deleted data, which only a checkpoint in progress keeps. Report
   * it only while memory is short, because the checkpoint then runs without pauses.
   */
  readonly retained?: number;
}

/**
 * Tracks memory across all members. Each member holds the whole state and cannot reject a committed entry, so
 * the member with the least memory limits the state's size. The application reports its node's use, and the
 * reports reach all members. The application must reject commands that would grow the state while any voter
 * is full. A full learner does not limit the state's size.
 *
 * @example
 * ```ts
 * import { getHeapStatistics } from 'node:v8';
 * import type { Group } from 'smalti/toolkit';
 *
 * export async function put(group: Group<string, void, void>, line: string): Promise<void> {
 *   const { used_heap_size: used, heap_size_limit: heapLimit } = getHeapStatistics();
 *   group.memory.report({ used, limit: Math.floor(heapLimit * 0.75) });
 *   if (group.memory.full.length > 0) throw new Error(`${group.memory.full.join(', ')} has no memory left`);
 *   await group.execute(line);
 * }
 * ```
 */
export interface GroupMemory {
  /**
   * Reports this node's memory use. Call it several times per second while the use changes; insignificant
   * changes are not sent. Peers know nothing about a node that does not report.
   *
   * @throws SmaltiError `BAD_OPTION` unless `used`, `state` and `retained` are integers of at least 0, and
   * `limit` an integer of at least 1.
   */
  report(use: MemoryUse): void;
  /**
   * The voters that have reached their memory limit, possibly including this node, as reported directly or
   * through a connected peer. A full voter stays in the list for ten minutes after it disconnects, so that
   * the state fits into its memory when it restarts. A crowded voter is not listed while the other voters
   * with free memory are a quorum.
   */
  readonly full: readonly PeerId[];
  /**
   * The voter with the least free memory, or null if no voter has reported. The property returns the same
   * object until one of its figures changes.
   */
  readonly tightest: FreeMemory | null;
}

/** How far a voter is from its memory limit. */
export interface FreeMemory {
  readonly voter: PeerId;
  /**
   * The voter's memory limit minus its memory use, in bytes, as last reported. It is 0 or less if the voter
   * is full.
   */
  readonly bytes: number;
  /**
   * The voter's memory limit. For a crowded voter that the group can do without, this limit and `bytes`
   * concern only the state.
   */
  readonly limit: number;
  /** The bytes that the voter will free when its checkpoint has ended, if it has reported any. */
  readonly retained?: number;
  /**
   * The voter's last report, if it includes the size of the state. For a disconnected voter, it is the use
   * that is expected after its return.
   */
  readonly use?: MemoryUse;
}
