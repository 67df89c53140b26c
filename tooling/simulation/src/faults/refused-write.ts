import type { DiskStage } from '@smalti/simulator';
import { SEGMENT_PATTERN } from './disk-targets.ts';
import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** The file that records which log segment is active. */
const HARD_STATE_FILE = 'hard-state';

/**
 * A write to a preallocated segment runs out of space halfway, as on a thinly provisioned volume or when a
 * quota is exceeded. The power then fails, during the rollover to another segment or shortly after.
 */
export const refusedWrite: Fault = {
  name: 'refused write',
  durationMs: [1_000, 4_000],
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    what: random.pick(['entries', 'entries', 'head', 'name']),
    kind: random.pick(['write', 'write', 'sync']),
    after: 1 + random.below(12),
    stage: random.pick(['submitted', 'applied']),
    downMs: Math.round(random.between(20, 1_000)),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (!member.sim.running) return null;
    const { disk } = member.sim;
    const kind = params.kind as 'write' | 'sync';
    const { what, after, stage: at, downMs } = params;
    const end = disk.onOperation((operation, stage) => {
      // A segment's header is written first; then the hard state file records the segment as active.
      const isHead = operation.offset === 0;
      const isTarget = isHead === (what !== 'entries') && SEGMENT_PATTERN.test(operation.path);
      if (stage !== 'submitted' || operation.kind !== 'write' || !isTarget || member.live === null) return;
      end();
      world.note(`${member.id} is refused room that it has, by a ${kind}: ${what}`);
      const path =
        what === 'name' ? operation.path.replace(SEGMENT_PATTERN, HARD_STATE_FILE) : operation.path;
      disk.fail({ kind, path, code: 'full' });
      world.crashPoints.atDisk(member.id, Number(after), at as DiskStage, 'power loss', () => {
        world.faultEffects['room refused, and no power'] += 1;
        world.bootAfter(member, Number(downMs));
      });
    });
    return end;
  },
};
