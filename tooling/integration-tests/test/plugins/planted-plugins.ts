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
