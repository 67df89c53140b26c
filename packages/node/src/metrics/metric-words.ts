import { METRICS } from './all-metrics.ts';
import { type Metric, prometheusName } from './metric.ts';

/** A metric, as its reference tells of it. */
export interface MetricWords {
  /** As Prometheus knows it. */
  readonly name: string;
  readonly kind: Metric['kind'];
  /** What it tells, and what its labels and buckets are. */
  readonly text: string;
}

/** All metrics, by what they are about. */
export function metricWords(): Readonly<Record<string, readonly MetricWords[]>> {
  const words = Object.entries(METRICS).map(([title, metrics]) => [title, metrics.map(wordsOf)]);
  return Object.fromEntries(words);
}

function wordsOf(metric: Metric): MetricWords {
  const labels = Object.entries(metric.labels ?? {}).map(([label, says]) => `\`${label}\`: ${says}.`);
  const buckets = metric.kind === 'histogram' ? [`Buckets: ${metric.bounds.join(', ')}.`] : [];
  return {
    name: prometheusName(metric),
    kind: metric.kind,
    text: [metric.help, ...labels, ...buckets].join(' '),
  };
}
