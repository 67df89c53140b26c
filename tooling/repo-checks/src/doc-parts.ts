/**
 * Checks guides that quote a file. The code blocks marked `ts of <path>`, joined in order, must equal that
 * whole file. Prose can then go between the blocks, and readers still see exactly the code that is compiled
 * and tested.
 */
import { parseCodeBlocks } from './docs.ts';
import type { SourceFile, Violation } from './repository.ts';

/** `read` returns the text of a file, given its path from the root. */
export function checkExcerpts(document: SourceFile, read: (path: string) => string | undefined): Violation[] {
  const shown = new Map<string, Line[]>();
  for (const { info, line, code } of parseCodeBlocks(document)) {
    const [, path] = /^tsx? of (\S+)$/.exec(info) ?? [];
    if (path === undefined) continue;
    const lines = shown.get(path) ?? [];
    shown.set(path, lines);
    // In the file, the contents of consecutive code blocks are separated by an empty line.
    if (lines.length > 0) lines.push({ text: '', at: line - 1 });
    for (const [i, text] of splitLines(code).entries()) lines.push({ text, at: line + i });
  }
  return [...shown].flatMap(([path, lines]) => compareExcerpt(document.path, path, lines, read(path)));
}

interface Line {
  readonly text: string;
  /** The line's position in the document. */
  readonly at: number;
}

function compareExcerpt(
  document: string,
  path: string,
  shown: readonly Line[],
  text: string | undefined,
): Violation[] {
  if (text === undefined) return [{ path: document, message: `shows ${path}, which does not exist` }];
  const real = splitLines(text);
  const differs = real.findIndex((line, i) => shown[i]?.text !== line);
  const at = differs === -1 ? real.length : differs;
  if (at === real.length && shown.length === real.length) return [];
  const line = shown[at]?.at ?? shown.at(-1)?.at ?? 1;
  const what = real[at] === undefined ? 'nothing more' : `'${real[at]}'`;
  return [
    { path: document, line, message: `shows a different version of ${path}: its line ${at + 1} is ${what}` },
  ];
}

function splitLines(text: string): string[] {
  return text.trimEnd().split(/\r?\n/);
}
