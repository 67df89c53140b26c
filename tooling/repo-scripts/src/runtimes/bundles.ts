import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { root } from '../turbo.ts';

/**
 * Copies the all-in-one `smalti` package, which must have been built, and the test program `app.mjs` into a
 * project.
 */
export function installInto(project: string): void {
  for (const name of ['dist', 'package.json']) {
    cpSync(join(root, name), join(project, 'node_modules/smalti', name), { recursive: true });
  }
  cpSync(join(import.meta.dirname, '../../programs/app.js'), join(project, 'app.mjs'));
  for (const name of ['disk-calls.cjs', 'endless-handlers.cjs'])
    cpSync(join(import.meta.dirname, '../../programs', name), join(project, name));
}

/**
 * Bundles the project's `app.mjs` with esbuild's defaults into `outdir`, and returns the file.
 * @throws Error on any warning.
 */
export function bundleApp(project: string, format: 'esm' | 'cjs', outdir: string): string {
  const outfile = join(outdir, format === 'esm' ? 'app.mjs' : 'app.cjs');
  const { warnings } = buildSync({
    // Otherwise esbuild reads this repository's tsconfig.json.
    absWorkingDir: project,
    entryPoints: ['app.mjs'],
    bundle: true,
    platform: 'node',
    format,
    outfile,
  });
  if (warnings.length > 0) throw new Error(`esbuild warns: ${warnings.map(({ text }) => text).join('; ')}`);
  return outfile;
}
