import { type AutoSyncOptions, autoSync } from '@smalti/auto-sync';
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

/** The name of the strategy that each value of the setting `sync` prefers. */
const PREFERRED_NAMES = { auto: null, replay: 'log-replay', snapshot: 'snapshot-sync' } as const;

/** The arguments from which `autoSync` has built a strategy. */
interface AutoSyncParts extends Required<Pick<AutoSyncOptions, 'choose'>> {
  readonly strategies: readonly AnyStateSync[];
}

/**
 * Returns the node's sync strategies in order of preference: first those that `plugins.strategies` adds, and
 * then the list `plugins.sync`. An item of `plugins.strategies` with the name of a listed strategy replaces
 * it, also inside an `autoSync`. That is how a program sets the options of a built-in strategy.
 * @throws UsageError, PluginMismatch.
 */
export function strategies(
  plugins: NodePlugins,
  choice: SyncChoice = 'auto',
  archive: ChunkArchive | null = null,
): readonly AnyStateSync[] {
  const withArchive = (strategy: AnyStateSync) =>
    archive === null ? strategy : attachArchive(strategy, archive);
  const given = instantiate(plugins.given.strategies ?? []).map(withArchive);
  const listed = instantiate(plugins.given.sync ?? [autoSync([logReplay(), snapshotSync()])]);
  const preferred = PREFERRED_NAMES[choice];
  const isPreferred = (strategy: AnyStateSync) => flatten(strategy).some(({ name }) => name === preferred);
  const configureAll = (list: readonly AnyStateSync[]): AnyStateSync[] =>
    list.toSorted((a, b) => Number(isPreferred(b)) - Number(isPreferred(a))).map(configure);
  const configure = (strategy: AnyStateSync): AnyStateSync => {
    const replacement = findReplacement(strategy, given);
    const parts = partsOf(strategy);
    if (parts === undefined) return replacement ?? withArchive(strategy);
    const children = configureAll(parts.strategies);
    const choose = isPreferred(strategy) ? 'first' : parts.choose;
    return replacement ?? autoSync(children, { name: strategy.name, choose });
  };
  const all = listed.flatMap(flatten);
  const added = given.filter(({ name }) => !all.some((each) => each.name === name));
  if (preferred !== null && ![...added, ...listed].some(isPreferred))
    throw new UsageError(
      '--sync',
      choice,
      `needs the strategy ${preferred}: add it to plugins.sync, or use auto`,
    );
  const leaves = all.filter((strategy) => partsOf(strategy) === undefined);
  plugins.use('strategies', [...added, ...leaves.map((leaf) => findReplacement(leaf, given) ?? leaf)]);
  return [...added, ...configureAll(listed)];
}

function instantiate(list: readonly (AnyStateSync | (() => AnyStateSync))[]): AnyStateSync[] {
  return list.map((each) => (typeof each === 'function' ? each() : each));
}

/** Returns undefined for any strategy but a direct result of `autoSync`. */
function partsOf(strategy: AnyStateSync): AutoSyncParts | undefined {
  return Object.getOwnPropertyDescriptor(strategy, Symbol.for('@smalti/auto-sync/parts'))?.value;
}

/** Returns the strategy, and all the strategies that it combines. */
function flatten(strategy: AnyStateSync): AnyStateSync[] {
  return [strategy, ...(partsOf(strategy)?.strategies.flatMap(flatten) ?? [])];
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
 * Returns the configured strategy that replaces a listed one, if there is one.
 * @throws UsageError.
 */
function findReplacement(listed: AnyStateSync, given: readonly AnyStateSync[]): AnyStateSync | undefined {
  const strategy = given.find(({ name }) => name === listed.name);
  if (strategy === undefined || strategy.signature === listed.signature) return strategy;
  const rule = `has the name of a built-in strategy, but the signature ${strategy.signature}; give it another name`;
  throw new UsageError('plugins.strategies', strategy.name, rule);
}
