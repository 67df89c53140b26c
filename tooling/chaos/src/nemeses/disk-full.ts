import { flood } from '../load/flood.ts';
import { type Nemesis, selectVictims } from './nemesis.ts';

/** The message that a node logs when it notices that its disk is full. */
const DISK_FULL_MESSAGE = 'the disk is full';
/**
 * How long to keep writing until the node notices the full disk. The node can still write to preallocated
 * space: at most two segments of 16 MiB.
 */
const FLOOD_MS = 30_000;

/** Fills a node's file system. The node must reject what it cannot write, stop leading, and recover later. */
export const diskFull: Nemesis = {
  async inject(cluster, { variant, picks }) {
    const [wanted] = await selectVictims(cluster, variant, picks);
    const victim = wanted?.tmpfs ? wanted : cluster.nodes.find(({ tmpfs }) => tmpfs !== null);
    const tmpfs = victim?.tmpfs;
    if (victim === undefined || !tmpfs) throw new Error('no node has a file system of its own');
    const before = victim.output.length;
    tmpfs.fill();
    try {
      await flood(
        `${victim.id} finds its disk full`,
        cluster.nodes,
        () => victim.output.slice(before).includes(DISK_FULL_MESSAGE),
        FLOOD_MS,
      );
    } catch (error) {
      cluster.problems.push(`the disk of ${victim.id} was filled: ${(error as Error).message}`);
    }
    return { description: `filled the disk of ${victim.id}`, heal: () => tmpfs.free() };
  },
};
