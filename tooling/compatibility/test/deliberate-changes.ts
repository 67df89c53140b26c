import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the intentional breaking changes. The file that lists them also gives the reasons. */
export function deliberateChanges(of: 'exports' | 'surface' | 'results' | 'examples'): string[] {
  const file = join(import.meta.dirname, '..', 'deliberate-changes.json');
  return Object.keys(JSON.parse(readFileSync(file, 'utf8'))[of]).sort();
}
