export { allMetrics, keptDistributions } from './all-metrics.ts';
export { type Measured, measure, NodeMetrics } from './node-metrics.ts';
export { Recorder } from './recorder.ts';
