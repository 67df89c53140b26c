export { KvCapture, KvMachine } from '@smalti/keyspace';
export type {
  CheckpointStoreContext,
  LogStoreContext,
  PluginFactory,
  StoreContext,
  TransportHub,
} from '@smalti/raft';
export { type ArchiveBackup, type ArchiveBackupOptions, archiveBackup } from './archive/archive-backup.ts';
export { adaptMeter, adaptTracer } from './embedded/adapt-telemetry.ts';
export type { MemberOptions, TlsOptions } from './embedded/generated/options.ts';
export type { Member } from './embedded/open-member.ts';
export type {
  GroupOf,
  HandWrittenMachine,
  MachineContext,
  MachineFactory,
  MachineOpener,
  NodeMachine,
} from './machine/node-machine.ts';
export { type MetricDescription, metricDescriptions } from './metrics/metric-reference.ts';
export type { Plugins, SyncChoice, SyncFactory, SyncSettings, TransportContext } from './plugins/kinds.ts';
export type { PluginStatus } from './plugins/node-plugins.ts';
export type { NodeDeps } from './runtime/node-deps.ts';
export type { LoadProtocols, ProtocolDeps, ProtocolServer, Protocols } from './servers/protocols.ts';
export type { ArchiveStatus } from './service/archive-status.ts';
export type { KvGroup, KvHandle, KvService, KvTracer, NodeService } from './service/node-service.ts';
export type { ServerLimits } from './settings/schema.ts';
export { type SettingNames, settingNames } from './settings/schema.ts';
export type { MemberSettings, NodeSettings } from './settings/settings.ts';
export type {
  OpenTelemetryAttributes,
  OpenTelemetryMeter,
  OpenTelemetrySpan,
  OpenTelemetryTracer,
} from './telemetry/open-telemetry.ts';
export type { IssuedGrants, NamePrefix } from './tickets/grants.ts';
export { type IssueTicketOptions, issueTicket } from './tickets/issue-ticket.ts';
