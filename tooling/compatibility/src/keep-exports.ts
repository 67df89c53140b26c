import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exportedBy, fileOf } from './exports/packages.ts';
import { keptFile, type Release } from './released.ts';

/** Records the exports of each of the release's packages in a separate file. */
export async function keepExports(release: Release, source: string): Promise<void> {
  const folder = keptFile(release, 'exports');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  for (const [module, text] of exportedBy(source)) writeFileSync(join(folder, fileOf(module)), text);
}
