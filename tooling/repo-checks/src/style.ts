/** Checks the shape of files: their names, and what an index.ts may hold. */
import { parse } from './parse.ts';
import { isGenerated, type Repository, type Violation } from './repository.ts';
import { style } from './rules.ts';

const sources = (repository: Repository) =>
  repository.files.filter(({ path }) => path.includes('/src/') && !isGenerated(path));

export function checkFileNames(repository: Repository): Violation[] {
  return sources(repository)
    .filter(({ path }) => {
      const inSource = path.slice(path.indexOf('/src/') + '/src/'.length);
      return !inSource.split('/').every((part) => style.name.test(part.replace(/(\.d)?\.(ts|js)$/, '')));
    })
    .map(({ path }) => ({ path, message: 'is not named in kebab-case' }));
}

export function checkIndexFiles(repository: Repository): Violation[] {
  return sources(repository)
    .filter(({ path }) => path.endsWith('/index.ts') && !path.startsWith('tooling/'))
    .flatMap((file) =>
      parse(file)
        .notReExports.filter((line) => file.text.split('\n')[line - 1] !== style.starExports.get(file.path))
        .map((line) => ({ path: file.path, line, message: 'an index.ts only re-exports, by name' })),
    );
}
