/** The reference cluster: the `smalti` command, and the parts that each of its nodes is made of. */
import { autoSync } from '@smalti/auto-sync';
import { runCommand } from '@smalti/cli';
import { logReplay } from '@smalti/log-replay';
import { protocols } from '@smalti/server';
import { snapshotSync } from '@smalti/snapshot-sync';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { wsTransport } from '@smalti/transport-ws';

await runCommand({
  plugins: {
    // The Raft log, the term and the vote are stored in a write-ahead log.
    logStore: openWal,

    // Checkpoints are stored as content-addressed chunks, so unchanged data is stored once.
    checkpointStore: openChunks,

    // Nodes exchange messages over WebSockets.
    transport: wsTransport,

    // For each catch-up, autoSync picks the cheaper strategy: replaying the missing entries, or fetching the
    // changed chunks of a checkpoint. The flag --sync makes it prefer one.
    sync: [autoSync([logReplay(), snapshotSync()])],
  },

  // Clients use the Redis protocol, HTTP and the dashboard.
  loadProtocols: async () => protocols,
});
