import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type Entry, ORIGIN, toIncarnation, toPeerId } from '@smalti/core';
import { storageErrorOf } from '@smalti/core/storage';
import { nodeHasher, nodePlatform } from '@smalti/platform-node';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openSqlite } from '../src/index.ts';
import { SqliteMedium } from '../src/sqlite-medium.ts';
import { commands, GROUP, NODE } from './writing.ts';

const ENTRIES = 8;

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-sqlite-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/**
 * Writes entries one at a time, and leaves two databases: `closed.db`, and `killed.db` as a killed process
 * would leave it, with most data in the write-ahead log. Returns the contents of that log after each write.
 */
async function writeAll(): Promise<readonly Uint8Array[]> {
  const file = join(folder, 'closed.db');
  const medium = new SqliteMedium(file, NODE);
  await medium.load();
  const identity = { node: NODE, incarnation: toIncarnation('ef'.repeat(16)) };
  await medium.commit([
    { kind: 'identity', identity },
    { kind: 'base', group: GROUP, base: ORIGIN, configuration: null },
  ]);
  const wals = [readFileSync(`${file}-wal`)];
  for (const entry of commands(1, ENTRIES, 3000)) {
    await medium.commit([{ kind: 'append', group: GROUP, entries: [entry] }]);
    wals.push(readFileSync(`${file}-wal`));
  }
  for (const suffix of ['', '-wal']) copyFileSync(file + suffix, join(folder, `killed.db${suffix}`));
  await medium.close();
  return wals;
}

/** Opens a database and reads all its entries. */
async function read(file: string): Promise<readonly Entry[]> {
  const medium = new SqliteMedium(file, NODE);
  try {
    const last = (await medium.load())?.logs[0]?.last.index ?? ORIGIN.index;
    return await medium.read(GROUP, ORIGIN.index, last);
  } catch (error) {
    throw storageErrorOf(error, file);
  } finally {
    await medium.close();
  }
}

function readWith(wal: Uint8Array): Promise<readonly Entry[]> {
  const file = join(folder, 'again.db');
  copyFileSync(join(folder, 'killed.db'), file);
  writeFileSync(`${file}-wal`, wal);
  return read(file);
}

function show(entries: readonly Entry[]): string {
  return entries.map(({ index, frame }) => `${index}#${nodeHasher.crc32(frame)}`).join(' ');
}

function flip(bytes: Uint8Array, at: number): Uint8Array {
  const flipped = Uint8Array.from(bytes);
  flipped[at] = (flipped[at] ?? 0) ^ 4;
  return flipped;
}

/** Returns the range in which two byte arrays differ. */
function difference(before: Uint8Array, after: Uint8Array): { first: number; end: number } {
  const differs = (at: number): boolean => before[at] !== after[at];
  const places = [...after.keys()];
  return { first: places.find(differs) ?? 0, end: (places.findLast(differs) ?? 0) + 1 };
}

it('has every entry that was durable, wherever the write after it was torn', async () => {
  const wals = await writeAll();
  for (const [i, before] of wals.slice(0, -1).entries()) {
    const after = wals[i + 1] as Uint8Array;
    const { first, end } = difference(before, after);
    for (const cut of [first + 1, first + 30, Math.floor((first + end) / 2), end - 1]) {
      const torn = Buffer.concat([after.subarray(0, cut), before.subarray(cut)]);
      expect((await readWith(torn)).length, `after entry ${i}, byte ${cut}`).toBe(i);
    }
    expect((await readWith(after)).length).toBe(i + 1);
  }
});

it('refuses a write-ahead log that has lost something before its end, and names the file', async () => {
  const wals = await writeAll();
  const last = wals.at(-1) as Uint8Array;
  const refused = { code: 'STORAGE_CORRUPT', message: expect.stringContaining('again.db-wal') };
  for (const [i, before] of wals.slice(0, -2).entries()) {
    const { first, end } = difference(before, wals[i + 1] as Uint8Array);
    for (const at of [first, end - 1]) {
      await expect(readWith(flip(last, at)), `byte ${at}`).rejects.toMatchObject(refused);
    }
  }
  await expect(readWith(flip(last, 20)), 'its header').rejects.toMatchObject(refused);
});

it('either detects a flipped bit or returns all data intact', async () => {
  await writeAll();
  const file = join(folder, 'closed.db');
  const whole = readFileSync(file);
  const entries = show(await read(file));
  let refusals = 0;
  for (let at = 0; at < whole.length; at += 499) {
    writeFileSync(file, flip(whole, at));
    const found = await read(file).catch((error) => error);
    if (found instanceof Error) {
      expect(found.message, `byte ${at}`).toContain(file);
      refusals += 1;
    } else expect(show(found), `byte ${at}`).toBe(entries);
  }
  expect(refusals).toBeGreaterThan((ENTRIES * 3000) / 499);
});

it('leaves alone what another program, a newer version or another node has written', async () => {
  const file = join(folder, 'other.db');
  const other = new DatabaseSync(file);
  other.exec('CREATE TABLE theirs (a)');
  await expect(read(file)).rejects.toMatchObject({
    code: 'STORAGE_FOREIGN',
    message: expect.stringContaining(file),
  });
  other.exec('DROP TABLE theirs; PRAGMA application_id = 0x534d4c54; PRAGMA user_version = 2');
  await expect(read(file)).rejects.toMatchObject({
    code: 'STORAGE_VERSION',
    message: expect.stringContaining('format 2'),
  });
  other.close();
  writeFileSync(file, 'dear diary, '.repeat(500));
  await expect(read(file)).rejects.toMatchObject({
    code: 'STORAGE_CORRUPT',
    message: expect.stringContaining(file),
  });
  expect(readFileSync(file, 'utf8')).toBe('dear diary, '.repeat(500));
});

/** The names and checksums of all files in the folder. */
function fingerprint(): readonly string[] {
  const files = readdirSync(folder).filter((name) => !name.endsWith('-lock'));
  return files.map((name) => `${name} ${nodeHasher.crc32(readFileSync(join(folder, name)))}`);
}

it.each([
  ['the write-ahead log', 'killed.db-wal', (bytes: Buffer) => bytes.length >> 1],
  ['the header of the write-ahead log', 'killed.db-wal', () => 20],
  ['the header of the database', 'closed.db', () => 3],
  [
    'an entry of a closed database',
    'closed.db',
    (bytes: Buffer) => bytes.lastIndexOf(Buffer.alloc(100, ENTRIES)),
  ],
])('refuses damage in %s every time, and changes no file', async (_, name, offsetIn) => {
  await writeAll();
  const bytes = readFileSync(join(folder, name));
  writeFileSync(join(folder, name), flip(bytes, offsetIn(bytes)));
  const before = fingerprint();
  const file = join(folder, name.replace('-wal', ''));
  for (let start = 0; start < 2; start++) {
    await expect(read(file)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
    expect(fingerprint()).toEqual(before);
  }
});

it('leaves an intact write-ahead log alone when the database under it is damaged', async () => {
  await writeAll();
  const medium = new SqliteMedium(join(folder, 'closed.db'), NODE);
  await medium.load();
  await medium.commit([{ kind: 'record', bytes: Uint8Array.of(1) }]);
  const file = join(folder, 'again.db');
  for (const suffix of ['', '-wal']) copyFileSync(join(folder, `closed.db${suffix}`), file + suffix);
  await medium.close();
  const bytes = readFileSync(file);
  writeFileSync(file, flip(bytes, bytes.lastIndexOf(Buffer.alloc(100, ENTRIES))));
  const before = fingerprint();
  await expect(read(file)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
  expect(fingerprint()).toEqual(before);
});

it("leaves the write-ahead log of another node's database alone", async () => {
  await writeAll();
  const before = fingerprint();
  const opening = openSqlite({ ...nodePlatform(), file: join(folder, 'killed.db'), node: toPeerId('n2') });
  await expect(opening).rejects.toMatchObject({ code: 'STORAGE_FOREIGN' });
  expect(fingerprint()).toEqual(before);
});

it('opens an empty database that a crash left with an empty write-ahead log', async () => {
  const file = join(folder, 'empty.db');
  const database = new DatabaseSync(file);
  database.exec('PRAGMA journal_mode = WAL');
  database.close();
  writeFileSync(`${file}-wal`, '');
  expect(await read(file)).toEqual([]);
});

it("asks macOS to flush the drive's cache", async () => {
  const file = join(folder, 'synced.db');
  const database = new DatabaseSync(file);
  const medium = new SqliteMedium(file, NODE, () => database);
  await medium.load();
  expect(database.prepare('PRAGMA fullfsync').get()).toEqual({ fullfsync: 1 });
  await medium.close();
});
