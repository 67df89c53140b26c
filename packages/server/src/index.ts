export {
  adaptMeter,
  adaptTracer,
  KvCapture,
  type KvGroup,
  type KvHandle,
  KvMachine,
  type KvService,
  type KvTracer,
  type NodeSettings,
  type OpenTelemetryAttributes,
  type OpenTelemetryMeter,
  type OpenTelemetrySpan,
  type OpenTelemetryTracer,
  type ServerLimits,
  type TlsOptions,
} from '@smalti/node';
export { protocols } from './protocols.ts';
