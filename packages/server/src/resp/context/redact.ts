const REDACTED = '(redacted)';

/**
 * Returns a request with its credentials replaced, for `MONITOR` and `SLOWLOG`. `name` is its command in
 * lower case.
 */
export function redact(name: string, words: readonly string[]): readonly string[] {
  const first = firstSecretIndex(name, words);
  return first < 0 ? words : words.map((word, at) => (at < first ? word : REDACTED));
}

/**
 * Everything after the first secret is hidden too, because a malformed request can have the password
 * anywhere.
 */
function firstSecretIndex(name: string, words: readonly string[]): number {
  if (name === 'auth') return 1;
  if (name === 'config') return words[1]?.toLowerCase() === 'set' ? 3 : -1;
  if (name !== 'hello') return -1;
  const at = words.findIndex((word) => word.toLowerCase() === 'auth');
  return at < 0 ? -1 : at + 1;
}
