import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Change } from '../bugs/bug.ts';

/** A mutation that is known to break nothing, and the reason why it is harmless. */
export interface Harmless extends Change {
  readonly why: string;
}

export const HARMLESS = JSON.parse(
  readFileSync(join(import.meta.dirname, 'harmless.json'), 'utf8'),
) as readonly Harmless[];

const keyOf = ({ file, find, replace }: Change): string => JSON.stringify([file, find, replace]);

/**
 * Finds the mutations that are known to be harmless, and the stale entries of the harmless list, whose source
 * text no longer exists.
 */
export function matchHarmless<C extends Change>(
  changes: readonly C[],
  known: readonly Harmless[],
): { readonly harmless: ReadonlySet<C>; readonly outdated: readonly Harmless[] } {
  const left = new Map(known.map((each) => [keyOf(each), each]));
  const harmless = new Set(changes.filter((change) => left.delete(keyOf(change))));
  return { harmless, outdated: [...left.values()] };
}
