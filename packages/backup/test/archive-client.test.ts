import type { ArchiveObject } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { expect, it } from 'vitest';
import { ArchiveClient } from '../src/index.ts';
import { signal } from './replica.ts';
import { hasher } from './support.ts';

it('a long listing counts as hanging only after ten seconds without an object', async () => {
  const sim = new Simulation({ microtaskTurns: 64 });
  const archive = new MemoryArchive();
  archive.list = async function* (): AsyncGenerator<ArchiveObject, void> {
    for (const ms of [6_000, 6_000, 15_000]) {
      await new Promise<void>((resolve) => sim.schedule(ms, 'page', resolve));
      yield { key: `at-${sim.now}`, bytes: 1 };
    }
  };
  const client = new ArchiveClient(archive, { ...sim.node('n1').ports, hasher });
  const listing = client.list('log/', signal);
  await sim.run(21_000);
  expect(client.trouble).toBeNull();
  await sim.run(23_000);
  expect(client.trouble).toMatch(/listing log\/ hangs/);
  expect(await sim.complete(listing)).toHaveLength(3);
  expect(client.trouble).toBeNull();
});
