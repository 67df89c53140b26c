/**
 * Reads the dashboard from its sources, for tests that run without a build. In a build, `embed-dashboard.js`
 * overwrites this module.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';

function readFiles(path: string, pattern: RegExp): [name: string, text: string][] {
  const folder = join(import.meta.dirname, path);
  const names = readdirSync(folder).filter((name) => pattern.test(name));
  return names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]);
}

function compile([name, text]: [string, string]): [string, string] {
  return [name.replace(/ts$/, 'js'), stripTypeScriptTypes(text).replaceAll(/('\.\/[^']+)\.ts'/g, "$1.js'")];
}

/** The text of each file of the dashboard, by name. */
export const FILES: ReadonlyMap<string, string> = new Map([
  ...readFiles('browser/static', /\.(html|css|svg)$/),
  ...readFiles('browser', /\.ts$/).map(compile),
  // This module replaces the browser folder's re-export of the same name.
  ...readFiles('../../../core-internal/src/text', /^format-bytes\.ts$/).map(compile),
]);
