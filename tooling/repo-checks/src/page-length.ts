/** Checks that no hand-written page is too long to read in one sitting. */
import { withoutCode } from './links.ts';
import type { SourceFile, Violation } from './repository.ts';

const MAX_WORDS = 2_000;

const GENERATED_SECTION = /<!-- generated: ([a-z-]+) -->[\s\S]*?<!-- end of \1 -->/g;
const MEASURED_SECTION = /<!-- measured by [\s\S]*?<!-- end of the measured figures -->/g;

/** Counts the words outside code blocks, generated sections and benchmark results. Markup without a letter or digit, such as a table's bars, is no word. */
export function countWords(text: string): number {
  const prose = withoutCode(text).replaceAll(GENERATED_SECTION, '').replaceAll(MEASURED_SECTION, '');
  return prose.split(/[\s|]+/).filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
}

export function checkPageLength({ path, text }: SourceFile): Violation[] {
  const words = countWords(text);
  if (words <= MAX_WORDS) return [];
  const message = `has ${words} words, and the limit is ${MAX_WORDS}; shorten the page, or split it by the reader's task`;
  return [{ path, message }];
}
