/** The limits and the query strings of the commands that read listings page by page. */

export const MAX_ROWS_PER_REQUEST = 100;
/**
 * A listing ends with the page that takes its JSON beyond this length, because all of it is held in memory.
 */
export const MAX_LISTING_CHARACTERS = 32 * 1024 * 1024;
/** Tags and escapes can make a value 20 times as large as it is stored. */
export const MAX_TAGGED_BYTES = 128 * 1024 * 1024;

/** A read that sends the admin token, and gets values with tags. */
export const OPERATOR_READ = {
  method: 'GET',
  body: null,
  isForOperator: true,
  maxAnswerBytes: MAX_TAGGED_BYTES,
} as const;

/** `URLSearchParams` would write a space as `+`, which the node reads as a plus sign. */
export function encodeQuery(parameters: Readonly<Record<string, string | number | null>>): string {
  return Object.entries(parameters)
    .flatMap(([name, value]) => (value === null ? [] : [`${name}=${encodeURIComponent(value)}`]))
    .join('&');
}
