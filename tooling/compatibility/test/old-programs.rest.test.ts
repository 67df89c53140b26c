import { spawnSync } from 'node:child_process';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TSC } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { unpackSources } from '../src/record-sources.ts';
import { hasClient, hasLibrary, RELEASES, type Release, scratchFolder } from '../src/released.ts';

/**
 * Returns a program that compiles only if today's state machine accepts every command and query of the
 * release. These types are derived from the table of operations, which `compare.ts` cannot evaluate.
 */
function operationsOf(release: Release): string {
  const module = hasClient(release) ? 'keyspace' : hasLibrary(release) ? 'collections' : 'node-cluster';
  const types = ['KvCommand', 'KvQuery', ...(hasLibrary(release) ? ['KvPlainCommand', 'KvStep'] : [])];
  return `
import type * as Today from '@smalti/collections';
import type * as Released from './exports/${module}.d.ts';

type Accepts<Now extends { readonly op: string }, Then extends Now> = Then['op'];
type Names = ${types.map((type) => `Accepts<Today.${type}, Released.${type}>`).join('\n  | ')};

// @ts-expect-error An unresolved type in the recorded declarations would be \`any\`, and would pass every check above.
export const UNKNOWN_OPERATION: Names = 'no such operation';
`;
}

it("the plugins, examples, commands and queries of every release compile against today's declarations", () => {
  using scratch = scratchFolder();
  const cwd = scratch.path;
  unpackSources(RELEASES, cwd);
  for (const release of RELEASES)
    writeFileSync(join(cwd, release.version, 'operations.ts'), operationsOf(release));
  const files = globSync(['0.*/sources/**/*.ts', '0.*/operations.ts'], { cwd });
  expect(files.length).toBeGreaterThan(50 * RELEASES.length);
  // Users compile against the built declarations, not against the sources.
  const compilerOptions = { customConditions: [] };
  const config = { extends: '@smalti/config/typescript/typecheck.json', compilerOptions, include: [], files };
  writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify(config));

  const { status, stdout, stderr } = spawnSync(process.execPath, [TSC, '--pretty', 'false'], {
    cwd,
    encoding: 'utf8',
  });
  // Each error is a breaking change. Its path starts with the release whose `sources.tar.gz` has the file.
  expect({ status, errors: stdout + stderr }).toEqual({ status: 0, errors: '' });
});
