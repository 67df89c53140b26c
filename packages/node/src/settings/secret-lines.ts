/*
 * Keys, passwords and tokens share one format: one secret per line. A line that starts with `#` is a comment
 * if another line holds a secret. Otherwise that line is the secret, because generated passwords may start
 * with any character.
 */
import { findShellTypo } from './typing-hints.ts';

/** Key files are read as bytes, so a byte order mark and the zero bytes of UTF-16 may precede the `#`. */
const COMMENT_PATTERN = /^(?:ï»¿|ÿþ|þÿ)?[\s\0]*#/;
const HEX_PATTERN = /^[\da-f]+$/i;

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
 * Lines that a stranger can guess. Each pattern is specific enough that a generated secret practically never
 * matches it.
 */
const GUESSABLE_LINES: readonly (readonly [RegExp, string])[] = [
  [/^-----(?:BEGIN|END)/, 'it belongs to a PEM block, and is public knowledge: write only the secret'],
  [/^(?:\/\/|;|--)\s/, 'it looks like a comment: start a comment with #'],
  [/^#+\s/, 'it looks like a comment, and there is no other line: add a line with the secret'],
  [/^(?:[[\]{}]|---|\[[a-z]+\])$/, 'it looks like JSON, YAML or INI: write only the secret'],
  [
    /^(?:\$\{\w+\}|\$\([A-Z_]+\)|\$[A-Z_]+|%[A-Z_]+%)$/,
    'it names a variable that was not expanded: give its value',
  ],
];

/** Lines that may hold a strong secret, but probably more than that. */
const DECORATED_LINES: readonly (readonly [RegExp, string])[] = [
  [/^[[{]\s*".*[\]}]$/, 'it looks like JSON: write only the secret'],
  [
    /^(?:export )?(?:\w+[_-])?(?:password|secret|key|token)(?: ?=[^=]|: )|^requirepass\s/i,
    'it starts with the name of a setting: write only the secret',
  ],
];

/** A shorter line after a full one counts as its end even if it lacks the padding of base64. */
const MIN_UNPADDED_LENGTH = 16;
/**
 * A line of 128 bits, in hex or base64, is a secret that cannot be guessed, even if it ends a wrapped one.
 */
const MIN_STRONG_DIGITS = { hex: 32, base64: 22 };

/** The kind `password` includes tokens. Both are compared without their quotation marks. */
type SecretKind = 'password' | 'key';

/**
 * Describes the first line that would be accepted as a secret although a stranger can guess it; null if there
 * is none. The result never shows a secret.
 */
export function describeWeakLine(text: string, kind: SecretKind): string | null {
  const lines = parseLines(text, kind);
  for (const { name, bare, isComment } of lines) {
    const flaw = isComment ? undefined : GUESSABLE_LINES.find(([pattern]) => pattern.test(bare))?.[1];
    if (flaw !== undefined) return `${name} counts as a secret, although ${flaw}`;
  }
  return describeWrapping(unquoted(lines), isGuessableEnd);
}

function isGuessableEnd(line: string): boolean {
  return line.replace(/=+$/, '').length < MIN_STRONG_DIGITS[HEX_PATTERN.test(line) ? 'hex' : 'base64'];
}

function unquoted(lines: readonly { readonly line: string }[]): string[] {
  return lines.map(({ line }) => line.replace(/^["']|["']$/g, ''));
}

/**
 * Describes the lines that are probably not read as their author intended. The result never shows a secret.
 */
export function secretWarnings(text: string, kind: SecretKind): string[] {
  const lines = parseLines(text, kind);
  const warnings = lines.flatMap(({ name, line, bare, isComment }) => {
    if (isComment)
      return /^#(?=.*[a-z\d])\S{8,}$/i.test(line)
        ? `${name} looks like a secret, but is ignored as a comment: put a space after the #, or see docs/reference/access.md`
        : [];
    const slip = DECORATED_LINES.find(([pattern]) => pattern.test(bare))?.[1] ?? findShellTypo(bare);
    return slip === null ? [] : `all of ${name} is used as a secret, although ${slip}`;
  });
  return warnings.concat(describeWrapping(unquoted(lines)) ?? []);
}

function parseLines(text: string, kind: SecretKind) {
  const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
  const comments = new Set(secretLines(lines).comments);
  return lines.map((line, at) => ({
    line,
    name: text.trim() === line ? 'the text' : `line ${at + 1}`,
    bare: kind === 'password' ? line.replace(/^(["'])(.*)\1$/, '$2') : line,
    isComment: comments.has(line),
  }));
}

/**
 * Describes a secret that its generator has wrapped; null if there is none. `openssl` wraps at 64 columns,
 * `base64` and `basenc` at 76, and `xxd -p` at 60.
 *
 * @param isReported selects secrets by their last line.
 */
export function describeWrapping(
  lines: readonly string[],
  isReported: (tail: string) => boolean = () => true,
): string | null {
  const at = lines.findIndex((tail, index) => isWrapped(lines[index - 1] ?? '', tail) && isReported(tail));
  if (at < 0) return null;
  return `line ${at + 1} looks like the end of a wrapped line, but counts as a secret of its own: write each secret on one line, and put an empty line between two secrets`;
}

function isWrapped(head: string, tail: string): boolean {
  if (![60, 64, 76].includes(head.length) || tail.length > head.length) return false;
  if (tail.length === head.length && !tail.endsWith('=')) return false;
  const isShort = tail.length < MIN_UNPADDED_LENGTH;
  // The usual secret has 64 hex digits, and another one may follow it.
  if (HEX_PATTERN.test(head)) return HEX_PATTERN.test(tail) && (head.length !== 64 || isShort);
  const isBase64 = /^[\w+/-]+\n[\w+/-]+=*$/.test(`${head}\n${tail}`);
  return isBase64 && (isShort || (head.length !== 60 && tail.length % 4 === 0));
}
