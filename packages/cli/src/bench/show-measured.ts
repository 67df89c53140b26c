import { table } from '../terminal/table.ts';
import type { Measured } from './measure.ts';

const HEAD = ['WORK', 'CLIENTS', 'BYTES', 'PIPELINE', 'PER SECOND', 'P50 MS', 'P99 MS', 'NOT DONE'];

/** Formats the results as a table. */
export function showMeasured(measured: readonly Measured[]): string {
  const rows = measured.map(({ work, connections, size, pipeline, perSecond, p50, p99, errors }) => [
    work,
    String(connections),
    String(size),
    String(pipeline),
    Math.round(perSecond).toLocaleString('en'),
    showMs(p50),
    showMs(p99),
    showErrors(errors),
  ]);
  return table(HEAD, rows);
}

function showMs(ms: number | null): string {
  return ms === null ? '-' : ms.toFixed(ms < 10 ? 2 : 0);
}

function showErrors(errors: Measured['errors']): string {
  const all = Object.entries(errors).map(([code, count]) => `${count} ${code}`);
  return all.length === 0 ? '0' : all.join(', ');
}
