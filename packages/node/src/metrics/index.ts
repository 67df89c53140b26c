export { allMetrics, keptDistributions } from './all-metrics.ts';
export type { Measured } from './metric.ts';
export { measure, NodeMetrics } from './node-metrics.ts';
export { Recorder } from './recorder.ts';
