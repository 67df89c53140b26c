/*
 * What a word has that is not meant, and that nobody sees who looks at it: as of a script with the line ends of Windows, of a
 * command that was copied out of a document, or of a shell that leaves quotation marks to the program.
 */

/** What nobody means who types a word or a path; null if there is nothing. */
export function mistypedIn(text: string): string | null {
  if (/[\r\n]$/.test(text))
    return 'it ends with a line end: save the script or file that it comes from with LF, not CR LF';
  if (/^[\u2010-\u2015\u2212]/.test(text)) return 'it begins with a long dash: flags begin with --';
  if (/^["'\u2018-\u201f].*["'\u2018-\u201f]$/.test(text))
    return 'its quotation marks are taken as a part of it';
  if (text.includes('\ufffd')) return 'a character of it is lost: save the file that it comes from as UTF-8';
  return null;
}

/** The same, of a word that has no blanks. */
export function unseenIn(word: string): string | null {
  const hasBlank = /^\s|\s$|[\u00a0\u200b-\u200f\u2060\ufeff]/.test(word);
  return mistypedIn(word) ?? (hasBlank ? 'there is a blank in it, or a character that nobody sees' : null);
}

/** What a shell replaces, and a configuration or the rest of a word does not have replaced; null if there is nothing. */
export function unreplacedIn(path: string): string | null {
  if (/^~[^/]*(\/|$)/.test(path))
    return 'a shell replaces ~ only at the beginning of a word: write the whole path, or a blank instead of the = before it';
  if (/\$[({]?[A-Za-z_]|%[A-Za-z_]+%/.test(path))
    return 'variables are not replaced in it: write the whole path';
  return null;
}

/** The first word of a command line that has something nobody sees, without what may be secret; null if there is none. */
export function oddWordIn(args: readonly string[]): { readonly word: string; readonly why: string } | null {
  for (const [i, arg] of args.entries()) {
    const why = /token$/.test(args[i - 1] ?? '') ? null : unseenIn(arg);
    if (why !== null) return { word: arg.replace(/=.*/s, '=…'), why };
  }
  return null;
}
