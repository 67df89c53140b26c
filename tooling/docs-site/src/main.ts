/** The `site` command, which builds the documentation site from the pages under docs, in `.site`. */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '@smalti/repo-checks';
import { Application } from 'typedoc';
import { API_FOLDER, API_INDEX, findSubject } from './api/subjects.ts';
import { brokenLinks } from './broken-links.ts';
import { API_SECTIONS, INDEX_PAGE, parseSections } from './sections.ts';
import { type LinkTargets, toSitePage } from './site-page.ts';

const siteDir = join(repositoryRoot, '.site');
/** The pages as rewritten for the site. */
const pagesDir = join(siteDir, 'pages');
const htmlDir = join(siteDir, 'html');

const sections = parseSections(readFileSync(join(repositoryRoot, INDEX_PAGE), 'utf8'));
const allSections = [...sections, ...API_SECTIONS];
const documents = ['README.md', INDEX_PAGE, ...allSections.flatMap(({ children }) => children)];
const pictures = globSync('docs/**/*.{svg,png}', { cwd: repositoryRoot });
const linkTargets: LinkTargets = {
  apiPageOf(folder) {
    const subject = /^packages\/[^/]+$/.test(folder) ? findSubject(folder) : undefined;
    return subject === undefined ? null : `${API_FOLDER}/${subject.file}`;
  },
  exists: (path) => documents.includes(path) || pictures.includes(path),
};

rmSync(siteDir, { recursive: true, force: true });
for (const path of documents) {
  mkdirSync(dirname(join(pagesDir, path)), { recursive: true });
  writeFileSync(
    join(pagesDir, path),
    toSitePage(
      path,
      readFileSync(join(repositoryRoot, path), 'utf8'),
      linkTargets,
      path === API_INDEX ? API_SECTIONS.map((each) => each.path) : [],
    ),
  );
}
for (const { path, text, children } of allSections)
  writeFileSync(join(pagesDir, path), toSitePage(path, text, linkTargets, children));
for (const path of pictures) cpSync(join(repositoryRoot, path), join(pagesDir, path));

const typedoc = await Application.bootstrap(
  {
    name: 'Smalti',
    readme: join(pagesDir, 'README.md'),
    projectDocuments: [INDEX_PAGE, ...sections.map(({ path }) => path)].map((path) => join(pagesDir, path)),
    disableSources: true,
    disableGit: true,
    githubPages: false,
    hideGenerator: true,
    searchInDocuments: true,
    validation: { invalidLink: false, invalidPath: true, notExported: false },
  },
  [],
);
await typedoc.generateDocs(typedoc.converter.convert([]), htmlDir);

const broken = brokenLinks(htmlDir);
for (const each of broken) console.error(each);
if (typedoc.logger.hasErrors() || broken.length > 0) process.exitCode = 1;
else console.log(`the site is in ${join(htmlDir, 'index.html')}`);
