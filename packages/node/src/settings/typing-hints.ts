/*
 * Detects unintended characters that are hard to see in an argument. They come from scripts with Windows line endings, commands copied from
 * a document, and shells that pass quotation marks on to the program.
 */

/** Describes an evident typing mistake in a word or path; null if there is none. */
export function mistypedIn(text: string): string | null {
  if (/[\r\n]$/.test(text))
    return 'it ends with a line end: save the script or file that it comes from with LF, not CR LF';
  if (/^[\u2010-\u2015\u2212]/.test(text)) return 'it begins with a long dash: flags begin with --';
  if (/^["'\u2018-\u201f].*["'\u2018-\u201f]$/.test(text))
    return 'its quotation marks are taken as a part of it';
  if (text.includes('\ufffd')) return 'a character of it is lost: save the file that it comes from as UTF-8';
  return null;
}

/** Like `mistypedIn`, and also detects surrounding whitespace and invisible characters. */
export function unseenIn(word: string): string | null {
  const hasBlank = /^\s|\s$|[\u00a0\u200b-\u200f\u2060\ufeff]/.test(word);
  return mistypedIn(word) ?? (hasBlank ? 'there is a blank in it, or a character that nobody sees' : null);
}

/** Describes a `~` or variable that was not expanded, as happens in a config file or inside a word; null if there is none. */
export function unreplacedIn(path: string): string | null {
  if (/^~[^/]*(\/|$)/.test(path))
    return 'a shell replaces ~ only at the beginning of a word: write the whole path, or a blank instead of the = before it';
  if (/\$[({]?[A-Za-z_]|%[A-Za-z_]+%/.test(path))
    return 'variables are not replaced in it: write the whole path';
  return null;
}

/** Returns the first argument with a hard-to-see mistake, with possible secrets removed; null if there is none. */
export function oddWordIn(args: readonly string[]): { readonly word: string; readonly why: string } | null {
  for (const [i, arg] of args.entries()) {
    const why = /token$/.test(args[i - 1] ?? '') ? null : unseenIn(arg);
    if (why !== null) return { word: arg.replace(/=.*/s, '=…'), why };
  }
  return null;
}
