import type { Metric as PrometheusMetric, Registry } from 'prom-client';
import type { Distribution } from './distribution.ts';
import { type Measured, prometheusName } from './metric.ts';

/** One line of output, in the registry's format. It uses the metric's name unless `metricName` is set. */
interface PrometheusSample {
  readonly value: number;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly metricName?: string;
}

/** The process metrics, which all nodes in the process share. */
let processMetrics: Promise<Registry> | null = null;

/**
 * Formats the metrics of a node and its process in the Prometheus text format. `prom-client` is loaded on
 * first use.
 */
export async function prometheusText(node: string, measured: readonly Measured[]): Promise<string> {
  const { Registry } = await import('prom-client');
  const registry = new Registry();
  registry.setDefaultLabels({ node });
  for (const each of measured) {
    const values = toValues(each);
    if (values.length > 0) registry.registerMetric(toPrometheusMetric(each, values));
  }
  processMetrics ??= processRegistry();
  return `${await registry.metrics()}\n${await (await processMetrics).metrics()}`;
}

async function processRegistry(): Promise<Registry> {
  const { collectDefaultMetrics, Registry } = await import('prom-client');
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  return registry;
}

/**
 * Wraps aggregated values in the minimal object that a registry needs. The library's own metrics take only
 * single observations.
 */
function toPrometheusMetric({ metric }: Measured, values: readonly PrometheusSample[]): PrometheusMetric {
  const { kind: type, help } = metric;
  const name = prometheusName(metric);
  return { name, get: async () => ({ name, help, type, values }) } as unknown as PrometheusMetric;
}

function toValues({ metric, samples, distribution }: Measured): readonly PrometheusSample[] {
  if (distribution !== null) return histogramValues(prometheusName(metric), distribution);
  return samples.map(({ value, labels = {} }) => ({ value, labels }));
}

/** Prometheus buckets are cumulative: each counts all observations up to its bound. */
function histogramValues(name: string, { bounds, counts, count, sum }: Distribution): PrometheusSample[] {
  let below = 0;
  const buckets = counts.map((each, at) => {
    below += each;
    return { metricName: `${name}_bucket`, labels: { le: bounds[at] ?? '+Inf' }, value: below };
  });
  return [
    ...buckets,
    { metricName: `${name}_sum`, labels: {}, value: sum },
    { metricName: `${name}_count`, labels: {}, value: count },
  ];
}
