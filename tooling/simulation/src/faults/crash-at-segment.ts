import type { DiskStage } from '@smalti/simulator';
import { SEGMENT_PATTERN } from './disk-targets.ts';
import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** The power fails while the log rolls over to a new segment. */
export const crashAtSegment: Fault = {
  name: 'crash at a new segment',
  durationMs: [2_000, 8_000],
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    after: 1 + random.below(5),
    stage: random.pick(['submitted', 'applied']),
    downMs: Math.round(random.between(20, 1_000)),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (!member.sim.running) return null;
    const end = member.sim.disk.onOperation(({ kind, offset, path }, stage) => {
      const isHead = kind === 'write' && offset === 0 && SEGMENT_PATTERN.test(path);
      if (stage !== 'submitted' || !isHead || member.live === null) return;
      end();
      world.note(`${member.id} begins ${path}`);
      const { after, stage: at, downMs } = params;
      world.crashPoints.atDisk(member.id, Number(after), at as DiskStage, 'power loss', () =>
        world.bootAfter(member, Number(downMs)),
      );
    });
    return end;
  },
};
