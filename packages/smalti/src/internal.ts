/*
 * The entry point `smalti/internal`: the parts of a test cluster, for this repository's simulation. It may
 * change in any release.
 */

export { createKeyspaceClient } from './keyspace-client.ts';
export { CLUSTER_INTERNALS, type ClusterInternals } from './testing/cluster-internals.ts';
export { TestClient } from './testing/test-client.ts';
export { TestHosts } from './testing/test-hosts.ts';
export { TestNode, type TestNodeConfig } from './testing/test-node.ts';
