import type { MemoryUse } from '@smalti/raft';

/** Memory, as far as the servers of a node need to know. */
export interface KvMemory {
  /** Of this node. */
  readonly use: MemoryUse;
  /** Voters that have none left for a larger state: as long as there is one, writes that need memory are refused. */
  readonly full: readonly string[];
}

/** Why writes that need memory are refused, and what to do; null if they are not. */
export function memoryTrouble(memory: KvMemory | null | undefined): string | null {
  const full = memory?.full ?? [];
  if (full.length === 0) return null;
  const have = full.length === 1 ? 'has' : 'have';
  return (
    `${full.join(', ')} ${have} no memory left for a larger state, so writes that need some are refused: delete keys, or give ` +
    'the node more memory'
  );
}
