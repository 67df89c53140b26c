import { printable, printableKey } from '@smalti/node/internal';

export { printable, printableKey };

/** The placeholder for a missing or unknown value. */
export const NONE = '-';

/**
 * Formats a table cell. Anything but printable ASCII is replaced, so that control characters never reach the
 * terminal.
 */
export function cell(value: unknown): string {
  if (value === null || value === undefined || value === '') return NONE;
  return String(value).replaceAll(/[^ -~]/g, '?');
}

/** Applies {@link printable} to each line, and ends the last line with a newline. */
export function printableLines(text: string): string {
  return `${text.split('\n').map(printable).join('\n')}\n`;
}

/** Formats the output of `--json`. `JSON.stringify` alone would leave the C1 control characters unescaped. */
export function jsonText(value: unknown): string {
  return printableLines(JSON.stringify(value, null, 2));
}

/** Formats a time in UTC, to the second. */
export function timeCell(time: unknown): string {
  const date = new Date(Number(time));
  return Number.isNaN(date.getTime()) ? NONE : `${date.toISOString().slice(0, 19)}Z`;
}

/** Formats a duration for display, in at most two units: `12 s`, `3 min`, `1 h 40 min`. */
export function showDuration(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  if (seconds < 100) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 100 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/** A longer cell shifts only its own row, so that one huge key does not pad all others. */
const MAX_PADDED_WIDTH = 200;

/** Formats a table with aligned columns, separated by two spaces. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, ...rows];
  const widths = head.map((_, column) =>
    lines.reduce((width, line) => Math.max(width, (line[column] ?? '').length), 0),
  );
  return lines
    .map((line) =>
      widths
        .map((width, column) => (line[column] ?? '').padEnd(Math.min(width, MAX_PADDED_WIDTH)))
        .join('  ')
        .trimEnd(),
    )
    .map((line) => `${line}\n`)
    .join('');
}
