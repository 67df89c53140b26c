import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createRunner } from './support/commands.ts';
import { replay } from './support/script.ts';

const folder = import.meta.dirname;
const scripts = readdirSync(folder)
  .filter((name) => name.endsWith('.txt'))
  .sort();

describe('scenarios', () => {
  for (const name of scripts) {
    const path = join(folder, name);
    it(`${name} produces its expected trace`, async () => {
      // The script is its own snapshot. A failure shows the diff, and `scenarios:update` rewrites the file.
      await expect(replay(readFileSync(path, 'utf8'), createRunner())).toMatchFileSnapshot(path);
    });
  }
});
