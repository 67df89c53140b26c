/** The reference cluster: the `smalti` command, and the parts that each of its nodes is made of. */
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

    // A lagging node either replays the missing entries or fetches the changed chunks of a checkpoint. If you add another strategy to
    // this list, the node tries that strategy first.
    strategies: [logReplay(), snapshotSync()],
  },

  // Clients use the Redis protocol, HTTP and the dashboard.
  loadProtocols: async () => protocols,
});
