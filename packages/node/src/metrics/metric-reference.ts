import { METRICS } from './all-metrics.ts';
import { type Metric, prometheusName } from './metric.ts';

/** A metric as the reference page describes it. */
export interface MetricDescription {
  /** The Prometheus name. */
  readonly name: string;
  readonly kind: Metric['kind'];
  /** Describes the metric, its labels and its buckets. */
  readonly text: string;
}

/** Returns the descriptions of all metrics, grouped by topic. */
export function metricDescriptions(): Readonly<Record<string, readonly MetricDescription[]>> {
  const topics = Object.entries(METRICS).map(([title, metrics]) => [title, metrics.map(describeMetric)]);
  return Object.fromEntries(topics);
}

function describeMetric(metric: Metric): MetricDescription {
  const labels = Object.entries(metric.labels ?? {}).map(
    ([label, meaning]) => `Label \`${label}\`: ${meaning}.`,
  );
  const buckets = metric.kind === 'histogram' ? [`Buckets: ${metric.bounds.join(', ')}.`] : [];
  return {
    name: prometheusName(metric),
    kind: metric.kind,
    text: [metric.help, ...labels, ...buckets].join(' '),
  };
}
