/*
 * Keys, passwords and tokens share one format: one secret per line. A line that starts with `#` is a comment if another line holds a
 * secret. Otherwise that line is the secret, because generated passwords may start with any character.
 */

/** Key files are read as bytes, so a byte order mark and the zero bytes of UTF-16 may precede the `#`. */
const COMMENT = /^(?:ï»¿|ÿþ|þÿ)?[\s\0]*#/;

export const GENERATE_SECRET =
  'generate one with: node -p "crypto.randomBytes(32).toString(\'hex\')" > FILE, and copy it to all members';

export interface SecretLines {
  readonly secrets: readonly string[];
  readonly comments: readonly string[];
}

/** Separates secrets from comments. Lines are trimmed, and empty ones are dropped. */
export function secretLines(lines: readonly string[]): SecretLines {
  const all = lines.map((line) => line.trim()).filter((line) => line !== '');
  const secrets = all.filter((line) => !COMMENT.test(line));
  if (secrets.length === 0) return { secrets: all, comments: [] };
  return { secrets, comments: all.filter((line) => COMMENT.test(line)) };
}

/**
 * Unescapes a leading `#`: the line `\#abc` gives the secret `#abc`, even beside other secrets. The escaped line is accepted too,
 * because a group may already use it as a secret, backslash included.
 */
export function withUnescaped(secrets: readonly string[]): readonly string[] {
  return secrets.flatMap((secret) => (secret.startsWith('\\#') ? [secret, secret.slice(1)] : [secret]));
}
