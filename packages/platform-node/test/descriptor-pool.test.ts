import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DiskCallback } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DescriptorPool } from '../src/disk/descriptor-pool.ts';
import { NodeFile } from '../src/disk/node-file.ts';
import { ThreadClaim } from '../src/threads/thread-claim.ts';

vi.mock('node:fs', { spy: true });

const LIMIT = 4;
const TOO_MANY = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
let folder: string;
let pool: DescriptorPool;
/** Each file holds its own number. The first has lost its descriptor. */
let files: NodeFile[];
let first: NodeFile;

function call<T = void>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => submit((error, value) => (error ? reject(error) : resolve(value))));
}

const readAt = async (file: NodeFile) => (await call<Uint8Array>((done) => file.readAt(0, 1, done)))[0];
const readNow = async (file: NodeFile) => file.readNow(0, 1)[0];

function createFile(): NodeFile {
  const location = join(folder, String(files.length));
  fs.writeFileSync(location, Uint8Array.of(files.length));
  const file = new NodeFile(
    String(files.length),
    location,
    fs.openSync(location, 'r+'),
    'pool',
    pool,
    new ThreadClaim(folder, false),
  );
  files.push(file);
  return file;
}

function expectDescriptors(count: number): void {
  if (process.platform !== 'linux') return;
  const links = fs.readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`);
  const own = links.filter((link) => fs.existsSync(link) && fs.readlinkSync(link).startsWith(folder));
  expect(own).toHaveLength(count);
}

beforeEach(() => {
  folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'smalti-pool-')));
  pool = new DescriptorPool(LIMIT);
  files = [];
  while (files.length < 3 * LIMIT) createFile().park();
  first = files[0] as NodeFile;
});

afterEach(async () => {
  for (const file of files) await call((done) => file.close(done));
  expectDescriptors(0);
  fs.rmSync(folder, { recursive: true });
});

it('gives each read its own file while synchronous reads overtake the others', async () => {
  const numbers = [...files.keys()];
  const reads = [...files, ...files.toReversed()].map(async (file) => {
    expect(await readAt(file)).toBe(Number(file.path));
    expect(await Promise.all(files.map(readNow))).toEqual(numbers);
  });
  expect(await readNow(first)).toBe(0);
  await Promise.all(reads);
  expectDescriptors(LIMIT);
});

it('keeps the descriptor of a file that is read often', async () => {
  vi.mocked(fs.openSync).mockClear();
  for (const file of files) await Promise.all([first, file].map(readNow));
  expect(fs.openSync).toHaveBeenCalledTimes(files.length);
});

it('parks a written file during a read, and then refuses writes', async () => {
  const file = createFile();
  for (let i = 0; i < 8; i++) await call((done) => file.writeAndSync(0, Uint8Array.of(99), done));
  const read = readAt(file);
  file.park();
  expect(await read).toBe(99);
  await vi.waitFor(() => expectDescriptors(LIMIT), 10_000);
  expect(() => file.truncate(0, () => {})).toThrow('only read or closed');
});

it('finishes a waiting read before it closes the file', async () => {
  const reads = files.map(readAt);
  await call((done) => files.pop()?.close(done));
  expect(await Promise.all(reads)).toEqual([...reads.keys()]);
});

describe.each([
  ['readAt', readAt],
  ['readNow', readNow],
])('%s of a file without a descriptor', (_, read) => {
  it('takes the place of another one if the process has too many', async () => {
    vi.mocked(fs.openSync).mockImplementationOnce(() => {
      throw TOO_MANY;
    });
    expect(await read(first)).toBe(0);
    expectDescriptors(LIMIT - 1);
  });

  it('closes another one first, and leaves no turn in which a socket could take its number', async () => {
    const [close, open] = [vi.mocked(fs.closeSync).mockClear(), vi.mocked(fs.openSync).mockClear()];
    const result = read(first);
    expect(open).toHaveBeenCalledOnce();
    expect(close).toHaveBeenCalledBefore(open);
    expect(await result).toBe(0);
    expectDescriptors(LIMIT);
  });

  it('reports a deleted file as missing', async () => {
    fs.unlinkSync(join(folder, first.path));
    for (let i = 0; i < LIMIT; i++) await expect(read(first)).rejects.toMatchObject({ code: 'missing' });
  });

  // Windows cannot move a directory that has open files.
  it.skipIf(process.platform === 'win32')('reports an I/O error while the directory is gone', async () => {
    fs.renameSync(folder, `${folder}-moved`);
    await expect(read(first)).rejects.toMatchObject({ code: 'io' });
    fs.renameSync(`${folder}-moved`, folder);
    expect(await read(first)).toBe(0);
  });
});
