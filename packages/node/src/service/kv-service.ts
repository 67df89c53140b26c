import type { Cursor, Meter, Scheduler } from '@smalti/core';
import type { KvCommand, KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import type { Group, GroupHandle } from '@smalti/raft';
import type { AuditEntry } from '../audit/audit-entry.ts';
import type { CommandTimes } from '../overview/command-times.ts';
import type { Misfortune, RehearsalView } from '../overview/view.ts';
import type { KvCheckpoints } from './kv-checkpoints.ts';
import type { KvMemory } from './kv-memory.ts';
import type { KvTraffic } from './kv-traffic.ts';

export type KvGroup = Group<KvCommand, KvQuery, KvResult>;
export type KvHandle = GroupHandle<KvCommand, KvQuery, KvResult>;

/** What the servers of a node stand on. */
export interface KvService {
  /** The node's id, its version, and its addresses, for people and programs that ask. */
  readonly node: {
    readonly id: string;
    readonly version: string;
    readonly listen: string;
    readonly resp: string;
    readonly http: string;
  };
  /** The group's machine. Read without asking the group, it tells only what this node has. */
  readonly machine: KvMachine;
  /** Null while the log is being opened, and again when the node stops. */
  readonly group: KvGroup | null;
  /** Of the group, whose turns its servers share; absent where they have turns of their own. */
  readonly scheduler?: Scheduler;
  /** Resolves when there is a group, or when a client has waited for that as long as for a leader. */
  opened(): Promise<void>;
  /** Null while there is no group, and where none are kept. */
  readonly checkpoints: KvCheckpoints | null;
  /** True while this node leads or follows a leader, once it has applied what was committed before. */
  readonly online: boolean;
  /** Why this node passes for ready though it is not online: others wait for that, and it for them. Else null. */
  readonly awaitedPeers: string | null;
  /** Which ports serve whoever can reach them, be it from other machines, and what to do; null or absent if none does. */
  readonly exposed?: string | null;
  /** Null or absent where nobody looks at it, and then nothing is refused for want of it. */
  readonly memory?: KvMemory | null;
  /** The shortest election timeout, if it is not the default. A longer one allows larger commands. */
  readonly electionMinMs?: number | undefined;
  /** Until when its certificate is good, and whether clients may come without TLS; null or absent if it has none. */
  readonly tls?: { readonly until: Date; readonly optional: boolean } | null;
  /** What is known of the whole cluster; null or absent where nobody looks at it. */
  readonly overview?: KvOverview | null;
  /** How long commands of clients take; null or absent where nobody wants to know. */
  readonly times?: CommandTimes | null;
  /** What can be measured of the node; null or absent where nobody measures. */
  readonly metrics?: KvMetrics | null;
  /** What its servers have to do; null or absent where that is not known. */
  readonly traffic?: KvTraffic | null;
  /** Null while there is no log yet; null or absent where none is kept. */
  readonly audit?: KvAudit | null;
  /** Null or absent where nobody traces. */
  readonly tracer?: KvTracer | null;
  /** Null or absent unless `smalti start` runs this node. */
  readonly rehearsal?: KvRehearsal | null;
}

/** Who has ordered what on this node. */
export interface KvAudit {
  /** The newest last. */
  readonly entries: readonly AuditEntry[];
}

/** What can be measured of a node, as far as its servers need it. */
export interface KvMetrics {
  /** Takes what the servers count. */
  readonly meter: Meter;
  /** All of it, in the text format of Prometheus. */
  text(): Promise<string>;
}

/** The whole cluster, as one node knows it. */
export interface KvOverview {
  /** A `ClusterView` as JSON, made once a second at most, whoever asks; null while there is no group. */
  look(): Promise<string> | null;
}

/** What can be done to the nodes of `smalti start`, to see what the others make of it. */
export interface KvRehearsal {
  /** Null until it is known. */
  readonly view: RehearsalView | null;
  /** Has it done; that it is shows in the view. */
  strike(node: string, misfortune: Misfortune): void;
  /** Has something written all the time, or no more. */
  write(isWanted: boolean): void;
}

type Work<Answer> = () => Promise<Answer>;

/** Makes a span of each command, and of each query, with what became of it. */
export interface KvTracer {
  /** Of the program itself: the span that is active there is above it. */
  ofProgram<Answer extends { readonly at: Cursor }>(operation: string, work: Work<Answer>): Promise<Answer>;
  /** Of a request over HTTP with that header `traceparent`. Without one it is part of no trace, and gets no span. */
  ofRequest<Answer extends { readonly at: Cursor }>(
    operation: string,
    header: string | undefined,
    work: Work<Answer>,
  ): Promise<Answer>;
}

/** The time by which keys expire, in milliseconds since 1970. This node's clock has to do while the group's is not known. */
export function timeOf({ group, machine }: Pick<KvService, 'group' | 'machine'>): number {
  return group?.time ?? Math.max(machine.time, Date.now());
}
