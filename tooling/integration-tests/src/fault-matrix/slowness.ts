import type { Simulation } from '@smalti/simulator';
import type { DiskNode } from './disk-node.ts';

/**
 * With syncs and event loop turns up to these durations, a group must serve writes within `MAX_FAILOVER_MS`
 * of losing its leader.
 */
export const MAX_SYNC_MS = 1_000;
export const MAX_TURN_MS = 300;
export const MAX_FAILOVER_MS = 60_000;

/** Adds `drawMs()` to each sync of a node's disks, until the returned function is called. */
export function slowSyncs(node: DiskNode, drawMs: () => number): () => void {
  const disks = Object.values(node.volumes).map(({ disk }) => ({ disk, latency: disk.latency }));
  for (const { disk, latency } of disks)
    disk.latency = (operation) => latency(operation) + (operation.kind.startsWith('sync') ? drawMs() : 0);
  return () => {
    for (const { disk, latency } of disks) disk.latency = latency;
  };
}

/**
 * Blocks a node's event loop for `drawMs()` in each turn, until the returned function is called. Between two
 * blocks, the node handles only the events that are already waiting. The blocks continue after a restart.
 */
export function slowTurns(sim: Simulation, node: DiskNode, drawMs: () => number): () => void {
  const hosts = [node.host, ...Object.values(node.volumes)];
  const slowed = new WeakSet<object>();
  let isOver = false;
  const block = (): void => {
    if (isOver) return;
    const { scheduler } = node.host;
    if (!slowed.has(scheduler)) {
      // In Node.js, the application's `setImmediate` callback runs between an event and the node's
      // end-of-turn work.
      const { endOfTurn, nextTurn } = scheduler;
      scheduler.endOfTurn = (work) => (isOver ? endOfTurn : nextTurn)(work);
      slowed.add(scheduler);
    }
    for (const host of hosts) host.pause();
    sim.schedule(drawMs(), 'the application yields', () => {
      for (const host of hosts) host.resume();
      sim.schedule(0, 'the application runs', block);
    });
  };
  block();
  return () => {
    isOver = true;
  };
}
