import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { chunkSourceOf, writeBackup } from '@smalti/backup';
import { defineMachine, defineService } from '@smalti/machine';
import { holdCommand } from '@smalti/machine/internal/offline';
import { nodeHasher } from '@smalti/platform-node';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { runVerify } from '../../src/backup/run-backup.ts';
import { runDump } from '../../src/backup/run-dump.ts';
import { runRestore } from '../../src/backup/run-restore.ts';
import { BackupFile } from '../../src/backup-file/backup-file.ts';
import { NewNode } from '../../src/data-directory/new-node.ts';
import { rootOfDump, storeRows } from '../../src/dump/dump-checkpoint.ts';
import { writeDump } from '../../src/dump/dump-format.ts';
import { DumpReader } from '../../src/dump/dump-reader.ts';
import { RowSorter } from '../../src/dump/row-sorter.ts';
import type { RestoreSettings } from '../../src/settings/backup-settings.ts';

/** Every later release must read this sample. */
const SAMPLE = readFileSync(join(import.meta.dirname, 'format-1.jsonl'), 'utf8');
/** Format 2 differs only in its header. */
const ACTIVATED_SAMPLE = SAMPLE.replace('"format":1', '"format":2').replace('}\n', ',"activation":6}\n');
const LINES = SAMPLE.trim().split('\n');
const WITH_DUPLICATE = SAMPLE.replace('b\\u0000\\ud800', 'a');
const withLines = (...numbers: number[]): string => numbers.map((number) => LINES[number - 1]).join('\n');
const pipe = (dump: string | Uint8Array) => Readable.from([Buffer.from(dump)]);

async function rewrite(dump: string | Uint8Array): Promise<string> {
  const file = await BackupFile.openInput('-', pipe(dump));
  const reader = new DumpReader(file, () => {});
  const pieces: Uint8Array[] = [];
  try {
    const header = await reader.readHeader();
    await reader.readRows();
    await writeDump(header, reader.sortedRows(), async (bytes) => void pieces.push(bytes));
    return Buffer.concat(pieces).toString();
  } finally {
    await reader.close();
    await file.close();
  }
}

describe('the reader of dumps', () => {
  it.each([
    ['as it was written', SAMPLE],
    ['with a byte order mark, CRLF and blank lines', `\ufeff${SAMPLE.replaceAll('\n', ' \r\n\r\n')}`],
    ['shuffled, and without a final newline', withLines(1, 7, 4, 6, 2, 5, 3, 8)],
    ['with a line that spans two reads', SAMPLE.replace('"title":', `$&${' '.repeat(1024 * 1024)}`)],
  ])('reads the sample %s', async (_, dump) => expect(await rewrite(dump)).toBe(SAMPLE));

  it('counts lines across reads, and reports the first mistake in a read that has invalid UTF-8', async () => {
    const start = `${LINES[0]}\n${`${' '.repeat(999)}\n`.repeat(1_500)}`;
    const latin1 = (rest: string): Buffer => Buffer.from(start + rest, 'latin1');
    await expect(rewrite(latin1('\n"\xe9"\n'))).rejects.toThrow(':1503: the line is not valid UTF-8');
    await expect(rewrite(latin1('[]\n"\xe9"\n'))).rejects.toThrow(':1502: a dump has one JSON object');
  });

  it('keeps the activation of format 2', async () =>
    expect(await rewrite(ACTIVATED_SAMPLE)).toBe(ACTIVATED_SAMPLE));

  it('keeps the order of keys in format 2, and sorts them in format 1', async () => {
    const edit = (dump: string) => dump.replace('"title":', '"zone":1,"title":');
    expect(await rewrite(edit(ACTIVATED_SAMPLE))).toBe(edit(ACTIVATED_SAMPLE));
    expect(await rewrite(edit(SAMPLE))).toMatch(/"title":.*"zone":1/);
  });

  it('derives the index of tasks from the tasks', async () => {
    expect(await rewrite(withLines(1, 2, 3, 5, 6, 7, 8).replace('"@tasks":1', '"@tasks":0'))).not.toContain(
      '@due',
    );
    expect(await rewrite(SAMPLE.replace('4096,1,', '8192,1,'))).toMatch(
      /2000nightly","value":\["7.0.1",1\].*"@due":1/s,
    );
    expect(await rewrite(SAMPLE.replace('4096,1,', '4096,0,'))).toContain('["7.0.1",0]');
  });

  it('keeps the catalog of indexes, and drops their entries, progress and stamp', async () => {
    const dumpOf = (counts: object, ...rows: object[]): string =>
      `${[LINES[0], ...[...rows, { end: true, counts }].map((row) => JSON.stringify(row))].join('\n')}\n`;
    const index = { fields: ['-rank'], id: 1, isUnique: false, map: 'cards', phase: 'ready' };
    const catalog = { map: '@index', key: 'catalog', value: { garbage: [], indexes: [index], lastId: 1 } };
    const rebuilt = [
      { map: '@i1', key: 'a', value: 0 },
      { map: '@index', key: 'progress/1', value: {} },
      { map: '@index', key: 'stamp', value: ['', 1] },
    ];
    expect(await rewrite(dumpOf({ '@i1': 1, '@index': 3 }, catalog, ...rebuilt))).toBe(
      dumpOf({ '@index': 1 }, catalog),
    );
    const reused = { ...catalog, value: { ...catalog.value, lastId: 0 } };
    await expect(rewrite(dumpOf({ '@index': 1 }, reused))).rejects.toThrow(
      /:2: the catalog of the map @index/,
    );
  });

  it.each([
    [/it is empty/, ''],
    [/binary data/, Uint8Array.of(0x52, 0xfa)],
    [/gzip/, gzipSync(SAMPLE)],
    [/UTF-16/, Buffer.from(`\ufeff${SAMPLE}`, 'utf16le')],
    [/an array/, `[${LINES.join(',')}]`],
    [/pretty-printed/, SAMPLE.replace('{', '{\n')],
    [/CR alone/, LINES.join('\r')],
    [/must begin with its header/, withLines(2, 1, 8)],
    [/:1: the dump has format 3/, SAMPLE.replace('"format":1', '"format":3,"more":1')],
    [/:1: "activation" in the header is missing/, SAMPLE.replace('"format":1', '"format":2')],
    [
      /:1: "activation" in the header is 8, but must be an integer from 6 to 7/,
      ACTIVATED_SAMPLE.replace(':6}', ':8}'),
    ],
    [/:1: "index" in the header is -1/, SAMPLE.replace('912', '-1')],
    [/:3: this is a second header/, withLines(1, 2, 1)],
    [/:3: the dump has already ended in line 2/, withLines(1, 8, 2)],
    [/:4: a row of the map @tasks must/, SAMPLE.replace('"purge",', '')],
    [/:5: the line is not valid UTF-8/, Buffer.from(SAMPLE, 'latin1')],
    [/:5: the map name "my cards"/, SAMPLE.replace('cards', 'my cards')],
    [/:5: "key" in the row is 1, but must be a string/, SAMPLE.replace('"key":"a"', '"key":1')],
    [/:5: the integer 9007199254740993/, SAMPLE.replace('1234.5', '9007199254740993')],
    [/:5: the tag "\$day" at "due"/, SAMPLE.replace('$date', '$day')],
    [/:6: line 5 already has the key "a"/, WITH_DUPLICATE],
    [/:7: the row has the unknown field "val"/, SAMPLE.replace('"value":12', '"val":12')],
    [/:7: .*2 rows of the map cards.*replace this line with .*"cards":1/, withLines(1, 2, 3, 4, 5, 7, 8)],
    [/:7: the dump is truncated/, withLines(1, 2, 3, 4, 5, 6, 7)],
    [
      /:8: .*map Cards, but the dump has 1, from line 6/,
      SAMPLE.replace('cards","key":"b', 'Cards","key":"b'),
    ],
    [/:8: invalid JSON.*truncated/, SAMPLE.slice(0, -20)],
  ])('reports %s', (message, dump) => expect(rewrite(dump)).rejects.toThrow(message));
});

describe('smalti verify of a dump', () => {
  async function verify(dump: string, json = false): Promise<string> {
    let printed = '';
    await runVerify(
      { file: '-', json },
      { out: (text) => (printed += text), error: expect.fail },
      pipe(dump),
    );
    return printed;
  }

  it('prints the header and the counts', async () => {
    expect(await verify(SAMPLE)).toMatch(
      '-: a whole dump with 6 rows of example.com/board, version 2, at index 912',
    );
    expect(JSON.parse(await verify(SAMPLE, true))).toMatchObject({
      file: '-',
      index: 912,
      counts: { cards: 2 },
    });
  });

  it.each([
    [/the dump is truncated/, withLines(1, 2, 3)],
    [/already has the key "a"/, WITH_DUPLICATE],
    [/is not a Smalti backup or dump/, `loaded 3 variables\n${SAMPLE}`],
  ])('reports %s', (message, dump) => expect(verify(dump)).rejects.toThrow(message));
});

describe('smalti restore of a dump', () => {
  const declaration = { name: 'example.com/board', version: 3, state: {}, commands: {} };
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'smalti-dump-'));
  });
  afterEach(() => {
    vi.restoreAllMocks();
    rmSync(folder, { recursive: true });
  });

  const keys = { keys: [Buffer.from('the key of the new group')], exposed: false, warning: null };
  const node = { id: 'n1', listen: '', address: '', network: 'smalti', keyFile: 'key' };
  const restoreSettings = () => ({
    ...node,
    data: join(folder, 'new', 'data'),
    file: '-',
    json: false,
    runTasks: true,
    machine: defineService(declaration),
  });

  async function restore(
    dump: string,
    changes: Partial<RestoreSettings> = {},
    interrupt?: () => AbortSignal,
  ) {
    const settings = { ...restoreSettings(), ...changes };
    const printed: string[] = [];
    const print = (text: string): void => void printed.push(text);
    await runRestore(settings, keys, { out: print, error: print }, pipe(dump), interrupt);
    return printed.join('');
  }

  /** Loads a dump into a checkpoint, and returns the path of that checkpoint's backup. */
  async function backupOf(dump: string): Promise<string> {
    const file = await BackupFile.openInput('-', pipe(dump));
    const reader = new DumpReader(file, () => {});
    const target = await NewNode.make(
      join(folder, 'log'),
      { ...restoreSettings(), data: folder },
      keys.keys,
      () => {},
    );
    try {
      const root = rootOfDump(await reader.readHeader());
      await reader.readRows();
      const { manifest } = await storeRows(target, root, reader.sortedRows(), () => {});
      const path = join(folder, 'backup');
      await writeFile(
        path,
        writeBackup({ manifest, parts: chunkSourceOf(target.store), hasher: nodeHasher }),
      );
      return path;
    } finally {
      for (const each of [target, reader, file]) await each.close();
    }
  }

  /** Returns the dump of a backup, and what the command has written to standard error. */
  async function dumpBackup(backup: string) {
    const [file, errors] = [join(folder, 'dump.jsonl'), [] as string[]];
    const output = { out() {}, error: (text: string) => void errors.push(text) };
    await runDump({ file, from: { file: backup }, force: false, json: false }, output);
    return { dump: readFileSync(file, 'utf8'), error: errors.join('') };
  }

  /** Lets a minute pass between any two readings of the clock, so that every report of progress is due. */
  function slowDown(): void {
    let now = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => (now += 60_000));
  }

  /** Returns a dump whose map `cards` has these values. */
  function dumpOf(values: readonly unknown[]): string {
    const rows = values.map((value, i) => ({ map: 'cards', key: String(i).padStart(4, '0'), value }));
    const lines = [...rows, { end: true, counts: { cards: rows.length } }].map((each) =>
      JSON.stringify(each),
    );
    return `${[LINES[0], ...lines].join('\n')}\n`;
  }

  /** This dump is read and written in several pieces. */
  const large = dumpOf(Array(40).fill('x'.repeat(50_000)));

  it('reports its progress', async () => {
    slowDown();
    expect(await restore(large)).toMatch(/^reading the dump: \d+ %$.*^storing rows: 50 %$/ms);
  });

  it('reports the progress of smalti dump', async () => {
    const backup = await backupOf(large);
    slowDown();
    expect((await dumpBackup(backup)).error).toMatch(/^verifying: \d+ %$.*^writing rows: [1-9]\d? %$/ms);
  });

  it('keeps NaN, the infinities and -0 for the next dump', async () => {
    const numbers = ['NaN', 'Infinity', '-Infinity', '-0'].map(($number) => ({ $number }));
    const given = dumpOf([...numbers, { nested: numbers }]);
    const { dump } = await dumpBackup(await backupOf(given));
    expect(dump.split('\n').slice(1)).toEqual(given.split('\n').slice(1));
  });

  it('keeps the activation for the next dump', async () => {
    const { dump } = await dumpBackup(await backupOf(ACTIVATED_SAMPLE));
    expect(JSON.parse(dump.split('\n')[0] as string)).toMatchObject({ format: 2, activation: 6 });
  });

  it('refuses due tasks without a flag, and leaves nothing behind', async () => {
    await expect(restore(SAMPLE, { runTasks: false })).rejects.toThrow(
      /tasks are due.*purge: 1 \("nightly"\).*--hold-tasks.*--run-tasks/s,
    );
    expect(readdirSync(folder)).toEqual([]);
  });

  it('counts a task as due while the lease of its attempt lasts', async () => {
    const running = SAMPLE.replace('4096,4096,1,', `4096,${Date.now() + 3_600_000},1,`);
    await expect(restore(running, { runTasks: false })).rejects.toThrow('purge: 1');
  });

  it('names the due tasks that may run', async () => {
    expect(await restore(SAMPLE)).toMatch(/index 912.*tasks are due, and run.*purge: 1 \("nightly"\)/s);
  });

  it('needs no flag without a due task', async () => {
    expect(await restore(dumpOf([1]), { runTasks: false })).toContain('created n1');
  });

  it('needs no flag for due tasks that are on hold', async () => {
    const held = SAMPLE.replace('{"map":"@tasks"', '{"map":"@hold","key":"","value":[1]}\n$&').replace(
      '"counts":{',
      '$&"@hold":1,',
    );
    expect(await restore(held, { runTasks: false })).toMatch(/purge: 1.*release-tasks/s);
  });

  it('dates the hold from the restore', async () => {
    const now = Date.UTC(2030, 0, 1);
    vi.spyOn(Date, 'now').mockReturnValue(now);
    await restore(SAMPLE, { data: folder, holdTasks: true });
    const log = readFileSync(join(folder, 'wal-0000000001.log'));
    expect(log.includes(Buffer.from(holdCommand(now)))).toBe(true);
  });

  it('warns of a time in seconds', async () => {
    expect(await restore(SAMPLE.replace('1700000000000', '1700000000'))).toMatch(/in seconds.*created n1/s);
  });

  it('needs a flag if the tasks cannot be read', async () => {
    const close = vi.spyOn(RowSorter.prototype, 'close').mockRejectedValueOnce(new Error('EIO'));
    await expect(restore(SAMPLE, { runTasks: false })).rejects.toThrow(
      /cannot be read \(EIO\).*--hold-tasks/,
    );
    close.mockRejectedValueOnce(new Error('EIO'));
    expect(await restore(SAMPLE)).toMatch(/cannot be read \(EIO\).*created n1/s);
  });

  it('never advises against the hold if the tasks cannot be read', async () => {
    vi.spyOn(RowSorter.prototype, 'close').mockRejectedValueOnce(new Error('EIO'));
    const machine = () => defineService(declaration)();
    await expect(restore(SAMPLE, { machine, holdTasks: true })).rejects.toThrow('EIO');
  });

  it('keeps the source of smalti dump, which leaves no file after an interrupt', async () => {
    const from = { file: join(folder, 'a.part') };
    writeFileSync(from.file, '');
    const dump = (name: string) =>
      runDump(
        { file: join(folder, name), from, force: true, json: true },
        { out() {}, error() {} },
        undefined,
        AbortSignal.abort(),
      );
    for (const name of ['a', 'a.part']) await expect(dump(name)).rejects.toThrow(/overwrite the source/);
    await expect(dump('b')).rejects.toThrow(/interrupted/);
    expect(readdirSync(folder)).toEqual(['a.part']);
  });

  it('leaves nothing behind after a late mistake or an interrupt', async () => {
    await expect(restore(WITH_DUPLICATE)).rejects.toThrow(/already has the key/);
    expect(readdirSync(folder)).toEqual([]);
    const data = join(folder, 'volume');
    mkdirSync(data);
    await expect(restore(SAMPLE, { data }, () => AbortSignal.abort())).rejects.toThrow(/interrupted/);
    expect(readdirSync(data)).toEqual([]);
  });

  it('checks the machine before it reads a row', async () => {
    await expect(restore(`${withLines(1).replace('board', 'bank')}\nno JSON`)).rejects.toThrow(
      /cannot be opened with/,
    );
  });

  it('holds the tasks only of a service that logs writes, even if it has written nothing', async () => {
    const empty = `${withLines(1)}\n{"end":true,"counts":{}}`;
    const hold = (machine: NonNullable<RestoreSettings['machine']>) =>
      restore(empty, { machine, holdTasks: true });
    await expect(hold(defineMachine(declaration))).rejects.toThrow(/needs a service:/);
    await expect(hold(defineService({ ...declaration, logWritesSince: 3 }))).rejects.toThrow(
      /before that switch/,
    );
    expect(await hold(defineService(declaration))).toContain('release-tasks');
  });
});
