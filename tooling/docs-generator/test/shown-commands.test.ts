import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readDocuments, repositoryRoot } from '@smalti/repo-checks';
import { commandDescriptions } from '@smalti/server/internal/reference';
import { expect, it } from 'vitest';
import { wrongCommands } from '../src/shown-commands.ts';

const known = commandDescriptions();

it('documents show only commands and flags that exist', () => {
  const wrong = readDocuments(repositoryRoot).flatMap(({ path, text }) =>
    wrongCommands(text, known).map((each) => `${path}: ${each}`),
  );
  expect(wrong).toEqual([]);
  expect(readFileSync(join(repositoryRoot, 'docs/start/manual.md'), 'utf8')).toContain(
    '\nnpx smalti start\n',
  );
});

it('unknown commands and flags are found, also in continued lines', () => {
  const text =
    '```sh\nnpx smalti node --id n1 \\\n    --planted x   # why\nsmalti dance\nredis-cli --any\n```\n';
  expect(wrongCommands(text, known)).toEqual([
    'npx smalti node --id n1 --planted x: node has no --planted',
    'smalti dance: command dance not found',
  ]);
});
