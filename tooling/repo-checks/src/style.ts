/** Checks the shape of files: their names, the tags in their comments, and what an index.ts may hold. */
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

/** Matches a block tag that follows other text on its line. */
const MID_LINE_TAG =
  /[^\s*] +(@(?:default|defaultValue|deprecated|example|internal|param|remarks|returns?|see|since|template|throws|type|typeParam|yields))(?![\w/-])/;

export function checkBlockTags({ files }: Repository): Violation[] {
  return files
    .filter(({ path, text }) => !isGenerated(path) && MID_LINE_TAG.test(text))
    .flatMap((file) =>
      parse(file).docComments.flatMap(({ text, line }) =>
        text.split('\n').flatMap((each, i) => {
          const [, tag] = MID_LINE_TAG.exec(each.replaceAll(/`[^`]*`/g, 'code')) ?? [];
          return tag === undefined
            ? []
            : { path: file.path, line: line + i, message: `${tag} must start its own line of the comment` };
        }),
      ),
    );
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
