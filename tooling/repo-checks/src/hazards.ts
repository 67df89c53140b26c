/** Checks that docs/internals/hazards.md and the names of the tests agree. */
import type { SourceFile, Violation } from './repository.ts';

/** A hazard listed in docs/internals/hazards.md, and the line number of its table row. */
export interface NamedHazard {
  readonly id: string;
  readonly line: number;
}

/** A table row starts with the identifiers of its hazards: `| H38, H45 | …`. */
const HAZARD_ROW = /^\| (H\d+(?:, H\d+)*) \|/;
/** Matches the title of a test or suite up to its colon: `H23 and H32: …`. */
const TEST_TITLE = /\b(?:it|test|describe)(?:\.each\([^\n]*\))?\(\s*(['"`])((?:H\d+)[^'"`:\n]*):/g;

export function parseHazards(document: string): NamedHazard[] {
  return document
    .split('\n')
    .flatMap((text, i) => (HAZARD_ROW.exec(text)?.[1] ?? '').split(', ').map((id) => ({ id, line: i + 1 })))
    .filter(({ id }) => id !== '');
}

/** Maps each hazard identifier to the files that have it in a test title. */
export function testFilesByHazard(files: readonly SourceFile[]): Map<string, Set<string>> {
  const names = new Map<string, Set<string>>();
  for (const { path, text } of files) {
    if (!path.endsWith('.test.ts')) continue;
    for (const [, , head = ''] of text.matchAll(TEST_TITLE)) {
      for (const [id] of head.matchAll(/H\d+/g)) names.set(id, (names.get(id) ?? new Set()).add(path));
    }
  }
  return names;
}

export function checkHazards(document: SourceFile, files: readonly SourceFile[]): Violation[] {
  const hazards = parseHazards(document.text);
  const names = testFilesByHazard(files);
  const { path } = document;
  const untested = hazards
    .filter(({ id }) => !names.has(id))
    .map(({ id, line }) => ({ path, line, message: `no test is named after ${id}` }));
  const unmentioned = [...names]
    .filter(([id]) => !hazards.some((each) => each.id === id))
    .map(([id, tests]) => ({ path, message: `${id} has no row, but has tests in ${[...tests].join(', ')}` }));
  return [...untested, ...unmentioned];
}
