import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ignoreInGit } from '../src/disk/git-ignore.ts';

let parent: string;
let folder: string;
let file: string;

beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'smalti-git-'));
  folder = join(parent, 'n1');
  file = join(folder, '.gitignore');
  mkdirSync(folder);
});

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(parent, { recursive: true });
});

it('adds no file below a folder that it has marked', async () => {
  await ignoreInGit(parent);
  await ignoreInGit(folder);
  expect(existsSync(file)).toBe(false);
});

it("adds the file below the user's own rules", async () => {
  writeFileSync(join(parent, '.gitignore'), 'node_modules\n');
  await ignoreInGit(folder);
  expect(readFileSync(file, 'utf8').split('\n')).toContain('*');
});

it('writes the file once a full disk has space again', async () => {
  vi.spyOn(fs, 'writeFile').mockImplementationOnce(async () => {
    writeFileSync(file, '');
    throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  });
  syncBuiltinESMExports();
  await ignoreInGit(folder);
  expect(existsSync(file)).toBe(false);
  await ignoreInGit(folder);
  expect(readFileSync(file, 'utf8').split('\n')).toContain('*');
});
