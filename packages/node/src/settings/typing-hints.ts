/*
 * Detects unintended characters that are hard to see in an argument. They come from scripts with Windows line
 * endings, commands copied from a document, and shells that pass quotation marks on to the program.
 */

/** Describes an evident typing mistake in a word or path; null if there is none. */
export function findTypo(text: string): string | null {
  if (/[\r\n]$/.test(text))
    return 'it ends with a line break: save the script or file that it comes from with LF line endings, not CRLF';
  if (/^[\u2010-\u2015\u2212]/.test(text)) return 'it starts with a typographic dash: flags start with --';
  if (/^["'\u2018-\u201f].*["'\u2018-\u201f]$/.test(text)) return 'it includes literal quotation marks';
  if (text.includes('\ufffd'))
    return 'it contains an invalid character: save the file that it comes from as UTF-8';
  return null;
}

/** Like `findTypo`, and also detects surrounding whitespace and invisible characters. */
export function findInvisibleTypo(word: string): string | null {
  const hasBlank = /^\s|\s$|[\u00a0\u200b-\u200f\u2060\ufeff]/.test(word);
  return findTypo(word) ?? (hasBlank ? 'it contains whitespace or an invisible character' : null);
}

/**
 * Describes a `~` or variable that was not expanded, as happens in a config file or inside a word; null if
 * there is none.
 */
export function findUnexpanded(path: string): string | null {
  if (/^~[^/]*(\/|$)/.test(path))
    return 'a shell expands ~ only at the start of a word: use the full path, or a space instead of the = before it';
  if (/\$[({]?[A-Za-z_]|%[A-Za-z_]+%/.test(path))
    return 'variables in it are not expanded: use the full path';
  return null;
}

/**
 * Like `findInvisibleTypo`, and also detects the syntax that a shell interprets, but that an env file or a
 * manifest passes on.
 */
export function findShellTypo(value: string): string | null {
  if (/\s#/.test(value)) return 'it includes a comment: put the comment on a line of its own';
  if (/\$\{\w+\}|\$\([A-Z_]+\)|^\$[A-Z_]+$|^%[A-Z_]+%$/.test(value))
    return 'variables in it are not expanded';
  return findInvisibleTypo(value);
}

/**
 * Returns a warning if a duration is a bare number, which means milliseconds, but was evidently meant as
 * seconds; otherwise null. Such a number is tiny, or is round only as seconds, like 300 and 3600.
 */
export function durationWarning(where: string, value: unknown, defaultMs = 0): string | null {
  if (!/^[1-9]\d*$/.test(String(value))) return null;
  const count = Number(value);
  const isTiny = count < 100 || (count < 1_000 && count * 100 <= defaultMs);
  const isWholeMinutes = count % 60 === 0 && count % 500 !== 0;
  if (!isTiny && !isWholeMinutes) return null;
  return `${where} ${count} means ${count} milliseconds: write ${count}s for seconds, or ${count}ms to confirm it`;
}

/**
 * Returns the first argument with a hard-to-see mistake, with possible secrets redacted; null if there is
 * none.
 */
export function findMistypedArgument(
  args: readonly string[],
): { readonly word: string; readonly why: string } | null {
  for (const [i, arg] of args.entries()) {
    const why = /token$/.test(args[i - 1] ?? '') ? null : findInvisibleTypo(arg);
    if (why !== null) return { word: withoutSecrets(arg).replace(/=.*/s, '=…'), why };
  }
  return null;
}

/**
 * Hides the parts of a URL that may hold a secret: the user with the password, and the query. The URL may be
 * mistyped.
 */
export function withoutSecrets(text: string): string {
  return text
    .replace(/[?;](?=[\w-]+=).*/s, (query) => (query.includes('@') ? '@***' : `${query[0]}***`))
    .replace(/^(.*?:\/+|(?=[^/]*:)).*@/s, '$1***@');
}
