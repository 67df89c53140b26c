import { autoSync } from '@smalti/auto-sync';
import type { SmaltiError } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { SyncStrategy } from '../world.ts';

const changed = (ways: readonly SyncStrategy[], change: object): readonly SyncStrategy[] =>
  ways.map((way, i) => (i === 0 ? { ...way, ...change } : way));

/** Invalid lists of sync strategies, by the mistake they contain. */
const MISTAKES = {
  'one way twice': (ways) => [...ways, ...ways.slice(0, 1)],
  'far too many ways': (ways) => Array.from({ length: 17 }, () => ways[0] as SyncStrategy),
  'a name with blanks': (ways) => changed(ways, { name: 'my way' }),
  'no versions': (ways) => changed(ways, { wireVersions: { min: 2, max: 1 } }),
  'no signature': (ways) => changed(ways, { signature: '' }),
  'no codec': (ways) => changed(ways, { messages: () => null }),
  'no provider': (ways) => changed(ways, { createProvider: () => null }),
  'a provider that comes later': (ways) => changed(ways, { createProvider: async () => ({}) }),
  'nothing to choose from': () => [autoSync([]) as unknown as SyncStrategy],
  'an unknown choice': (ways) => [autoSync(ways, { choose: 'best' as never }) as unknown as SyncStrategy],
  'an option out of its range': () => [logReplay({ batchBytes: 0 }) as unknown as SyncStrategy],
} as const satisfies Record<string, (ways: readonly SyncStrategy[]) => readonly SyncStrategy[]>;

export type Mistake = keyof typeof MISTAKES;
export const ALL_MISTAKES = Object.keys(MISTAKES) as readonly Mistake[];

/** @throws SmaltiError if the invalid list cannot even be constructed. */
export function mistaken(ways: readonly SyncStrategy[], mistake: Mistake): readonly SyncStrategy[] {
  return MISTAKES[mistake](ways);
}

/** Returns true if the error reports a mistake in the node's program. */
export function isOfMistake({ code }: SmaltiError): boolean {
  return code === 'BAD_OPTION' || code === 'PLUGIN_MISMATCH';
}
