import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exportedBy, fileOf } from './exports/packages.ts';
import { keptFile, type Release } from './released.ts';

/** Keeps what each package of the release exports, in a file each. */
export async function keepExports(release: Release, source: string): Promise<void> {
  const folder = keptFile(release, 'exports');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  for (const [module, text] of exportedBy(source)) writeFileSync(join(folder, fileOf(module)), text);
}
