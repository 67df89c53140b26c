import { metricWords } from '@smalti/server/reference';
import { code, table } from '../markdown.ts';

export function metrics(): string {
  return Object.entries(metricWords())
    .map(([title, words]) => {
      const rows = words.map(({ name, kind, text }) => [code(name), kind, text]);
      return `### ${title}\n\n${table(['metric', 'kind', 'description'], rows)}`;
    })
    .join('\n\n');
}
