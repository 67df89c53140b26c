import { PrometheusExporter } from '@opentelemetry/exporter-prometheus';
import { MeterProvider } from '@opentelemetry/sdk-metrics';
import { allMetrics, reportMetrics } from '@smalti/node/internal';
import { expect, it, onTestFinished } from 'vitest';

const metric = allMetrics.find(
  ({ name }) => name === 'smalti.member.reachable',
) as (typeof allMetrics)[number];

/** Starts the SDK with two readers of cumulative temporality. */
function startSdk() {
  const readers = [0, 1].map(() => new PrometheusExporter({ preventServerStart: true }));
  const provider = new MeterProvider({ readers });
  onTestFinished(() => provider.shutdown());
  const measure = (values: Record<string, number>) => {
    const samples = Object.entries(values).map(([member, value]) => ({ value, labels: { member } }));
    return [{ metric, samples, distribution: null }];
  };
  return {
    /** Reports the present content of `values` and `late`, by member. */
    report: (values: Record<string, number>, late: Record<string, number> = {}) =>
      reportMetrics(provider.getMeter('smalti'), [metric], () => [
        { attributes: {}, measured: measure(values), late: Promise.resolve(measure(late)) },
      ]),
    async collect(reader = 0) {
      const collected = await readers[reader]?.collect();
      const points = collected?.resourceMetrics.scopeMetrics[0]?.metrics[0]?.dataPoints ?? [];
      return Object.fromEntries(points.map(({ attributes, value }) => [attributes.member, value]));
    },
  };
}

it("ends a gauge's series with NaN for every reader, and resumes it", async () => {
  const { report, collect } = startSdk();
  const values: Record<string, number> = { a: 1, b: 0 };
  const late: Record<string, number> = { c: 1, d: 0 };
  report(values, late);
  expect(await collect()).toEqual({ a: 1, b: 0, c: 1, d: 0 });
  delete values.b;
  delete late.d;
  for (const reader of [0, 0, 1])
    expect(await collect(reader)).toEqual({ a: 1, b: Number.NaN, c: 1, d: Number.NaN });
  values.b = 1;
  expect(await collect()).toMatchObject({ b: 1 });
});

it('ends the series of a closed node, but not those that its successor reports', async () => {
  const { report, collect } = startSdk();
  const stop = report({ a: 0, b: 0 });
  await collect();
  stop();
  report({ a: 1 });
  for (const reader of [0, 0, 1]) expect(await collect(reader)).toEqual({ a: 1, b: Number.NaN });
});
