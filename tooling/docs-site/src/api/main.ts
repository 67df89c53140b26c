/**
 * This package's `generate` command, which writes `docs/api` from the sources, and lists the faults of the
 * doc comments.
 */
import { publishedPackages, readRepository, repositoryRoot } from '@smalti/repo-checks';
import { readApi } from './entries.ts';
import { findMissingComments } from './missing-comments.ts';
import { findUninstalledImports, renderPages } from './pages.ts';
import { writePages } from './stored-pages.ts';
import { publicEntryPoints } from './subjects.ts';

const api = await readApi(repositoryRoot, publicEntryPoints(publishedPackages(readRepository())));
const pages = renderPages(api);
writePages(repositoryRoot, pages);
for (const each of findUninstalledImports(pages)) console.log(each);
for (const each of findMissingComments(api)) console.log(`${each} has no doc comment`);
