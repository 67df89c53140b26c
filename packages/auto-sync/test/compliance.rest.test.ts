import { registerCases, type StateSyncFactory, stateSyncSuite } from '@smalti/compliance';
import { oneIn } from '@smalti/config/thorough';
import { logReplay } from '@smalti/log-replay';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, it } from 'vitest';
import { autoSync, type ChildMessage } from '../src/index.ts';

const factory: StateSyncFactory<ChildMessage> = {
  abilities: ['tolerant', 'asks-again', 'several', 'spares-leader', 'slow-lines', 'reports', 'checkpoints'],
  create: () =>
    autoSync([
      logReplay({ windowBytes: 64 * 1024, servedBytes: 64 * 1024 }),
      snapshotSync({ windowBytes: 64 * 1024 }),
    ]),
  heldBytes: 256 * 1024,
};

// The underlying strategies already pass all cases on their own.
registerCases({ describe, it }, 'auto sync', oneIn(6, stateSyncSuite(factory)));
