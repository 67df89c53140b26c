import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  type Entry,
  type EntryKind,
  type GroupLog,
  type HardState,
  type Index,
  type LogStore,
  type LogWrite,
  type Term,
  toPeerId,
} from '@smalti/core';
import { awaitCallback, readLogs } from './log-content.ts';
import { addedUpTo, pack, type Release, recordedFile } from './released.ts';

/** The minimum segment size, so that a log of a few kilobytes has several segments. */
export const SEGMENT_BYTES = 8_192;

/**
 * The node record that the sample log stores contain. Log stores have a node record from release 0.2.0 on.
 */
export const NODE_RECORD = Uint8Array.from({ length: 300 }, (_, i) => i);

/** The storage packages of a release, or today's. */
export interface StoragePackages {
  readonly 'platform-node': () => Promise<typeof import('@smalti/platform-node')>;
  readonly 'storage-wal': () => Promise<typeof import('@smalti/storage-wal')>;
  readonly 'storage-sqlite': () => Promise<typeof import('@smalti/storage-sqlite')>;
}

/** A kind of log store, with the archive that holds a sample of it. */
export interface StoreKind {
  readonly archive: string;
  open(packages: StoragePackages, folder: string): Promise<LogStore>;
}

const node = toPeerId('n1');

/** The kinds of log stores, by the release that added each. */
export const STORE_KINDS: Readonly<Record<string, StoreKind>> = {
  '0.1.0': {
    archive: 'log.tar.gz',
    async open(packages, folder) {
      const [{ nodePlatform, openDisk }, { openWal }] = await Promise.all([
        packages['platform-node'](),
        packages['storage-wal'](),
      ]);
      const disk = await openDisk(join(folder, 'log'));
      return await openWal({ ...nodePlatform(), disk, node, options: { segmentBytes: SEGMENT_BYTES } });
    },
  },
  '0.2.0': {
    archive: 'sqlite.tar.gz',
    async open(packages, folder) {
      const [{ nodePlatform }, { openSqlite }] = await Promise.all([
        packages['platform-node'](),
        packages['storage-sqlite'](),
      ]);
      const directory = join(folder, 'log');
      return await openSqlite({ ...nodePlatform(), directory, file: join(directory, 'n1.db'), node });
    },
  },
};

/**
 * Writes a sample with each log store of the release, and archives it together with the content that the
 * release read back. The sample has several segments and groups, and its entries have gone through
 * truncation, compaction and copying to a new segment.
 */
export async function recordLog(release: Release, source: string): Promise<void> {
  for (const kind of addedUpTo(release, STORE_KINDS)) await recordStore(release, source, kind);
}

async function recordStore(release: Release, source: string, kind: StoreKind): Promise<void> {
  const load = (name: string, entry = 'index.js') =>
    import(pathToFileURL(join(source, 'packages', name, 'dist', entry)).href);
  const packages: StoragePackages = {
    'platform-node': () => load('platform-node'),
    'storage-wal': () => load('storage-wal'),
    'storage-sqlite': () => load('storage-sqlite'),
  };
  const [core, { nodeHasher }] = await Promise.all([load('core'), packages['platform-node']()]);
  const folder = mkdtempSync(join(tmpdir(), 'smalti-log-'));
  mkdirSync(join(folder, 'log'));
  const open = (): Promise<LogStore> => kind.open(packages, folder);
  const { Framer } = await load('core', 'internal.js');
  const framer = new Framer(core.toClusterId('c1'.repeat(16)), nodeHasher);

  let store = await open();
  await writeSampleLogs(
    store,
    ['a1', 'b2'].map((id) => core.toGroupId(id.repeat(32))),
    framer,
  );
  const { record } = store;
  if (record !== undefined) await awaitCallback<void>((done) => record.replace(NODE_RECORD, done));
  await awaitCallback((done) => store.close(done));
  store = await open();
  const contents = await readLogs(store);
  writeFileSync(join(folder, 'content.json'), JSON.stringify(contents.map(([, content]) => content)));
  for (const [each] of contents) await awaitCallback((done) => each.close(done));
  await awaitCallback((done) => store.close(done));
  pack(folder, recordedFile(release, kind.archive));
  rmSync(folder, { recursive: true });
}

interface Framer {
  seal(
    drafts: readonly { kind: EntryKind; payload: Uint8Array }[],
    first: Index,
    term: Term,
    stamp: number,
  ): Entry[];
}

async function writeSampleLogs(
  store: LogStore,
  groups: readonly LogStore['groups'][number][],
  framer: Framer,
): Promise<void> {
  const [busy, quiet] = (await Promise.all(
    groups.map((group) => awaitCallback<GroupLog>((done) => store.openGroup(group, done))),
  )) as [GroupLog, GroupLog];
  const entries = (first: number, count: number, term: number, kind: EntryKind = 3): Entry[] => {
    const drafts = Array.from({ length: count }, (_, i) => ({
      kind,
      payload: new Uint8Array(100).fill(first + i),
    }));
    return framer.seal(drafts, first as Index, term as Term, 1_700_000_000_000 + first);
  };
  const hard = (term: number, vote: string | null, commit: number, doubt = false): HardState =>
    ({ term, vote, commit, doubt }) as HardState;
  const write = (log: GroupLog, what: LogWrite) => awaitCallback<void>((done) => log.write(what, done));

  const member = `n2@${'2d'.repeat(16)}`;
  await write(quiet, { entries: entries(1, 3, 1), hardState: hard(1, member, 2) });
  await write(busy, { entries: entries(1, 1, 1, 1), hardState: hard(1, null, 0) });
  for (let first = 2; first < 202; first += 20) await write(busy, { entries: entries(first, 20, 2) });
  await write(busy, {
    truncateFrom: 195 as Index,
    entries: entries(195, 2, 3, 4),
    hardState: hard(3, member, 190, true),
  });
  await awaitCallback<void>((done) => busy.prunePrefix(150 as Index, done));
  await write(busy, { entries: entries(197, 30, 3) });
  const [configuration = null] = entries(900, 1, 2, 4);
  await awaitCallback<void>((done) =>
    quiet.resetTo({ index: 1_000 as Index, term: 2 as Term }, hard(2, null, 1_000), configuration, done),
  );
  await write(quiet, { entries: entries(1_001, 2, 4), hardState: hard(4, null, 1_000) });
  await write(busy, { entries: entries(227, 60, 3) });
  for (const log of [busy, quiet]) await awaitCallback<void>((done) => log.close(done));
}
