import { describe, expect, it } from 'vitest';
import { readDocuments } from '../src/docs.ts';
import { checkPageLength, countWords } from '../src/page-length.ts';
import { format, repositoryRoot } from '../src/repository.ts';

describe('the length of a page', () => {
  it('is within the limit for every page of this repository', () => {
    expect(readDocuments(repositoryRoot).flatMap(checkPageLength).map(format)).toEqual([]);
  });

  it('is refused above 2,000 words', () => {
    const check = (words: number) =>
      checkPageLength({ path: 'docs/planted.md', text: 'word '.repeat(words) }).map(format);
    expect(check(2_000)).toEqual([]);
    expect(check(2_001)).toEqual([expect.stringMatching(/^docs\/planted\.md.* has 2001 words/)]);
  });

  it('counts headings, tables and links, but no markup, code block or generated section', () => {
    const page = [
      '# One',
      '| two |three|',
      '| --- | --- |',
      '- [four five](other.md)',
      '```ts',
      'const skipped = 1;',
      '```',
      '<!-- generated: first -->',
      'skipped',
      '<!-- end of first -->',
      '`six`',
      '<!-- generated: second -->',
      'skipped',
      '<!-- end of second -->',
      '<!-- measured by pnpm bench --write -->',
      'skipped',
      '<!-- end of the measured figures -->',
    ];
    expect(countWords(page.join('\n'))).toBe(6);
  });
});
