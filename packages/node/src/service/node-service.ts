import type { AnyStateMachine, Clock, Cursor, Meter, Random, Scheduler } from '@smalti/core';
import type { KvCommand, KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import type { Group, GroupHandle } from '@smalti/raft';
import type { AnyCheckedMachine } from '@smalti/raft/internal';
import type { AuditEntry, AuditOrder } from '../audit/audit-entry.ts';
import type { GatewayOf } from '../gateway/gateway.ts';
import { isKeyspace, type NodeGroup } from '../machine/node-machine.ts';
import type { KvMemory } from '../memory/kv-memory.ts';
import type { PluginStatus } from '../plugins/node-plugins.ts';
import type { TopicBroker } from '../topics/topic-broker.ts';
import type { DemoFault, DemoView, DiskUse } from '../view/view.ts';
import type { ArchiveStatus } from './archive-status.ts';
import type { CommandTimes } from './command-times.ts';
import type { KvCheckpoints } from './kv-checkpoints.ts';
import type { WorkerCounts } from './worker-counts.ts';

export type KvGroup = Group<KvCommand, KvQuery, KvResult>;
export type KvHandle = GroupHandle<KvCommand, KvQuery, KvResult>;

/** The interface between a node that runs the keyspace and its servers. */
export type KvService = NodeService<KvMachine>;

/** Returns true if the node runs the keyspace, and false if it runs a custom machine. */
export function usesKeyspace(service: NodeService): service is KvService {
  return isKeyspace(service.machine);
}

/** The interface between a node and its servers, whichever state machine the node runs. */
export interface NodeService<Machine = AnyStateMachine> {
  /** The node's id, version and addresses, for status replies. */
  readonly node: {
    readonly id: string;
    readonly version: string;
    readonly listen: string;
    readonly resp: string;
    readonly http: string;
  };
  /** The group's state machine. Reading it directly returns this node's local state, which may be stale. */
  readonly machine: Machine;
  /** Makes the calls of a custom machine, and checks their results. */
  readonly checkedMachine: AnyCheckedMachine;
  /** Null while the log is being opened, and again when the node stops. */
  readonly group: NodeGroup<Machine> | null;
  /** Admits the commands of the typed API, of Redis clients and of HTTP requests. */
  readonly gateway: GatewayOf<Machine>;
  /** Implements pub/sub for the typed API and for all clients. */
  readonly broker: TopicBroker;
  /** The workers that observe queues through this node. */
  readonly workerCounts: WorkerCounts;
  /** The group's scheduler, which the servers share. */
  readonly scheduler: Scheduler;
  /** The clock and the randomness that the node runs on. */
  readonly ports: { readonly clock: Clock; readonly random: Random };
  /** Resolves when the group exists, or at the latest after a client's usual timeout for finding a leader. */
  opened(): Promise<void>;
  /** Null while there is no group, and if the node keeps no checkpoints. */
  readonly checkpoints: KvCheckpoints | null;
  /**
   * True while this node is the leader or follows one, provided that it has applied the backlog of committed
   * entries.
   */
  readonly online: boolean;
  /**
   * The reason why this node counts as ready while offline: it is waiting for peers that may be started only
   * once this node is ready. Otherwise null.
   */
  readonly awaitedPeers: string | null;
  /** A warning, with advice, if other machines can use a port without a password; otherwise null. */
  readonly exposed: string | null;
  /** Null until the log is open, and on a simulated node without a heap. */
  readonly memory: KvMemory | null;
  /** Null if the node has no directory, or has not measured it yet. */
  readonly disk: DiskUse | null;
  /**
   * Describes the files that the data directory has lost while the node was running. Null if it has
   * lost none.
   */
  readonly fileLoss: string | null;
  /** Describes the load of the state while the node is connected, but has no group yet; otherwise null. */
  readonly loading: string | null;
  /** True while the node's start is stalled, because its data directory does not respond. */
  readonly waitsForDirectory: boolean;
  /** The shortest election timeout, if it is not the default. A longer one allows larger commands. */
  readonly electionMinMs: number | undefined;
  /** The keyspace notification flags, used unless the group has stored its own. Default: none. */
  readonly notifyKeyspaceEvents: string | undefined;
  /** The master names that `SENTINEL MASTERS` lists. Default: `mymaster`. */
  readonly sentinelNames: readonly string[] | undefined;
  /**
   * The time limit of a client's query of a custom machine, in milliseconds; 0 for none. The default depends
   * on the machine.
   */
  readonly clientQueryTimeoutMs: number | undefined;
  /**
   * The certificate's expiry, and whether clients may connect without TLS; null if there is no
   * certificate.
   */
  readonly tls: { readonly until: Date; readonly optional: boolean } | null;
  /** The view of the whole cluster. */
  readonly overview: KvOverview;
  /** The latency of client commands. */
  readonly times: CommandTimes;
  /** The node's metrics. */
  readonly metrics: KvMetrics;
  /** The connection and request counts of the servers; null until they are open. */
  readonly traffic: KvTraffic | null;
  /** The audit log. Null until the Raft log is open, and if the node has no directory. */
  readonly audit: KvAudit | null;
  /** The checkpoint archive; null if the node has none. */
  readonly archive: { readonly status: ArchiveStatus } | null;
  /** Adds an admin operation to the audit log and to the dashboard's events. */
  recordOrder(order: AuditOrder): void;
  /** The plugins in use. */
  readonly plugins: { readonly status: readonly PluginStatus[] };
  /** Null if tracing is off. */
  readonly tracer: KvTracer | null;
  /** Null unless `smalti start` runs this node. */
  readonly rehearsal: KvDemoMode | null;
}

/** The admin operations that this node received, and their requesters. */
export interface KvAudit {
  /** The entries, oldest first. */
  readonly entries: readonly AuditEntry[];
}

/** The part of a node's metrics that its servers need. */
export interface KvMetrics {
  /** Receives the servers' measurements. */
  readonly meter: Meter;
  /** Returns all metrics in the Prometheus text format. */
  text(): Promise<string>;
}

/** The whole cluster, as one node knows it. */
export interface KvOverview {
  /**
   * Returns a `ClusterView` as JSON, computed at most once a second for all callers; null while there is no
   * group.
   */
  look(): Promise<string> | null;
  /** True once a peer has named this node to a Sentinel client. */
  readonly wasNamedMaster: boolean;
}

/** Injects faults into the nodes of `smalti start`, to demonstrate how the others react. */
export interface KvDemoMode {
  /** The demo nodes and their injected faults; null until they are known. */
  readonly view: DemoView | null;
  /** Injects the fault. `view` shows when it has taken effect. */
  strike(node: string, misfortune: DemoFault): void;
  /** Starts or stops the continuous demo writes. */
  write(isWanted: boolean): void;
}

type Work<Answer> = () => Promise<Answer>;

/** Records a span, with its outcome, for each command and query. */
export interface KvTracer {
  /**
   * Traces a call that the program makes itself, rather than one from a client. The active span becomes the
   * parent.
   */
  ofProgram<Answer extends { readonly at: Cursor }>(operation: string, work: Work<Answer>): Promise<Answer>;
  /**
   * Traces an HTTP request with this `traceparent` header. A request without that header belongs to no trace,
   * and gets no span.
   */
  ofRequest<Answer extends { readonly at: Cursor }>(
    operation: string,
    header: string | undefined,
    work: Work<Answer>,
  ): Promise<Answer>;
}

/**
 * Returns the current time on the clock by which keys expire, in milliseconds since 1970. It falls back to
 * this node's clock while group time is unknown.
 */
export function timeOf({ group, machine }: Pick<KvService, 'group' | 'machine'>): number {
  return group?.time ?? Math.max(machine.time, Date.now() + machine.leadMs);
}

/**
 * Returns the current calendar time, in milliseconds since 1970. It is the time to show to people and to
 * Redis clients.
 */
export function calendarTimeOf(service: Pick<KvService, 'group' | 'machine'>): number {
  return timeOf(service) - service.machine.leadMs;
}
/** A server's counters since it was opened. */
export interface ServerCounts {
  /** The number of open connections. */
  readonly connections: number;
  /** The total number of connections, including refused ones. */
  readonly accepted: number;
  /** The connections refused because of the connection limit or protected mode. */
  readonly refused: number;
  /** The number of Redis commands or HTTP requests. */
  readonly requests: number;
}

/** The counters of a node's servers, by protocol; null for a protocol that is not served. */
export interface KvTraffic {
  readonly redis: ServerCounts | null;
  readonly http: ServerCounts | null;
}
