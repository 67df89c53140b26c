import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { allMetrics } from '../../src/metrics/all-metrics.ts';
import { prometheusName } from '../../src/metrics/metric.ts';
import { dashboard, expressions } from './dashboard.ts';

const names = allMetrics.map(prometheusName);
/** The series that can be queried. A histogram has several. */
const series = allMetrics.flatMap((metric) => {
  const name = prometheusName(metric);
  return metric.kind === 'histogram' ? ['_bucket', '_sum', '_count'].map((part) => name + part) : [name];
});

describe('the metrics catalogue', () => {
  // `pnpm generate` rewrites the file.
  it('generates the dashboard', async () => {
    await expect(dashboard()).toMatchFileSnapshot('../../src/metrics/generated/grafana-dashboard.json');
  });

  it.each([
    ['the dashboard', expressions.join('\n'), series],
    [
      'the manual',
      readFileSync(join(import.meta.dirname, '../../../../docs/reference/metrics.md'), 'utf8'),
      [...names, ...series],
    ],
  ])('%s queries only metrics that exist', (_, text, known) => {
    const asked = text.match(/\bsmalti_\w+/g) ?? [];
    expect(asked.length).toBeGreaterThan(10);
    expect(asked.filter((name) => !known.includes(name))).toEqual([]);
  });

  it('has unique names that follow the Prometheus and OpenTelemetry conventions', () => {
    expect(new Set(names).size).toBe(names.length);
    for (const { name, help } of allMetrics) {
      expect(name).toMatch(/^smalti(\.[a-z]+)+$/);
      expect(name).not.toMatch(/\.(total|count|sum|bucket|seconds|bytes)$/);
      expect(help).toMatch(/^[A-Z0-9].*\.$/);
    }
  });
});
