import { spawnSync } from 'node:child_process';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TSC } from '@smalti/repo-checks';
import { expect, it } from 'vitest';
import { unpackSources } from '../src/record-sources.ts';
import { LAST_RELEASE, scratchFolder } from '../src/released.ts';
import { deliberateChanges } from './deliberate-changes.ts';

/**
 * This program compiles only if today's state machine accepts every command and query of the
 * release. These types are derived from the table of operations, which `compare.ts` cannot evaluate.
 */
const OPERATIONS = `
import type * as Today from '@smalti/keyspace';
import type * as Released from './exports/keyspace.d.ts';

type Accepts<Now extends { readonly op: string }, Then extends Now> = Then['op'];
type Names = Accepts<Today.KvCommand, Released.KvCommand> | Accepts<Today.KvQuery, Released.KvQuery>;

// @ts-expect-error An unresolved type in the recorded declarations would be \`any\`, and would pass every check above.
export const UNKNOWN_OPERATION: Names = 'no such operation';
`;

it("the plugins, examples, commands and queries of the last release compile against today's declarations", () => {
  using scratch = scratchFolder();
  const cwd = scratch.path;
  unpackSources(LAST_RELEASE, cwd);
  writeFileSync(join(cwd, 'operations.ts'), OPERATIONS);
  const exclude = ['sources/examples/test/**', ...deliberateChanges('examples')];
  const files = globSync(['sources/**/*.ts', 'operations.ts'], { cwd, exclude });
  expect(files.length).toBeGreaterThan(100);
  // Users compile against the built declarations, not against the sources.
  const compilerOptions = { customConditions: [] };
  const config = { extends: '@smalti/config/typescript/typecheck.json', compilerOptions, include: [], files };
  writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify(config));

  const { status, stdout, stderr } = spawnSync(process.execPath, [TSC, '--pretty', 'false'], {
    cwd,
    encoding: 'utf8',
  });
  // Each error is a breaking change. The release's `sources.tar.gz` has the file, or its block in
  // `blocks.json`.
  expect({ status, errors: stdout + stderr }).toEqual({ status: 0, errors: '' });
});
