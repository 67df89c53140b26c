import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { runPublint } from '../src/manifests.ts';
import { format } from '../src/repository.ts';
import { sampleRepoWithPackage } from './fixture.ts';

const FOLDER = 'packages/one';

/** Returns the findings for a package with these files. */
async function findViolations(...paths: readonly string[]): Promise<readonly string[]> {
  const one = sampleRepoWithPackage(FOLDER).packages.find(({ folder }) => folder === FOLDER);
  if (one === undefined) throw new Error('there is one');
  const root = mkdtempSync(join(tmpdir(), 'smalti-published-'));
  try {
    for (const path of ['package.json', 'src/index.ts', ...paths]) {
      const file = join(root, FOLDER, path);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, path === 'package.json' ? JSON.stringify(one.manifest) : 'export {};');
    }
    return (await runPublint(root, one)).map(format);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

it('finds nothing in a package that contains every file it names', async () => {
  expect(await findViolations('dist/index.js', 'dist/index.d.ts')).toEqual([]);
});

it('finds an entry point that is not published', async () => {
  expect(await findViolations('dist/index.js', 'lib/index.d.ts')).toEqual([
    expect.stringMatching(/^packages\/one\/package\.json: .*dist\/index\.d\.ts/),
  ]);
});
