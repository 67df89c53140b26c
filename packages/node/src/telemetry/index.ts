export { CommandTracer } from './command-tracer.ts';
export type {
  OpenTelemetryAttributes,
  OpenTelemetryMeter,
  OpenTelemetrySpan,
  OpenTelemetryTracer,
} from './open-telemetry.ts';
export { openTelemetryApi, openTelemetryOfProcess } from './open-telemetry-api.ts';
export { reportMetrics, type Told } from './report-metrics.ts';
