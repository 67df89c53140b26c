import { registerHooks } from 'node:module';
import { autoSync } from '@smalti/auto-sync';
import type { runCommand } from '@smalti/cli';
import type { ChunkArchive } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { snapshotSync } from '@smalti/snapshot-sync';
import { expect, it, vi } from 'vitest';

const spies = {
  runCommand: vi.fn<typeof runCommand>(),
  autoSync: vi.fn(autoSync),
  snapshotSync: vi.fn(snapshotSync),
};
const SPIED = ['@smalti/cli', '@smalti/auto-sync', '@smalti/snapshot-sync'];

// The program gets the spies in place of those packages, so it only declares its plugins.
vi.stubGlobal('spies', spies);
const url = `data:text/javascript,export const { ${Object.keys(spies)} } = globalThis.spies`;
const hooks = registerHooks({
  resolve: (name, context, next) =>
    SPIED.includes(name) ? { url, shortCircuit: true } : next(name, context),
});
await import('../src/main.ts').finally(() => hooks.deregister());
const sync = spies.runCommand.mock.calls[0]?.[0].plugins?.sync;
if (typeof sync !== 'function') throw new Error('main.ts has no function in plugins.sync');

it.each([
  ['auto', 'cheapest', ['log-replay', 'snapshot-sync']],
  ['replay', 'first', ['log-replay', 'snapshot-sync']],
  ['snapshot', 'first', ['snapshot-sync', 'log-replay']],
] as const)('follows --sync %s, with the signature that all releases have', (choice, choose, names) => {
  expect(sync({ choice, archive: null, strategies: [] })).toMatchObject([
    {
      name: 'auto-sync',
      signature: 'smalti/auto-sync/1(smalti/log-replay/1 smalti/snapshot-sync/1)',
      children: names.map((name) => ({ name })),
    },
  ]);
  expect(spies.autoSync).toHaveBeenLastCalledWith(expect.anything(), { choose });
});

it('gives the archive to any strategy in its list of children', () => {
  const archive = { location: 'the archive' } as unknown as ChunkArchive;
  const fetching = snapshotSync();
  const withArchive = vi.fn(() => fetching);
  spies.snapshotSync.mockReturnValueOnce({ ...snapshotSync(), withArchive });
  const [combined] = sync({ choice: 'auto', archive, strategies: [] });
  expect(withArchive).toHaveBeenCalledExactlyOnceWith(archive);
  expect(combined?.children?.[1]).toBe(fetching);
});

it('puts further strategies first, and lets an item replace the strategy with its name', () => {
  const [relay, tuned] = [{ ...logReplay(), name: 'relay' }, snapshotSync({ leaseMs: 2_000 })];
  const all = sync({ choice: 'auto', archive: null, strategies: [tuned, relay] });
  expect(all.map(({ name }) => name)).toEqual(['relay', 'auto-sync']);
  expect(all[1]?.children?.[1]).toBe(tuned);
});
