import { autoSync } from '@smalti/auto-sync';
import type { ChunkArchive } from '@smalti/core';
import { synchronous, wrongResult } from '@smalti/core/internal';
import { logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';
import { createStrategies, withDescendants } from '@smalti/raft/internal';
import { snapshotSync } from '@smalti/snapshot-sync';
import { checkWholeList, type SyncChoice, type SyncFactory, type SyncSettings } from '../plugins/kinds.ts';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import { checked } from '../settings/flag-values.ts';
import { UsageError } from '../settings/usage-error.ts';

/**
 * The signature of the built-in sync strategies. A node's group id is derived from this signature regardless
 * of the configured strategies, so the configuration can change while the group runs. All releases derive the
 * same id.
 */
export const BUILT_IN_SIGNATURE = 'smalti/auto-sync/1(smalti/log-replay/1 smalti/snapshot-sync/1)';

/**
 * Returns the node's sync strategies in order of preference, as `plugins.sync` gives them.
 * @throws UsageError for a setting that would have no effect; PluginMismatch.
 */
export function strategies(
  plugins: NodePlugins,
  choice: SyncChoice = 'auto',
  archive: ChunkArchive | null = null,
): readonly AnyStateSync[] {
  const { sync = defaultSync, strategies: further = [] } = plugins.given;
  const prepare = (list: typeof further) => createStrategies(list).map((each) => withArchive(each, archive));
  const settings = { choice, archive, strategies: prepare(further) };
  const all = typeof sync === 'function' ? fromFactory(sync, settings) : fromList(prepare(sync), settings);
  // The children of `autoSync` stand for it.
  const listed = withDescendants(all).filter(
    ({ descriptor, children }) => children === undefined || descriptor.name !== '@smalti/auto-sync',
  );
  plugins.use('strategies', listed);
  return all;
}

/** The default of `plugins.sync`. The reference app spells out the same function. */
function defaultSync({ choice, archive, strategies }: SyncSettings): AnyStateSync[] {
  const tuned = (usual: AnyStateSync) => strategies.find(({ name }) => name === usual.name) ?? usual;
  const children = [logReplay(), snapshotSync()].map((each) => tuned(withArchive(each, archive)));
  if (choice === 'snapshot') children.reverse();
  const combined = tuned(autoSync(children, { choose: choice === 'auto' ? 'cheapest' : 'first' }));
  return [...strategies.filter((each) => each !== combined && !children.includes(each)), combined];
}

function fromList(listed: readonly AnyStateSync[], { choice, strategies }: SyncSettings): AnyStateSync[] {
  const reason = 'has no effect, because plugins.sync is a list, which the node runs as it is given';
  const orFunction = 'or make plugins.sync a function that applies this setting';
  if (choice !== 'auto')
    throw new UsageError(
      '--sync',
      choice,
      `${reason}: remove the setting and order that list, ${orFunction}`,
    );
  for (const { name } of withDescendants(listed)) {
    if (!strategies.some((each) => each.name === name)) continue;
    throw new UsageError(
      'plugins.strategies',
      name,
      `${reason}: set the options in that list, ${orFunction}`,
    );
  }
  return [...strategies, ...listed];
}

function fromFactory(factory: SyncFactory, settings: SyncSettings): readonly AnyStateSync[] {
  refuseBuiltInNames(settings.strategies);
  const unread = new Set<PropertyKey>(Object.keys(settings));
  const watched = new Proxy(settings, {
    get(target, field) {
      unread.delete(field);
      return Reflect.get(target, field);
    },
  });
  const result = synchronous(factory(watched), 'the function of plugins.sync');
  const all = checked('the result of plugins.sync', result, checkWholeList, true);
  const ignored = (field: keyof SyncSettings) =>
    `has no effect, because the function in plugins.sync does not read ${field} of its argument: apply it there, or remove the setting`;
  if (settings.choice !== 'auto' && unread.has('choice'))
    throw new UsageError('--sync', settings.choice, ignored('choice'));
  if (settings.strategies.length > 0 && unread.has('strategies'))
    throw new UsageError('plugins.strategies', settings.strategies[0]?.name, ignored('strategies'));
  refuseOverriddenSettings(all, settings);
  if (!offers(all, settings.choice)) {
    const rule =
      'needs a strategy of that kind, which the result of plugins.sync lacks: add one, or use auto';
    throw new UsageError('--sync', settings.choice, rule);
  }
  return unread.has('archive') ? passArchive(all, settings) : all;
}

/** Gives the archive to the strategies of a function that has not read it, as to the items of a list. */
function passArchive(all: readonly AnyStateSync[], { archive, strategies }: SyncSettings): AnyStateSync[] {
  const served = withDescendants(strategies);
  const lacksArchive = (strategy: AnyStateSync): boolean =>
    withDescendants([strategy]).some(
      (each) => !each.children && Reflect.get(each, 'withArchive') !== undefined && !served.includes(each),
    );
  return all.map((each) => {
    if (archive === null || !lacksArchive(each)) return each;
    const result = withArchive(each, archive);
    if (result !== each || !each.children) return result;
    const rule =
      "does not pass the node's archive to its children: read archive of the function's argument, and pass it to withArchive of each child";
    throw new UsageError('the result of plugins.sync', each.name, rule);
  });
}

/** Returns false if every strategy declares that it catches up in the other way. */
function offers(all: readonly AnyStateSync[], choice: SyncChoice): boolean {
  return (
    choice === 'auto' ||
    withDescendants(all).some(({ children, installs }) => !children && installs !== (choice === 'replay'))
  );
}

/** An item with such a name replaces the built-in strategy, so it must speak the same protocol. */
function refuseBuiltInNames(strategies: readonly AnyStateSync[]): void {
  const children = [logReplay(), snapshotSync()];
  for (const builtIn of [autoSync(children), ...children]) {
    const other = strategies.find(({ name }) => name === builtIn.name);
    if (other === undefined || other.signature === builtIn.signature) continue;
    const rule = `has the name of a built-in strategy, but the signature ${other.signature}; give it another name`;
    throw new UsageError('plugins.strategies', other.name, rule);
  }
}

/** An item that replaces the built-in `autoSync` has its own children and its own order. */
function refuseOverriddenSettings(all: readonly AnyStateSync[], { choice, strategies }: SyncSettings): void {
  const { name, children = [] } = autoSync([logReplay(), snapshotSync()]);
  if (!strategies.some((each) => each.name === name && all.includes(each))) return;
  const reason = 'has no effect, because plugins.strategies has an autoSync, which runs as it is given';
  if (choice !== 'auto')
    throw new UsageError('--sync', choice, `${reason}: remove the setting, and order its children`);
  const child = strategies.find((each) => children.some((usual) => usual.name === each.name));
  if (child !== undefined)
    throw new UsageError('plugins.strategies', child.name, `${reason}: set the options in its children`);
}

/** @throws PluginMismatch if `withArchive` returns anything but the same strategy. */
function withArchive(strategy: AnyStateSync, archive: ChunkArchive | null): AnyStateSync {
  if (archive === null) return strategy;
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
