import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { publishedPackages, readRepository } from '@smalti/repo-checks';
import { describe, expect, it } from 'vitest';
import { collectDocuments, type Links, OWN_PAGES } from '../src/release/documents.ts';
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
    'packages/client/README.md':
      '[guide](../../docs/guides/client.md#one) [b](../b) [source](src/a.ts) [tool](../../tooling/x.ts) [jobs](../../docs/guides/jobs.md#put)',
    'docs/guides/client.md':
      '[a](../../packages/client) [jobs](jobs.md) [up](#one)\n```ts of x.ts\n[code](x)\n```\n',
    'docs/guides/jobs.md': '',
  };
  const packed = (web: string | null): readonly (string | undefined)[] => {
    const links: Links = {
      read: (path) => texts[path] ?? null,
      packageIn: (folder) => (folder.startsWith('packages/') ? `@smalti/${folder.slice(9)}` : null),
      web,
    };
    const documents = collectDocuments('packages/client', (path) => path === 'src/a.ts', links);
    return [documents.get('README.md'), documents.get('docs/guides/client.md')];
  };

  it('leads to the files of the package, and to the pages of other packages', () => {
    const [readme, guide] = packed(null);
    expect(readme).toBe(
      '[guide](docs/guides/client.md#one) [b](https://www.npmjs.com/package/@smalti/b) [source](src/a.ts) tool jobs (`docs/guides/jobs.md` in the repository)',
    );
    expect(guide).toBe(
      '[a](https://www.npmjs.com/package/@smalti/client) jobs [up](#one)\n```ts\n[code](x)\n```\n',
    );
  });

  it('leads to the repository if that has a URL', () => {
    const [readme, guide] = packed('https://example.com/house/blob/HEAD/');
    expect(readme).toContain('[tool](https://example.com/house/blob/HEAD/tooling/x.ts)');
    expect(readme).toContain('[jobs](https://example.com/house/blob/HEAD/docs/guides/jobs.md#put)');
    expect(guide).toContain('[jobs](https://example.com/house/blob/HEAD/docs/guides/jobs.md)');
  });
});

it('a separate package ships its README and its own pages, and no others', () => {
  const pathsOf = (name: string) => [
    ...collectDocuments(`packages/${name}`, () => false, linksOf(root, repository)).keys(),
  ];
  expect(pathsOf('log-replay')).toEqual(['README.md']);
  for (const [name, pages] of Object.entries(OWN_PAGES))
    expect(pathsOf(name)).toEqual(['README.md', ...pages.map((page) => `docs/${page}`)]);
  const owned = Object.values(OWN_PAGES).flat();
  expect(owned).toEqual([...new Set(owned)]);
});

it('core ships the guide to which a new plugin refers', () => {
  const documents = collectDocuments('packages/core', () => false, linksOf(root, repository));
  const kinds = readFileSync(join(root, 'packages/create-smalti-plugin/src/kinds.ts'), 'utf8');
  const guides = [...kinds.matchAll(/guide: '(.+)'/g)].map(([, guide = '']) => guide);
  expect(guides).toContain('docs/toolkit/storage.md');
  expect(guides.filter((guide) => !documents.has(guide))).toEqual([]);
});

it('smalti ships all pages of the index, and the alert rules', () => {
  const documents = collectDocuments('packages/smalti', () => false, linksOf(root, repository));
  expect([...documents.keys()]).toEqual(
    expect.arrayContaining(['docs/services/paging.md', 'docs/api/group.md', 'docs/prometheus-alerts.yml']),
  );
});

it('leaves out the screenshots, which do not ship', () => {
  const documents = collectDocuments('packages/smalti', () => false, linksOf(root, repository));
  expect(documents.get('docs/operating/dashboard.md')).not.toMatch(/^!/m);
});
