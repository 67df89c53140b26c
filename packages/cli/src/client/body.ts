/** What a node has answered. */
export type Body = Readonly<Record<string, unknown>>;

/** What is not there, or not known. */
export const NONE = '-';

export function listOf(value: unknown): Body[] {
  return Array.isArray(value) ? (value as Body[]) : [];
}

/** Of control characters a terminal shall see nothing. */
export function cell(value: unknown): string {
  if (value === null || value === undefined || value === '') return NONE;
  return String(value).replaceAll(/[^ -~]/g, '?');
}
