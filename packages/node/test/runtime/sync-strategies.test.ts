import { autoSync } from '@smalti/auto-sync';
import type { ChunkArchive } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it } from 'vitest';
import type { Plugins } from '../../src/plugins/kinds.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';
import { BUILT_IN_SIGNATURE, strategies } from '../../src/runtime/sync-strategies.ts';
import type { SyncChoice } from '../../src/settings/settings.ts';

it.each([
  [() => Promise.reject(new Error('planted')), 'a promise'],
  [() => ({ ...logReplay(), name: 'other' }), 'an object, but must return a strategy with the same name'],
])('a wrong result of withArchive is refused (%#)', (withArchive, text) => {
  const plugins = new NodePlugins({ strategies: [{ ...logReplay(), withArchive } as never] });
  expect(() => strategies(plugins, 'auto', {} as ChunkArchive)).toThrow(
    `withArchive of log-replay returned ${text}`,
  );
});

/** Returns a copy of a strategy whose version is `label`, and which adds `+archive` to it with an archive. */
function labelled(strategy: AnyStateSync, label: string): AnyStateSync {
  const descriptor = { ...strategy.descriptor, version: label };
  return { ...strategy, descriptor, withArchive: () => labelled(strategy, `${label}+archive`) };
}

/** Describes the strategies of a node, such as `first(replay snapshot)` for an `autoSync`. */
function resolve(given: Plugins, choice?: SyncChoice, archive?: ChunkArchive): string {
  const show = (strategy: AnyStateSync): string => {
    const parts = Reflect.get(strategy, Symbol.for('@smalti/auto-sync/parts'));
    return parts ? `${parts.choose}(${parts.strategies.map(show).join(' ')})` : strategy.descriptor.version;
  };
  return strategies(new NodePlugins(given), choice, archive).map(show).join(' ');
}

describe('the whole list of strategies', () => {
  const [replay, snapshot] = [labelled(logReplay(), 'replay'), labelled(snapshotSync(), 'snapshot')];
  const relay = labelled({ ...logReplay(), name: 'relay' }, 'relay');
  const sync = [autoSync([replay, snapshot])];

  it('has the built-in signature by default', () => {
    expect(strategies(new NodePlugins()).map(({ signature }) => signature)).toEqual([BUILT_IN_SIGNATURE]);
  });

  it('replaces the built-in strategies', () => {
    expect(resolve({ sync: [autoSync([snapshot])] })).toBe('cheapest(snapshot)');
    expect(resolve({ sync: [relay, () => replay] })).toBe('relay replay');
  });

  it.each([
    ['auto', 'cheapest(replay snapshot)', 'replay snapshot'],
    ['replay', 'first(replay snapshot)', 'replay snapshot'],
    ['snapshot', 'first(snapshot replay)', 'snapshot replay'],
  ] as const)('follows --sync %s', (choice, combined, plain) => {
    expect(resolve({ sync }, choice)).toBe(combined);
    expect(resolve({ sync: [replay, snapshot] }, choice)).toBe(plain);
  });

  it('keeps the choice of its autoSync with --sync auto', () => {
    expect(resolve({ sync: [autoSync([snapshot, replay], { choose: 'first' })] })).toBe(
      'first(snapshot replay)',
    );
  });

  it('refuses a --sync for a strategy that the node lacks', () => {
    expect(() => resolve({ sync: [autoSync([replay])] }, 'snapshot')).toThrow(
      'needs the strategy snapshot-sync',
    );
  });

  it('follows the added strategies, and takes its options from those with the same name', () => {
    const given = { sync, strategies: [labelled(snapshotSync(), 'tuned'), relay] };
    expect(resolve(given, 'snapshot')).toBe('relay first(tuned replay)');
    const plugins = new NodePlugins(given);
    strategies(plugins);
    expect(plugins.status.map(({ kind, version }) => `${kind} ${version}`)).toEqual([
      'strategies relay',
      'strategies replay',
      'strategies tuned',
    ]);
  });

  it('gives each strategy the archive once', () => {
    const archive = {} as ChunkArchive;
    expect(resolve({ sync, strategies: [labelled(snapshotSync(), 'tuned')] }, 'auto', archive)).toBe(
      'cheapest(replay+archive tuned+archive)',
    );
    expect(resolve({ strategies: sync }, 'auto', archive)).toBe('cheapest(replay+archive snapshot+archive)');
  });

  it('keeps a changed copy of autoSync if the node has an archive', () => {
    const copy = { ...autoSync([replay, snapshot]), name: 'copy' };
    expect(strategies(new NodePlugins({ strategies: [copy] }), 'auto', {} as ChunkArchive)[0]).toBe(copy);
  });

  it('keeps a wrapper of autoSync', () => {
    expect(resolve({ sync: sync.map((each) => labelled(each, 'wrapper')) })).toBe('wrapper');
  });
});
