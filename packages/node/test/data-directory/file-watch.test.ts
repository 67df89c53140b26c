import { cpSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { NO_HARD_STATE, silentLogger, toGroupId, toPeerId } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodeHasher, nodePlatform } from '@smalti/platform-node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryStores } from '../../src/data-directory/directory-stores.ts';
import { FileWatch } from '../../src/data-directory/file-watch.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';

const fakeableStat = vi.fn((path: string) => stat(path, { bigint: true }));

/** Opens the built-in stores with a watch whose timer never fires. */
async function openStores() {
  const home = mkdtempSync(join(tmpdir(), 'smalti-watch-'));
  const [data, group] = [join(home, 'data'), toGroupId('a1'.repeat(32))];
  const platform = nodePlatform({ logger: silentLogger });
  const logged = vi.fn();
  const stores = new DirectoryStores(data, new NodePlugins());
  const watch = stores.watchFiles({
    clock: { setTimer: () => ({ cancel() {} }) },
    logger: { ...silentLogger, error: logged },
    stat: fakeableStat,
  });
  const store = await stores.openLog(platform, { node: toPeerId('n1'), wal: { segmentBytes: 65_536 } });
  const log = await promisify(store.openGroup)(group);
  const chunks = await stores.openCheckpoints(platform, { ...store.identity, group });
  onTestFinished(async () => {
    fakeableStat.mockReset();
    watch.close();
    for (const each of [chunks, log, store]) await new Promise((resolve) => each.close(resolve));
    rmSync(home, { recursive: true });
  });
  watch.start();
  await watch.check();
  const chunk = Uint8Array.of(1);
  return {
    data,
    watch,
    logged,
    write: () => promisify(log.write)({ hardState: NO_HARD_STATE }),
    put: () => promisify(chunks.put)(new Map([[nameOfChunk(chunk, nodeHasher), chunk]])),
  };
}

const remove = (...path: string[]) => rmSync(join(...path), { recursive: true });
const firstSegment = (data: string) => readdirSync(data).find((name) => name.startsWith('wal-')) as string;

function replace(path: string): void {
  renameSync(path, `${path}.old`);
  cpSync(`${path}.old`, path, { recursive: true });
}

it.each<[string, (data: string) => void]>([
  ['the directory is deleted', (data) => remove(data)],
  ['the directory is replaced by its copy', replace],
  ['the current segment is deleted', (data) => remove(data, firstSegment(data))],
  ['the current segment is replaced by its copy', (data) => replace(join(data, firstSegment(data)))],
  ['the hard state is deleted', (data) => remove(data, 'hard-state')],
  ['the checkpoint folder is deleted', (data) => remove(data, 'checkpoints')],
  ['a pack is deleted', (data) => remove(data, 'checkpoints', 'pack-0000000001')],
  [
    'the newest pack is replaced by its copy',
    (data) => replace(join(data, 'checkpoints', 'pack-0000000001')),
  ],
])('logs one error, and acknowledges no write, after %s', async (_, fault) => {
  const { data, watch, logged, write, put } = await openStores();
  await put();
  await watch.check();
  fault(data);
  await watch.check();
  await watch.check();
  expect(logged).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(data), expect.anything());
  const withheld = vi.spyOn(watch, 'afterLoss');
  const written = write();
  await vi.waitFor(() => expect(withheld).toHaveBeenCalled());
  watch.close();
  await expect(written).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
});

it('keeps a store alive that meets the loss first, and resumes when the directory is back', async () => {
  const { data, watch, write, put } = await openStores();
  renameSync(data, `${data}.moved`);
  const stored = put();
  await vi.waitFor(() => expect(watch.loss).toContain('has lost files'));
  const written = write();
  renameSync(`${data}.moved`, data);
  await watch.check();
  await Promise.all([stored, written]);
  expect(watch.loss).toBeNull();
});

it('resumes when a directory with a new pack is moved back', async () => {
  const { data, watch, put } = await openStores();
  // A pack is empty when the watch first examines it, unless the store's first write wins the race.
  fakeableStat.mockImplementationOnce(async (path) =>
    Object.assign(await stat(path, { bigint: true }), { size: 0n }),
  );
  await put();
  await fakeableStat.mock.results.at(-1)?.value;
  const pack = join(data, 'checkpoints', 'pack-0000000001');
  expect(fakeableStat).toHaveBeenLastCalledWith(pack);
  renameSync(data, `${data}.moved`);
  await watch.check();
  expect(watch.loss).toContain('has lost files');
  renameSync(`${data}.moved`, data);
  await watch.check();
  expect(watch.loss).toBeNull();
});

it('accepts another inode number only until a file has content', async () => {
  const stats = { ino: 1n, size: 0n };
  const watch = new FileWatch({ ...nodePlatform({ logger: silentLogger }), stat: async () => stats });
  await watch.add('segment', { comparesInode: true, holdsOpen: false });
  Object.assign(stats, { ino: 2n, size: 1n });
  await watch.check();
  expect(watch.loss).toBeNull();
  stats.ino = 3n;
  await watch.check();
  expect(watch.loss).toContain('segment was deleted, moved or replaced');
});

it.each(['EIO', 'EMFILE', 'EACCES'])('neither begins nor ends a loss after %s', async (code) => {
  const { data, watch } = await openStores();
  const checkWithError = async () => {
    fakeableStat.mockRejectedValue(Object.assign(new Error(code), { code }));
    await watch.check();
    fakeableStat.mockReset();
  };
  await checkWithError();
  expect(watch.loss).toBeNull();
  remove(data, 'identity');
  await watch.check();
  await checkWithError();
  expect(watch.loss).toContain('identity was deleted');
});

it('delays no write while a check hangs', async () => {
  const { watch, write, put } = await openStores();
  fakeableStat.mockReturnValue(new Promise(() => {}));
  void watch.check();
  await Promise.all([write(), put()]);
  expect(watch.loss).toBeNull();
});

it.each([
  { file: 'a closed file', holdsOpen: true, isStillLost: false },
  { file: 'a file that a store writes', holdsOpen: false, isStillLost: true },
])('judges the return of $file whose inode it never saw', async ({ holdsOpen, isStillLost }) => {
  const examine = vi.fn().mockRejectedValue({ code: 'ENOENT' });
  const clock = { setTimer: () => ({ cancel() {} }) };
  const watch = new FileWatch({ clock, logger: silentLogger, stat: examine });
  await watch.add(join(tmpdir(), 'smalti-no-such-folder', 'file'), { comparesInode: true, holdsOpen });
  await watch.check();
  expect(watch.loss).not.toBeNull();
  examine.mockResolvedValue({ ino: 7n, size: 1n });
  await watch.check();
  expect(watch.loss !== null).toBe(isStillLost);
});
