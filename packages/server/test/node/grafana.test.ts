import { readFileSync } from 'node:fs';
import { PrometheusExporter, PrometheusSerializer } from '@opentelemetry/exporter-prometheus';
import { MeterProvider } from '@opentelemetry/sdk-metrics';
import { allMetrics, reportMetrics } from '@smalti/node/internal';
import { expect, it } from 'vitest';

const DASHBOARD = new URL('../../../node/src/metrics/generated/grafana-dashboard.json', import.meta.url);

it('every query of the Grafana dashboard finds one series in the Prometheus exporter of OpenTelemetry', async () => {
  const exporter = new PrometheusExporter({ preventServerStart: true });
  const provider = new MeterProvider({ readers: [exporter] });
  const measured = allMetrics.map((metric) => ({
    metric,
    samples: [{ value: 1 }],
    distribution: metric.kind === 'histogram' ? ({ counts: [1], sums: [0.1] } as never) : null,
  }));
  reportMetrics(provider.getMeter('smalti'), allMetrics, () => [{ attributes: { node: 'n1' }, measured }]);
  const text = new PrometheusSerializer().serialize((await exporter.collect()).resourceMetrics);
  await provider.shutdown();
  const exported = [...new Set(text.match(/^\w+/gm))];

  const { panels } = JSON.parse(readFileSync(DASHBOARD, 'utf8')) as {
    panels: { targets?: { expr: string }[] }[];
  };
  const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
  expect(queries.length).toBeGreaterThan(20);
  for (const query of queries) {
    const selectors = [...query.matchAll(/(\w+)\{job|__name__=~"([^"]+)"/g)].map(
      ([, name, pattern]) => name ?? pattern,
    );
    expect(selectors, query).not.toEqual([]);
    for (const selector of selectors) {
      expect(
        exported.filter((name) => new RegExp(`^${selector}$`).test(name)),
        selector,
      ).toHaveLength(1);
    }
  }
});
