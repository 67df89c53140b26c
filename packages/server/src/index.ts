export {
  adaptMeter,
  adaptTracer,
  type KvGroup,
  KvMachine,
  type OpenTelemetryAttributes,
  type OpenTelemetryMeter,
  type OpenTelemetrySpan,
  type OpenTelemetryTracer,
  type TlsOptions,
} from '@smalti/node';
export { protocols } from './protocols.ts';
