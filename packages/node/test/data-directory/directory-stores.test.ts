import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { DiskError, type LogStore, SmaltiError, silentLogger, toPeerId } from '@smalti/core';
import { LOCK_FILE_PREFIX, nodePlatform, openDisk } from '@smalti/platform-node';
import type { LogStoreContext } from '@smalti/raft';
import { STORE_PATHS } from '@smalti/raft/internal';
import { memoryStore } from '@smalti/storage-memory';
import { openWal } from '@smalti/storage-wal';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryStores } from '../../src/data-directory/directory-stores.ts';
import { NODE_FILES, NODE_FOLDERS, NODE_LOCK } from '../../src/data-directory/layout.ts';
import { lockDirectory } from '../../src/data-directory/lock.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';

const PRIVATE_LOCK = STORE_PATHS.privateLock;

let data: string;

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-stores-'));
  return () => rmSync(data, { recursive: true });
});

/** Opens a log with a plugin, and returns a function that closes it. */
async function openLog(logStore: (context: LogStoreContext) => LogStore | Promise<LogStore>, path = data) {
  const stores = new DirectoryStores(path, new NodePlugins({ logStore }));
  onTestFinished(() => stores.release());
  const store = await stores.openLog(nodePlatform({ logger: silentLogger }), { node: toPeerId('n1') });
  return async () => {
    await new Promise((resolve) => store.close(resolve));
    await stores.release();
  };
}

/** Takes only the file lock, because the socket of another container is invisible. */
function lockAsAnotherContainer(name: string): void {
  const database = new DatabaseSync(join(data, LOCK_FILE_PREFIX + name));
  database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE');
  onTestFinished(() => database.close());
}

describe('a log store plugin without a lock of its own', () => {
  it.each(['before', 'while'])('changes nothing if another container locks %s it opens', async (when) => {
    await (await openLog(memoryStore))();
    // Release 0.6.0 leaves no such file.
    rmSync(join(data, LOCK_FILE_PREFIX + PRIVATE_LOCK));
    const checkpoints = join(data, NODE_FOLDERS.checkpoints);
    mkdirSync(checkpoints);
    const readRecord = () => readFileSync(join(data, NODE_FILES.storeRecord), 'utf8');
    const record = readRecord();
    const factory = vi.fn((context: LogStoreContext) => {
      if (when === 'while') lockAsAnotherContainer(NODE_LOCK);
      return memoryStore(context);
    });
    // A store holds only this lock.
    if (when === 'before') lockAsAnotherContainer(NODE_LOCK);
    await expect(openLog(factory)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
    expect([existsSync(checkpoints), readRecord()]).toEqual([true, record]);
    expect(factory).toHaveBeenCalledTimes(when === 'before' ? 0 : 1);
  });

  it.each(['the same path', 'a link'])(
    'is refused if a node starts through %s while it opens',
    async (way) => {
      const link = `${data}-link`;
      symlinkSync(data, link, 'junction');
      onTestFinished(() => unlinkSync(link));
      let closeOther: (() => Promise<void>) | undefined;
      const opening = openLog(async (context) => {
        closeOther = await openLog(memoryStore, way === 'a link' ? link : data);
        return memoryStore(context);
      });
      await expect(opening).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
      expect(closeOther).toBeDefined();
      await closeOther?.();
    },
  );

  it.each([NODE_LOCK, PRIVATE_LOCK])(
    'is refused if another node takes %s during its first start',
    async (name) => {
      const opening = openLog((context) => {
        lockAsAnotherContainer(name);
        return memoryStore(context);
      });
      await expect(opening).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
      expect(existsSync(join(data, NODE_FILES.storeRecord))).toBe(false);
    },
  );

  it('is refused if the built-in store of this process comes during its first start', async () => {
    const opening = openLog(async (context) => {
      onTestFinished(await openLog(openWal));
      return memoryStore(context);
    });
    await expect(opening).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
  });

  it('keeps the record and the file of another store that has come and gone while it opened', async () => {
    const opening = openLog(async (context) => {
      const close = await openLog((other) => {
        writeFileSync(other.file, 'entries');
        const store = memoryStore(other);
        return Object.assign(store, { descriptor: { ...store.descriptor, name: 'other-store' } });
      });
      await close();
      return memoryStore(context);
    });
    await expect(opening).rejects.toThrow('was written by other-store');
    expect(readdirSync(data)).toEqual(expect.arrayContaining(['log.db', NODE_FILES.storeRecord]));
  });

  it('refuses a node that starts while it opens again', async () => {
    await (await openLog(memoryStore))();
    const otherFactory = vi.fn(memoryStore);
    const close = await openLog(async (context) => {
      await expect(openLog(otherFactory)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
      return memoryStore(context);
    });
    expect(otherFactory).not.toHaveBeenCalled();
    await close();
  });

  it('finds an empty directory at its first start', async () => {
    const close = await openLog((context) => {
      expect(readdirSync(data)).toEqual([]);
      return memoryStore(context);
    });
    await close();
  });

  it('keeps one holder file for its two locks', async () => {
    const close = await openLog(memoryStore);
    const names = readdirSync(data).filter((name) => !name.startsWith('.smalti-lock'));
    expect(names.sort()).toEqual([NODE_LOCK, NODE_FILES.storeRecord]);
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
  it.each(['the given disk', 'its own disk'])(
    'opens on %s without space for the holder file',
    async (disk) => {
      const plugin = vi.fn(async (context: LogStoreContext) => {
        const store = await openWal(
          disk === 'its own disk' ? { ...context, disk: await openDisk(data) } : context,
        );
        rmSync(join(data, NODE_LOCK));
        return store;
      });
      await (await openLog(plugin))();
      await (await openLog(plugin))();
      expect(plugin).toHaveBeenCalledTimes(2);
    },
  );

  it('may call it LOCK on a disk that ignores case', async () => {
    const close = await openLog(async (context) => {
      const [lower, upper] = [join(data, '.smalti-lock'), join(data, '.smalti-LOCK')];
      writeFileSync(lower, '');
      if (!existsSync(upper)) linkSync(lower, upper);
      const release = await lockDirectory(data, 'LOCK', 'a node');
      const store = memoryStore(context);
      const close = store.close.bind(store);
      store.close = (done) => void release().then(() => close(done));
      return store;
    });
    await close();
  });

  it('opens again after a full disk has failed the first attempt', async () => {
    const stores = new DirectoryStores(data, new NodePlugins({ logStore: (context) => openWal(context) }));
    const open = (accept: () => void) =>
      stores.openLog(nodePlatform({ logger: silentLogger }), { node: toPeerId('n1'), accept });
    const failOnceLocked = () => {
      if (existsSync(join(data, LOCK_FILE_PREFIX + PRIVATE_LOCK)))
        throw new SmaltiError('STORAGE_FULL', 'full');
    };
    await expect(open(failOnceLocked)).rejects.toMatchObject({ code: 'STORAGE_FULL' });
    const store = await open(() => {});
    await new Promise((resolve) => store.close(resolve));
    await stores.release();
  });
});

it.each([
  ['EIO', true, 'STORAGE_FAILED', 'io'],
  ['EMFILE', true, 'STORAGE_FULL', 'full'],
  ['ENOSPC', false, 'STORAGE_FULL', 'full'],
  ['EACCES', false, 'STORAGE_ACCESS', 'denied'],
  ['ENOSPC', true, 'a warning', 'full'],
  ['EACCES', true, 'a warning', 'denied'],
] as const)(
  "%s from a plugin's lock, with allowUnlockedDirectory %s, results in %s",
  async (code, allowUnlockedDirectory, result, meaning) => {
    const plugins = new NodePlugins({
      logStore: (context) => {
        // An assignment to the store's disk would replace only the store's own calls.
        const lock = vi
          .spyOn(Object.getPrototypeOf(context.disk) as typeof context.disk, 'lock')
          .mockImplementation((path, done) =>
            process.nextTick(done, new DiskError(meaning, path, code, { code })),
          );
        onTestFinished(() => lock.mockRestore());
        return memoryStore(context);
      },
    });
    const warn = vi.fn();
    const platform = { ...nodePlatform({ logger: silentLogger }), logger: { ...silentLogger, warn } };
    const opening = new DirectoryStores(data, plugins).openLog(platform, {
      node: toPeerId('n1'),
      allowUnlockedDirectory,
    });
    const message = expect.stringContaining(`cannot be locked (${code})`);
    if (result !== 'a warning') return await expect(opening).rejects.toMatchObject({ code: result, message });
    await opening;
    expect(warn).toHaveBeenCalledWith(message, { directory: data });
  },
);
