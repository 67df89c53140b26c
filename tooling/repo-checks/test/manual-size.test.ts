import { describe, expect, it } from 'vitest';
import { readDocuments } from '../src/docs.ts';
import { checkManualSize, countWords } from '../src/manual-size.ts';
import { format, repositoryRoot } from '../src/repository.ts';

const check = (pages: Record<string, string>) =>
  checkManualSize(Object.entries(pages).map(([path, text]) => ({ path, text }))).map(format);
const words = (count: number) => 'word '.repeat(count);

describe('the size of the manual', () => {
  it('is within the limits in this repository', () => {
    expect(checkManualSize(readDocuments(repositoryRoot)).map(format)).toEqual([]);
  });

  it('limits the README, and all guides together, but not the reference or the internals', () => {
    const full = {
      'README.md': words(1_000),
      'docs/start/a.md': words(6_000),
      'docs/guides/a.md': words(6_000),
      'docs/operating/a.md': words(6_000),
      'docs/toolkit/b.md': words(6_000),
      'docs/reference/c.md': words(50_000),
      'docs/upgrading.md': words(1),
      'docs/api/e.md': 'unless '.repeat(100),
      'docs/internals/d.md': words(1),
    };
    expect(check(full)).toEqual([]);
    expect(check({ ...full, 'README.md': words(1_001), 'docs/loose.md': words(1) })).toEqual([
      expect.stringContaining('has 1001 words'),
      expect.stringContaining('has 24001 words'),
    ]);
  });

  it('allows three qualifiers in 1,000 words, and finds one that a line break splits', () => {
    const page = `${words(1_000)} Unless, except, up to, but no exception`;
    expect(check({ 'docs/guides/a.md': page })).toEqual([]);
    expect(check({ 'docs/guides/a.md': `${page} at\nmost` })).toEqual([
      expect.stringContaining('has 4 qualifiers'),
    ]);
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
