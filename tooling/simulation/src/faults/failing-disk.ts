import type { DiskOperationKind, SimRandom } from '@smalti/simulator';
import { drawTarget, type Fault, type FaultParams, noUndo, resolveTarget } from './fault.ts';

function diskFault(name: string, kinds: readonly DiskOperationKind[], max: number): Fault {
  return {
    name,
    weight: 0.7,
    draw: (random: SimRandom, nodes: readonly string[]): FaultParams => ({
      target: drawTarget(random, nodes),
      kind: random.pick(kinds),
      after: random.below(max),
    }),
    inject: (world, params) => {
      const member = resolveTarget(world, params);
      const { kind, after } = params;
      // The checkpoint store treats an unreadable chunk as lost, so a failed read counts as corruption in the
      // fault budget.
      if (kind === 'read' && !world.budget.tryCorrupt(member.id)) return null;
      member.mayExit = true;
      member.sim.disk.fail({ kind: kind as DiskOperationKind, after: Number(after) });
      return noUndo;
    },
  };
}

/** A write is cut short or fails, leaving only some of its sectors written. */
export const shortWrite = diskFault('short write', ['write'], 20);
/** An fsync fails. The data it covered stays in the page cache and never reaches the disk. */
export const failedSync = diskFault('failed sync', ['sync'], 20);
/** Any other disk operation fails. */
export const ioError = diskFault(
  'I/O error',
  ['read', 'allocate', 'create', 'syncDirectory', 'rename', 'unlink'],
  2,
);
