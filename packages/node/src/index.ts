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
export { KvNode, type NodeEvents } from './node/kv-node.ts';
export type { NodeParts } from './node/parts.ts';
export type { LoadProtocols, ProtocolDeps, ProtocolServer, Protocols } from './node/protocols.ts';
export type {
  CheckpointStoreContext,
  LogStoreContext,
  PluginFactory,
  Plugins,
  StoreContext,
  TransportContext,
  TransportHub,
} from './plugins/kinds.ts';
export type { PluginStatus } from './plugins/node-plugins.ts';
export type { KvGroup, KvHandle, KvService, KvTracer, NodeService } from './service/kv-service.ts';
export type {
  GroupOf,
  HandWrittenMachine,
  MachineContext,
  MachineFactory,
  MachineOpener,
  NodeMachine,
} from './service/node-machine.ts';
export { type SettingNames, settingNames } from './settings/schema.ts';
export type { MemberSettings, NodeSettings, ServerLimits } from './settings/settings.ts';
export type {
  OpenTelemetryAttributes,
  OpenTelemetryMeter,
  OpenTelemetrySpan,
  OpenTelemetryTracer,
} from './telemetry/open-telemetry.ts';
export { type IssueTicketOptions, issueTicket } from './tickets/issue-ticket.ts';
