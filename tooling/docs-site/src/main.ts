/** The `site` command, which builds the documentation site and the API reference of all packages in `.site`. */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { publishedPackages, readRepository, repositoryRoot } from '@smalti/repo-checks';
import { Application } from 'typedoc';
import { brokenLinks } from './broken-links.ts';
import { INDEX_PAGE, parseSections } from './sections.ts';
import { type LinkTargets, toSitePage } from './site-page.ts';

const siteDir = join(repositoryRoot, '.site');
/** The pages as rewritten for the site. */
const pagesDir = join(siteDir, 'pages');
const htmlDir = join(siteDir, 'html');
/** The root of `core` without its deprecated names, which TypeDoc would show as current ones. */
const coreTypesPath = join(siteDir, 'core.d.ts');

const packages = publishedPackages(readRepository()).filter(({ folder }) => folder.startsWith('packages/'));
/** The declaration file and the import specifier of each entry point. */
const entries = new Map(
  packages.flatMap(({ folder, manifest }) =>
    Object.entries(manifest.exports ?? {}).flatMap(([entry, target]) => {
      const { types } = target as { types?: string };
      if (types === undefined) return [];
      const name = manifest.name + entry.slice(1);
      return [[name === '@smalti/core' ? coreTypesPath : join(repositoryRoot, folder, types), name]];
    }),
  ),
);

const sections = parseSections(readFileSync(join(repositoryRoot, INDEX_PAGE), 'utf8'));
const documents = ['README.md', INDEX_PAGE, ...sections.flatMap(({ children }) => children)];
const pictures = globSync('docs/**/*.{svg,png}', { cwd: repositoryRoot });
const linkTargets: LinkTargets = {
  packageIn(folder) {
    const name = packages.find((each) => each.folder === folder)?.manifest.name;
    return [...entries.values()].find((entry) => `${entry}/`.startsWith(`${name}/`)) ?? null;
  },
  exists: (path) => documents.includes(path) || pictures.includes(path),
};

rmSync(siteDir, { recursive: true, force: true });
for (const path of documents) {
  mkdirSync(dirname(join(pagesDir, path)), { recursive: true });
  writeFileSync(
    join(pagesDir, path),
    toSitePage(path, readFileSync(join(repositoryRoot, path), 'utf8'), linkTargets),
  );
}
for (const { path, text, children } of sections)
  writeFileSync(join(pagesDir, path), toSitePage(path, text, linkTargets, children));
for (const path of pictures) cpSync(join(repositoryRoot, path), join(pagesDir, path));
const coreExports = readFileSync(join(repositoryRoot, 'packages/core/dist/index.d.ts'), 'utf8');
writeFileSync(
  coreTypesPath,
  coreExports.replace(/^export \*.*/m, '').replaceAll("'./", "'../packages/core/dist/"),
);
// Use separate compiler settings. With the packages' own settings, the reference generator would look for source files.
const tsconfig = {
  compilerOptions: { module: 'nodenext', skipLibCheck: true, types: [] },
  files: [...entries.keys()],
};
writeFileSync(join(siteDir, 'tsconfig.json'), JSON.stringify(tsconfig));

const typedoc = await Application.bootstrap({
  name: 'Smalti',
  readme: join(pagesDir, 'README.md'),
  projectDocuments: [INDEX_PAGE, ...sections.map(({ path }) => path)].map((path) => join(pagesDir, path)),
  entryPoints: [...entries.keys()],
  tsconfig: join(siteDir, 'tsconfig.json'),
  skipErrorChecking: true,
  disableSources: true,
  disableGit: true,
  excludePrivate: true,
  excludeInternal: true,
  githubPages: false,
  hideGenerator: true,
  searchInDocuments: true,
  suppressCommentWarningsInDeclarationFiles: true,
  validation: { invalidLink: false, invalidPath: true, notExported: false },
});
const typedocEntryPoints = typedoc.getEntryPoints() ?? [];
const project = typedoc.converter.convert(
  typedocEntryPoints.map((each) => ({
    ...each,
    displayName: entries.get(each.sourceFile.fileName) ?? each.displayName,
  })),
);
await typedoc.generateDocs(project, htmlDir);

const broken = brokenLinks(htmlDir);
for (const each of broken) console.error(each);
if (typedoc.logger.hasErrors() || broken.length > 0) process.exitCode = 1;
else console.log(`the site is in ${join(htmlDir, 'index.html')}`);
