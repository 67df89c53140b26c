import { globSync } from 'node:fs';
import { repositoryRoot } from '@smalti/repo-checks';
import { fillPage } from './fill-page.ts';
import { SECTION_GENERATORS } from './generated.ts';
import { readSource } from './read-source.ts';

/** A page under docs, with its current text and its regenerated text. */
export interface Page {
  readonly path: string;
  readonly text: string;
  readonly filled: string;
}

export function regeneratePages(): readonly Page[] {
  return globSync('docs/**/*.md', { cwd: repositoryRoot })
    .sort()
    .map((path) => {
      const text = readSource(path);
      return { path, text, filled: fillPage(text, SECTION_GENERATORS) };
    });
}
