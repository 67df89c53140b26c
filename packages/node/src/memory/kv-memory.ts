import type { GroupStatus, MemoryUse } from '@smalti/raft';
import { memoryShortageAdvice } from '@smalti/raft/internal';

/** Limited callers, the holders of tickets, must leave this fraction of the memory limit to the others. */
export const UNSHARED_FRACTION = 1 / 8;

/** The memory of a node and of its group's voters. */
export interface KvMemory {
  /** The use and limit of this node. */
  readonly use: MemoryUse;
  /**
   * The voters that have reached their memory limit. While any voter is listed here, writes that need memory
   * are refused.
   */
  readonly full: readonly string[];
  /**
   * The voter with the least free memory, its free bytes, its limit and its report; null or absent if that is
   * unknown.
   */
  readonly tightest?: {
    readonly voter: string;
    readonly bytes: number;
    readonly limit: number;
    readonly retained?: number;
    readonly use?: MemoryUse;
  } | null;
  /**
   * The bytes of the reserve that single operations have used since a voter became full; 0 or absent
   * otherwise.
   */
  readonly grownWhileFull?: number;
  /**
   * The same including transactions: since a voter became full, and since the writes of ticket holders have
   * been refused.
   */
  readonly grownInAll?: { readonly whileFull: number; readonly whileShort: number };
  /**
   * Replaces `maxMemoryBytes` until the node restarts. With null, only the heap limit and the host's memory
   * apply.
   */
  setLimit?(bytes: number | null): void;
  /** Advice for the operator if job queues hold much of the state; otherwise null or absent. */
  readonly backlogAdvice?: string | null;
}

type AdviceSource = Pick<KvMemory, 'full' | 'tightest' | 'backlogAdvice'> | null | undefined;

/** Returns what takes the memory of the tightest voter, and what to do about the shortage. */
export function memoryAdvice(memory: AdviceSource): string {
  const { full = [], tightest, backlogAdvice } = memory ?? {};
  // If the full voters are known only through peers, the tightest voter is another one.
  const use = full.length === 0 || full.includes(tightest?.voter ?? '') ? tightest?.use : undefined;
  const advice = memoryShortageAdvice(use, backlogAdvice ?? 'delete keys, let workers drain the queues');
  return use !== undefined && full.length > 1 ? `on ${tightest?.voter}, ${advice}` : advice;
}

/**
 * Returns why writes that need memory are refused and what to do, or null if no voter is full, or if a
 * checkpoint has filled it only for a while.
 */
export function memoryTrouble(memory: AdviceSource): string | null {
  const full = memory?.full ?? [];
  const { bytes = 0, retained = 0 } = memory?.tightest ?? {};
  if (full.length === 0 || (retained > 0 && bytes + retained > 0)) return null;
  const have = full.length === 1 ? 'has' : 'have';
  return `${full.join(', ')} ${have} no memory left, so writes that grow the state are refused: ${memoryAdvice(memory)}`;
}

/**
 * Returns why a node is degraded, or null. The divergence alarm and an uncompacted log can last for days, so
 * they do not hide a shortage of memory.
 */
export function nodeTrouble(
  { trouble, checkpoints }: Pick<GroupStatus, 'trouble' | 'checkpoints'>,
  memory: AdviceSource,
): string | null {
  const shortage = memoryTrouble(memory);
  const isLasting =
    trouble === checkpoints?.divergenceAlarm || trouble?.startsWith('its log is not compacted');
  return isLasting ? (shortage ?? trouble) : (trouble ?? shortage);
}
