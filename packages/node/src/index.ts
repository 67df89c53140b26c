export { KvCapture, KvMachine } from '@smalti/keyspace';
export { adaptMeter, adaptTracer } from './embedded/adapt-telemetry.ts';
export type { MemberOptions, ServerOptions, TlsOptions } from './embedded/generated/options.ts';
export { type Member, openMember } from './embedded/open-member.ts';
export {
  type HeldGroup,
  type LoggedServers,
  type OpenServers,
  openServers,
} from './embedded/open-servers.ts';
export { type MetricWords, metricWords } from './metrics/metric-words.ts';
export {
  KvNode,
  type LoadProtocols,
  type NodeEvents,
  type NodeParts,
  type ProtocolDeps,
  type ProtocolServer,
  type Protocols,
} from './node/index.ts';
export type {
  CheckpointStoreContext,
  LogStoreContext,
  PluginFactory,
  PluginStatus,
  Plugins,
  StoreContext,
  TransportContext,
  TransportHub,
} from './plugins/index.ts';
export type {
  GroupOf,
  HandWrittenMachine,
  KvGroup,
  KvHandle,
  KvService,
  KvTracer,
  MachineContext,
  MachineFactory,
  MachineOpener,
  NodeMachine,
  NodeService,
} from './service/index.ts';
export type { MemberSettings, NodeSettings, ServerLimits } from './settings/index.ts';
export { type SettingNames, settingNames } from './settings/schema.ts';
export type {
  OpenTelemetryAttributes,
  OpenTelemetryMeter,
  OpenTelemetrySpan,
  OpenTelemetryTracer,
} from './telemetry/index.ts';
export { type IssueTicketOptions, issueTicket } from './tickets/index.ts';
