import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Entry, EntryKind, GroupLog, HardState, Index, LogStore, LogWrite, Term } from '@smalti/core';
import { readLogs, told } from './log-content.ts';
import { keptFile, pack, type Release } from './released.ts';

/** The smallest there is: a log of some kilobytes is in several. */
export const SEGMENT_BYTES = 8_192;

/**
 * Has the storage of the release write a log in which everything happens that can happen to one, and keeps its directory
 * with what it read there: several segments and groups, entries that were cut, pruned, and copied to a new segment.
 */
export async function keepLog(release: Release, source: string): Promise<void> {
  const load = (name: string) =>
    import(pathToFileURL(join(source, 'packages', name, 'dist', 'index.js')).href);
  const [core, node, wal] = await Promise.all(['core', 'platform-node', 'storage-wal'].map(load));
  const folder = mkdtempSync(join(tmpdir(), 'smalti-log-'));
  const log = join(folder, 'log');
  mkdirSync(log);
  const open = async (): Promise<LogStore> =>
    wal.openWal({
      ...node.nodePlatform(),
      disk: await node.openDisk(log),
      node: core.toPeerId('n1'),
      options: { segmentBytes: SEGMENT_BYTES },
    });
  const framer = new core.Framer(core.toClusterId('c1'.repeat(16)), node.nodeHasher);

  let store = await open();
  await fill(
    store,
    ['a1', 'b2'].map((id) => core.toGroupId(id.repeat(32))),
    framer,
  );
  await told((done) => store.close(done));
  store = await open();
  const contents = await readLogs(store);
  writeFileSync(join(folder, 'content.json'), JSON.stringify(contents.map(([, content]) => content)));
  for (const [each] of contents) await told((done) => each.close(done));
  await told((done) => store.close(done));
  pack(folder, keptFile(release, 'log.tar.gz'));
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

async function fill(
  store: LogStore,
  groups: readonly LogStore['groups'][number][],
  framer: Framer,
): Promise<void> {
  const [busy, quiet] = (await Promise.all(
    groups.map((group) => told<GroupLog>((done) => store.openGroup(group, done))),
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
  const write = (log: GroupLog, what: LogWrite) => told<void>((done) => log.write(what, done));

  const member = `n2@${'2d'.repeat(16)}`;
  await write(quiet, { entries: entries(1, 3, 1), hardState: hard(1, member, 2) });
  await write(busy, { entries: entries(1, 1, 1, 1), hardState: hard(1, null, 0) });
  for (let first = 2; first < 202; first += 20) await write(busy, { entries: entries(first, 20, 2) });
  await write(busy, {
    truncateFrom: 195 as Index,
    entries: entries(195, 2, 3, 4),
    hardState: hard(3, member, 190, true),
  });
  await told<void>((done) => busy.prunePrefix(150 as Index, done));
  await write(busy, { entries: entries(197, 30, 3) });
  const [configuration = null] = entries(900, 1, 2, 4);
  await told<void>((done) =>
    quiet.resetTo({ index: 1_000 as Index, term: 2 as Term }, hard(2, null, 1_000), configuration, done),
  );
  await write(quiet, { entries: entries(1_001, 2, 4), hardState: hard(4, null, 1_000) });
  await write(busy, { entries: entries(227, 60, 3) });
  for (const log of [busy, quiet]) await told<void>((done) => log.close(done));
}
