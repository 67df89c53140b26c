import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '@smalti/repo-checks';

/** The text of a file, by its path from the root. */
export function readSource(path: string): string {
  return readFileSync(join(repositoryRoot, path), 'utf8');
}
