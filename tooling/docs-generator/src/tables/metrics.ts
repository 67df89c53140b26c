import { metricDescriptions } from '@smalti/server/internal/reference';
import { parse } from 'yaml';
import { code, table } from '../markdown.ts';
import { readSource } from '../read-source.ts';

interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly annotations: { readonly summary: string };
}

/** Lists the alerting rules of the file that users give to Prometheus. */
export function formatAlerts(): string {
  const { groups } = parse(readSource('docs/prometheus-alerts.yml')) as { groups: { rules: AlertRule[] }[] };
  const rows = groups
    .flatMap(({ rules }) => rules)
    .map((rule) => [code(rule.expr), rule.for ?? '', `**${rule.alert}**: ${rule.annotations.summary}`]);
  return table(['expression', 'for', 'what it means'], rows);
}

export function formatMetrics(): string {
  return Object.entries(metricDescriptions())
    .map(([title, words]) => {
      const rows = words.map(({ name, kind, text }) => [code(name), kind, text]);
      return `### ${title}\n\n${table(['metric', 'kind', 'description'], rows)}`;
    })
    .join('\n\n');
}
