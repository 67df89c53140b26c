/** The JSON body of a node's response. */
export type Body = Readonly<Record<string, unknown>>;

/** The placeholder for a missing or unknown value. */
export const NONE = '-';

export function listOf(value: unknown): Body[] {
  return Array.isArray(value) ? (value as Body[]) : [];
}

/** Formats a table cell. Anything but printable ASCII is replaced, so that control characters never reach the terminal. */
export function cell(value: unknown): string {
  if (value === null || value === undefined || value === '') return NONE;
  return String(value).replaceAll(/[^ -~]/g, '?');
}

/** Control characters, format characters such as those that reorder text, and line separators. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Returns a user's text on one line, with JSON's escapes for the characters that could control a terminal. */
export function printable(text: string): string {
  return text.replaceAll(UNPRINTABLE, (character) => {
    if (character === '\n') return '\\n';
    const units = character.split('').map((unit) => unit.charCodeAt(0).toString(16).padStart(4, '0'));
    return units.map((hex) => `\\u${hex}`).join('');
  });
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
