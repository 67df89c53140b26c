/**
 * Checks that the README and the manual stay short, and that the manual leaves its exact limits to the
 * reference.
 */
import { withoutCode } from './links.ts';
import type { SourceFile, Violation } from './repository.ts';

const MAX_README_WORDS = 1_000;
const MAX_MANUAL_WORDS = 24_000;
const MAX_QUALIFIERS_PER_1000_WORDS = 3;

/**
 * The manual is `start`, `guides`, `operating` and `toolkit`. The pattern lists the other pages, so that a
 * new folder counts too.
 */
const MANUAL_PAGE = /^docs\/(?!README\.md$|upgrading\.md$|api\/|reference\/|internals\/)/;
const QUALIFIER = /\b(?:unless|except|only\s+if|otherwise|at\s+most|at\s+least|up\s+to)\b/gi;

const GENERATED_SECTION = /<!-- generated: ([a-z-]+) -->[\s\S]*?<!-- end of \1 -->/g;
const MEASURED_SECTION = /<!-- measured by [\s\S]*?<!-- end of the measured figures -->/g;

/** Returns the text outside code blocks, generated sections and benchmark results. */
function extractProse(text: string): string {
  return withoutCode(text).replaceAll(GENERATED_SECTION, '').replaceAll(MEASURED_SECTION, '');
}

/** Counts the hand-written words. Markup without a letter or digit, such as a table's bars, is no word. */
export function countWords(text: string): number {
  return extractProse(text)
    .split(/[\s|]+/)
    .filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
}

export function countQualifiers(text: string): number {
  return extractProse(text).match(QUALIFIER)?.length ?? 0;
}

export function checkManualSize(documents: readonly SourceFile[]): Violation[] {
  const total = (pages: RegExp, count: (text: string) => number): number =>
    documents.reduce((sum, { path, text }) => sum + (pages.test(path) ? count(text) : 0), 0);
  const words = total(MANUAL_PAGE, countWords);
  const maxQualifiers = Math.floor((words * MAX_QUALIFIERS_PER_1000_WORDS) / 1_000);
  const limits = [
    ['README.md', 'words', total(/^README\.md$/, countWords), MAX_README_WORDS],
    ['docs', 'words in the manual', words, MAX_MANUAL_WORDS],
    [
      'docs',
      'qualifiers, such as "unless" and "at most", in the manual',
      total(MANUAL_PAGE, countQualifiers),
      maxQualifiers,
    ],
  ] as const;
  return limits
    .filter(([, , found, limit]) => found > limit)
    .map(([path, what, found, limit]) => ({
      path,
      message: `has ${found} ${what}, and the limit is ${limit}; remove repetition, and move rare limits to docs/reference and the rules of a method to its doc comment`,
    }));
}
