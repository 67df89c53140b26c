import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { API_SECTIONS, INDEX_PAGE, parseSections } from '../src/sections.ts';

it('the index lists every page once, so the navigation has them all', () => {
  const sections = parseSections(readFileSync(join(repositoryRoot, INDEX_PAGE), 'utf8'));
  const listed = [
    INDEX_PAGE,
    ...sections.flatMap(({ children }) => children),
    ...API_SECTIONS.flatMap(({ children }) => children),
  ];
  expect(listed.sort()).toEqual(globSync('docs/**/*.md', { cwd: repositoryRoot }).sort());
});
