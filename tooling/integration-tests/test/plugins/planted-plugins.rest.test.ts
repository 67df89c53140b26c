import { join } from 'node:path';
import {
  logStoreSuite,
  reportOf,
  simulatedLogStore,
  simulatedSnapshotStore,
  snapshotStoreSuite,
} from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import { expect, it } from 'vitest';
import {
  CHECKPOINT_TEMPLATE,
  type Edit,
  expectFailure,
  plant,
  STORE_OPTIONS,
  STORE_TEMPLATE,
  STORE_TEMPLATE_BUGS,
  WHOLE_STORE,
  WHOLE_STORE_BUGS,
} from './planted-plugins.ts';

// The case `write-errors` takes many seconds to expose its bug, which `short-writes` exposes too.
it.for(STORE_TEMPLATE_BUGS.filter(([, id]) => THOROUGH || id !== 'write-errors'))(
  'a simulated disk exposes a storage template that %s',
  async ([, id, message, ...edits]) => {
    const { openStore } = await import(join(plant(STORE_TEMPLATE, edits), 'index.ts'));
    const factory = simulatedLogStore({ open: (ports, node) => openStore({ ...ports, node }) });
    await expectFailure(logStoreSuite(factory, STORE_OPTIONS), id, message);
  },
);

async function checkpointCases(edits: readonly Edit[], folder = WHOLE_STORE) {
  const { openStore } = await import(join(plant(folder, edits), 'index.ts'));
  return snapshotStoreSuite(simulatedSnapshotStore({ open: openStore }), STORE_OPTIONS);
}

it.for(WHOLE_STORE_BUGS)(
  'a simulated disk exposes a checkpoint store that %s',
  async ([, id, message, ...edits]) => expectFailure(await checkpointCases(edits), id, message),
);

it.for([CHECKPOINT_TEMPLATE, WHOLE_STORE])(
  'a simulated disk passes %s, and skips only optional methods',
  async (folder) => {
    const { cases } = await reportOf(await checkpointCases([], folder));
    expect(
      cases.filter(({ outcome, reason }) => outcome !== 'passed' && !reason?.startsWith('the store has no ')),
    ).toEqual([]);
  },
);

// A read reports no errors, so it would swallow that of a failed change.
it('the checkpoint store template changes no file when it reads a damaged chunk, but collects it', async () => {
  const { openStore } = await import(join(plant(CHECKPOINT_TEMPLATE, []), 'index.ts'));
  const harness = await simulatedSnapshotStore({ open: openStore }).create(1);
  const store = await harness.drive(harness.open());
  const bytes = Uint8Array.of(3, 1, 2, 3);
  const name = nameOfChunk(bytes, simHasher);
  await harness.drive(new Promise((done) => store.put(new Map([[name, bytes]]), done)));
  await harness.damage(bytes);
  const before = await harness.readFiles?.();
  await harness.drive(new Promise((done) => store.get(name, done)));
  expect(store.has(name)).toBe(false);
  expect(await harness.readFiles?.()).toEqual(before);
  await harness.wait(600_000);
  await harness.drive(new Promise((done) => store.close(done)));
  expect((await harness.drive(harness.open())).has(name)).toBe(false);
});
