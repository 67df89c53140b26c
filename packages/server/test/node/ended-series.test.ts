import { PrometheusExporter } from '@opentelemetry/exporter-prometheus';
import { MeterProvider } from '@opentelemetry/sdk-metrics';
import { allMetrics, reportMetrics } from '@smalti/node/internal';
import { performance } from '@smalti/platform-node/internal';
import { expect, it, onTestFinished, vi } from 'vitest';

/** Starts the SDK with two readers of cumulative temporality. */
function startSdk(gauge = 'smalti.member.reachable') {
  const metric = allMetrics.find(({ name }) => name === gauge) as (typeof allMetrics)[number];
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

it("ends a gauge's series with -1 for every reader, and resumes it", async () => {
  const { report, collect } = startSdk();
  const values: Record<string, number> = { a: 1, b: 0 };
  const late: Record<string, number> = { c: 1, d: 0 };
  report(values, late);
  expect(await collect()).toEqual({ a: 1, b: 0, c: 1, d: 0 });
  delete values.b;
  delete late.d;
  for (const reader of [0, 0, 1]) expect(await collect(reader)).toEqual({ a: 1, b: -1, c: 1, d: -1 });
  values.b = 1;
  expect(await collect()).toMatchObject({ b: 1 });
});

it('ends the series of a closed node, but not those that its successor reports', async () => {
  const { report, collect } = startSdk();
  const stop = report({ a: 0, b: 0 });
  await collect();
  stop();
  report({ a: 1 });
  for (const reader of [0, 0, 1]) expect(await collect(reader)).toEqual({ a: 1, b: -1 });
});

it("lets a former leader's backup age grow, until its node closes", async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const { report, collect } = startSdk('smalti.archive.age');
  const values: Record<string, number> = { a: 10 };
  const stop = report(values);
  await collect();
  delete values.a;
  for (const seconds of [60, 3_600]) {
    now.mockReturnValue(seconds * 1_000);
    expect(await collect()).toEqual({ a: 10 + seconds });
  }
  stop();
  expect(await collect()).toEqual({ a: -1 });
});
