import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type FileLock, lockFile } from '../src/disk/file-lock.ts';

let folder: string;
let file: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-file-lock-'));
  file = join(folder, 'lock');
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true, force: true });
});

function release(lock: FileLock): void {
  expect(lock.state).toBe('held');
  if (lock.state === 'held') lock.release();
}

/** Replaces SQLite, to imitate its behaviour on other systems. */
function withSqlite(Database: new (path: string) => Pick<DatabaseSync, 'exec' | 'close'>): void {
  vi.spyOn(process, 'getBuiltinModule').mockReturnValue({ DatabaseSync: Database });
}

it('has one holder, and uses a single empty file', () => {
  const lock = lockFile(file);
  expect(lockFile(file)).toEqual({ state: 'taken' });
  expect([readdirSync(folder), statSync(file).size]).toEqual([['lock'], 0]);
  release(lock);
  release(lockFile(file));
  expect([readdirSync(folder), statSync(file).size]).toEqual([['lock'], 0]);
});

it('stays held when it is not referenced', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  lockFile(file);
  collect();
  expect(lockFile(file)).toEqual({ state: 'taken' });
});

it('reports locks as unsupported if the file system claims that every file is locked', () => {
  withSqlite(
    class {
      exec(): void {
        throw Object.assign(new Error('database is locked'), { errcode: 5 });
      }
      close(): void {}
    },
  );
  expect(lockFile(file)).toMatchObject({ state: 'unsupported' });
  expect(readdirSync(folder)).toEqual(['lock']);
});

it('locks the new file if the old one is removed meanwhile', () => {
  let opened = 0;
  withSqlite(
    class extends DatabaseSync {
      constructor(path: string) {
        super(path);
        opened += 1;
        if (opened === 1) rmSync(path);
      }
    },
  );
  const lock = lockFile(file);
  expect(opened).toBe(2);
  expect(lockFile(file)).toEqual({ state: 'taken' });
  release(lock);
});

it('refuses a file that is not its own', () => {
  writeFileSync(file, 'something that is no database, and long enough to be told from one'.repeat(20));
  expect(() => lockFile(file)).toThrow(/should be empty: remove it/);
});
