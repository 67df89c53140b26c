export {
  adaptMeter,
  adaptTracer,
  type JoinedGroup,
  KvCapture,
  type KvGroup,
  type KvHandle,
  KvMachine,
  type KvService,
  type KvTracer,
  type Member,
  type MemberOptions,
  type MemberSettings,
  type NodeEvents,
  type NodeSettings,
  type OpenServers,
  type OpenTelemetryAttributes,
  type OpenTelemetryMeter,
  type OpenTelemetrySpan,
  type OpenTelemetryTracer,
  type ServerLimits,
  type ServerOptions,
  type TlsOptions,
} from '@smalti/node';
export { protocols } from './protocols.ts';
export { NodeRuntime, openMember, openServers } from './served-node.ts';

// Former names, which earlier releases exported.

export type {
  /** @deprecated Use `JoinedGroup`. */
  JoinedGroup as HeldGroup,
} from '@smalti/node';
