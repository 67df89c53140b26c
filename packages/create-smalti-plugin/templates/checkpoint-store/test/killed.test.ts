import { describe, it } from 'node:test';
import { registerCases, snapshotStoreSuite } from '@smalti/compliance';
import { childProcessSnapshotStore } from '@smalti/compliance/child-process';

// Runs on the real disk, in a child process that is stopped with `kill -9`. This also works for a store on a
// native library. The cases for missing syncs and I/O errors need Linux with `strace` and `prlimit`, and are
// skipped elsewhere.
const store = childProcessSnapshotStore({ program: new URL('./store-process.ts', import.meta.url) });

registerCases({ describe, it }, 'the store, killed', snapshotStoreSuite(store, { seeds: 1 }));
