import { describe, expect, it } from 'vitest';
import { checkExcerpts } from '../src/doc-parts.ts';
import { format } from '../src/repository.ts';

const files: Readonly<Record<string, string>> = { 'a/b.ts': 'const a = 1;\n\nconst b = 2;\nconst c = 3;\n' };
const check = (...lines: string[]) =>
  checkExcerpts({ path: 'docs/planted.md', text: lines.join('\n') }, (path) => files[path]).map(format);
const part = (path: string, ...lines: string[]) => [`\`\`\`ts of ${path}`, ...lines, '```'];

describe('checkExcerpts', () => {
  it('accepts a file that is shown whole, in parts, with anything between them', () => {
    expect(
      check(
        ...part('a/b.ts', 'const a = 1;'),
        'And so:',
        '```ts',
        'other code',
        '```',
        ...part('a/b.ts', 'const b = 2;', 'const c = 3;'),
      ),
    ).toEqual([]);
  });

  it('finds text that differs from the file', () => {
    expect(
      check(...part('a/b.ts', 'const a = 1;'), ...part('a/b.ts', 'const b = 4;', 'const c = 3;')),
    ).toEqual([`docs/planted.md:5: shows a different version of a/b.ts: its line 3 is 'const b = 2;'`]);
  });

  it('finds omitted and extra text', () => {
    expect(check(...part('a/b.ts', 'const a = 1;'))).toEqual([
      expect.stringContaining("docs/planted.md:2: shows a different version of a/b.ts: its line 2 is ''"),
    ]);
    expect(
      check(...part('a/b.ts', 'const a = 1;'), ...part('a/b.ts', 'const b = 2;', 'const c = 3;', 'more')),
    ).toEqual(['docs/planted.md:7: shows a different version of a/b.ts: its line 5 is nothing more']);
  });

  it('finds a missing file', () => {
    expect(check(...part('a/c.ts', 'const a = 1;'))).toEqual([
      'docs/planted.md: shows a/c.ts, which does not exist',
    ]);
  });
});
