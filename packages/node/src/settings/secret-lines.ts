/*
 * Keys, passwords and tokens share one format: one secret per line. A line that starts with `#` is a comment
 * if another line holds a secret. Otherwise that line is the secret, because generated passwords may start
 * with any character.
 */
import { findShellTypo } from './typing-hints.ts';

/** Key files are read as bytes, so a byte order mark and the zero bytes of UTF-16 may precede the `#`. */
const COMMENT_PATTERN = /^(?:ï»¿|ÿþ|þÿ)?[\s\0]*#/;

export const NEW_SECRET_ADVICE =
  'generate one with: node -p "crypto.randomBytes(32).toString(\'hex\')" > FILE, and copy it to all members';

export interface SecretLines {
  readonly secrets: readonly string[];
  readonly comments: readonly string[];
}

/** Separates secrets from comments. Lines are trimmed, and empty ones are dropped. */
export function secretLines(lines: readonly string[]): SecretLines {
  const all = lines.map((line) => line.trim()).filter((line) => line !== '');
  const secrets = all.filter((line) => !COMMENT_PATTERN.test(line));
  if (secrets.length === 0) return { secrets: all, comments: [] };
  return { secrets, comments: all.filter((line) => COMMENT_PATTERN.test(line)) };
}

/**
 * Unescapes a leading `#`: the line `\#abc` gives the secret `#abc`, even beside other secrets. The escaped
 * line is accepted too, because a group may already use it as a secret, backslash included.
 */
export function withUnescaped(secrets: readonly string[]): readonly string[] {
  return secrets.flatMap((secret) => (secret.startsWith('\\#') ? [secret, secret.slice(1)] : [secret]));
}

/**
 * The lines of other file formats. Each pattern is specific enough that a generated secret practically never
 * matches it.
 */
const OTHER_FORMAT_PATTERNS: readonly (readonly [RegExp, string])[] = [
  [/^-----BEGIN/, 'it starts a PEM block, and is public knowledge'],
  [/^(?:\/\/|;|--)\s/, 'it looks like a comment: start a comment with #'],
  [/^(?:[[{]|---|\[[a-z]+\])$|^[[{]\s*".*[\]}]$/, 'it looks like JSON, YAML or INI: write only the secret'],
  [
    /^(?:export )?(?:\w+[_-])?(?:password|secret|key|token)(?: ?=[^=]|: )|^requirepass\s/i,
    'it starts with the name of a setting: write only the secret',
  ],
];

/**
 * Describes the lines that are probably not read as their author intended. The result never shows a secret.
 * @param kind is `password` for passwords and tokens, which are compared without their quotation marks.
 */
export function secretWarnings(text: string, kind: 'password' | 'key'): string[] {
  const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
  const comments = new Set(secretLines(lines).comments);
  const doubts = lines.flatMap((line, at) => {
    const name = text.trim() === line ? 'the text' : `line ${at + 1}`;
    if (comments.has(line))
      return /^#(?=.*[a-z\d])\S{8,}$/i.test(line)
        ? [
            `${name} looks like a secret, but is ignored as a comment: put a space after the #, or see docs/reference/secrets.md`,
          ]
        : [];
    const bare = kind === 'password' ? line.replace(/^(["'])(.*)\1$/, '$2') : line;
    const slip = OTHER_FORMAT_PATTERNS.find(([pattern]) => pattern.test(bare))?.[1] ?? findShellTypo(bare);
    return slip === null ? [] : [`all of ${name} is used as a secret, although ${slip}`];
  });
  return [describeWrapping(lines) ?? [], doubts].flat();
}

/**
 * Describes a secret that its generator has wrapped; null if there is none. `openssl` wraps at 64 columns,
 * `base64` at 76, and `xxd -p` at 60.
 */
export function describeWrapping(lines: readonly string[]): string | null {
  const at = lines.findIndex((tail, index) => {
    const head = lines[index - 1] ?? '';
    if (tail.length > head.length || (tail.length === head.length && !tail.endsWith('='))) return false;
    if (/^[\da-f]+$/i.test(head)) return head.length === 60 && /^[\da-f]+$/i.test(tail);
    const isBase64 = tail.length % 4 === 0 && /^[\w+/-]+\n[\w+/-]+={0,2}$/.test(`${head}\n${tail}`);
    return isBase64 && [64, 76].includes(head.length);
  });
  if (at < 0) return null;
  return `line ${at + 1} looks like the end of a wrapped line, but counts as a secret of its own: write each secret on one line`;
}
