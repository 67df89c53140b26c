import type { IndexReport } from '@smalti/node/internal/view';
import { NONE, printable } from '../terminal/format.ts';
import { formatTable } from './job-views.ts';

/** Formats a row for each index, and then the warnings. Only a service has indexes. */
export function showIndexes(indexes: readonly IndexReport[] | null | undefined, node?: string): string {
  if (indexes == null || indexes.length === 0) return '';
  const rows = indexes.map(({ map, names, fields, isUnique, state, rows, rowsDone }) => [
    map,
    names.join(', ') || NONE,
    fields.join(),
    isUnique ? 'yes' : 'no',
    state,
    state === 'ready' ? String(rows) : `${rowsDone} of ${rows}`,
  ]);
  const warnings = indexes.flatMap((index) => index.warnings);
  const source = node === undefined ? '' : `${node}: `;
  return (
    `\n${formatTable('indexes', ['MAP', 'INDEX', 'FIELDS', 'UNIQUE', 'STATE', 'ROWS'], rows)}` +
    warnings.map((warning) => `warning: ${source}${printable(warning)}\n`).join('')
  );
}
