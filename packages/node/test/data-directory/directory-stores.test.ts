import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { DiskError, type LogStore, silentLogger, toPeerId } from '@smalti/core';
import { LOCK_FILE_PREFIX, nodePlatform, openDisk } from '@smalti/platform-node';
import type { LogStoreContext } from '@smalti/raft';
import { memoryStore } from '@smalti/storage-memory';
import { openWal } from '@smalti/storage-wal';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryStores } from '../../src/data-directory/directory-stores.ts';
import { NODE_FILES, NODE_FOLDERS, NODE_LOCK } from '../../src/data-directory/layout.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';

let data: string;

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-stores-'));
  return () => rmSync(data, { recursive: true });
});

/** Opens the log of `data` with a plugin, and returns a function that closes it. */
async function openLog(logStore: (context: LogStoreContext) => LogStore | Promise<LogStore>) {
  const stores = new DirectoryStores(data, new NodePlugins({ logStore }));
  const store = await stores.openLog(nodePlatform({ logger: silentLogger }), { node: toPeerId('n1') });
  return async () => {
    await new Promise((resolve) => store.close(resolve));
    await stores.release();
  };
}

/** Takes only the file lock, because the socket of another container is invisible. */
function lockAsAnotherContainer(): void {
  const database = new DatabaseSync(join(data, LOCK_FILE_PREFIX + NODE_LOCK));
  database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE');
  onTestFinished(() => database.close());
}

describe('a log store plugin without a lock of its own', () => {
  it.each(['before', 'while'])('changes nothing if another container locks %s it opens', async (when) => {
    await (await openLog(memoryStore))();
    const checkpoints = join(data, NODE_FOLDERS.checkpoints);
    mkdirSync(checkpoints);
    const readRecord = () => readFileSync(join(data, NODE_FILES.storeRecord), 'utf8');
    const record = readRecord();
    const factory = vi.fn((context: LogStoreContext) => {
      if (when === 'while') lockAsAnotherContainer();
      return memoryStore(context);
    });
    if (when === 'before') lockAsAnotherContainer();
    await expect(openLog(factory)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
    expect([existsSync(checkpoints), readRecord()]).toEqual([true, record]);
    expect(factory).toHaveBeenCalledTimes(when === 'before' ? 0 : 1);
  });

  it('refuses a second node of this process that starts while it opens', async () => {
    const close = await openLog(async (context) => {
      await expect(openLog(memoryStore)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
      return memoryStore(context);
    });
    await close();
  });

  it('names the cause if the lock cannot be checked for lack of file descriptors', async () => {
    const connect = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
      process.nextTick(() => this.emit('error', Object.assign(new Error('injected'), { code: 'EMFILE' })));
      return this;
    });
    onTestFinished(() => connect.mockRestore());
    await expect(openLog(memoryStore)).rejects.toMatchObject({
      code: 'STORAGE_ACCESS',
      message: expect.stringContaining('EMFILE'),
    });
  });
});

describe('a log store plugin that takes the lock', () => {
  it('opens although a full disk has no space for the name of the holder', async () => {
    const close = await openLog(async (context) => {
      const store = await openWal(context);
      rmSync(join(data, NODE_LOCK));
      return store;
    });
    await close();
  });

  it('may use a disk of its own', async () => {
    const close = await openLog(async (context) => openWal({ ...context, disk: await openDisk(data) }));
    await close();
  });
});

it.each([
  ['EIO', 'STORAGE_FAILED', 'io'],
  ['EMFILE', 'STORAGE_FULL', 'full'],
  ['ENOSPC', 'a warning', 'full'],
  ['EACCES', 'a warning', 'denied'],
] as const)('%s from the lock of a log store plugin results in %s', async (code, result, meaning) => {
  const plugins = new NodePlugins({
    logStore: (context) => {
      context.disk.lock = (path, done) =>
        process.nextTick(done, new DiskError(meaning, path, code, { code }));
      return memoryStore(context);
    },
  });
  const warn = vi.fn();
  const platform = { ...nodePlatform({ logger: silentLogger }), logger: { ...silentLogger, warn } };
  const opening = new DirectoryStores(data, plugins).openLog(platform, { node: toPeerId('n1') });
  const message = expect.stringContaining(`cannot be locked (${code})`);
  if (result !== 'a warning') return await expect(opening).rejects.toMatchObject({ code: result, message });
  await opening;
  expect(warn).toHaveBeenCalledWith(message, { directory: data });
});
