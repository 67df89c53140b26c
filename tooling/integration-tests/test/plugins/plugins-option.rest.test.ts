import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { logReplay } from '@smalti/log-replay';
import { nodePlatform } from '@smalti/platform-node';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { openSqlite } from '@smalti/storage-sqlite';
import { openWal } from '@smalti/storage-wal';
import { memoryHub } from '@smalti/transport-memory';
import { openSmalti, type Plugins } from 'smalti';
import { afterAll, describe, expect, it } from 'vitest';

const scratch = mkdtempSync(join(tmpdir(), 'smalti-plugins-'));
afterAll(() => rmSync(scratch, { recursive: true }));

const OPTIONS = {
  key: 'the key of the test group',
  listen: '127.0.0.1:9001',
  logger: { warn() {} },
  timing: { heartbeatMs: 5, electionMinMs: 15, electionMaxMs: 30 },
};

/**
 * Opens a single-node group that listens on no port, and returns the number of times that it has been opened.
 */
async function start(name: string, plugins: Plugins): Promise<number> {
  const transport = memoryHub(nodePlatform());
  await using smalti = await openSmalti({
    ...OPTIONS,
    data: join(scratch, name),
    plugins: { transport, ...plugins },
  });
  const starts = smalti.map<number>('counts');
  const count = ((await starts.get('starts')) ?? 0) + 1;
  await starts.set('starts', count);
  return count;
}

describe('a data directory', () => {
  it('keeps its data in SQLite, and refuses every other log', async () => {
    expect(await start('sqlite', { logStore: openSqlite })).toBe(1);
    const files = readdirSync(join(scratch, 'sqlite'));
    const elsewhere: Plugins['logStore'] = (context) =>
      openSqlite({ ...context, file: join(scratch, 'other.db') });
    const wrapped: Plugins['logStore'] = (context) => openWal(context);
    for (const [plugins, message] of [
      [
        {},
        /written by @smalti\/storage-sqlite, and cannot be opened with @smalti\/storage-wal: set plugins.logStore/,
      ],
      [{ logStore: memoryStore }, /cannot be opened with @smalti\/storage-memory/],
      [{ logStore: wrapped }, /written by @smalti\/storage-sqlite/],
      [{ logStore: elsewhere }, /opened a different log from the one that this node wrote/],
      [
        { logStore: openSqlite, checkpointStore: MemorySnapshotStore },
        /checkpoints was written by @smalti\/storage-chunks/,
      ],
    ] as const) {
      await expect(start('sqlite', plugins)).rejects.toMatchObject({
        code: 'STORAGE_FOREIGN',
        message: expect.stringMatching(message),
      });
    }
    expect(readdirSync(join(scratch, 'sqlite'))).toEqual(files);
    expect(await start('sqlite', { logStore: openSqlite })).toBe(2);
  });

  it('of the built-in store refuses SQLite, and is left unchanged', async () => {
    expect(await start('wal', {})).toBe(1);
    const files = readdirSync(join(scratch, 'wal'));
    await expect(start('wal', { logStore: openSqlite })).rejects.toThrow(
      /storage-wal.*remove plugins.logStore/,
    );
    expect(readdirSync(join(scratch, 'wal'))).toEqual(files);
    expect(await start('wal', { logStore: (context) => openWal(context) })).toBe(2);
  });

  it('with a log in memory starts empty each time', async () => {
    expect([
      await start('memory', { logStore: memoryStore }),
      await start('memory', { logStore: memoryStore }),
    ]).toEqual([1, 1]);
  });

  it('is released by a store that is refused for a wrong property', async () => {
    const logStore: Plugins['logStore'] = async (context) =>
      Object.defineProperty(await openWal(context), 'durable', { value: 'yes' });
    await expect(start('refused', { logStore })).rejects.toThrow(
      /plugins.logStore.*durable of .* is a string/,
    );
    expect(await start('refused', {})).toBe(1);
  });

  it('names its store in format 1, and refuses a record that it cannot read', async () => {
    await start('record', { logStore: memoryStore });
    const file = join(scratch, 'record', 'store.json');
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
      format: 1,
      name: '@smalti/storage-memory',
      durable: false,
      node: '127.0.0.1-9001',
      incarnation: expect.stringMatching(/^[0-9a-f]{32}$/),
    });
    for (const [content, code] of [
      ['{"format":2}', 'STORAGE_VERSION'],
      ['{"form', 'STORAGE_CORRUPT'],
      ['null', 'STORAGE_CORRUPT'],
    ] as const) {
      writeFileSync(file, content);
      await expect(start('record', { logStore: memoryStore })).rejects.toMatchObject({ code });
    }
  });
});

it.each([
  [{ logstore: openSqlite }, /logstore.*logStore/],
  [{ logStore: '@smalti/storage-sqlite' }, /plugins.logStore .*import the package/],
  [{ logStore: Promise.resolve() }, /plugins.logStore .*without calling it/],
  [{ logStore: logReplay }, /plugins.logStore: logReplay failed/],
  [{ logStore: MemorySnapshotStore }, /plugins.logStore.*pass it where a snapshot-store/],
  [{ logStore: () => undefined }, /plugins.logStore.*no plugin descriptor/],
  [{ strategies: logReplay() }, /plugins.strategies .*must be a list/],
  [{ sync: [] }, /plugins.sync .*must not be empty/],
  [{ sync: 'snapshot' }, /plugins.sync .*must be a list/],
  [{ strategies: [{}] }, /plugins.strategies .*item 0 must be a sync strategy/],
  [{ strategies: [openSqlite] }, /plugins.strategies .*item 0 must be a sync strategy/],
  [{ strategies: [memoryStore] }, /plugins.strategies .*item 0 must be a sync strategy/],
  [{ strategies: [logReplay, logReplay] }, /two strategies named log-replay/],
  [
    { logStore: memoryStore, strategies: [{ ...logReplay(), signature: 'mine/1' }] },
    /name of a built-in strategy/,
  ],
])('explains the invalid plugins %#', async (plugins, message) => {
  await expect(start('invalid', plugins as Plugins)).rejects.toThrow(message);
  rmSync(join(scratch, 'invalid'), { recursive: true, force: true });
});
