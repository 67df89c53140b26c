import { describe, it } from 'node:test';
import { registerCases, simulatedSnapshotStore, snapshotStoreSuite } from '@smalti/compliance';
import { openStore } from '../src/index.ts';

// Runs on a simulated disk, which loses power at every step and then loses unsynced data.
// Delete this file if your store does not do all its I/O through `disk`.
const store = simulatedSnapshotStore({ open: openStore });

registerCases({ describe, it }, 'the store', snapshotStoreSuite(store));
