/*
 * The entry point `smalti/types` has the types that public signatures take from other packages. With the option `declaration`, TypeScript
 * must write an import for each inferred type, and a program can import only from `smalti`. The compiler searches the modules that it has
 * loaded, so every other entry point loads this one.
 */
export type { ChildMessage } from '@smalti/auto-sync';
export type * from '@smalti/core';
export type { KvCommand, KvCondition, KvPlainCommand, KvQuery, KvResult } from '@smalti/keyspace';
export type { QueueCounters, StringCondition } from '@smalti/keyspace/wire';
export type { EntryMessage } from '@smalti/log-replay';
export type * from '@smalti/machine';
export type {
  CallerOptions,
  LiveQueriesOf,
  PublicCommands,
  ScheduledTasks,
  TaskListOptions,
} from '@smalti/machine/internal';
export type {
  GroupOf,
  KvGroup,
  MachineFactory,
  OpenTelemetryMeter,
  OpenTelemetryTracer,
  TlsOptions,
} from '@smalti/node';
export type { LoggerLike, NodePlatform } from '@smalti/platform-node';
export type * from '@smalti/raft';
export type { SnapshotSyncMessage } from '@smalti/snapshot-sync';
export type { WsTransport } from '@smalti/transport-ws';
export type { ClientOf, ServiceCluster } from './testing/test-cluster.ts';
