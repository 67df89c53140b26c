import { serveSnapshotStore } from '@smalti/compliance/child-process';
import { openStore } from '../src/index.ts';

// This is the child process of killed.test.ts. `open` gets the object that a node passes to
// `plugins.checkpointStore`.
serveSnapshotStore({ open: openStore });
