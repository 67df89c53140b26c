/** The `site` command, which builds the documentation site and the API reference of all packages in `.site`. */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { publishedPackages, readRepository, repositoryRoot } from '@smalti/repo-checks';
import { Application } from 'typedoc';
import { brokenLinks } from './broken-links.ts';
import { INDEX, parseSections } from './sections.ts';
import { type LinkTargets, sitePage } from './site-page.ts';

const site = join(repositoryRoot, '.site');
/** The pages as rewritten for the site. */
const pages = join(site, 'pages');
const out = join(site, 'html');
/** The root of `core` without its deprecated names, which TypeDoc would show as current ones. */
const coreRoot = join(site, 'core.d.ts');

const packages = publishedPackages(readRepository()).filter(({ folder }) => folder.startsWith('packages/'));
/** The declaration file and the import specifier of each entry point. */
const entries = new Map(
  packages.flatMap(({ folder, manifest }) =>
    Object.entries(manifest.exports ?? {}).flatMap(([entry, target]) => {
      const { types } = target as { types?: string };
      if (types === undefined) return [];
      const name = manifest.name + entry.slice(1);
      return [[name === '@smalti/core' ? coreRoot : join(repositoryRoot, folder, types), name]];
    }),
  ),
);

const sections = parseSections(readFileSync(join(repositoryRoot, INDEX), 'utf8'));
const documents = ['README.md', INDEX, ...sections.flatMap(({ children }) => children)];
const pictures = globSync('docs/**/*.{svg,png}', { cwd: repositoryRoot });
const places: LinkTargets = {
  packageIn(folder) {
    const name = packages.find((each) => each.folder === folder)?.manifest.name;
    return [...entries.values()].find((entry) => `${entry}/`.startsWith(`${name}/`)) ?? null;
  },
  exists: (path) => documents.includes(path) || pictures.includes(path),
};

rmSync(site, { recursive: true, force: true });
for (const path of documents) {
  mkdirSync(dirname(join(pages, path)), { recursive: true });
  writeFileSync(join(pages, path), sitePage(path, readFileSync(join(repositoryRoot, path), 'utf8'), places));
}
for (const { path, text, children } of sections)
  writeFileSync(join(pages, path), sitePage(path, text, places, children));
for (const path of pictures) cpSync(join(repositoryRoot, path), join(pages, path));
const coreExports = readFileSync(join(repositoryRoot, 'packages/core/dist/index.d.ts'), 'utf8');
writeFileSync(
  coreRoot,
  coreExports.replace(/^export \*.*/m, '').replaceAll("'./", "'../packages/core/dist/"),
);
// Use separate compiler settings. With the packages' own settings, the reference generator would look for source files.
const settings = {
  compilerOptions: { module: 'nodenext', skipLibCheck: true, types: [] },
  files: [...entries.keys()],
};
writeFileSync(join(site, 'tsconfig.json'), JSON.stringify(settings));

const app = await Application.bootstrap({
  name: 'Smalti',
  readme: join(pages, 'README.md'),
  projectDocuments: [INDEX, ...sections.map(({ path }) => path)].map((path) => join(pages, path)),
  entryPoints: [...entries.keys()],
  tsconfig: join(site, 'tsconfig.json'),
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
const found = app.getEntryPoints() ?? [];
const project = app.converter.convert(
  found.map((each) => ({ ...each, displayName: entries.get(each.sourceFile.fileName) ?? each.displayName })),
);
await app.generateDocs(project, out);

const broken = brokenLinks(out);
for (const each of broken) console.error(each);
if (app.logger.hasErrors() || broken.length > 0) process.exitCode = 1;
else console.log(`the site is in ${join(out, 'index.html')}`);
