/**
 * Copies the packages' versions to the places that `changeset version` does not update: source files and the
 * root package.json.
 *
 * Usage: node run.js release/copy-versions
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { correctVersions, readRepository } from '@smalti/repo-checks';
import { root } from '../turbo.ts';

const repository = readRepository();
for (const { path, text } of correctVersions(repository)) writeFileSync(join(root, path), text);

const version = repository.packages.find(({ folder }) => folder === 'packages/smalti')?.manifest.version;
writeFileSync(join(root, 'package.json'), `${JSON.stringify({ ...repository.root, version }, null, 2)}\n`);
