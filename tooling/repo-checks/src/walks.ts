/** Checks that the walks and diagrams of the architecture page use only names that the packages declare. */
import { parseCodeBlocks } from './docs.ts';
import { withoutCode } from './links.ts';
import { parse, type Reference } from './parse.ts';
import type { Repository, SourceFile, Violation } from './repository.ts';

export const ARCHITECTURE_PAGE = 'docs/internals/architecture.md';
const WALK_HEADING = '## The path of ';
const CODE_SPAN = /`([^`]+)`/g;
/** A word of a diagram counts as a name if it has a dot or a capital letter. */
const DIAGRAM_NAME = /(\w+(?:\.#?\w+)+|\w*[A-Z]\w*)/g;

export function checkWalks(page: SourceFile, { files, packages }: Repository): Violation[] {
  const { path } = page;
  const names = findNames(page);
  if (names.length === 0) return [{ path, message: `has no names under a heading "${WALK_HEADING}…"` }];
  const sources = files.filter((file) => /^packages\/[^/]+\/src\//.test(file.path));
  const exists = (name: string): boolean => {
    if (name.startsWith('@')) return packages.some(({ manifest }) => manifest.name === name);
    if (/\/|\.ts$/.test(name)) return sources.some((file) => `/${file.path}/`.includes(`/${name}/`));
    const parts = name.split('.');
    return sources.some(
      (file) => parts.every((part) => file.text.includes(part)) && parse(file).declarations.has(name),
    );
  };
  return names
    .filter(({ name }) => !exists(name))
    .map(({ name, line }) => ({
      path,
      line,
      message: `${name} was not found in the packages: name a function, a class, an interface, Class.member or a source path`,
    }));
}

function findNames({ path, text }: SourceFile): Reference[] {
  // The other sections become empty lines, which preserves line numbers.
  const walks = text
    .split(/^(?=## )/m)
    .map((section) => (section.startsWith(WALK_HEADING) ? section : section.replaceAll(/.+/g, '')))
    .join('');
  return [
    ...findMatches(withoutCode(walks), CODE_SPAN, 1),
    ...parseCodeBlocks({ path, text: walks }).flatMap(({ code, line }) =>
      findMatches(code, DIAGRAM_NAME, line),
    ),
  ];
}

function findMatches(text: string, pattern: RegExp, firstLine: number): Reference[] {
  return text
    .split('\n')
    .flatMap((line, i) =>
      [...line.matchAll(pattern)].map(([, name = '']) => ({ name, line: firstLine + i })),
    );
}
