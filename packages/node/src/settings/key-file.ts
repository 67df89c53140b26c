import { type Stats, statSync } from 'node:fs';
import { IS_DIRECTORY_TEXT, readNamedFile, whyUnreadable } from './named-file.ts';
import {
  describeWeakLine,
  describeWrapping,
  NEW_SECRET_ADVICE,
  secretLines,
  secretWarnings,
  withUnescaped,
} from './secret-lines.ts';
import { UsageError } from './usage-error.ts';

export const MIN_KEY_BYTES = 16;
const MAX_KEY_BYTES = 1_024;
export const MAX_KEYS = 8;
const MAX_FILE_BYTES = 64 * 1024;

/** The keys of a group, and whether other users of this machine can read them. */
export interface GroupKeys {
  readonly keys: readonly Uint8Array[];
  /**
   * Comment lines never authenticate a peer. But releases up to 0.2.0 treated them as keys, and a log is
   * stored under an id derived from the first key, so the comment lines are still needed to find such a log.
   */
  readonly comments?: readonly Uint8Array[];
  readonly exposed: boolean;
  /**
   * A warning about a suspect key, for example a key that could look identical in another file yet have
   * different bytes; otherwise null.
   */
  readonly warning: string | null;
  /** Describes a key that a stranger can guess. Only an existing group may use such a key. */
  readonly weakness?: string | null;
}

/**
 * Reads the group keys: one per line, 16 to 1,024 bytes each, with the preferred key first. Surrounding
 * whitespace is trimmed, and empty lines and comments are skipped.
 * @throws UsageError. The message never shows the file's content.
 */
export function readKeyFile(file: string): GroupKeys {
  let content: string;
  let exposed: boolean;
  try {
    const stat = statSync(file);
    if (!stat.isFile())
      throw new UsageError(
        '--key-file',
        file,
        `is not a file: ${stat.isDirectory() ? IS_DIRECTORY_TEXT : 'it is a pipe or a device'}`,
      );
    exposed = isExposed(stat);
    // Never decode the bytes, because a group may have been bootstrapped with them.
    content = readNamedFile('--key-file', file, NEW_SECRET_ADVICE, MAX_FILE_BYTES).toString('latin1');
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError('--key-file', file, whyUnreadable(error, NEW_SECRET_ADVICE));
  }
  const lines = splitLines(content);
  const { secrets: texts, comments } = secretLines(lines);
  if (texts.length === 0)
    throw new UsageError('--key-file', file, 'contains no key: expected a line of 16 bytes or more');
  if (texts.length > MAX_KEYS)
    throw new UsageError('--key-file', file, `contains more than ${MAX_KEYS} keys: each line counts as one`);
  for (const text of texts) {
    if (text.length < MIN_KEY_BYTES || text.length > MAX_KEY_BYTES) {
      const rule = `must have ${MIN_KEY_BYTES} to ${MAX_KEY_BYTES} bytes, but has ${text.length}: write each key on one line of plain ASCII`;
      throw new UsageError(
        '--key-file',
        file,
        describeWrapping(lines) ?? `the key on line ${lines.indexOf(text) + 1} ${rule}`,
      );
    }
  }
  if (new Set(texts).size < texts.length)
    throw new UsageError('--key-file', file, 'contains a duplicate key');
  const warning = keyWarning(texts) ?? misreadLinesWarning(content);
  const keys = withUnescaped(texts).slice(0, MAX_KEYS).map(latin1Bytes);
  return {
    keys,
    comments: comments.map(latin1Bytes),
    exposed,
    warning,
    weakness: describeWeakLine(content, 'key'),
  };
}

/**
 * Returns the keys of the `key` option. The content of a key file, as text or as bytes, gives the same keys
 * as `readKeyFile`.
 *
 * @throws UsageError.
 */
export function parseKeyOption(key: string | Uint8Array): GroupKeys {
  const whole = typeof key === 'string' ? new TextEncoder().encode(key.trim()) : key;
  if (whole.length < MIN_KEY_BYTES) {
    throw new UsageError('key', undefined, `has ${whole.length} bytes, but needs at least ${MIN_KEY_BYTES}`);
  }
  const text = Buffer.from(whole).toString('latin1');
  const { secrets, comments } = secretLines(splitLines(text));
  // Never split a PEM key into lines: its header and footer lines are public, so they must not become keys.
  const isKeyFile =
    !text.includes('-----BEGIN') &&
    /^[\t\r\n -~]*$/.test(comments.length === 0 ? text : secrets.join('')) &&
    secrets.length <= MAX_KEYS &&
    secrets.every((line) => line.length >= MIN_KEY_BYTES);
  const lines = isKeyFile ? withUnescaped(secrets).map(latin1Bytes) : [];
  // The unsplit value is also accepted as a key, because existing groups were bootstrapped with it.
  const keys = lines.some((line) => Buffer.compare(line, whole) === 0) ? lines : [...lines, whole];
  const warning = isKeyFile ? misreadLinesWarning(text) : unsplitLinesWarning(text);
  const weakness = isKeyFile ? describeWeakLine(text, 'key') : null;
  return {
    keys: keys.slice(0, MAX_KEYS),
    comments: comments.map(latin1Bytes),
    exposed: false,
    warning,
    weakness,
  };
}

function latin1Bytes(line: string): Uint8Array {
  return Buffer.from(line, 'latin1');
}

function misreadLinesWarning(text: string): string | null {
  const weakness = describeWeakLine(text, 'key');
  const warnings = weakness === null ? secretWarnings(text, 'key') : [weakness];
  if (warnings.length === 0) return null;
  return `the group key: ${warnings.join('; ')}. To change the key of an existing group, rotate it as docs/operating/security.md describes`;
}

/** Binary keys and PEM keys are meant to be used whole. */
function unsplitLinesWarning(text: string): string | null {
  if (!/^[\t\r\n -~]*$/.test(text) || !text.trim().includes('\n') || text.includes('-----BEGIN')) return null;
  return `all lines of the group key together are used as one key, because one has fewer than ${MIN_KEY_BYTES} bytes, or there are more than ${MAX_KEYS}`;
}

/** Splits a key file into trimmed lines. */
function splitLines(text: string): readonly string[] {
  return text.split(/\r?\n/).map((line) => line.trim());
}

/**
 * Returns true if other users can access the file. Group read permission is allowed if another user owns the
 * file, because this process then needs it. An example is a root-owned secret in a container.
 */
function isExposed({ mode, uid }: Stats): boolean {
  // Windows controls access with ACLs, and reports every file as readable by all.
  if (process.platform === 'win32') return false;
  const isOwn = uid === process.getuid?.();
  return (mode & (isOwn ? 0o077 : 0o037)) !== 0;
}

function keyWarning(texts: readonly string[]): string | null {
  const isPlain = texts.every((text) => /^[ -~]+$/.test(text));
  if (isPlain) return null;
  const what = texts.some((text) => text.includes('\r'))
    ? 'has CR line endings, which do not separate keys'
    : 'is not plain ASCII';
  return (
    `the key file ${what}, and every byte is part of the key: the same text saved differently is a different ` +
    `key. Copy this exact file to all members; for a new group, save it as plain ASCII, without a byte order mark`
  );
}
