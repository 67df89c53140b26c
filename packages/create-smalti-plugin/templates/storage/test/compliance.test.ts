import { describe, it } from 'node:test';
import { logStoreSuite, registerCases, simulatedLogStore } from '@smalti/compliance';
import { openStore } from '../src/index.ts';

// On a simulated disk: it loses power at every step, and then whatever was not synced.
const store = simulatedLogStore({
  // Add 'full' when the store can go on after its disk was full.
  abilities: ['reopen', 'crash', 'failure', 'lock', 'foreign', 'files'],
  open: (ports, node) => openStore(ports.disk, ports.random, node),
});

registerCases({ describe, it }, 'the store', logStoreSuite(store));
