import type { Metric as PrometheusMetric, Registry } from 'prom-client';
import type { Distribution } from './distribution.ts';
import { type Measured, prometheusName } from './metric.ts';

/** A line, as the registry puts it: with the name of the metric, unless it has one of its own. */
interface Value {
  readonly value: number;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly metricName?: string;
}

/** Those of the process: each node in it tells the same. */
let ofProcess: Promise<Registry> | null = null;

/** What was measured of a node and of its process, in the text format of Prometheus. The library is loaded when somebody asks first. */
export async function prometheusText(node: string, measured: readonly Measured[]): Promise<string> {
  const { Registry } = await import('prom-client');
  const registry = new Registry();
  registry.setDefaultLabels({ node });
  for (const each of measured) {
    const values = valuesOf(each);
    if (values.length > 0) registry.registerMetric(told(each, values));
  }
  ofProcess ??= processRegistry();
  return `${await registry.metrics()}\n${await (await ofProcess).metrics()}`;
}

async function processRegistry(): Promise<Registry> {
  const { collectDefaultMetrics, Registry } = await import('prom-client');
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  return registry;
}

/** The library's own metrics take observations one by one, and these are added up already. A registry asks for no more than this. */
function told({ metric }: Measured, values: readonly Value[]): PrometheusMetric {
  const { kind: type, help } = metric;
  const name = prometheusName(metric);
  return { name, get: async () => ({ name, help, type, values }) } as unknown as PrometheusMetric;
}

function valuesOf({ metric, samples, distribution }: Measured): readonly Value[] {
  if (distribution !== null) return linesOf(prometheusName(metric), distribution);
  return samples.map(({ value, labels = {} }) => ({ value, labels }));
}

/** Buckets hold all that is no larger than their bounds. */
function linesOf(name: string, { bounds, counts, count, sum }: Distribution): Value[] {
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
