/** What other private packages use to run real processes. */

export { freePort } from '@smalti/config/free-port';
export { ErrorReply, type Reply, RespClient } from '@smalti/config/resp-client';
export { until } from '@smalti/config/until';
export { readAll } from './audit.ts';
export { Cluster, type ClusterOptions, FAST_ELECTIONS } from './cluster.ts';
export { ClusterNode, type NodeStatus } from './cluster-node.ts';
export { type Answer, classifyError } from './connection.ts';
export { fill } from './fill.ts';
export { type HttpAnswer, http } from './http.ts';
export { Namespaces } from './namespaces.ts';
export { Operator, tokenFlags } from './operator.ts';
export { type Exit, PROGRAM } from './program.ts';
export { residentBytes } from './resident-bytes.ts';
export { SteadyWrites } from './steady-writes.ts';
