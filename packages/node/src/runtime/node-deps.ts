import type { LogStore, SnapshotStore } from '@smalti/core';
import type { Heap } from '@smalti/platform-node/internal';
import type { Platform } from '@smalti/raft';
import type { Plugins } from '../plugins/kinds.ts';
import type { LoadProtocols } from '../servers/protocols.ts';

/** The dependencies that a program supplies to every node that it starts. */
export interface NodeDeps {
  /**
   * The plugins of a program that calls `runCommand`. They are the lowest layer of the setting `plugins`:
   * they are checked and used like those of a `--config` module, which overrides them separately for each
   * kind. A kind that both leave out has its default.
   */
  readonly plugins?: Plugins;
  /** Required if the node opens a Redis or HTTP port. */
  readonly loadProtocols?: LoadProtocols;
  /**
   * Set this to true if no scraper or meter will read the node's metrics. The metrics code is then not
   * loaded.
   */
  readonly withoutMetrics?: boolean;
  /**
   * Replaces the clock and the other ports of the Node.js platform, for a node on simulated time. Such a node
   * does not watch the process's memory, and terminates an endless handler only if it gets a `watchdog` here.
   */
  readonly ports?: Pick<Platform, 'clock' | 'scheduler' | 'random' | 'watchdog'>;
  /**
   * Lets the node create a cluster beside backups. `smalti restore` cannot fill the stores of a test cluster.
   */
  readonly ignoresEarlierBackups?: boolean;
  /** The heap that a node with `ports` watches in place of the process's memory. */
  readonly heap?: Heap;
  /**
   * Creates the stores of a node without a data directory. By default, the node gets new, empty stores in
   * memory.
   */
  readonly memoryStores?: (platform: Platform) => {
    /** The log store. */
    readonly log: LogStore;
    /** The checkpoint store. */
    readonly checkpoints: SnapshotStore;
  };
}

/** The names of the fields, with which `runCommand` finds a misspelt one. */
export const NODE_DEPS_FIELDS: Record<keyof NodeDeps, true> = {
  plugins: true,
  loadProtocols: true,
  withoutMetrics: true,
  ports: true,
  ignoresEarlierBackups: true,
  heap: true,
  memoryStores: true,
};
