import { PROMISES } from '@smalti/simulation/promises';
import { code, table } from '../markdown.ts';

const TABLE_HEADER = ['promise', 'conditions and limits', 'check'];

/** Lists the promises that the simulation checks, by subject. */
export function formatPromises(): string {
  const subjects = new Set(Object.values(PROMISES).map(({ subject }) => subject));
  return [...subjects]
    .map((subject) => {
      const rows = Object.entries(PROMISES)
        .filter(([, promise]) => promise.subject === subject)
        .map(([check, { text, conditions }]) => [text, conditions, code(check)]);
      return `### ${subject}\n\n${table(TABLE_HEADER, rows)}`;
    })
    .join('\n\n');
}
