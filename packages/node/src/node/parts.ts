import type { LogStore, SnapshotStore } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { JoinOptions } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { wsTransport } from '@smalti/transport-ws';
import type { LoadProtocols } from './protocols.ts';

/** Creates a sync strategy. */
type CreateStrategy = () => JoinOptions<never, never, never>['sync'][number];

/** The program that starts a node supplies these parts. */
export interface NodeParts {
  /** Opens the store of the Raft log in the data directory. Default: `openWal`. */
  readonly openLog?: (options: Parameters<typeof openWal>[0]) => Promise<LogStore>;
  /** Opens the checkpoint store. Default: `openChunks`. */
  readonly openCheckpoints?: (options: Parameters<typeof openChunks>[0]) => Promise<SnapshotStore>;
  /** Opens the transport between nodes. Default: `wsTransport`. */
  readonly openTransport?: typeof wsTransport;
  /** The strategies that the `sync` setting chooses between. They are part of the group id. Default: `logReplay` and `snapshotSync`. */
  readonly strategies?: { readonly replay: CreateStrategy; readonly snapshot: CreateStrategy };
  /** Required if the node opens a Redis or HTTP port. */
  readonly loadProtocols?: LoadProtocols;
}

/** The parts that have a default. */
export type Plugins = Required<Omit<NodeParts, 'loadProtocols'>>;

export const DEFAULT_PLUGINS: Plugins = {
  openLog: openWal,
  openCheckpoints: openChunks,
  openTransport: wsTransport,
  strategies: { replay: logReplay, snapshot: snapshotSync },
};

/** Returns the names of the parts that differ from the defaults. */
export function replacedParts(parts: NodeParts): string[] {
  const flatten = ({ openLog, openCheckpoints, openTransport, strategies }: Plugins) =>
    new Map<string, unknown>(
      Object.entries({
        openLog,
        openCheckpoints,
        openTransport,
        'strategies.replay': strategies.replay,
        'strategies.snapshot': strategies.snapshot,
      }),
    );
  const defaults = flatten(DEFAULT_PLUGINS);
  return [...flatten({ ...DEFAULT_PLUGINS, ...parts })]
    .filter(([name, part]) => part !== defaults.get(name))
    .map(([name]) => name);
}
