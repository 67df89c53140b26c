/** Plants the bugs that authors of plugins have written into copies of real plugins. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportOf, type SuiteCase } from '@smalti/compliance';
import { expect, onTestFinished } from 'vitest';

const PACKAGES = join(import.meta.dirname, '../../../../packages');

export type Edit = readonly [file: string, correct: string, wrong: string];

/** A bug, the id of the case that must detect it, the words with which that case names it, and its edits. */
export type PlantedBug = readonly [name: string, id: string, message: string, ...edits: Edit[]];

/** Copies a folder of `packages` for the current test, edits the copy, and returns its path. */
export function plant(folder: string, edits: readonly Edit[]): string {
  const copy = mkdtempSync(join(import.meta.dirname, '../../.generated-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  cpSync(join(PACKAGES, folder), copy, { recursive: true });
  for (const edit of edits) {
    const file = join(copy, edit[0]);
    writeFileSync(file, applyEdit(readFileSync(file, 'utf8'), edit));
  }
  return copy;
}

export function applyEdit(text: string, [, correct, wrong]: Edit): string {
  expect(text).toContain(correct);
  return text.replace(correct, wrong);
}

export async function expectFailure(cases: readonly SuiteCase[], id: string, message: string): Promise<void> {
  const report = await reportOf(cases.filter((each) => each.id.endsWith(`/${id}`)));
  expect(report.cases).toMatchObject([
    { outcome: 'failed', error: { message: expect.stringContaining(message) } },
  ]);
}

export const STORE_OPTIONS = { seeds: 1, maxUnfreedBytes: 256 * 1024 };
export const STORE_TEMPLATE = 'create-smalti-plugin/templates/storage/src';

const SYNCED_WRITE = 'await ask<void>((done) => file.writeAndSync(0, bytes, done));';
const WRITE = 'await ask<void>((done) => file.writeAt(0, bytes, done));';
const SYNC = 'ask<void>((done) => file.sync(done))';
const NO_DIRECTORY_SYNC: Edit = ['index.ts', "await ask<void>((done) => disk.syncDirectory('', done));", ''];
const EMPTY_ON_ERROR: Edit = ['index.ts', 'await readSaved(disk)', 'await readSaved(disk).catch(() => null)'];
const SWALLOW: Edit = ['index.ts', 'replaceSaved(disk, next)', 'replaceSaved(disk, next).catch(() => {})'];

export const STORE_TEMPLATE_BUGS: readonly PlantedBug[] = [
  ['never syncs its file', 'syncs-entries', 'without a sync', ['index.ts', SYNCED_WRITE, WRITE]],
  [
    'syncs before it writes',
    'syncs-reset',
    'without a sync',
    ['index.ts', SYNCED_WRITE, `await ${SYNC}; ${WRITE}`],
  ],
  ['never syncs its directory', 'syncs-vote', 'without a sync', NO_DIRECTORY_SYNC],
  ['swallows write errors', 'write-errors', 'swallows write errors', SWALLOW],
  ['swallows a partial write', 'short-writes', 'swallows write errors', SWALLOW],
  [
    'swallows sync errors',
    'sync-errors',
    'swallows sync errors',
    ['index.ts', SYNCED_WRITE, `${WRITE} await ${SYNC}.catch(() => {});`],
    NO_DIRECTORY_SYNC,
  ],
  [
    'frees nothing in a compaction',
    'compaction-frees',
    'compaction frees no disk space',
    ['index.ts', 'entries: left', 'entries: left, old: [log.old, entries]'],
  ],
  ['counts damaged metadata as empty', 'unreadable-metadata-identity', 'counts as empty', EMPTY_ON_ERROR],
  ['counts a read error as empty', 'unreadable-metadata-io', 'counts as empty', EMPTY_ON_ERROR],
  [
    'ends the log at a damaged entry',
    'damaged-entry-length',
    'silently ends the log',
    [
      'index.ts',
      "readFrames(fromHex(log.entries.join('')));",
      '[]; try { for (const hex of log.entries) entries.push(...readFrames(fromHex(hex))); } catch {}',
    ],
  ],
];

export const CHECKPOINT_TEMPLATE = 'create-smalti-plugin/templates/checkpoint-store/src';
/** This checkpoint store implements the whole contract itself, without `snapshotStoreOver`. */
export const WHOLE_STORE = '../tooling/integration-tests/test/plugins/hand-written-store';

const NO_FILE_SYNC: Edit = ['medium.ts', 'file.writeAndSync(', 'file.writeAt('];
const NO_NAME_SYNC: Edit = ['medium.ts', "disk.syncDirectory('', done)", "disk.list('', done)"];
const SWALLOW_IN_PUT: Edit = [
  'index.ts',
  'CHUNK_PREFIX + name, bytes)',
  'CHUNK_PREFIX + name, bytes).catch(() => {})',
];
const SWALLOW_IN_COMMIT: Edit = ['index.ts', 'anchor.index, saved)', 'anchor.index, saved).catch(() => {})'];
const SKIP_MANIFEST: Edit = [
  'index.ts',
  'const { manifest, checksum } = savedCodec.decode(await medium.read(key));',
  'const { manifest, checksum } = await medium.read(key).then((bytes) => savedCodec.decode(bytes)).catch(() => ({})); if (!manifest) continue;',
];

export const WHOLE_STORE_BUGS: readonly PlantedBug[] = [
  ['never syncs', 'syncs-commit', 'without a sync', NO_FILE_SYNC, NO_NAME_SYNC],
  [
    'syncs its manifests but not its chunks',
    'syncs-commit',
    'without a sync',
    ['medium.ts', 'file.writeAndSync(', "file[key.startsWith('chunk') ? 'writeAt' : 'writeAndSync']("],
  ],
  ['never syncs its directory', 'syncs-agreement', 'without a sync', NO_NAME_SYNC],
  ['swallows the write errors of a put', 'write-errors', 'swallows write errors', SWALLOW_IN_PUT],
  [
    'swallows the write errors of a put, and reads from a cache',
    'write-errors',
    'its files lack the chunks',
    SWALLOW_IN_PUT,
    ['index.ts', 'this.#chunks.add(name);', 'this.#chunks.add(name); this[name] = bytes.slice();'],
    ['index.ts', 'const bytes = await', 'const bytes = this[name] ?? await'],
  ],
  [
    'swallows the write errors of a commit',
    'write-errors-commit',
    'swallows write errors',
    SWALLOW_IN_COMMIT,
  ],
  ['swallows a partial write', 'short-writes', 'swallows write errors', SWALLOW_IN_PUT],
  ['swallows the sync errors of a put', 'sync-errors', 'swallows sync errors', SWALLOW_IN_PUT],
  ['swallows the sync errors of a commit', 'sync-errors-commit', 'swallows sync errors', SWALLOW_IN_COMMIT],
  ['never collects garbage', 'drop', 'never frees a chunk', ['index.ts', 'garbage.length === 0', 'true']],
  [
    'forgets its garbage, but never frees it',
    'drop-frees',
    'never frees a chunk',
    ['index.ts', 'await this.#medium.remove(garbage.map((name) => CHUNK_PREFIX + name));', ''],
  ],
  [
    'counts a damaged manifest as empty',
    'unreadable-metadata-manifest',
    'counts as empty',
    ['index.ts', 'await medium.close();', 'return new Store(medium, options, [], []);'],
  ],
  ['skips a manifest after a read error', 'unreadable-metadata-io', 'counts as dropped', SKIP_MANIFEST],
];
