/** Runs the checks that need no build, for `pnpm lint`. The test command runs all of them. */
import { checks } from './all.ts';
import { checkCommentWidth, readFormattedSources } from './comment-width.ts';
import { readAllDocuments } from './docs.ts';
import { checkLinks, targetsIn } from './links.ts';
import { format, readRepository, repositoryRoot } from './repository.ts';
import { ARCHITECTURE_PAGE, checkWalks } from './walks.ts';

const repository = readRepository();
const linkTargets = targetsIn(repositoryRoot);
const documents = readAllDocuments(repositoryRoot);
const violations = [
  ...Object.values(checks).flatMap((check) => check(repository)),
  ...readFormattedSources(repositoryRoot).flatMap(checkCommentWidth),
  ...documents.flatMap((document) => checkLinks(document, linkTargets)),
  ...documents
    .filter(({ path }) => path === ARCHITECTURE_PAGE)
    .flatMap((page) => checkWalks(page, repository)),
];
for (const violation of violations) console.error(format(violation));
if (violations.length > 0) {
  console.error(`\n${violations.length} violations of the repository rules (see CONTRIBUTING.md)`);
  process.exitCode = 1;
}
