import { flood } from '../load/flood.ts';
import { type Nemesis, victims } from './nemesis.ts';

/** The message that a node logs when it notices that its disk is full. */
const NOTICED = 'the disk is full';
/**
 * How long to keep writing until the node notices the full disk. The node can still write to preallocated space: at most two segments of
 * 16 MiB.
 */
const FLOOD_MS = 30_000;

/** Fills a node's file system. The node must reject what it cannot write, stop leading, and recover later. */
export const diskFull: Nemesis = {
  async inject(field, { variant, picks }) {
    const [wanted] = await victims(field, variant, picks);
    const victim = wanted?.tmpfs ? wanted : field.subjects.find(({ tmpfs }) => tmpfs !== null);
    const tmpfs = victim?.tmpfs;
    if (victim === undefined || !tmpfs) throw new Error('no node has a file system of its own');
    const before = victim.said.length;
    tmpfs.fill();
    try {
      await flood(
        `${victim.id} finds its disk full`,
        field.subjects,
        () => victim.said.slice(before).includes(NOTICED),
        FLOOD_MS,
      );
    } catch (error) {
      field.faults.push(`the disk of ${victim.id} was filled: ${(error as Error).message}`);
    }
    return { what: `filled the disk of ${victim.id}`, heal: () => tmpfs.free() };
  },
};
