import { totalmem } from 'node:os';
import { calendarTimeOf, processHeap } from '@smalti/node/internal';
import { performance } from '@smalti/platform-node/internal';
import type { ConnectionState } from '../context/connection-state.ts';

/** The Redis version that this server reports. Clients use it to decide which commands to send. */
export const REDIS_VERSION = '7.2.0';

type Section = (connection: ConnectionState) => Readonly<Record<string, string | number>>;

const SECTIONS: Readonly<Record<string, Section>> = {
  Server: ({ service, server, purpose }) => ({
    redis_version: REDIS_VERSION,
    redis_mode: purpose === 'sentinel' ? purpose : 'standalone',
    smalti_version: service.node.version,
    smalti_node: service.node.id,
    os: `${process.platform} ${process.arch}`,
    arch_bits: 64,
    node_version: process.versions.node,
    process_id: process.pid,
    run_id: server.runId,
    tcp_port: portOf(service.node.resp),
    server_time_usec: calendarTimeOf(service) * 1_000,
    uptime_in_seconds: Math.floor((performance.now() - server.startedAt) / 1_000),
    uptime_in_days: Math.floor((performance.now() - server.startedAt) / 86_400_000),
    executable: process.execPath,
  }),
  Clients: ({ server }) => ({
    connected_clients: server.connections,
    maxclients: server.maxConnections,
    blocked_clients: server.blockedClients,
  }),
  Memory: ({ service }) => {
    const { allocated, resident: rss } = processHeap;
    const { used, limit } = service.memory?.use ?? { used: allocated, limit: 0 };
    const scripts = service.machine.scriptCache;
    return {
      ...sizeFields('used_memory', used),
      ...sizeFields('used_memory_rss', rss),
      ...sizeFields('used_memory_peak', Math.max(used, process.resourceUsage().maxRSS * 1_024)),
      used_memory_dataset: Math.round(service.machine.memory),
      ...sizeFields('total_system_memory', totalmem()),
      ...sizeFields('used_memory_scripts', scripts.bytes),
      number_of_cached_scripts: scripts.count,
      ...sizeFields('maxmemory', limit),
      maxmemory_policy: 'noeviction',
      mem_fragmentation_ratio: (rss / Math.max(1, used)).toFixed(2),
    };
  },
  Persistence: ({ service }) => ({
    loading: service.group === null ? 1 : 0,
    async_loading: 0,
    rdb_bgsave_in_progress: 0,
    aof_enabled: 1,
    aof_rewrite_in_progress: 0,
  }),
  Stats: ({ server: { traffic, stats, broker } }) => ({
    total_connections_received: traffic.accepted,
    total_commands_processed: traffic.commands,
    instantaneous_ops_per_sec: stats.rate(performance.now()),
    total_net_input_bytes: traffic.bytesRead,
    total_net_output_bytes: traffic.bytesWritten,
    rejected_connections: traffic.refused,
    evicted_keys: 0,
    pubsub_channels: broker.localNames('channel'),
    pubsub_patterns: broker.localNames('pattern'),
    pubsubshard_channels: broker.localNames('shard'),
    total_error_replies: stats.errorReplies,
  }),
  // Every node accepts writes and serves linearizable reads, so each is a master to its clients.
  Replication: ({ service }) => {
    const status = service.group?.status();
    return {
      role: 'master',
      connected_slaves: 0,
      master_repl_offset: status?.applied.index ?? 0,
      ...(status === undefined
        ? {}
        : {
            smalti_cluster: status.cluster ?? '',
            smalti_role: status.role,
            smalti_leader: status.leader ?? '',
            smalti_term: status.term,
            smalti_committed: status.committed.index,
            smalti_applied: status.applied.index,
          }),
    };
  },
  CPU: () => {
    const { system, user } = process.cpuUsage();
    return { used_cpu_sys: (system / 1e6).toFixed(6), used_cpu_user: (user / 1e6).toFixed(6) };
  },
  Modules: () => ({}),
  Commandstats: ({ server }) =>
    Object.fromEntries(
      [...server.stats.commands].map(([name, { calls, ms, rejected, failed }]) => [
        `cmdstat_${name}`,
        `calls=${calls},usec=${Math.round(ms * 1_000)},usec_per_call=${((ms * 1_000) / Math.max(1, calls)).toFixed(2)},` +
          `rejected_calls=${rejected},failed_calls=${failed}`,
      ]),
    ),
  Errorstats: ({ server }) =>
    Object.fromEntries(
      [...server.stats.errors].map(([code, count]) => [`errorstat_${code}`, `count=${count}`]),
    ),
  Cluster: () => ({ cluster_enabled: 0 }),
  Keyspace: ({ service }) =>
    Object.fromEntries(
      service.machine.keyCounts.map(({ db, size, expiring, expiringHashes }) => [
        `db${db}`,
        `keys=${size},expires=${expiring},avg_ttl=0${expiringHashes > 0 ? `,subexpiry=${expiringHashes}` : ''}`,
      ]),
    ),
};

/**
 * Returns the text of `INFO`, with the default sections if `names` is empty. As in Redis, `commandstats` is
 * not a default section.
 */
export function infoText(connection: ConnectionState, names: readonly string[]): string {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  const all = wanted.has('all') || wanted.has('everything');
  const defaults = names.length === 0 || wanted.has('default');
  const parts: string[] = [];
  for (const [title, section] of Object.entries(SECTIONS)) {
    if (!all && !(defaults && title !== 'Commandstats') && !wanted.has(title.toLowerCase())) continue;
    const lines = Object.entries(section(connection)).map(([name, value]) => `${name}:${value}\r\n`);
    parts.push(`# ${title}\r\n${lines.join('')}`);
  }
  return parts.join('\r\n');
}

/** Returns an `INFO` field with a size in bytes, and the matching `_human` field. */
function sizeFields(name: string, bytes: number): Record<string, string | number> {
  const power = Math.min(5, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const human = power === 0 ? `${bytes}B` : `${(bytes / 1_024 ** power).toFixed(2)}${'BKMGTP'[power]}`;
  return { [name]: bytes, [`${name}_human`]: human };
}

function portOf(address: string): string {
  return address.slice(address.lastIndexOf(':') + 1);
}
