import type { SmaltiError } from '@smalti/core';
import type { ClusterInternals } from './cluster-internals.ts';

/**
 * The comparison waits this many virtual milliseconds for nodes that are paused, cut off or without a leader.
 */
const COMPARISON_TIMEOUT_MS = 5_000;

/**
 * Takes a checkpoint, and throws if the running nodes compute different ones. A checkpoint covers the state
 * and the stored results of commands. Nothing is compared without a leader, or if the machine has no
 * snapshots. The caller must drive the clock.
 */
export async function compareReplicas({ time, nodes }: ClusterInternals): Promise<void> {
  const groups = nodes.flatMap(({ process }) => {
    const group = process?.member.group;
    return group?.status().checkpoints == null ? [] : [group];
  });
  let differ = false;
  const taken = groups.map(async (group) => {
    await group.readBarrier?.();
    await group.checkpoints.take().catch(({ code, message }: SmaltiError) => {
      differ ||= code === 'DIVERGED' || message.includes('was disputed');
    });
  });
  await new Promise<void>((resolve) => {
    const timer = time.setTimer(COMPARISON_TIMEOUT_MS, resolve);
    void Promise.allSettled(taken).then(() => {
      timer.cancel();
      resolve();
    });
  });
  // While a voter is down, different roots leave the checkpoint without a verdict.
  const roots = new Map<number, string>();
  for (const group of groups) {
    const open = group.status().checkpoints?.open;
    if (open?.own == null) continue;
    differ ||= (roots.get(open.marker.index) ?? open.own) !== open.own;
    roots.set(open.marker.index, open.own);
  }
  if (differ)
    throw new Error(
      'the replicas differ at the end of the scenario, in their state or in the results of commands: look for randomness, a clock or a variable outside the state in the state machine',
    );
}
