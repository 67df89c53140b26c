import type { TestClient } from './test-client.ts';
import type { TestNode } from './test-node.ts';
import type { VirtualTime } from './virtual-time.ts';

export interface ClusterInternals {
  readonly time: VirtualTime;
  readonly nodes: readonly TestNode[];
  readonly clients: readonly TestClient[];
  /** The names of the clients of `onEachClient`. They do not count when `connect` numbers a client. */
  readonly workerIds: Set<string>;
}

/**
 * The internals of each test cluster, for `explore`. They are not members of the cluster, because their types
 * need those of Node.js.
 */
export const CLUSTER_INTERNALS = new WeakMap<object, ClusterInternals>();
