import type { DiskOperationKind, SimRandom } from '@smalti/simulator';
import { drawTarget, type Fault, type FaultParams, nothing, targetOf } from './fault.ts';

function failing(name: string, kinds: readonly DiskOperationKind[], most: number): Fault {
  return {
    name,
    weight: 0.7,
    draw: (random: SimRandom, nodes: readonly string[]): FaultParams => ({
      target: drawTarget(random, nodes),
      kind: random.pick(kinds),
      after: random.below(most),
    }),
    inject: (world, params) => {
      const member = targetOf(world, params);
      const { kind, after } = params;
      // The checkpoint store treats an unreadable chunk as lost, so a failed read counts as corruption in the fault budget.
      if (kind === 'read' && !world.budget.rot(member.id)) return null;
      member.excused = true;
      member.sim.disk.fail({ kind: kind as DiskOperationKind, after: Number(after) });
      return nothing;
    },
  };
}

/** A write is cut short or fails, leaving only some of its sectors written. */
export const shortWrite = failing('short write', ['write'], 20);
/** An fsync fails. The data it covered stays in the page cache and never reaches the disk. */
export const failedSync = failing('failed sync', ['sync'], 20);
/** Any other disk operation fails. */
export const ioError = failing(
  'I/O error',
  ['read', 'allocate', 'create', 'syncDirectory', 'rename', 'unlink'],
  2,
);
