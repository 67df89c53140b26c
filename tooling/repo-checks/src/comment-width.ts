/**
 * Wraps comments at the formatter's width, which Biome does not do. Code blocks, tables, indented lines and
 * directives are left as they are, and so is a comment behind code.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Comment, parseSync } from 'oxc-parser';
import { isGenerated, repositoryRoot, type SourceFile, type Violation } from './repository.ts';

const WIDTH: number = JSON.parse(readFileSync(join(repositoryRoot, 'biome.json'), 'utf8')).formatter
  .lineWidth;

/** A line that starts like this begins a new paragraph. The first group is the marker of a list item. */
const PARAGRAPH_START = /^(?:( *(?:[-*]|\d+\.) )|@|Usage:)/;
/** A line that starts like this is never wrapped: a table, a command line, or a directive for a tool. */
const VERBATIM_LINE = /^(?:\||Usage:|biome-ignore|@ts-|\/ <reference)/;
/** A line break may not fall inside a code span, an inline tag or a link. */
const WORD = /(?:`[^`]*`|\{@[^}]*\}|\[[^\]]*\]\([^)]*\)|\S)+/g;
/** At the start of a line, such a word would become a list, a tag, a heading, a quotation or a table. */
const MARKUP_WORD = /^(?:[-+*=]+$|\d+[.)]$|[@#>|]|Usage:)/;

/** Returns every source file that the formatter covers. */
export function readFormattedSources(root: string): SourceFile[] {
  const exclude = [
    '**/node_modules',
    '**/dist',
    'tooling/compatibility/released',
    'tooling/codegen/templates',
  ];
  return globSync('{packages,apps,tooling}/**/*.{ts,tsx,js,mjs,cjs}', { cwd: root, exclude })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => !isGenerated(path))
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));
}

export function checkCommentWidth(file: SourceFile): Violation[] {
  const wrapped = wrapComments(file).split('\n');
  const at = file.text.split('\n').findIndex((line, i) => line !== wrapped[i]);
  const message = `a comment is wider than ${WIDTH} columns; pnpm format wraps it`;
  return at === -1 ? [] : [{ path: file.path, line: at + 1, message }];
}

/**
 * Returns the text of a file with its comments wrapped.
 * @throws Error if that would change the words of the comments, or the code between them.
 */
export function wrapComments({ path, text }: SourceFile): string {
  if (!text.split('\n').some((line) => line.length > WIDTH && /^ *(\/[/*]|\*)/.test(line))) return text;
  let result = text;
  for (const { start, end, indent } of findCommentBlocks(path, text).toReversed())
    result = result.slice(0, start) + wrapBlock(text.slice(start, end), indent) + result.slice(end);
  if (describeContent(path, result) !== describeContent(path, text))
    throw new Error(`${path}: wrapping its comments would change their words or the code`);
  return result;
}

/**
 * Returns the code of a file, and at the place of each run of comments their words. Only line breaks in
 * comments do not show.
 */
function describeContent(path: string, text: string): string {
  const pieces: string[] = [];
  let at = 0;
  for (const { start, end, value, type } of parseSync(path, text).comments) {
    const code = text.slice(at, start);
    const words = (type === 'Block' ? value.replaceAll(/^ *\*/gm, '') : value).split(/\s+/);
    pieces.push(...(code.trim() === '' ? [] : [code]), ...words.filter((word) => word !== ''));
    at = end;
  }
  return JSON.stringify([...pieces, text.slice(at)]);
}

/** One block comment, or consecutive line comments, with no code on their lines. */
interface CommentBlock extends Pick<Comment, 'start' | 'type'> {
  end: number;
  readonly indent: string;
}

function findCommentBlocks(path: string, text: string): CommentBlock[] {
  const blocks: CommentBlock[] = [];
  for (const { start, end, type } of parseSync(path, text).comments) {
    const indent = text.slice(text.lastIndexOf('\n', start - 1) + 1, start);
    if (indent.trim() !== '' || (text[end] ?? '\n') !== '\n' || text[start] === '#') continue;
    const last = blocks.at(-1);
    if (type === 'Line' && last?.type === 'Line' && text.slice(last.end, start) === `\n${last.indent}`)
      last.end = end;
    else blocks.push({ start, end, type, indent });
  }
  return blocks;
}

function wrapBlock(block: string, indent: string): string {
  const lines = block.split('\n').map((line) => line.trimStart());
  if (lines.every((line) => indent.length + line.length + (line.startsWith('*') ? 1 : 0) <= WIDTH))
    return block;
  const rewrap = (texts: readonly string[], prefix: string): string[] =>
    wrapLines(texts, WIDTH - indent.length - prefix.length - 1).map((line) => `${prefix} ${line}`.trimEnd());
  if (block.startsWith('//')) {
    if (!lines.every((line) => /^\/\/( |$)/.test(line))) return block;
    return rewrap(
      lines.map((line) => line.slice(3)),
      '//',
    ).join(`\n${indent}`);
  }
  const opener = block.startsWith('/**') ? '/**' : '/*';
  const inner = lines.length === 1 ? [`* ${block.slice(opener.length, -2).trim()}`] : lines.slice(1, -1);
  const isRegular = lines.length === 1 || (lines[0] === opener && lines.at(-1) === '*/');
  if (!isRegular || !inner.every((line) => /^\*( |$)/.test(line))) return block;
  return [
    opener,
    ...rewrap(
      inner.map((line) => line.slice(2)),
      ' *',
    ),
    ' */',
  ].join(`\n${indent}`);
}

/** Wraps the lines that are too wide. The overflow of a line joins the next line of its paragraph. */
function wrapLines(given: readonly string[], width: number): string[] {
  const lines = [...given];
  let isInCode = false;
  /** The indentation of a continued line, which is not empty in a list item. */
  let hanging = '';
  /** A line that is indented further than this is code or a layout, which must keep its line breaks. */
  let maxIndent = 0;
  for (const [i, line] of lines.entries()) {
    if (line.trimStart().startsWith('```')) isInCode = !isInCode;
    const start = PARAGRAPH_START.exec(line);
    const [indent = ''] = /^ */.exec(line) ?? [];
    if (start !== null || line === '') {
      hanging = ' '.repeat(start?.[1]?.length ?? 0);
      maxIndent = start === null ? 0 : hanging.length + 2;
    }
    const isIndentedCode = start === null && indent.length > maxIndent;
    if (line.length <= width || isInCode || isIndentedCode || VERBATIM_LINE.test(line)) continue;
    const at = findBreak(line, Math.max(indent.length, start?.[1]?.length ?? 0), width);
    if (at === null) continue;
    const [overflow, next = ''] = [line.slice(at).trimStart(), lines[i + 1]];
    const [nextIndent = ''] = /^ */.exec(next) ?? [];
    const isContinued =
      !(next === '' || PARAGRAPH_START.test(next) || VERBATIM_LINE.test(next) || next.includes('```')) &&
      nextIndent.length <= maxIndent;
    lines[i] = line.slice(0, at).trimEnd();
    if (isContinued) lines[i + 1] = `${nextIndent}${overflow} ${next.trimStart()}`;
    else lines.splice(i + 1, 0, (start === null ? indent : hanging) + overflow);
  }
  return lines;
}

/**
 * Returns the start of the last word before which the line can break within the width, or else of the first
 * such word after it.
 */
function findBreak(line: string, textStart: number, width: number): number | null {
  const starts = [...line.matchAll(WORD)]
    .filter(({ index, 0: word }) => index > textStart && !MARKUP_WORD.test(word))
    .map(({ index }) => index);
  return starts.findLast((start) => start - 1 <= width) ?? starts[0] ?? null;
}
