import { SmaltiError, type StateSync, withoutCopies } from '@smalti/core';
import { type AnyStrategy, type ChildMessage, childCodec, type Machine, requireSync } from './child.ts';
import { AutoSyncProvider } from './provider.ts';
import { AutoSyncSession } from './session.ts';

/** The options of `autoSync`. They do not affect the group id. */
export interface AutoSyncOptions {
  /**
   * How this node's sessions choose a strategy: the one that transfers the fewest bytes, or the first one in
   * the list that can be used. Default: `cheapest`.
   */
  readonly choose?: 'cheapest' | 'first';
  /**
   * The name of the combined strategy, which must be the same on all nodes. Messages address a child strategy
   * by its position, so the children under one name cannot change. To change them in a running group, add a
   * second `autoSync` strategy under another name, and remove the old strategy in a later rolling restart.
   * Default: `auto-sync`.
   */
  readonly name?: string;
}

/**
 * Combines several sync strategies into one that chooses between them by estimated cost. The given strategies
 * are its *children*, and every node runs the providers of all of them. The combined signature includes the
 * signature of each child, so two nodes can use the combined strategy together only if they have the same
 * children.
 *
 * @param strategies the children in order of preference. Of two children with equal cost, the earlier one is
 *   chosen. The order does not affect the group id.
 * @throws SmaltiError `BAD_OPTION` if the list is empty or has more than 16 items, an item is not a strategy,
 * two strategies have the same name, or the value of `choose` is unknown.
 *
 * @example
 * ```ts
 * import { autoSync, logReplay, snapshotSync } from 'smalti/toolkit';
 *
 * export const sync = [autoSync([logReplay(), snapshotSync()])];
 * ```
 */
export function autoSync(
  strategies: readonly AnyStrategy[],
  { choose = 'cheapest', name = 'auto-sync' }: AutoSyncOptions = {},
): StateSync<Machine, ChildMessage> {
  if (choose !== 'cheapest' && choose !== 'first') {
    throw new SmaltiError(
      'BAD_OPTION',
      `autoSync: choose is ${String(choose)}, but must be cheapest or first`,
    );
  }
  const invalid = strategies.findIndex((each) => each?.wireVersions === undefined);
  if (invalid !== -1) {
    const text = `autoSync: item ${invalid} is not a sync strategy, because it has no wireVersions`;
    throw new SmaltiError('BAD_OPTION', text);
  }
  const names = strategies.map(({ name }) => name);
  if (strategies.length === 0 || strategies.length > 16 || new Set(names).size < names.length) {
    throw new SmaltiError(
      'BAD_OPTION',
      `autoSync needs 1 to 16 strategies with distinct names, but got ${names.join(', ')}`,
    );
  }
  const sorted = [...strategies].sort((a, b) => (a.name < b.name ? -1 : 1));
  const order = strategies.map((strategy) => sorted.indexOf(strategy));
  const installs = strategies.some((each) => each.installs === true);
  const combined: StateSync<Machine, ChildMessage> = {
    descriptor: {
      name: '@smalti/auto-sync',
      version: '0.10.0-dev',
      contract: 'state-sync',
      contractVersion: 1,
    },
    name,
    ...(installs || strategies.every((each) => each.installs === false) ? { installs } : {}),
    children: [...strategies],
    wireVersions: {
      min: Math.max(...sorted.map(({ wireVersions }) => wireVersions.min)),
      max: Math.max(...sorted.map(({ wireVersions }) => wireVersions.max)),
    },
    signature: `smalti/auto-sync/1(${sorted.map(({ signature }) => signature).join(' ')})`,
    messages: (version) => withoutCopies(childCodec(sorted, version)),
    createProvider: (context) => new AutoSyncProvider(sorted, context),
    createSession: (context, position, leaderCommit, entries) =>
      new AutoSyncSession({ strategies: sorted, order, choose, position, leaderCommit, entries }, context),
    withArchive(archive) {
      // A new strategy would lose the changes of a copy, such as `{ ...autoSync(children), name }`.
      if (this !== combined) return this;
      const children = strategies.map(
        (strategy) => requireSync(strategy, 'withArchive', strategy.withArchive?.(archive)) ?? strategy,
      );
      return autoSync(children, { choose, name });
    },
  };
  return combined;
}
