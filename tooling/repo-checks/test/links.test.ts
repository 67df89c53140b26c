import { describe, expect, it } from 'vitest';
import { readAllDocuments } from '../src/docs.ts';
import { anchorsOf, checkLinks, targetsIn } from '../src/links.ts';
import { format, readRepository, repositoryRoot } from '../src/repository.ts';

const texts: Readonly<Record<string, string>> = {
  'docs/other.md': '# Other\n\n## Two `words`\n',
  'src/a.ts': '',
};
const check = (...lines: string[]) =>
  checkLinks(
    { path: 'docs/planted.md', text: lines.join('\n') },
    { textAt: (path) => texts[path] ?? null },
  ).map(format);

describe('links in documents', () => {
  it('lead to existing files and headings in this repository', () => {
    const target = targetsIn(repositoryRoot);
    expect(readAllDocuments(repositoryRoot).flatMap((each) => checkLinks(each, target).map(format))).toEqual(
      [],
    );
  });

  it('are refused if they are broken', () => {
    expect(check('[a](other.md#two-words) [b](../src/a.ts) [c](https://example.com/x)')).toEqual([]);
    expect(check('# Own', '[a](#own) [b](#gone)', '', '[c](gone.md)')).toEqual([
      'docs/planted.md:2: links to #gone, but docs/planted.md has no such heading',
      'docs/planted.md:4: links to docs/gone.md, which does not exist',
    ]);
    expect(check('```md', '[a](gone.md)', '```')).toEqual([]);
  });

  it('match headings as they are rendered', () => {
    const text = '# One\n\n## `smalti node`, and [more](x.md)\n\n# One\n\n```sh\n# none\n```\n';
    expect([...anchorsOf(text)]).toEqual(['one', 'smalti-node-and-more', 'one-1']);
  });
});

it('the pages that the messages and comments of packages name exist', () => {
  const target = targetsIn(repositoryRoot);
  const named = readRepository()
    .files.filter(({ path }) => path.includes('/src/'))
    .flatMap(({ text }) => text.match(/\bdocs\/[\w./-]+\.md\b/g) ?? []);
  expect(named).toContain('docs/operating/security.md');
  expect(named.filter((path) => target.textAt(path) === null)).toEqual([]);
});
