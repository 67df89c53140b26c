import { existsSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';

/** The root of the repository. */
export const ROOT = join(import.meta.dirname, '../../..');

/** Reads a file by its path relative to the repository root. */
export function readSource(file: string): string {
  return readFileSync(join(ROOT, file), 'utf8');
}

/** From now on, loads the packages of these source URLs from their sources instead of from their build. */
export function loadFromSource(urls: readonly string[]): void {
  const packages = new Set(urls.map((url) => url.replace(/(\/packages\/[^/]+)\/src\/.*/, '$1')));
  registerHooks({
    resolve: (specifier, context, next) => {
      const resolved = next(specifier, context);
      const [, folder = '', path] = /^(.*\/packages\/[^/]+)\/dist\/(.*)$/.exec(resolved.url) ?? [];
      if (path === undefined || !packages.has(folder)) return resolved;
      const typed = `${folder}/src/${path.replace(/\.js$/, '.ts')}`;
      // Generated code has no TypeScript source.
      return { ...resolved, url: existsSync(new URL(typed)) ? typed : `${folder}/src/${path}`, format: null };
    },
  });
}
