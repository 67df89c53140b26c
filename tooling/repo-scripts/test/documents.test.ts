import { posix } from 'node:path';
import { publishedPackages, readRepository } from '@smalti/repo-checks';
import { describe, expect, it } from 'vitest';
import { collectDocuments, type Links } from '../src/release/documents.ts';
import { isShipped, linksOf } from '../src/release/stage.ts';
import { root } from '../src/turbo.ts';

const repository = readRepository();

it.each(publishedPackages(repository).map((each) => [each.manifest.name, each] as const))(
  '%s has documents without broken links',
  (_, each) => {
    const shipped = isShipped(root, each);
    const documents = collectDocuments(each.folder, shipped, linksOf(root, repository));
    expect([...documents.keys()]).toContain('README.md');
    for (const [path, text] of documents) {
      const prose = text.replace(/^```[\s\S]*?^```$/gm, '');
      const links = [...prose.matchAll(/\]\(([^()\s]+)\)/g)].map(([, link = '']) => link);
      const inside = links.filter((link) => !/^(https?:|#)/.test(link));
      const targets = inside.map((link) => posix.join(posix.dirname(path), link.replace(/#.*/, '')));
      expect(targets.filter((target) => !documents.has(target) && !shipped(target))).toEqual([]);
    }
  },
);

describe('a link in a packed document', () => {
  const texts: Readonly<Record<string, string>> = {
    'packages/a/README.md':
      '[guide](../../docs/guide.md#one) [b](../b) [source](src/a.ts) [tool](../../tooling/x.ts)',
    'docs/guide.md': '[a](../packages/a) [other](other.md) [up](#one)\n```ts of x.ts\n[code](x)\n```\n',
    'docs/other.md': '',
  };
  const packed = (web: string | null): readonly (string | undefined)[] => {
    const links: Links = {
      read: (path) => texts[path] ?? null,
      packageIn: (folder) => (folder.startsWith('packages/') ? `@smalti/${folder.slice(9)}` : null),
      web,
    };
    const documents = collectDocuments('packages/a', (path) => path === 'src/a.ts', links);
    return [documents.get('README.md'), documents.get('docs/guide.md')];
  };

  it('leads to the files of the package, and to the pages of other packages', () => {
    const [readme, guide] = packed(null);
    expect(readme).toBe(
      '[guide](docs/guide.md#one) [b](https://www.npmjs.com/package/@smalti/b) [source](src/a.ts) tool',
    );
    expect(guide).toBe(
      '[a](https://www.npmjs.com/package/@smalti/a) other [up](#one)\n```ts\n[code](x)\n```\n',
    );
  });

  it('leads to the repository if that has a URL', () => {
    const [readme, guide] = packed('https://example.com/house/blob/HEAD/');
    expect(readme).toContain('[tool](https://example.com/house/blob/HEAD/tooling/x.ts)');
    expect(guide).toContain('[other](https://example.com/house/blob/HEAD/docs/other.md)');
  });
});

it('a package ships the guides of its README, with their reference pages', () => {
  const documents = collectDocuments('packages/client', () => false, linksOf(root, repository));
  expect([...documents.keys()]).toEqual(
    expect.arrayContaining(['docs/guides/client.md', 'docs/reference/client.md']),
  );
});

it('a package ships the API pages of its exports', () => {
  const paths = [...collectDocuments('packages/client', () => false, linksOf(root, repository)).keys()];
  expect(paths).toEqual(expect.arrayContaining(['docs/api/client.md', 'docs/api/jobs.md']));
  expect(paths).not.toContain('docs/api/simulator.md');
});

it('a package ships the API pages to which its guides link', () => {
  const texts: Readonly<Record<string, string>> = {
    'packages/a/README.md': '[guide](../../docs/guide.md)',
    'docs/guide.md': '[put](api/jobs.md#put)',
    'docs/api/jobs.md': '# put',
  };
  const links: Links = { read: (path) => texts[path] ?? null, packageIn: () => null, web: null };
  const documents = collectDocuments('packages/a', () => false, links);
  expect(documents.get('docs/guide.md')).toBe('[put](api/jobs.md#put)');
  expect(documents.get('docs/api/jobs.md')).toBe('# put');
});

it('smalti ships all pages of the index, and the alert rules', () => {
  const documents = collectDocuments('packages/smalti', () => false, linksOf(root, repository));
  expect([...documents.keys()]).toEqual(
    expect.arrayContaining(['docs/toolkit/paging.md', 'docs/api/group.md', 'docs/prometheus-alerts.yml']),
  );
});

it('leaves out the screenshots, which do not ship', () => {
  const documents = collectDocuments('packages/smalti', () => false, linksOf(root, repository));
  expect(documents.get('docs/operating/dashboard.md')).not.toMatch(/^!/m);
});
