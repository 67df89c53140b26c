import type { PeerId } from '@smalti/core';

/** How much memory a node has for the group, in bytes. */
export interface MemoryUse {
  readonly used: number;
  /**
   * From 1. Whoever uses as much is *full*: it goes on, and must not be given more to keep. It needs room above: what was
   * accepted before still comes. With a ninth more it lets go of states that were captured to make checkpoints of them.
   */
  readonly limit: number;
}

/**
 * Memory on all members. Each keeps the whole state, so the one that has the least decides how large it may be, and no
 * replica can refuse by itself what is committed. So a program tells how much its node uses, all members get to know it,
 * and whoever is asked for something that makes the state larger refuses that while a voter is full. Learners are not
 * waited for.
 *
 * @example
 * ```ts
 * import { getHeapStatistics } from 'node:v8';
 * import type { Group } from '@smalti/raft';
 *
 * export async function put(group: Group<string, void, void>, line: string): Promise<void> {
 *   const { used_heap_size: used, heap_size_limit: most } = getHeapStatistics();
 *   group.memory.report({ used, limit: Math.floor(most * 0.75) });
 *   if (group.memory.full.length > 0) throw new Error(`${group.memory.full.join(', ')} has no memory left`);
 *   await group.execute(line);
 * }
 * ```
 */
export interface GroupMemory {
  /**
   * Tells how much this node uses. To be called again and again, several times a second while it changes: what is no news
   * costs nothing. Without it nobody knows.
   *
   * @throws SmaltiError `BAD_OPTION`.
   */
  report(use: MemoryUse): void;
  /**
   * Voters that are full, this node among them if it is one, as far as they have told this node or one that it hears. One
   * that is gone counts for ten minutes more: it is to find a state for which it has room when it was started again.
   */
  readonly full: readonly PeerId[];
  /** The voter with the least free memory, or null if no voter has reported. The object is replaced only when its figures change. */
  readonly tightest?: FreeMemory | null;
}

/** How far a voter is from its memory limit. */
export interface FreeMemory {
  readonly voter: PeerId;
  /** The limit minus the use, as last reported. It is 0 or less if the voter is full. */
  readonly bytes: number;
  readonly limit: number;
}
