import { PAGING_POINTS, type PagingPoint } from '../world/crash-points.ts';
import { flipBits, pickChunkBits } from './corrupt-chunk.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/**
 * A chunk of a running node's view is corrupted, either just before it is read, or at a place where it may
 * stay unnoticed for a while.
 */
export const corruptView: Fault = {
  name: 'rotten chunk of a view',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    isRead: random.chance(0.4),
    where: random.next(),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { paged, live, sim, id } = member;
    if (live === null || paged?.root == null || !world.budget.tryCorrupt(id)) return null;
    if (params.isRead === true) {
      paged.beforeRead = (chunk) => void flipBits(member, pickChunkBits(sim.disk, chunk, 0));
      return () => {
        paged.beforeRead = null;
      };
    }
    // If the older checkpoint needs the chunk too, only the peers can repair it.
    const { checkpoints } = world.oracle;
    const older = new Set(checkpoints.chunksOf(checkpoints.storedBy(id)[0]?.root ?? paged.root));
    const chunks = checkpoints.chunksOf(paged.root).filter((chunk) => older.has(chunk));
    const chunk = chunks[Math.floor(Number(params.where) * chunks.length)] ?? paged.root;
    return flipBits(member, pickChunkBits(sim.disk, chunk, 0)) ? noUndo : null;
  },
};

/**
 * The disk fails a view's next reads, of which the store repeats each once. The data stays intact, so even a
 * sole voter must recover.
 */
const failedViewRead: Fault = {
  name: 'failed read of a view',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), times: random.pick([1, 2, 2, 2, 4]) }),
  inject: (world, params) => {
    const { paged, live } = resolveTarget(world, params);
    if (live === null || paged === null) return null;
    paged.failReads(Number(params.times));
    return () => {
      paged.beforeRead = null;
    };
  },
};

/** The next paged node to reach a point crashes there. */
export const crashWhilePaging: Fault = {
  name: 'crash while paging',
  draw: (random) => ({
    point: random.pick(PAGING_POINTS),
    ending: random.pick(['power loss', 'kill']),
    downMs: Math.round(random.between(20, 2_000)),
  }),
  inject: (world, { point, ending, downMs }) => {
    world.crashPoints.atPaging(point as PagingPoint, ending as 'kill', (member) =>
      world.bootAfter(member, Number(downMs)),
    );
    return noUndo;
  },
};

/** A node restarts with the program that supports checkpoint format 2, or is rolled back. */
export const formatDeploy: Fault = {
  name: 'deploy for format 2',
  draw: (random, nodes) => ({ target: random.pick(nodes), isUpgrade: true }),
  inject: (world, { target, isUpgrade }) =>
    world.formatSwitch?.deploy(world.member(String(target)), isUpgrade === true) ? noUndo : null,
};

/** The faults that only runs with paging have. */
export const PAGING_FAULTS: readonly Fault[] = [corruptView, failedViewRead, crashWhilePaging];
