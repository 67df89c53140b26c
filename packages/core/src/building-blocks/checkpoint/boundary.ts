import type { NodeSizes } from './format.ts';

const HASH_RANGE = 0x1_0000_0000;

/**
 * Hashes a key's CRC-32 and a tree level to a number from 0 to 2^32 - 1, which decides whether a chunk
 * boundary follows the key. Only the length of an item's value affects boundaries, so replacing a value with
 * another of the same length moves no boundary. The level is mixed in because otherwise a boundary at one
 * level would be a boundary at all levels above it.
 *
 * CRC-32 is the cheapest hash available everywhere, but it is linear, so sequential keys would form a
 * pattern. The MurmurHash3 finalizer breaks that pattern.
 */
export function boundaryHash(keyCrc: number, level: number): number {
  let hash = keyCrc ^ Math.imul(level, 0x9e3779b1);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/**
 * Returns true if a chunk boundary follows the entry just added. `entryBytes` is the entry's size,
 * `nodeBytes` is the size of the Merkle tree node including the entry, and `hash` is the entry's hash from
 * `boundaryHash`.
 *
 * The probability is proportional to the entry's size, so nodes have the same average size for long and short
 * entries. The probability doubles once the node exceeds the target size. That narrows the size distribution,
 * and few nodes reach `maxBytes`, where the boundary would depend on where the node began. With a higher
 * factor, boundaries would take longer to realign after an insertion or deletion.
 */
export function isBoundaryAfter(
  hash: number,
  entryBytes: number,
  nodeBytes: number,
  { minBytes, targetBytes }: NodeSizes,
): boolean {
  if (nodeBytes < minBytes) return false;
  const weight = entryBytes * (nodeBytes < targetBytes ? 1 : 2);
  return hash * (targetBytes - minBytes) < weight * HASH_RANGE;
}
