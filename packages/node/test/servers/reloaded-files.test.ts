import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Logger, silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ReloadedFiles } from '../../src/servers/reloaded-files.ts';

let directory: string;
let file: string;
let files: ReloadedFiles;
let taken: string[];
let output: string[];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-live-'));
  file = join(directory, 'file');
  writeFileSync(file, 'first');
  taken = [];
  output = [];
  const note: Logger['warn'] = (message, fields) => {
    output.push(`${message} ${JSON.stringify(fields)}`);
  };
  files = new ReloadedFiles({ ...silentLogger, info: note, warn: note });
});

afterEach(() => {
  files.close();
  rmSync(directory, { recursive: true });
});

function take([bytes]: readonly Buffer[]): void {
  const text = String(bytes);
  if (text.startsWith('wrong')) throw new Error(`${text} is wrong`);
  taken.push(text);
}

describe('a file that changes', () => {
  it('is reloaded once, after it has been stable for a while', async () => {
    await files.add([{ flag: '--file', file }], take);
    await files.poll(false);
    writeFileSync(file, 'sec');
    await files.poll(false);
    writeFileSync(file, 'second');
    await files.poll(false);
    expect(taken).toEqual(['first']);
    await files.poll(false);
    await files.poll(false);
    expect(taken).toEqual(['first', 'second']);
    expect(output).toEqual([`reloaded the changed files {"files":["${file}"]}`]);
  });

  it('is reloaded immediately on request', async () => {
    await files.add([{ flag: '--file', file }], take);
    writeFileSync(file, 'second');
    await files.poll(true);
    expect(taken).toEqual(['first', 'second']);
  });

  it('may be replaced under the same name, or through a changed link', async () => {
    // Use the layout in which Kubernetes mounts secrets.
    for (const name of ['1', '2']) {
      mkdirSync(join(directory, name));
      writeFileSync(join(directory, name, 'file'), name);
    }
    symlinkSync('1', join(directory, '..data'));
    const link = join(directory, 'link');
    symlinkSync('..data/file', link);
    await files.add([{ flag: '--file', file: link }], take);
    symlinkSync('2', join(directory, '..new'));
    renameSync(join(directory, '..new'), join(directory, '..data'));
    await files.poll(true);
    writeFileSync(`${file}.new`, '3');
    renameSync(`${file}.new`, link);
    await files.poll(true);
    expect(taken).toEqual(['1', '2', '3']);
  });

  it('changes nothing while it is invalid or missing, which is logged once', async () => {
    await files.add([{ flag: '--file', file }], take);
    writeFileSync(file, 'wrong');
    for (let i = 0; i < 3; i++) await files.poll(true);
    rmSync(file);
    for (let i = 0; i < 3; i++) await files.poll(true);
    writeFileSync(file, 'third');
    await files.poll(true);
    expect(taken).toEqual(['first', 'third']);
    expect(output).toEqual([
      expect.stringMatching(/^the changed files are invalid; keeping the previous contents.*wrong is wrong/),
      expect.stringMatching(
        /^the changed files are invalid; keeping the previous contents.*cannot be read \(ENOENT\)/,
      ),
      expect.stringMatching(/^reloaded/),
    ]);
  });

  it('is refused at the start if it is invalid, missing or endless', async () => {
    const add = (): Promise<void> => files.add([{ flag: '--file', file }], take);
    writeFileSync(file, 'wrong');
    await expect(add()).rejects.toThrow('wrong is wrong');
    writeFileSync(file, Buffer.alloc(1024 * 1024 + 1));
    await expect(add()).rejects.toThrow(/--file ".*": is larger than 1 MiB/);
    rmSync(file);
    await expect(add()).rejects.toThrow(/--file ".*": cannot be read \(ENOENT\)/);
    expect(files.isEmpty).toBe(true);
  });
});
