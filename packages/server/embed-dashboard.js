/**
 * Writes the dashboard's files into one module, so that a bundle that includes the server can also serve the
 * dashboard.
 *
 * Usage: node embed-dashboard.js <compiled dashboard folder>
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const compiled = process.argv[2];
const staticFolder = fileURLToPath(new URL('src/dashboard/browser/static', import.meta.url));

function read(folder, pattern) {
  const names = readdirSync(folder).filter((name) => pattern.test(name));
  return names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]);
}

const files = [
  ...read(staticFolder, /\.(html|css|svg)$/),
  ...read(join(compiled, 'browser'), /\.js$/),
  // This module replaces the browser folder's re-export of the same name.
  ...read(join(compiled, '../../../core-internal/dist/text'), /^format-bytes\.js$/),
];
writeFileSync(
  join(compiled, 'embedded-files.js'),
  `export const FILES = new Map(${JSON.stringify(files)});\n`,
);
