/** Runs the command in a real process, with a config module that prints in every way that it can. */
import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chunkSourceOf, writeBackup } from '@smalti/backup';
import { NO_KEY } from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { BackupFile } from '../../src/backup-file/backup-file.ts';
import { NewNode } from '../../src/data-directory/new-node.ts';
import { rootOfDump, storeRows } from '../../src/dump/dump-checkpoint.ts';
import { DumpReader } from '../../src/dump/dump-reader.ts';

const folder = mkdtempSync(join(tmpdir(), 'smalti-printing-'));
const [main, config, backup] = ['main.mjs', 'config.mjs', 'a.backup'].map((name) => join(folder, name)) as [
  string,
  string,
  string,
];
const SAMPLE = join(import.meta.dirname, '../dump/format-1.jsonl');
const WAYS = ['console', 'stream', 'descriptor', 'child', 'thread', 'exit'];
const sourceOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);

const CONFIG = `
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { stdout } from 'node:process';
import { Worker } from 'node:worker_threads';
console.log('console');
stdout.write('stream\\n');
writeSync(1, 'descriptor\\n');
execSync('echo child', { stdio: 'inherit' });
await once(new Worker("console.log('thread')", { eval: true, execArgv: [] }), 'exit');
process.on('exit', () => console.log('exit'));
export default {};
`;

async function writeBackupOfSample(): Promise<void> {
  const file = await BackupFile.open(SAMPLE);
  const reader = new DumpReader(file, () => {});
  const settings = { data: folder, id: 'n1', address: '', network: 'smalti' };
  const node = await NewNode.make(join(folder, 'log'), settings, NO_KEY.keys, () => {});
  const root = rootOfDump(await reader.readHeader());
  await reader.readRows();
  const { manifest } = await storeRows(node, root, reader.sortedRows(), () => {});
  await writeFile(backup, writeBackup({ manifest, parts: chunkSourceOf(node.store), hasher: nodeHasher }));
  for (const each of [node, reader, file]) await each.close();
}

function run(args: readonly string[], stdout: 'pipe' | number = 'pipe') {
  const flags = ['--conditions=@smalti/source', '--no-warnings'];
  return spawnSync(process.execPath, [...flags, main, ...args, '--config', config], {
    stdio: ['ignore', stdout, 'pipe'],
    encoding: 'utf8',
  });
}

beforeAll(async () => {
  writeFileSync(main, `import { runCommand } from ${sourceOf('../../src/index.ts')};\nawait runCommand({});`);
  writeFileSync(config, CONFIG);
  await writeBackupOfSample();
});
afterAll(() => rmSync(folder, { recursive: true }));

describe.skipIf(process.platform === 'win32')('a config module that prints', () => {
  it('does not spoil JSON, and its output goes to standard error', () => {
    const { status, stdout, stderr } = run(['verify', SAMPLE, '--json']);
    expect([status, JSON.parse(stdout).index]).toEqual([0, 912]);
    expect(stderr.trim().split('\n').sort()).toEqual(WAYS.toSorted());
  });

  it('does not spoil the JSON of doctor', () => {
    expect(JSON.parse(run(['doctor', backup, '--json']).stdout)).toMatchObject({ whole: true });
  });

  it.each(['-', '/dev/stdout'])('does not spoil a dump to %s', (name) => {
    const { status, stdout } = run(['dump', name, '--from', backup]);
    expect([status, stdout.split('\n').slice(1)]).toEqual([
      0,
      readFileSync(SAMPLE, 'utf8').split('\n').slice(1),
    ]);
  });

  it.runIf(existsSync('/dev/full')).each([
    ['dump', '-', '--from', backup],
    ['verify', backup, '--json'],
  ])('does not hide that the output of %s cannot be written', (...args) => {
    const full = openSync('/dev/full', 'w');
    const { status, stderr } = run(args, full);
    closeSync(full);
    expect([status, stderr]).toEqual([1, expect.stringContaining('ENOSPC')]);
  });
});
