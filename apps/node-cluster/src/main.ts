/** The reference cluster: the `smalti` command, and the parts that each of its nodes is made of. */
import { runCommand } from '@smalti/cli';
import { protocols } from '@smalti/server';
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

    // Every node runs autoSync([logReplay(), snapshotSync()]). For each catch-up, autoSync picks the cheaper
    // of the two: replaying the missing entries, or fetching the changed chunks of a checkpoint. The flag
    // --sync makes it prefer one.
    //
    // This list adds strategies of your own, which a node tries before autoSync. It cannot remove a built-in
    // strategy: listing logReplay(options) or snapshotSync(options) only sets that strategy's options.
    strategies: [],
  },

  // Clients use the Redis protocol, HTTP and the dashboard.
  loadProtocols: async () => protocols,
});
