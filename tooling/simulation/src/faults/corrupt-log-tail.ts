import type { SimDisk } from '@smalti/simulator';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

const SECTOR_BYTES = 512;

/**
 * Flips a bit in the most recently synced data of a stopped node. This looks like a torn write, so the node
 * drops the entry and continues "in doubt": it knows that it may have lost acknowledged entries.
 */
export const corruptLogTail: Fault = {
  name: 'rotten tail',
  weight: 0.7,
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    back: random.below(2),
    byte: random.below(SECTOR_BYTES),
    bit: random.below(8),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.lost || member.heldDown || !world.budget.tryLoseDisk(member.id)) return null;
    if (member.sim.running) world.powerLoss(member);
    const { back, byte, bit } = params;
    corruptTail(world, member, Number(back), Number(byte), Number(bit));
    world.boot(member);
    return noUndo;
  },
};

/** Flips a bit in or shortly before the last sector of the log. The node must be stopped. */
export function corruptTail(
  world: World,
  { id, sim }: Member,
  back: number,
  byte: number,
  bit: number,
): void {
  world.oracle.mirror(id).damaged = true;
  const place = findLastSector(sim.disk);
  if (place === null) return;
  const sector = Math.max(0, place.sector - back);
  sim.disk.corrupt(place.path, sector * SECTOR_BYTES + byte, 1 << bit);
}

/** The last sector of the log that was ever written. */
function findLastSector(disk: SimDisk): { readonly path: string; readonly sector: number } | null {
  for (const path of disk.paths().toReversed()) {
    if (!path.endsWith('.log')) continue;
    const last = disk.contents(path).findLastIndex((byte) => byte !== 0);
    if (last >= 0) return { path, sector: Math.floor(last / SECTOR_BYTES) };
  }
  return null;
}
