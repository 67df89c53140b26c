import { join } from 'node:path';
import { logStoreSuite, simulatedLogStore } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import { it } from 'vitest';
import {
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
