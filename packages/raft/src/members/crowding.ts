/*
 * This file decides whether a member is *crowded*, and words the advice for a member that is short of memory.
 * A member is crowded if its application, rather than the replicated state, takes its memory: the state alone
 * is below the memory limit, and the *rest* of the process takes at least half of that limit and more than
 * three times as much as the state.
 */
import { formatBytes } from '@smalti/core-internal';
import type { MemoryUse } from '../api/memory.ts';

/** The rest of a crowded member's process takes more than this multiple of the state. */
const REST_TO_STATE_RATIO = 3;
/** It also takes at least this share of the limit. Without this bound, every empty node would be crowded. */
const MIN_REST_SHARE = 1 / 2;
/** Deleting data is not advised if the state takes less than this share of the limit. */
const MIN_DELETABLE_SHARE = 1 / 64;

/**
 * Returns true if a member's memory is taken by its application rather than by the state.
 *
 * @param groupStateBytes the size of the group's state, if the member may lag behind it.
 */
export function isCrowded(use: MemoryUse, groupStateBytes = 0): boolean {
  if (use.state === undefined) return false;
  const [state, rest] = [Math.max(use.state, groupStateBytes), restBytes(use)];
  return state < use.limit && REST_TO_STATE_RATIO * state < rest && rest >= use.limit * MIN_REST_SHARE;
}

/** Returns the size of the state at which a crowded member would be full and no longer crowded. */
export function maxCrowdedStateBytes(use: MemoryUse): number {
  const rest = restBytes(use);
  return Math.min(use.limit, Math.max(use.limit - rest, Math.ceil(rest / REST_TO_STATE_RATIO)));
}

/**
 * Returns what takes a member's memory and what to do about it, for the end of a message.
 *
 * @param use is absent, or has no `state`, if the sizes are unknown.
 * @param deleteAdvice says how to shrink the state. It is left out if that cannot free enough memory.
 */
export function memoryShortageAdvice(use: MemoryUse | undefined, deleteAdvice: string): string {
  const addMemory = 'or give the node more memory';
  if (use?.retained !== undefined && use.used - use.retained < use.limit)
    return `a checkpoint keeps ${formatBytes(use.retained)} of overwritten or deleted data until it is written; try again, allow the call more time, ${addMemory}`;
  if (use?.state === undefined) return `${deleteAdvice}, ${addMemory}`;
  const { state, limit } = use;
  const rest = restBytes(use);
  const remedies = [
    ...(rest >= limit * MIN_REST_SHARE ? ["look for a leak in the node's application"] : []),
    ...(rest < limit && state >= limit * MIN_DELETABLE_SHARE ? [deleteAdvice] : []),
  ];
  const sizes = `the data takes ${formatBytes(state)} and the rest of the process ${formatBytes(rest)}, of a limit of ${formatBytes(limit)}`;
  return `${sizes}; ${remedies.join(', ') || 'write less at once'}, ${addMemory}`;
}

/** The state can exceed `used`, because a part of it may lie outside the heap that `used` measures. */
function restBytes({ used, state = 0 }: MemoryUse): number {
  return Math.max(0, used - state);
}
