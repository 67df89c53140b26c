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
  // A kind of plugin that is left out has its default, which is the one that is listed here.
  plugins: {
    // The Raft log, the term and the vote are stored in a write-ahead log.
    logStore: openWal,

    // Checkpoints are stored as content-addressed chunks, so unchanged data is stored once.
    checkpointStore: openChunks,

    // Nodes exchange messages over WebSockets.
    transport: wsTransport,

    // The node runs exactly the strategies that this function returns.
    sync({ choice, archive, strategies }) {
      type Strategy = (typeof strategies)[number];

      // `strategies` is `plugins.strategies` of the config module. An item with the name of one of the
      // strategies below replaces it, which is how an operator sets its options.
      const tuned = (usual: Strategy) => strategies.find(({ name }) => name === usual.name) ?? usual;

      // With --archive, a strategy that can do so also fetches chunks from the archive.
      const withArchive = (each: Strategy) => (archive && each.withArchive?.(archive)) ?? each;

      // A lagging node replays the missing entries, or fetches the changed chunks of a checkpoint.
      const children = [logReplay(), snapshotSync()].map(withArchive).map(tuned);

      // `choice` is the flag --sync. With `auto`, autoSync picks the cheaper child for each catch-up.
      // Otherwise it takes the first one that is possible.
      if (choice === 'snapshot') children.reverse();
      const combined = tuned(autoSync(children, { choose: choice === 'auto' ? 'cheapest' : 'first' }));

      // The other items of `strategies` are tried first.
      return [...strategies.filter((each) => each !== combined && !children.includes(each)), combined];
    },
  },

  // Clients use the Redis protocol, HTTP and the dashboard.
  loadProtocols: async () => protocols,
});
