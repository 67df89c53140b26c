import type { ConnectionState } from '../connection-state.ts';

/** The Redis version that this server reports. Clients use it to decide which commands to send. */
export const REDIS_VERSION = '7.2.0';

type Section = (connection: ConnectionState) => Readonly<Record<string, string | number>>;

const SECTIONS: Readonly<Record<string, Section>> = {
  Server: ({ service, server }) => ({
    redis_version: REDIS_VERSION,
    redis_mode: 'standalone',
    smalti_version: service.node.version,
    smalti_node: service.node.id,
    os: `${process.platform} ${process.arch}`,
    arch_bits: 64,
    node_version: process.versions.node,
    process_id: process.pid,
    tcp_port: portOf(service.node.resp),
    uptime_in_seconds: Math.floor((performance.now() - server.startedAt) / 1_000),
  }),
  Clients: ({ server }) => ({
    connected_clients: server.connections,
    maxclients: server.maxConnections,
    blocked_clients: server.blockedClients,
  }),
  Memory: ({ service }) => {
    const { heapUsed, external, rss } = process.memoryUsage();
    const { used, limit } = service.memory?.use ?? { used: heapUsed + external, limit: 0 };
    return { used_memory: used, used_memory_rss: rss, maxmemory: limit, maxmemory_policy: 'noeviction' };
  },
  Persistence: ({ service }) => ({ loading: service.group === null ? 1 : 0, aof_enabled: 1 }),
  Stats: ({ server }) => ({
    total_connections_received: server.totalConnections,
    total_commands_processed: server.totalCommands,
  }),
  // Every node accepts writes and serves linearizable reads, so each is a master to its clients.
  Replication: ({ service }) => {
    const status = service.group?.status();
    return {
      role: 'master',
      connected_slaves: 0,
      ...(status === undefined
        ? {}
        : {
            smalti_role: status.role,
            smalti_leader: status.leader ?? '',
            smalti_term: status.term,
            smalti_committed: status.committed.index,
            smalti_applied: status.applied.index,
          }),
    };
  },
  Cluster: () => ({ cluster_enabled: 0 }),
  Keyspace: ({ service }) =>
    Object.fromEntries(
      service.machine.keyCounts.map(({ db, size, expiring }) => [
        `db${db}`,
        `keys=${size},expires=${expiring},avg_ttl=0`,
      ]),
    ),
};

/** Returns the text of `INFO`, with all sections if `names` is empty. */
export function infoText(connection: ConnectionState, names: readonly string[]): string {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  const all = names.length === 0 || ['all', 'default', 'everything'].some((name) => wanted.has(name));
  const parts: string[] = [];
  for (const [title, section] of Object.entries(SECTIONS)) {
    if (!all && !wanted.has(title.toLowerCase())) continue;
    const lines = Object.entries(section(connection)).map(([name, value]) => `${name}:${value}\r\n`);
    parts.push(`# ${title}\r\n${lines.join('')}`);
  }
  return parts.join('\r\n');
}

function portOf(address: string): string {
  return address.slice(address.lastIndexOf(':') + 1);
}
