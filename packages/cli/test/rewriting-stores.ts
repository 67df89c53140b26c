import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type GroupId, silentLogger, toPeerId } from '@smalti/core';
import { promisify } from '@smalti/fixtures/checkpoints';
import { DirectoryStores, NodePlugins } from '@smalti/node/internal';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import type { CheckpointStoreContext, LogStoreContext, StoreContext } from '@smalti/raft';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';

/**
 * Writes through `directory`, `file` and `disk`, as a library does that changes its files at every start.
 * Returns the disk of a subfolder.
 */
async function rewrite({ directory, file, disk }: StoreContext) {
  appendFileSync(join(directory, 'LOG'), 'opened\n');
  appendFileSync(file, 'opened\n');
  mkdirSync(join(disk.location, 'db'), { recursive: true });
  appendFileSync(join(disk.location, 'db', 'LOG'), 'opened\n');
  return await openDisk(join(directory, 'db', 'data'));
}

function renameStore<Store extends { descriptor: object }>(store: Store): Store {
  return Object.defineProperty(store, 'descriptor', { value: { ...store.descriptor, name: 'rewriting' } });
}

/** Plugins that keep a built-in store in a subfolder, and write whenever they are opened. */
export const rewriting = {
  logStore: async (context: LogStoreContext) =>
    renameStore(await openWal({ ...context, disk: await rewrite(context) })),
  checkpointStore: async (context: CheckpointStoreContext) =>
    renameStore(await openChunks({ ...context, disk: await rewrite(context) })),
};

/**
 * Plugins that keep a built-in store beside the data directory `data`, in a folder that is named after the
 * path of their directory.
 */
export function keptBeside(data: string) {
  const diskOf = ({ directory }: StoreContext) => openDisk(siblingDirectory(data, directory));
  return {
    logStore: async (context: LogStoreContext) =>
      renameStore(await openWal({ ...context, disk: await diskOf(context) })),
    checkpointStore: async (context: CheckpointStoreContext) =>
      renameStore(await openChunks({ ...context, disk: await diskOf(context) })),
  };
}

function siblingDirectory(data: string, directory: string): string {
  return join(data, '..', 'outside', createHash('sha256').update(directory).digest('hex').slice(0, 16));
}

/** Converts the directory of node n3 from the built-in stores to `keptBeside`. */
export async function convertToKeptBeside(data: string, group: GroupId): Promise<void> {
  await convertToRewriting(data, group);
  mkdirSync(join(data, '..', 'outside'));
  for (const folder of [data, join(data, 'checkpoints')]) {
    renameSync(join(folder, 'db', 'data'), siblingDirectory(data, folder));
    for (const name of readdirSync(folder).filter((each) => /^(?:db|LOG|\w+\.db)$/.test(each)))
      rmSync(join(folder, name), { recursive: true });
  }
}

/** Converts the directory of node n3 from the built-in stores to `rewriting`. */
export async function convertToRewriting(data: string, group: GroupId): Promise<void> {
  for (const folder of [data, join(data, 'checkpoints')]) {
    mkdirSync(join(folder, 'db', 'data'), { recursive: true });
    for (const name of readdirSync(folder).filter((each) => !['db', 'checkpoints'].includes(each)))
      renameSync(join(folder, name), join(folder, 'db', 'data', name));
  }
  const platform = nodePlatform({ logger: silentLogger });
  const stores = new DirectoryStores(data, new NodePlugins(rewriting));
  const log = await stores.openLog(platform, { node: toPeerId('n3') });
  const checkpoints = await stores.openCheckpoints(platform, { ...log.identity, group });
  await promisify((done) => checkpoints.close(done));
  await promisify((done) => log.close(done));
  await stores.release();
}

/** Returns the name, modification time and contents of everything in a folder. */
export function snapshotFiles(folder: string): unknown {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .map((each) => join(each.parentPath, each.name))
    .sort()
    .map((path) => {
      const { mtimeMs } = statSync(path);
      return [path, mtimeMs, statSync(path).isFile() ? readFileSync(path, 'base64') : null];
    });
}
