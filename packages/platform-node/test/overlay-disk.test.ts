import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Disk, DiskCallback, DiskFile } from '@smalti/core';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openDisk } from '../src/index.ts';

let dir: string;
let disk: Disk;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-untouched-'));
  writeFileSync(join(dir, 'a'), 'the first file');
  writeFileSync(join(dir, 'b'), 'another one');
  disk = await openDisk(dir, { readOnly: true });
});

afterEach(() => {
  expect(readdirSync(dir).sort()).toEqual(['a', 'b']);
  expect(readFileSync(join(dir, 'a'), 'latin1')).toBe('the first file');
  expect(readFileSync(join(dir, 'b'), 'latin1')).toBe('another one');
  rmSync(dir, { recursive: true });
});

function awaitCallback<T = void>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => submit((error, value) => (error ? reject(error) : resolve(value))));
}

const open = (path: string, mode: 'existing' | 'create' = 'existing'): Promise<DiskFile> =>
  awaitCallback((done) => disk.open(path, mode, done));

async function read(path: string): Promise<string> {
  const file = await open(path);
  const size = await awaitCallback<number>((done) => file.size(done));
  const bytes = await awaitCallback<Uint8Array>((done) => file.readAt(0, size + 10, done));
  expect([file.readNow?.(0, size + 10), file.readNow?.(3, 4)]).toEqual([bytes, bytes.slice(3, 7)]);
  await awaitCallback((done) => file.close(done));
  return Buffer.from(bytes).toString('latin1');
}

describe('a read-only directory', () => {
  it('shows in-memory changes to its user', async () => {
    const file = await open('a');
    await awaitCallback((done) => file.writeAt(4, Buffer.from('FIRST'), done));
    await awaitCallback((done) => file.close(done));
    expect(await read('a')).toBe('the FIRST file');

    const made = await open('c', 'create');
    await awaitCallback((done) => made.writeAndSync(2, Buffer.from('x'), done));
    await awaitCallback((done) => made.close(done));
    expect(await read('c')).toBe('\0\0x');

    await awaitCallback((done) => disk.rename('a', 'b', done));
    expect(await read('b')).toBe('the FIRST file');
    expect(await awaitCallback<readonly string[]>((done) => disk.list('', done))).toEqual(['b', 'c']);
    await awaitCallback((done) => disk.unlink('b', done));
    expect(await awaitCallback<readonly string[]>((done) => disk.list('', done))).toEqual(['c']);
    const again = await open('a', 'create');
    expect(await awaitCallback<number>((done) => again.size(done))).toBe(0);
  });

  it('fails with the same errors as a real disk', async () => {
    await expect(open('c')).rejects.toMatchObject({ code: 'missing' });
    await expect(open('a', 'create')).rejects.toMatchObject({ code: 'exists' });
    await expect(awaitCallback((done) => disk.unlink('c', done))).rejects.toMatchObject({ code: 'missing' });
    await awaitCallback((done) => disk.unlink('a', done));
    await expect(open('a')).rejects.toMatchObject({ code: 'missing' });
  });

  it('matches a real file after any sequence of operations', async () => {
    const change = fc.record({
      what: fc.constantFrom('write', 'truncate', 'allocate'),
      at: fc.nat(30),
      text: fc.string({ minLength: 1, maxLength: 9, unit: 'grapheme-ascii' }),
    });
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 12 }), async (changes) => {
        disk = await openDisk(dir, { readOnly: true });
        const file = await open('a');
        let expected = 'the first file';
        for (const { what, at, text } of changes) {
          const filled = expected.padEnd(at, '\0');
          if (what === 'write') {
            await awaitCallback((done) => file.writeAt(at, Buffer.from(text), done));
            expected = filled.slice(0, at) + text + filled.slice(at + text.length);
          } else if (what === 'truncate') {
            await awaitCallback((done) => file.truncate(at, done));
            expected = filled.slice(0, at);
          } else {
            await awaitCallback((done) => file.allocate(at, done));
            expected = filled;
          }
        }
        await awaitCallback((done) => file.close(done));
        expect(await read('a')).toBe(expected);
      }),
      { numRuns: 100 },
    );
  });
});
