import { compareBytes } from '../../codec/compare-bytes.ts';
import { fromHex } from '../../codec/hex.ts';
import { type CheckpointFormat, hasUnkeyedNodes } from './format.ts';

// A state is converted from format 1 to format 2 over many checkpoints. The format of each has a frontier: a
// leaf whose first key sorts before the frontier is keyed, and the other leaves keep format 1. Each of these
// checkpoints is complete and canonical.

/** Returns a format's frontier. It is the empty key for format 1, and null if all nodes are keyed. */
export function decodeFrontier(format: CheckpointFormat): Uint8Array | null {
  return hasUnkeyedNodes(format) ? fromHex(format.unconverted?.fromKey ?? '') : null;
}

export function isBeforeFrontier(key: Uint8Array, frontier: Uint8Array | null): boolean {
  return frontier === null || compareBytes(key, frontier) < 0;
}
