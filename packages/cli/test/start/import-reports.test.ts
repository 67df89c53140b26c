import {
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { filesOfFailedImport, filesOfImport, stampOf } from '../../src/local-cluster/import-reports.ts';

const root = mkdtempSync(join(tmpdir(), 'smalti-imports-'));
const at = (path: string): string => join(root, path);
const url = (path: string): string => pathToFileURL(at(path)).href;
const importer = url('config.ts');
writeFileSync(at('package.json'), '{}');
afterAll(() => rmSync(root, { recursive: true }));

it('watches a file, the link that leads to it, and the manifests that can decide its format', () => {
  expect(filesOfImport('./link.ts', importer, `${url('src/a.ts')}?query`)).toEqual(
    ['src/a.ts', 'link.ts', 'src/package.json', 'package.json'].map(at),
  );
});

it('watches a linked package, but no installed or built-in one', () => {
  expect(filesOfImport('shared', importer, url('shared/index.js'))).toContain(at('shared/index.js'));
  expect(filesOfImport('zod', importer, url('node_modules/zod/index.js'))).toEqual([]);
  expect(filesOfImport('node:fs', importer, 'node:fs')).toEqual([]);
  expect(filesOfFailedImport('optional', url('node_modules/ws/index.js'))).toEqual([]);
});

it.each([
  ['./new/a.ts', undefined, 'new/a.ts'],
  ['./a', undefined, 'a.js'],
  ['./a', undefined, 'a/index.js'],
  ['shared', url('shared/dist/index.js'), 'shared/dist/index.js'],
  ['@scope/name/path', undefined, 'node_modules/@scope/name/package.json'],
  ['#alias', undefined, 'package.json'],
])('waits for what can repair the import of %s', (specifier, wanted, file) => {
  const files = [
    ...filesOfImport('./config.ts', importer, importer),
    ...filesOfFailedImport(specifier, importer, wanted),
  ];
  expect(files).toContain(at(file));
});

it('changes the stamp when a file is created, or replaced by one of the same size and time', () => {
  const stamps = [stampOf(at('saved'))];
  for (const text of ['a', 'b']) {
    writeFileSync(at('saved.tmp'), text);
    utimesSync(at('saved.tmp'), 1, 1);
    renameSync(at('saved.tmp'), at('saved'));
    stamps.push(stampOf(at('saved')));
  }
  expect(new Set(stamps).size).toBe(3);
});

it('keeps the stamp of a file that is written again with the same content', () => {
  writeFileSync(at('generated'), 'a');
  utimesSync(at('generated'), 1, 1);
  const before = stampOf(at('generated'));
  writeFileSync(at('generated'), 'a');
  expect(stampOf(at('generated'))).toBe(before);
});

it('changes the stamp when a link leads to the same content in another folder', () => {
  const stamps = ['v1', 'v2'].map((folder) => {
    mkdirSync(at(folder));
    writeFileSync(at(`${folder}/index.js`), "import './other.js';");
    symlinkSync(at(folder), at('current'), 'junction');
    const stamp = stampOf(at('current/index.js'));
    unlinkSync(at('current'));
    return stamp;
  });
  expect(new Set(stamps).size).toBe(2);
});

it('keeps the stamp of a directory that gets a file', () => {
  mkdirSync(at('folder'));
  const before = stampOf(at('folder'));
  writeFileSync(at('folder/notes'), '');
  expect(stampOf(at('folder'))).toBe(before);
});
