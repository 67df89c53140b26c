import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { rollUp } from './roll-up.ts';

interface Manifest {
  readonly name: string;
  readonly private?: boolean;
  readonly exports?: Readonly<Record<string, string | { readonly types: string }>>;
}

/**
 * Returns the declarations of a built checkout's published packages, by import specifier. They include the
 * internal entry points, because public signatures take types from those.
 */
export function readBuiltDeclarations(root: string): Map<string, string> {
  const texts = new Map<string, string>();
  for (const path of globSync('{packages,apps}/*/package.json', { cwd: root }).sort()) {
    const manifest = JSON.parse(readFileSync(join(root, path), 'utf8')) as Manifest;
    if (manifest.private === true) continue;
    for (const [entry, target] of Object.entries(manifest.exports ?? {})) {
      if (typeof target === 'string') continue;
      texts.set(manifest.name + entry.slice(1), rollUp(join(root, path, '..', target.types)));
    }
  }
  return texts;
}

const SCOPE = '@smalti/';
const SUFFIX = '.d.ts';

/**
 * Returns the file name for a module's declarations, such as `core.steps.d.ts` for `@smalti/core/steps`.
 * Packages without a scope have `smalti` in their name, and a dot in a module's name becomes `_`.
 */
export function fileOf(module: string): string {
  return module.replace(SCOPE, '').replaceAll('.', '_').replaceAll('/', '.') + SUFFIX;
}

/** Reads the declarations recorded in a folder, by import specifier. */
export function readRecorded(folder: string): Map<string, string> {
  return new Map(
    globSync(`*${SUFFIX}`, { cwd: folder })
      .sort()
      .map((file) => [
        (file.includes('smalti') ? '' : SCOPE) +
          basename(file, SUFFIX).replaceAll('.', '/').replaceAll('_', '.'),
        readFileSync(join(folder, file), 'utf8'),
      ]),
  );
}
