export { CommandTracer } from './command-tracer.ts';
export type {
  OpenTelemetryAttributes,
  OpenTelemetryMeter,
  OpenTelemetrySpan,
  OpenTelemetryTracer,
} from './open-telemetry.ts';
export { openTelemetryApi, openTelemetryOfProcess } from './open-telemetry-api.ts';
export { type MetricsSource, reportMetrics } from './report-metrics.ts';
