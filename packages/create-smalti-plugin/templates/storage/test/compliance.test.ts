import { describe, it } from 'node:test';
import { logStoreSuite, registerCases, simulatedLogStore } from '@smalti/compliance';
import { openStore } from '../src/index.ts';

// Runs on a simulated disk, which loses power at every step and then loses unsynced data.
const store = simulatedLogStore({
  // Add 'full' once the store can recover from a full disk.
  abilities: ['reopen', 'crash', 'failure', 'lock', 'foreign', 'files'],
  open: (ports, node) => openStore({ ...ports, node }),
});

registerCases({ describe, it }, 'the store', logStoreSuite(store));
