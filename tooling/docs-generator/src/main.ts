/** This package's `generate` command, which fills the generated sections of the pages under docs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '@smalti/repo-checks';
import { regeneratePages } from './pages.ts';

for (const { path, text, filled } of regeneratePages()) {
  if (text !== filled) writeFileSync(join(repositoryRoot, path), filled);
}
