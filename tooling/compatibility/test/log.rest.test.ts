import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type GroupLog, type Index, type LogStore, type Term, toClusterId } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { awaitCallback, type LogContent, readLogs } from '../src/log-content.ts';
import { NODE_RECORD, SEGMENT_BYTES, STORE_KINDS, type StoragePackages } from '../src/record-log.ts';
import { addedUpTo, isAtLeast, RELEASES, recordedFile, unpack } from '../src/released.ts';

const today: StoragePackages = {
  'platform-node': () => import('@smalti/platform-node'),
  'storage-wal': () => import('@smalti/storage-wal'),
  'storage-sqlite': () => import('@smalti/storage-sqlite'),
};
const samples = RELEASES.flatMap((release) =>
  addedUpTo(release, STORE_KINDS).map((kind) => ({ release, kind })),
);

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-log-'));
});

afterEach(() => rmSync(folder, { recursive: true }));

async function close(store: LogStore, logs: readonly GroupLog[]): Promise<void> {
  for (const log of logs) await awaitCallback<void>((done) => log.close(done));
  await awaitCallback<void>((done) => store.close(done));
}

it.each(samples)(
  '$kind.archive of $release.version is read unchanged, appended to and reopened',
  async ({ release, kind }) => {
    unpack(recordedFile(release, kind.archive), folder);
    const open = (): Promise<LogStore> => kind.open(today, folder);
    const then = JSON.parse(readFileSync(join(folder, 'content.json'), 'utf8')) as LogContent[];
    const store = await open();
    const logs = await readLogs(store);
    expect(logs.map(([, content]) => content)).toMatchObject(then);
    expect([...(store.record?.bytes ?? [])]).toEqual(isAtLeast(release, '0.2.0') ? [...NODE_RECORD] : []);

    const framer = new Framer(toClusterId('c1'.repeat(16)), nodeHasher);
    const written = logs.map(([{ last }]) => {
      const draft = { kind: 3, payload: new Uint8Array(SEGMENT_BYTES) } as const;
      return framer.seal([draft], (last.index + 1) as Index, last.term as Term, 1_800_000_000_000);
    });
    for (const [i, [log]] of logs.entries()) {
      await awaitCallback<void>((done) => log.write({ entries: written[i] ?? [] }, done));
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
  },
);
