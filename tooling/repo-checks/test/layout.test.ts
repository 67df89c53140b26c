import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { checkFolderCycles, checkFrozenFolders, checkLayers } from '../src/layout.ts';
import { format, type Repository } from '../src/repository.ts';

const README = `# @smalti/cli

| command | \`help/\` |
| --- | --- |

## Source layout

Each folder imports only those below it.

| folder | contents |
| --- | --- |
| \`program/\` | the table of commands; see also \`flags/\` |
| \`start/\`, \`backup/\` | commands |
| \`flags/\` | parsing |
`;

function findViolations(changed: Record<string, string>, readme = README): string[] {
  const files = {
    'index.ts': `export { run } from './program/run.ts';`,
    'program/run.ts': `import '../start/start.ts'; import '../flags/parse.ts';`,
    'start/start.ts': `import './nodes/spawn.ts';`,
    'start/nodes/spawn.ts': `import '../../flags/parse.ts';`,
    'backup/backup.ts': '',
    'flags/parse.ts': '',
    ...changed,
  };
  const repository: Repository = {
    root: { name: 'root' },
    catalogs: new Map(),
    packages: [{ folder: 'packages/cli', manifest: { name: '@smalti/cli' }, readme }],
    files: Object.entries(files).map(([path, text]) => ({ path: `packages/cli/src/${path}`, text })),
  };
  return [checkLayers, checkFolderCycles].flatMap((check) => check(repository)).map(format);
}

it('accepts imports that point downwards, with either line ending', () => {
  expect(findViolations({})).toEqual([]);
  expect(findViolations({}, README.replaceAll('\n', '\r\n'))).toEqual([]);
});

it.each([
  ['a higher row', 'flags/parse.ts', '../backup/backup.ts'],
  ['the same row', 'backup/backup.ts', '../start/start.ts'],
  ['an entry point', 'backup/backup.ts', '../index.ts'],
])('refuses the import of a type from %s', (_, path, target) => {
  expect(findViolations({ [path]: `import type { T } from '${target}';` })).toEqual([
    expect.stringMatching(`^packages/cli/src/${path}:1: .* may import only the folders below it`),
  ]);
});

it('refuses a cycle between a folder and its subfolder', () => {
  const cyclic = { 'start/types.ts': '', 'start/nodes/spawn.ts': `import type { T } from '../types.ts';` };
  expect(findViolations(cyclic)).toEqual([
    expect.stringContaining('cycle: src/start -> src/start/nodes -> src/start'),
  ]);
});

it('demands that the table names exactly the folders', () => {
  expect(findViolations({}, README.replace('`backup/`', '`restore/`'))).toEqual([
    expect.stringContaining('lacks the folder backup/'),
    expect.stringContaining('names restore/, which does not exist'),
  ]);
});

it.each([
  ['histories/reader.ts', '../legacy/a.ts', null],
  ['histories/writer.ts', '../legacy/a.ts', 'is frozen'],
  ['ancestry/lines.ts', '../legacy/a.ts', 'is frozen'],
  ['ancestry/lines.ts', '../histories/reader.ts', 'only the folders below it'],
  ['ancestry/lines.ts', '../index.ts', 'only the folders below it'],
])('keeps the frozen folder of backup apart: %s imports %s', (path, target, message) => {
  const folder = 'packages/backup';
  const readme = readFileSync(new URL(`../../../${folder}/README.md`, import.meta.url), 'utf8');
  const folders = ['file', 'histories', 'ancestry', 'legacy', 'upload', 'download', 'archive', 'checkpoint'];
  const repository: Repository = {
    root: { name: 'root' },
    catalogs: new Map(),
    packages: [{ folder, manifest: { name: '@smalti/backup' }, readme }],
    files: [
      ...folders.map((name) => ({ path: `${folder}/src/${name}/a.ts`, text: '' })),
      { path: `${folder}/src/${path}`, text: `import type { T } from '${target}';` },
    ],
  };
  const [first = null] = [checkFrozenFolders, checkLayers].flatMap((check) => check(repository)).map(format);
  expect(first).toEqual(message && expect.stringContaining(message));
});
