/** Applies every check to this repository. */

import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { oneIn, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { checks } from '../src/all.ts';
import { checkCommentWidth, readFormattedSources } from '../src/comment-width.ts';
import { checkConsumer } from '../src/consumers.ts';
import { checkExcerpts } from '../src/doc-parts.ts';
import { checkExamples, extractExamples, readComments, readDocuments } from '../src/docs.ts';
import { ADAPTERS, publishedPackages, runPublint } from '../src/manifests.ts';
import { format, readRepository, repositoryRoot } from '../src/repository.ts';
import { ARCHITECTURE_PAGE, checkWalks } from '../src/walks.ts';

const repository = readRepository();

describe('this repository', () => {
  it.each(Object.keys(checks))('%s', (name) => {
    expect(checks[name]?.(repository).map(format)).toEqual([]);
  });

  it('has no comment that is wider than the code', () => {
    expect(readFormattedSources(repositoryRoot).flatMap(checkCommentWidth).map(format)).toEqual([]);
  });

  it('is actually scanned', () => {
    expect(repository.packages.map(({ folder }) => folder)).toContain('packages/core');
    expect(repository.files.map(({ path }) => path)).toContain('packages/core/src/index.ts');
  });

  it('has no changeset that takes @smalti/core out of the range that plugins accept', () => {
    const beyondPatch = globSync('.changeset/*.md', { cwd: repositoryRoot }).filter((path) =>
      /^['"]@smalti\/core['"]: *(minor|major)/m.test(readFileSync(join(repositoryRoot, path), 'utf8')),
    );
    expect(beyondPatch).toEqual([]);
  });

  it('declares every name in the walks of the architecture page', () => {
    const text = readFileSync(join(repositoryRoot, ARCHITECTURE_PAGE), 'utf8');
    expect(checkWalks({ path: ARCHITECTURE_PAGE, text }, repository).map(format)).toEqual([]);
  });

  it('has examples that compile, and in a thorough run also run if they are marked to', () => {
    const documents = [...readDocuments(repositoryRoot), ...readComments(repositoryRoot)];
    const examples = documents
      .flatMap(extractExamples)
      .map((each) => ({ ...each, run: each.run && THOROUGH }));
    expect(checkExamples(examples).map(format)).toEqual([]);
  });

  it.each(oneIn(2, ['DOM', 'Node.js'] as const))(
    'compiles for consumers, including declarations, with the types of %s',
    (host) => {
      // Skip the adapters: the test of the `smalti` package already compiles them, in packed form and with
      // their frameworks' types.
      const published = publishedPackages(repository).filter(({ manifest }) => manifest.name !== ADAPTERS);
      expect(checkConsumer(repositoryRoot, published, host).map(format)).toEqual([]);
    },
  );

  it('has guides that show whole files unchanged', () => {
    const read = (path: string) => {
      const file = join(repositoryRoot, path);
      return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
    };
    const documents = readDocuments(repositoryRoot);
    expect(documents.flatMap((document) => checkExcerpts(document, read)).map(format)).toEqual([]);
  });

  it.each(publishedPackages(repository).map(({ folder }) => folder))(
    '%s can be published',
    async (folder) => {
      const published = publishedPackages(repository).filter((each) => each.folder === folder);
      const violations = await Promise.all(published.map((each) => runPublint(repositoryRoot, each)));
      expect(violations.flat().map(format)).toEqual([]);
    },
  );
});
