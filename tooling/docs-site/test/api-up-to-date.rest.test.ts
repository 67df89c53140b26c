import { publishedPackages, readDocuments, readRepository, repositoryRoot } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { readApi } from '../src/api/entries.ts';
import { findMissingComments } from '../src/api/missing-comments.ts';
import { arrangeEntries } from '../src/api/page-order.ts';
import { findUninstalledImports, renderPages } from '../src/api/pages.ts';
import { findStalePages } from '../src/api/stored-pages.ts';
import { publicEntryPoints } from '../src/api/subjects.ts';

const api = await readApi(repositoryRoot, publicEntryPoints(publishedPackages(readRepository())));
const pages = renderPages(api);

it("docs/api matches the output of 'pnpm generate'", () => {
  expect(findStalePages(repositoryRoot, pages)).toEqual([]);
});

it('every page starts with its main entries', () => {
  for (const [{ main }, entries] of arrangeEntries(api))
    expect([...new Set(entries.map(({ name }) => name))].slice(0, main.length)).toEqual(main);
});

it.each([
  ['common.md', "`import { SmaltiError } from 'smalti'`"],
  ['group.md', "`import type { GroupHandle } from 'smalti/types'`"],
  ['runtime.md', "`import { adaptMeter } from '@smalti/node'` needs a [separate package]"],
])('%s shows %s', (file, text) => {
  expect(pages.get(`docs/api/${file}`)).toContain(text);
});

it('the examples of the exports of smalti import no separate package', () => {
  expect(findUninstalledImports(pages)).toEqual([]);
});

it.each(['timing', 'limits', 'checkpoints'])('the option %s has typed fields', (option) => {
  const entries = api.entries
    .flatMap(({ members }) => members)
    .filter(({ name }) => name === `SmaltiOptions.${option}`);
  expect(entries.flatMap((entry) => api.fieldsOf(entry))).not.toEqual([]);
});

it('every public function, method and option has a doc comment', () => {
  expect(findMissingComments(api)).toEqual([]);
});

it('every value that an example for users imports has an entry', () => {
  const listed = new Set(api.entries.flatMap(({ exports }) => exports.map(({ name }) => name)));
  // The messages between nodes are not part of the API.
  const imported = readDocuments(repositoryRoot)
    .filter(({ path }) => !/^(tooling|docs\/internals|packages\/wire)\//.test(path))
    .flatMap(({ text }) => [...text.matchAll(/^import \{([^}]+)\} from '@?smalti[/']/gm)])
    .flatMap(([, names = '']) => names.split(',').map((each) => each.trim().split(' ')[0]))
    .filter((name) => name !== '' && name !== 'type');
  expect(imported).toContain('openSmalti');
  expect(imported.filter((name = '') => !listed.has(name))).toEqual([]);
});
