import { autoSync } from '@smalti/auto-sync';
import type { ChunkArchive } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it } from 'vitest';
import type { Plugins, SyncChoice, SyncSettings } from '../../src/plugins/kinds.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';
import { BUILT_IN_SIGNATURE, strategies } from '../../src/runtime/sync-strategies.ts';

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

/** Describes the strategies of a node, such as `relay (replay snapshot)` for one with an `autoSync`. */
function resolve(given: Plugins, choice?: SyncChoice, archive?: ChunkArchive): string {
  const show = (all: NonNullable<AnyStateSync['children']>): string =>
    all.map(({ children, descriptor }) => (children ? `(${show(children)})` : descriptor.version)).join(' ');
  return show(strategies(new NodePlugins(given), choice, archive));
}

const [replay, snapshot] = [labelled(logReplay(), 'replay'), labelled(snapshotSync(), 'snapshot')];
const relay = labelled({ ...logReplay(), name: 'relay' }, 'relay');
const archive = {} as ChunkArchive;

describe('the default strategies', () => {
  it.each(['auto', 'replay', 'snapshot'] as const)('have the built-in signature with --sync %s', (choice) => {
    const all = strategies(new NodePlugins(), choice, archive);
    expect(all).toMatchObject([{ name: 'auto-sync', signature: BUILT_IN_SIGNATURE }]);
  });

  it.each([
    ['auto', 'relay (replay snapshot)'],
    ['replay', 'relay (replay snapshot)'],
    ['snapshot', 'relay (snapshot replay)'],
  ] as const)('follow --sync %s, and take their options from items with their names', (choice, shown) => {
    expect(resolve({ strategies: [snapshot, relay, replay] }, choice)).toBe(shown);
  });

  it('give each item the archive once', () => {
    expect(resolve({ strategies: [replay, snapshot] }, 'auto', archive)).toBe(
      '(replay+archive snapshot+archive)',
    );
    expect(resolve({ strategies: [autoSync([replay, snapshot])] }, 'auto', archive)).toBe(
      '(replay+archive snapshot+archive)',
    );
  });

  it('are not replaced by an item with another signature', () => {
    expect(() => resolve({ strategies: [{ ...replay, signature: 'mine/1' }] })).toThrow(
      'has the name of a built-in strategy',
    );
  });

  it('refuse the settings that an autoSync among the items would override', () => {
    const own = autoSync([replay, snapshot]);
    expect(() => resolve({ strategies: [own] }, 'snapshot')).toThrow('--sync "snapshot": has no effect');
    expect(() => resolve({ strategies: [own, replay] })).toThrow(
      'plugins.strategies "log-replay": has no effect',
    );
    expect(resolve({ strategies: [own, relay] })).toBe('relay (replay snapshot)');
  });

  it('keep a changed copy of autoSync if the node has an archive', () => {
    const copy = { ...autoSync([replay, snapshot]), name: 'copy' };
    expect(strategies(new NodePlugins({ strategies: [copy] }), 'auto', archive)[0]).toBe(copy);
  });
});

describe('a list in plugins.sync', () => {
  const sync = [autoSync([snapshot, replay], { choose: 'first' })];

  it('runs as it is given, after the further strategies', () => {
    const [first, second] = strategies(new NodePlugins({ sync, strategies: [relay] }), 'auto');
    expect(first).toBe(relay);
    expect(second).toBe(sync[0]);
    expect(resolve({ sync: [relay, () => replay] })).toBe('relay replay');
  });

  it('gets the archive once, also inside autoSync', () => {
    expect(resolve({ sync: [relay, ...sync] }, 'auto', archive)).toBe(
      'relay+archive (snapshot+archive replay+archive)',
    );
  });

  it.each(['replay', 'snapshot'] as const)('refuses --sync %s', (choice) => {
    expect(() => resolve({ sync }, choice)).toThrow(
      `--sync "${choice}": has no effect, because plugins.sync is a list`,
    );
  });

  it.each([[[snapshot]], [sync], [[autoSync([autoSync([snapshot], { name: 'inner' })])]]])(
    'refuses an item of plugins.strategies that would tune it (%#)',
    (list) => {
      expect(() => resolve({ sync: list, strategies: [snapshotSync()] })).toThrow(
        'plugins.strategies "snapshot-sync": has no effect',
      );
    },
  );

  it('appears in the status, where the children of autoSync stand for it', () => {
    const plugins = new NodePlugins({ sync, strategies: [relay] });
    strategies(plugins);
    expect(plugins.status.map(({ kind, version }) => `${kind} ${version}`)).toEqual([
      'strategies relay',
      'strategies snapshot',
      'strategies replay',
    ]);
  });
});

describe('a function in plugins.sync', () => {
  it('gets the settings, and its result runs as it is', () => {
    const calls: SyncSettings[] = [];
    const sync = (settings: SyncSettings) => {
      calls.push({ ...settings });
      return [snapshot, ...settings.strategies];
    };
    expect(resolve({ sync, strategies: [relay] }, 'replay', archive)).toBe('snapshot relay+archive');
    expect(calls).toMatchObject([{ choice: 'replay', strategies: [{ name: 'relay' }] }]);
    expect(calls[0]?.archive).toBe(archive);
  });

  it('need not read the settings that are not given', () => {
    expect(resolve({ sync: () => [replay, snapshot] })).toBe('replay snapshot');
  });

  it('need not read the archive, which the node then passes to the strategies that lack it', () => {
    const plugins = { sync: () => [autoSync([replay, snapshot])] };
    expect(resolve(plugins, 'auto', archive)).toBe('(replay+archive snapshot+archive)');
    const sync = ({ strategies }: SyncSettings) => [autoSync([...strategies, logReplay()])];
    expect(resolve({ sync, strategies: [snapshot] }, 'auto', archive)).toContain('(snapshot+archive ');
  });

  it.each([{ name: 'copy' }, { withArchive: undefined }])(
    'must read the archive for a parent with %o, which does not pass it to its children',
    (changes) => {
      const plugins = { sync: () => [{ ...autoSync([replay, snapshot]), ...changes } as AnyStateSync] };
      expect(() => resolve(plugins, 'auto', archive)).toThrow("does not pass the node's archive");
      expect(resolve(plugins)).toBe('(replay snapshot)');
    },
  );

  it.each<[Plugins, SyncChoice, string]>([
    [{ sync: () => [replay, snapshot] }, 'snapshot', 'does not read choice'],
    [{ sync: () => [replay], strategies: [relay] }, 'auto', 'does not read strategies'],
    [{ sync: ({ choice: _ }) => [autoSync([replay])] }, 'snapshot', 'needs a strategy of that kind'],
    [{ sync: ({ choice: _ }) => [autoSync([snapshot])] }, 'replay', 'needs a strategy of that kind'],
    [{ sync: () => [] }, 'auto', 'the result of plugins.sync: must not be empty'],
    [{ sync: logReplay as never }, 'auto', 'the result of plugins.sync: must be a list'],
    [{ sync: (async () => [replay]) as never }, 'auto', 'returned a promise'],
  ])('is refused if it would not run what was asked for (%#)', (given, choice, text) => {
    expect(() => resolve(given, choice)).toThrow(text);
  });
});
