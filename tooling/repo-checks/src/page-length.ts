/** Checks that no hand-written page is too long to read in one sitting. */
import { withoutCode } from './links.ts';
import type { SourceFile, Violation } from './repository.ts';

const MAX_WORDS = 2_000;

/** The pages that have yet to be split. Do not add to this list. */
const EXEMPT_PAGES: ReadonlySet<string> = new Set(['docs/benchmarks.md']);

const GENERATED_SECTION = /<!-- generated: ([a-z-]+) -->[\s\S]*?<!-- end of \1 -->/g;

/** Counts the words outside code blocks and generated sections. Markup without a letter or digit, such as a table's bars, is no word. */
export function countWords(text: string): number {
  const prose = withoutCode(text).replaceAll(GENERATED_SECTION, '');
  return prose.split(/[\s|]+/).filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
}

export function checkPageLength({ path, text }: SourceFile): Violation[] {
  const words = countWords(text);
  if (words <= MAX_WORDS || EXEMPT_PAGES.has(path)) return [];
  const message = `has ${words} words, and the limit is ${MAX_WORDS}; shorten the page, or split it by the reader's task`;
  return [{ path, message }];
}
