export { KvMachine } from '@smalti/keyspace';
export { type ArchiveBackup, type ArchiveBackupOptions, archiveBackup } from './archive/archive-backup.ts';
export { adaptMeter, adaptTracer } from './embedded/adapt-telemetry.ts';
export type { TlsOptions } from './embedded/generated/options.ts';
export type {
  GroupOf,
  HandWrittenMachine,
  MachineContext,
  MachineFactory,
  MachineOpener,
  NodeMachine,
} from './machine/node-machine.ts';
export type { Plugins, SyncChoice, SyncFactory, SyncSettings } from './plugins/kinds.ts';
export type { ArchiveStatus } from './service/archive-status.ts';
export type { KvGroup } from './service/node-service.ts';
export type {
  OpenTelemetryAttributes,
  OpenTelemetryMeter,
  OpenTelemetrySpan,
  OpenTelemetryTracer,
} from './telemetry/open-telemetry.ts';
export type { IssuedGrants, NamePrefix } from './tickets/grants.ts';
export { type IssueTicketOptions, issueTicket } from './tickets/issue-ticket.ts';
