import { autoSync } from '@smalti/auto-sync';
import type { ChunkArchive } from '@smalti/core';
import { synchronous, wrongResult } from '@smalti/core/internal';
import { logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import type { SyncChoice } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';

/**
 * The signature of the built-in sync strategies. A node's group id is derived from this signature regardless
 * of the configured strategies, so the configuration can change while the group runs. All releases derive the
 * same id.
 */
export const BUILT_IN_SIGNATURE = 'smalti/auto-sync/1(smalti/log-replay/1 smalti/snapshot-sync/1)';

/**
 * Returns the node's sync strategies in order of preference: first the configured strategies, and then one
 * that combines the two built-in strategies. A configured strategy with the name of a built-in strategy
 * replaces it. That is how a program sets the options of a built-in strategy.
 */
export function strategies(
  plugins: NodePlugins,
  choice: SyncChoice = 'auto',
  archive: ChunkArchive | null = null,
): readonly AnyStateSync[] {
  const withArchive = (strategy: AnyStateSync) =>
    archive === null ? strategy : attachArchive(strategy, archive);
  const given = (plugins.given.strategies ?? []).map((each) =>
    withArchive(typeof each === 'function' ? each() : each),
  );
  const builtIn = [logReplay(), snapshotSync()].map((strategy: AnyStateSync) =>
    configuredOrBuiltIn(withArchive(strategy), given),
  );
  const ordered = choice === 'snapshot' ? builtIn.toReversed() : builtIn;
  const combined = configuredOrBuiltIn(
    autoSync(ordered, { choose: choice === 'auto' ? 'cheapest' : 'first' }),
    given,
  );
  const added = given.filter((strategy) => strategy !== combined && !builtIn.includes(strategy));
  plugins.use('strategies', [...added, ...builtIn]);
  return [...added, combined];
}

/** @throws PluginMismatch if `withArchive` returns anything but the same strategy. */
function attachArchive(strategy: AnyStateSync, archive: ChunkArchive): AnyStateSync {
  const method = `withArchive of ${strategy.name}`;
  const result = synchronous(strategy.withArchive?.(archive), method) ?? strategy;
  const identityOf = ({ name, signature, wireVersions }: AnyStateSync): string =>
    JSON.stringify([name, signature, wireVersions?.min, wireVersions?.max]);
  if (
    identityOf(result) === identityOf(strategy) &&
    typeof result.createSession === typeof strategy.createSession
  )
    return result;
  throw wrongResult(method, result, 'a strategy with the same name, signature and wire versions');
}

/**
 * Returns the configured strategy that replaces a built-in one, or else the built-in one.
 * @throws UsageError.
 */
function configuredOrBuiltIn(builtIn: AnyStateSync, given: readonly AnyStateSync[]): AnyStateSync {
  const strategy = given.find(({ name }) => name === builtIn.name) ?? builtIn;
  if (strategy.signature === builtIn.signature) return strategy;
  const rule = `has the name of a built-in strategy, but the signature ${strategy.signature}; give it another name`;
  throw new UsageError('plugins.strategies', strategy.name, rule);
}
