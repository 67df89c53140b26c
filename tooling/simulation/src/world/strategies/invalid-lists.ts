import { autoSync } from '@smalti/auto-sync';
import type { SmaltiError } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { SyncStrategy } from '../world.ts';

const withFirstChanged = (strategies: readonly SyncStrategy[], change: object): readonly SyncStrategy[] =>
  strategies.map((strategy, i) => (i === 0 ? { ...strategy, ...change } : strategy));

/** Invalid lists of sync strategies, by the mistake they contain. */
const MISTAKES = {
  'one way twice': (strategies) => [...strategies, ...strategies.slice(0, 1)],
  'far too many ways': (strategies) => Array.from({ length: 17 }, () => strategies[0] as SyncStrategy),
  'a name with blanks': (strategies) => withFirstChanged(strategies, { name: 'my way' }),
  'no versions': (strategies) => withFirstChanged(strategies, { wireVersions: { min: 2, max: 1 } }),
  'no signature': (strategies) => withFirstChanged(strategies, { signature: '' }),
  'no codec': (strategies) => withFirstChanged(strategies, { messages: () => null }),
  'no provider': (strategies) => withFirstChanged(strategies, { createProvider: () => null }),
  'a provider that comes later': (strategies) =>
    withFirstChanged(strategies, { createProvider: async () => ({}) }),
  'nothing to choose from': () => [autoSync([]) as unknown as SyncStrategy],
  'an unknown choice': (strategies) => [
    autoSync(strategies, { choose: 'best' as never }) as unknown as SyncStrategy,
  ],
  'an option out of its range': () => [logReplay({ batchBytes: 0 }) as unknown as SyncStrategy],
} as const satisfies Record<string, (strategies: readonly SyncStrategy[]) => readonly SyncStrategy[]>;

export type Mistake = keyof typeof MISTAKES;
export const ALL_MISTAKES = Object.keys(MISTAKES) as readonly Mistake[];

/** @throws SmaltiError if the invalid list cannot even be constructed. */
export function applyMistake(strategies: readonly SyncStrategy[], mistake: Mistake): readonly SyncStrategy[] {
  return MISTAKES[mistake](strategies);
}

/** Returns true if the error reports a mistake in the node's program. */
export function isConfigError({ code }: SmaltiError): boolean {
  return code === 'BAD_OPTION' || code === 'PLUGIN_MISMATCH';
}
