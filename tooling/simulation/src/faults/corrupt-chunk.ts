import { type ChunkName, fromHex } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { type SimDisk, SimRandom } from '@smalti/simulator';
import type { Member } from '../world/member.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** Corruption usually affects more than one sector. */
const MAX_BITS = 40;

/** Flips bits in a running node's checkpoint. Any reader of these chunks must detect it. */
export const corruptChunk: Fault = {
  name: 'rotten part',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    where: random.next(),
    restarts: random.chance(0.5),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.lost || member.heldDown) return null;
    if (listPackFiles(member.sim.disk).length === 0 || !world.budget.tryCorrupt(member.id)) return null;
    if (!flipBits(member, pickPackBits(member.sim.disk, Number(params.where)))) return null;
    if (params.restarts === true && member.sim.running) world.restart(member);
    return noUndo;
  },
};

function listPackFiles(disk: SimDisk): readonly string[] {
  return disk.paths().filter((path) => path.includes('/pack-'));
}

/** A bit of a file. */
interface BitLocation {
  readonly path: string;
  readonly offset: number;
  readonly mask: number;
}

/**
 * Picks some bits in one of the pack files.
 * @param where the relative position, from 0 to 1.
 */
export function pickPackBits(disk: SimDisk, where: number): readonly BitLocation[] {
  const packs = listPackFiles(disk);
  const path = packs[Math.floor(where * packs.length)];
  if (path === undefined) return [];
  // The preallocated, unwritten part of a pack file is zeros.
  const length = disk.contents(path).findLastIndex((byte) => byte !== 0) + 1;
  if (length === 0) return [];
  const random = new SimRandom(where);
  return Array.from({ length: 1 + random.below(MAX_BITS) }, () => {
    const offset = random.below(length);
    return { path, offset, mask: 1 << random.below(8) };
  });
}

/** In a pack file, each chunk is preceded by its name (hash) and length. */
const NAME_BYTES = 32;
const HEAD_BYTES = NAME_BYTES + 4;

/** Locates one bit of a checkpoint chunk in every intact copy that the store has. */
export function pickChunkBits(disk: SimDisk, name: ChunkName, bit: number): readonly BitLocation[] {
  const head = Buffer.from(fromHex(name));
  return listPackFiles(disk).flatMap((path) => {
    const found: BitLocation[] = [];
    const pack = Buffer.from(disk.contents(path));
    for (let at = pack.indexOf(head); at >= 0; at = pack.indexOf(head, at + 1)) {
      const offset = at + HEAD_BYTES;
      if (offset > pack.length) break;
      // Verify the match, because a chunk's name (hash) also occurs inside the chunks that refer to it.
      const chunk = pack.subarray(offset, offset + pack.readUInt32LE(at + NAME_BYTES));
      if (nameOfChunk(chunk, nodeHasher) === name) found.push({ path, offset, mask: 1 << bit });
    }
    return found;
  });
}

/**
 * Flips the given bits in a node's checkpoints.
 * @returns false if there are none.
 */
export function flipBits(member: Member, bits: readonly BitLocation[]): boolean {
  for (const { path, offset, mask } of bits) member.sim.disk.corrupt(path, offset, mask);
  return bits.length > 0;
}
