const REDACTED = '(redacted)';
/** `SMALTI.EXEC session number read` precedes the command that it runs. */
const EXEC_HEADER_WORDS = 4;

/**
 * Returns a request with its credentials replaced, for `MONITOR` and `SLOWLOG`. `name` is its command in
 * lower case.
 */
export function redact(name: string, words: readonly string[]): readonly string[] {
  if (name === 'smalti.exec') {
    // The name of a client session gives access to its replies.
    const [command = '', , ...numbers] = words.slice(0, EXEC_HEADER_WORDS);
    const inner = words.slice(EXEC_HEADER_WORDS);
    return [command, REDACTED, ...numbers, ...hideCredentials(inner[0]?.toLowerCase() ?? '', inner)];
  }
  return hideCredentials(name, words);
}

/**
 * Everything after the first secret is hidden too, because a malformed request can have the password
 * anywhere.
 */
function hideCredentials(name: string, words: readonly string[]): readonly string[] {
  const first = firstSecretIndex(name, words);
  return first < 0 ? words : words.map((word, at) => (at < first ? word : REDACTED));
}

function firstSecretIndex(name: string, words: readonly string[]): number {
  switch (name) {
    case 'auth':
    case 'acl':
    case 'migrate':
    case 'smalti.exec':
      return 1;
    case 'config':
      return words[1]?.toLowerCase() === 'set' ? 3 : -1;
    case 'sentinel':
      return /^(?:set|config)$/i.test(words[1] ?? '') ? 3 : -1;
    case 'hello':
      // Only the protocol version and the name of the first option are known to be no password.
      if (!/^\d$/.test(words[1] ?? '')) return 1;
      return /^(?:auth|setname)$/i.test(words[2] ?? '') ? 3 : 2;
    default:
      return -1;
  }
}
