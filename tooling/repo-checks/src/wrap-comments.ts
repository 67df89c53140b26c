/** Wraps the comments of all sources, for `pnpm format`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readFormattedSources, wrapComments } from './comment-width.ts';
import { repositoryRoot } from './repository.ts';

for (const file of readFormattedSources(repositoryRoot)) {
  const wrapped = wrapComments(file);
  if (wrapped !== file.text) writeFileSync(join(repositoryRoot, file.path), wrapped);
}
