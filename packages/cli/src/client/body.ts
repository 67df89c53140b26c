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
