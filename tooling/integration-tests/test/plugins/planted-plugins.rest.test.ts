import { join } from 'node:path';
import {
  logStoreSuite,
  reportOf,
  simulatedLogStore,
  simulatedSnapshotStore,
  snapshotStoreSuite,
} from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import { expect, it } from 'vitest';
import {
  CHECKPOINT_TEMPLATE,
  CHECKPOINT_TEMPLATE_BUGS,
  type Edit,
  expectFailure,
  plant,
  STORE_OPTIONS,
  STORE_TEMPLATE,
  STORE_TEMPLATE_BUGS,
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

async function checkpointCases(edits: readonly Edit[]) {
  const { openStore } = await import(join(plant(CHECKPOINT_TEMPLATE, edits), 'index.ts'));
  return snapshotStoreSuite(simulatedSnapshotStore({ open: openStore }), STORE_OPTIONS);
}

it.for(CHECKPOINT_TEMPLATE_BUGS)(
  'a simulated disk exposes a checkpoint store template that %s',
  async ([, id, message, ...edits]) => expectFailure(await checkpointCases(edits), id, message),
);

it('a simulated disk exposes a checkpoint store template that does not sync a drop', async () => {
  const edit: Edit = ['medium.ts', 'await unlink(key);\n      await syncDirectory();', 'await unlink(key);'];
  await expectFailure(await checkpointCases([edit]), 'syncs-drop', 'without a sync');
});

it('a simulated disk passes the checkpoint store template, and skips only optional methods', async () => {
  const { cases } = await reportOf(await checkpointCases([]));
  expect(
    cases.filter(({ outcome, reason }) => outcome !== 'passed' && !reason?.startsWith('the store has no ')),
  ).toEqual([]);
});
