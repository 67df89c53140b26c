import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  Framer,
  type GroupLog,
  type Index,
  type LogStore,
  type Term,
  toClusterId,
  toPeerId,
} from '@smalti/core';
import { nodeHasher, nodePlatform, openDisk } from '@smalti/platform-node';
import { openWal } from '@smalti/storage-wal';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { SEGMENT_BYTES } from '../src/keep-log.ts';
import { type LogContent, readLogs, told } from '../src/log-content.ts';
import { findRelease, keptFile, unpack } from '../src/released.ts';

const release = findRelease('0.1.0');

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-log-'));
  unpack(keptFile(release, 'log.tar.gz'), folder);
});

afterEach(() => rmSync(folder, { recursive: true }));

async function open(): Promise<LogStore> {
  const disk = await openDisk(join(folder, 'log'));
  return openWal({ ...nodePlatform(), disk, node: toPeerId('n1'), options: { segmentBytes: SEGMENT_BYTES } });
}

async function close(store: LogStore, logs: readonly GroupLog[]): Promise<void> {
  for (const log of logs) await told<void>((done) => log.close(done));
  await told<void>((done) => store.close(done));
}

it('a log of the release is read as it was, goes on, and is read again', async () => {
  const then = JSON.parse(readFileSync(join(folder, 'content.json'), 'utf8')) as LogContent[];
  const store = await open();
  const logs = await readLogs(store);
  expect(logs.map(([, content]) => content)).toMatchObject(then);

  const framer = new Framer(toClusterId('c1'.repeat(16)), nodeHasher);
  const written = logs.map(([{ last }]) => {
    const draft = { kind: 3, payload: new Uint8Array(SEGMENT_BYTES) } as const;
    return framer.seal([draft], (last.index + 1) as Index, last.term as Term, 1_800_000_000_000);
  });
  for (const [i, [log]] of logs.entries()) {
    await told<void>((done) => log.write({ entries: written[i] ?? [] }, done));
  }
  await close(
    store,
    logs.map(([log]) => log),
  );

  const again = await open();
  const found = await readLogs(again);
  for (const [i, [, { entries }]] of found.entries()) {
    const news = written[i]?.map(({ frame }) => Buffer.from(frame).toString('hex')) ?? [];
    expect(entries).toEqual([...(then[i]?.entries ?? []), ...news]);
  }
  await close(
    again,
    found.map(([log]) => log),
  );
});
