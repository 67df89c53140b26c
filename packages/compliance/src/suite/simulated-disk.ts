import type { SimNode, Simulation } from '@smalti/simulator';
import { type DiskControl, PARTIAL_WRITE_BYTES, SYNCS_BEFORE_FAILURE } from './disk-control.ts';
import { simulatedFiles } from './refusal.ts';
import { skip } from './skip.ts';

/**
 * Returns the control of a simulated node's disk. A fault that needs an undeclared ability skips the case.
 */
export function simulatedDiskControl(
  sim: Simulation,
  node: SimNode,
  abilities: readonly string[],
): DiskControl {
  const { disk } = node;
  const fail: typeof disk.fail = (fault) =>
    abilities.includes('failure') ? disk.fail(fault) : skip('not declared: failure');
  return {
    ...simulatedFiles(disk),
    backgroundMs: 0,
    usedBytes: async () => disk.used,
    preparePowerLoss() {},
    async losePowerAfter(submit, prepare) {
      await prepare?.();
      await sim.complete(
        new Promise<void>((resolve, reject) => submit((error) => (error ? reject(error) : resolve()))),
      );
      node.crash({ keep: 'nothing' });
      node.restart();
    },
    async failWrites(when) {
      if (when === 'at once') fail({ kind: 'write', times: Number.POSITIVE_INFINITY });
      else if (abilities.includes('full')) disk.capacity = disk.used + PARTIAL_WRITE_BYTES;
      else skip('not declared: full');
    },
    failSyncs() {
      fail({ kind: 'sync', after: SYNCS_BEFORE_FAILURE, times: Number.POSITIVE_INFINITY });
      let syncs = 0;
      disk.onOperation(({ kind }, stage) => {
        if (kind === 'sync' && stage === 'submitted') syncs += 1;
      });
      return () => Math.max(0, syncs - SYNCS_BEFORE_FAILURE);
    },
    failReads(paths) {
      for (const path of paths) fail({ kind: 'read', path, times: Number.POSITIVE_INFINITY });
    },
    async repair() {
      node.restart();
      disk.clearFaults();
      disk.capacity = Number.POSITIVE_INFINITY;
    },
  };
}
